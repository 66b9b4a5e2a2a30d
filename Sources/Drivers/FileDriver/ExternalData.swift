import AgentFile
import Domain
import Driver
import Glibc
import Host

/// The symbolic links and mounts that lead out of a directory. Backup tools store a link, not the data behind it.
struct ExternalData {
    private typealias Place = (name: String, target: Directory)

    private let production: Directory
    private let covered: [Directory]
    private var links: [Place] = []
    private var mounts: [Place] = []

    /// A copy's links are read as if it were in production. `others` are the directories that have backups.
    init(of production: Directory, besides others: [Directory]) {
        self.production = production
        covered = [production] + others
    }

    /// It does not follow the link. `prefix` is the relative path of its directory.
    mutating func addLink(_ name: UnsafePointer<CChar>, in parent: Int32, at prefix: String) {
        guard links.count < Self.maxLinks else { return }
        var buffer: [CChar] = Array(repeating: 0, count: Int(PATH_MAX))
        let size: Int = readlinkat(parent, name, &buffer, Int(PATH_MAX))
        let text = String(decoding: buffer.prefix(max(size, 0)).map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        let target = Directory(normalizing: text.hasPrefix("/") ? text : "\(production)/\(prefix)/\(text)")
        if Self.isData(target, outside: covered) { links.append((prefix + String(cString: name), target)) }
    }

    /// Adds production's mounts, except those whose files are in the copy.
    mutating func addMounts(missingFrom copy: String?, ignoring ignored: IgnoredPaths) {
        for point in production.mountsBelow.sorted() {
            let path: [Substring] = Array(point.pathSegments.dropFirst(production.path.pathSegments.count))
            let name: String = path.joined(separator: "/")
            if let copy, Directory(path: "\(copy)/\(name)").hasContent { continue }
            if !ignored.covers(path) { mounts.append((name, Directory(path: point))) }
        }
    }

    /// `nil` if there is none. Other processes follow the links, because their file systems may hang.
    func measure() async -> DataProfile.External? {
        let outward: [Place] = await resolvedLinks()
        guard !outward.isEmpty || !mounts.isEmpty else { return nil }
        let script: String = #"find "$@" -xdev -type f -printf . 2>/dev/null | head -c \#(Self.maxCount)"#
        let targets: Set<String> = Set((outward + mounts).map(\.target.path))
        let tool = BackupTool(Command(["sh", "-c", script, "sh"] + targets.sorted()), within: Self.timeLimit)
        let marks: [UInt8] = (try? await tool.output(atMost: Self.maxCount)) ?? []
        let linked: [String] = outward.map { "the data behind the link \($0.name) -> \($0.target)" }
        let mounted: [String] = mounts.map { "the data mounted at \($0.name)" }
        return DataProfile.External(places: (linked + mounted).map(\.asShown).sorted(), count: UInt64(marks.count))
    }

    /// Without those that reach a covered directory by another name.
    private func resolvedLinks() async -> [Place] {
        guard !links.isEmpty else { return [] }
        let paths: [String] = (links.map(\.target) + covered).map(\.path)
        let tool = BackupTool(Command(["realpath", "-mz", "--"] + paths), within: Self.timeLimit)
        let output: [UInt8] = (try? await tool.output(atMost: paths.count * Int(PATH_MAX))) ?? []
        let real: [Directory] = output.split(separator: 0).map { Directory(path: String(decoding: $0, as: UTF8.self)) }
        guard real.count == paths.count else { return links }
        let known: [Directory] = Array(real.suffix(covered.count))
        let resolved: [Place] = zip(links, real).map { ($0.name, $1) }
        return resolved.filter { Self.isData($0.target, outside: known) && !$0.target.contains(production) }
    }

    private static func isData(_ target: Directory, outside covered: [Directory]) -> Bool {
        !(covered + system).contains { $0.contains(target) }
    }

    /// Programs, host configuration, logs and caches.
    private static let system: [Directory] = [
        "bin", "dev", "etc", "lib", "lib64", "nix", "proc", "run", "sbin", "snap", "sys", "usr", "var/cache", "var/log",
    ].map { Directory(path: $0) }
    private static let maxLinks: Int = 200
    private static let maxCount: Int = 10_000
    private static let timeLimit: Duration = .seconds(3)
}
