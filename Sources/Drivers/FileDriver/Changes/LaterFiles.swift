import Domain
import Glibc
import Ports

/// Completes a restored tree with the files that a later copy of it has in addition.
package enum LaterFiles {
    /// Moves those that were last written by `end`. Both trees are on one file system. The journal of a SQLite database
    /// would corrupt an earlier copy of it, and so stays behind.
    package static func add(from later: Directory, to tree: Directory, writtenBy end: Timestamp, omitting: [Directory])
        async throws(PortError)
    {
        guard [later, tree].allSatisfy({ $0.isDirectory && Directory(resolving: $0.path) == $0 }) else { return }
        let omitted: Set<[RawName]> = Set(omitting.filter(later.contains).map { Array(RawName($0.path).segments.dropFirst(later.path.pathSegments.count)) })
        // An application may finish a file just after it has committed its row.
        let limit = Int(end.milliseconds / 1000 + 1)
        try await FileWork.run(failing: "the later files cannot be added to \(tree)") { work in
            let (source, target): (OpenEntry, OpenEntry) = (try OpenEntry(later), try OpenEntry(tree))
            try source.forEachFile(enters: { !omitted.contains($0) }) { (file: OpenEntry.Found) in
                try work.proceed()
                guard file.status.st_mtim.tv_sec <= limit, SQLiteFile.database(accompaniedBy: file.name) == nil else { return }
                do {
                    let parent: OpenEntry = try target.directory(file.directories, like: source)
                    guard parent.status(of: file.name) == nil else { return }
                    guard renameat(file.parent.descriptor, file.name.cString, parent.descriptor, file.name.cString) == 0 else {
                        throw SystemFailure()
                    }
                } catch let failure as SystemFailure where failure.isGone {
                    // The earlier tree has a file where the later one has a directory.
                    return
                }
            }
        }
    }
}

extension OpenEntry {
    /// Opens a directory below it. New ones get the owners and modes that they have below the model.
    fileprivate func directory(_ segments: [RawName], like model: OpenEntry) throws -> OpenEntry {
        var (own, other): (OpenEntry, OpenEntry) = (self, model)
        for name in segments {
            let isNew: Bool = own.status(of: name) == nil
            (own, other) = (try own.directory([name], creating: true), try other.directory([name]))
            guard isNew, case let status = try other.status() else { continue }
            guard fchown(own.descriptor, status.st_uid, status.st_gid) == 0, fchmod(own.descriptor, status.st_mode & 0o7777) == 0
            else { throw SystemFailure() }
        }
        return own
    }
}
