import Domain
import Driver
import FileDriver
import Ports

/// One file or directory of a project, as its copy has it.
struct ApplicationFile: Codable, Sendable {
    let root: Staging.Root
    let relativePath: String
    /// Of the restored version; 0 until that is extracted.
    private var inode: UInt64 = 0

    private var change: EntrySwitch {
        EntrySwitch(places: DirectorySwitch(production: root.production, in: root.area), relativePath: relativePath)
    }

    /// What must be extracted from the backup.
    var neededPaths: [Directory] { change.neededPaths.map(root.source.appending) }

    /// - Throws: if it cannot be replaced while the application runs.
    init(_ path: String, of manifest: Manifest, in staging: Staging) throws(PortError) {
        let candidates: [(root: Staging.Root, path: String)] = staging.roots.compactMap { root in
            root.production.relativePath(of: path).map { (root, $0) }
        }
        guard let found = candidates.min(by: { $0.path.utf8.count < $1.path.utf8.count }) else {
            let places: String = staging.roots.map(\.production.path).excerpt(separator: ", ")
            throw .worthless("the backup has nothing at \(path); name a path on this host below \(places)")
        }
        (root, relativePath) = (found.root, found.path)
        let source: Directory = root.source.appending(relativePath)
        for service in manifest.deployment.services {
            let isStore: Bool = service.isDatabase || service.isMemoryStore == true
            // A container keeps its mount, whatever becomes of the path.
            guard
                service.mounts.contains(where: {
                    source.contains($0.source) || isStore && !$0.isReadOnly && $0.source.contains(source)
                })
            else { continue }
            throw .worthless("\(path) cannot be replaced while \(service.name) runs; use --service \(service.name)")
        }
        let live: Directory = root.production.appending(relativePath)
        if let kept = staging.preserved.first(where: { $0.contains(live) || live.contains($0) }) {
            throw .worthless("\(kept) is not in the backup; name a path outside it, or a file beside it")
        }
        if let defect = change.defect { throw PortError(.rejected, defect) }
    }

    /// Takes it from the extracted tree, and returns where it is.
    mutating func adopt(from staging: Staging, of backup: String) throws(PortError) -> Directory {
        let tree: Directory = staging.place(of: root.source, in: .copy)
        inode = try change.identify(in: tree, from: backup)
        try tree.rename(to: change.places.restored)
        return change.places.restored.appending(relativePath)
    }

    /// Switches to it or undoes that, and returns the step's outputs.
    func run(_ action: BackupAction, _ context: StepContext) async throws(PortError) -> [String: String] {
        let kept: Directory? = try await context.mutate { () async throws(PortError) -> Directory? in
            try await action == .undo ? change.undoSwitch(to: inode) : change.switchOver(to: inode)
        }
        return ["kept": kept?.path ?? ""]
    }
}
