import AgentFile
import FoundationEssentials
import Ports

/// A file or directory that Holdfast needs during and after a switch, which therefore must not replace it.
package struct ProtectedPath: Sendable {
    package let path: String
    package let purpose: String
    private let remedy: String
    /// Whether it is a standalone plan or its commands file, which a recovery on an empty host needs.
    package let isPlanFile: Bool
    /// Set for the directory of a set of backups. Two sets may share one, but neither may contain the other.
    private(set) var production: Directory?

    /// `path` is absolute. `purpose` is a setting or a noun.
    package init(_ path: String, _ purpose: String, remedy: String = "move it elsewhere", isPlanFile: Bool = false) {
        (self.path, self.purpose, self.remedy, self.isPlanFile) = (path, purpose, remedy, isPlanFile)
    }

    package init(production path: String, _ setting: String) {
        self.init(path, setting, remedy: "move it elsewhere, remove that set")
        production = Directory(path: path)
    }

    /// Why the directory must not be switched; `nil` if it has none of the paths.
    package static func conflict(of paths: [ProtectedPath], with directory: Directory) async -> String? {
        // Another set's storage may hang, which must not block this recovery. Such a path is compared as it is written.
        let results: [OneShot<Bool?>] = paths.map { path in
            let result: OneShot<Bool?> = OneShot()
            DedicatedThread.start { result.fulfil(path.depends(on: directory)) }
            return result
        }
        let timer: Task<Void, Never> = Task {
            try? await Task.sleep(for: .seconds(5))
            for result in results { result.fulfil(nil) }
        }
        defer { timer.cancel() }
        var found: [ProtectedPath] = []
        for (path, result) in zip(paths, results) {
            let isInside: Bool = await result.value ?? path.isReplaced(at: Directory(path: path.path), with: directory)
            if isInside { found.append(path) }
        }
        guard let first = found.first else { return nil }
        let others: String = found.dropFirst().map(\.purpose).joined(separator: ", ")
        return "a switch would replace \(first.path) (\(first.purpose)); \(first.remedy), or restore a subdirectory"
            + (others.isEmpty ? "" : ". Also affected: \(others)")
    }

    /// Whether it ends in the directory, or follows a symbolic link that is stored there (path_resolution(7)).
    private func depends(on directory: Directory) -> Bool {
        var rest: [Substring] = path.pathSegments.reversed()
        var current = Directory(path: "/")
        var links: Int = 0
        while let name = rest.popLast(), links < Self.maxLinks {
            let next: Directory = name == ".." ? current.parent : Directory(path: "\(current)/\(name)")
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: next.path) else {
                current = next
                continue
            }
            if production == nil, directory.contains(next) { return true }
            if target.hasPrefix("/") { current = Directory(path: "/") }
            rest += target.pathSegments.reversed()
            links += 1
        }
        return isReplaced(at: current, with: directory)
    }

    private func isReplaced(at place: Directory, with directory: Directory) -> Bool {
        directory.contains(place) && (production == nil || place != directory)
    }

    /// As many as Linux follows.
    private static let maxLinks: Int = 40
}
