import Domain
import Glibc
import Ports

/// Completes a restored tree with the files that a later copy of it has in addition.
package enum LaterFiles {
    /// Moves those that were last written by `end`. Both trees are on one file system.
    ///
    /// The files of an embedded database belong together. So nothing is added to a directory in which a file has been
    /// rewritten, and never the journal of a SQLite database.
    ///
    /// - Returns: how many stay behind, although they may have existed by then.
    package static func add(from later: Directory, to tree: Directory, writtenBy end: Timestamp, omitting: [Directory])
        async throws(PortError) -> Int
    {
        guard [later, tree].allSatisfy({ $0.isDirectory && Directory(resolving: $0.path) == $0 }) else { return 0 }
        let omitted: Set<[RawName]> = Set(
            omitting.filter(later.contains).map {
                Array(RawName($0.path).segments.dropFirst(later.path.pathSegments.count))
            }
        )
        // An application may finish a file just after it has committed its row.
        let limit = Int(end.milliseconds / 1000 + 1)
        return try await FileWork.run(failing: "the later files cannot be added to \(tree)") { work in
            let (source, target): (OpenEntry, OpenEntry) = (try OpenEntry(later), try OpenEntry(tree))
            var (new, rewritten): ([[RawName]: [RawName]], Set<[RawName]>) = ([:], [])
            try source.forEachFile(enters: { !omitted.contains($0) }) { (file: OpenEntry.Found) in
                try work.proceed()
                if let earlier = (try? target.directory(file.directories))?.status(of: file.name) {
                    let isSame: Bool =
                        (earlier.st_size, earlier.st_mtim.tv_sec) == (file.status.st_size, file.status.st_mtim.tv_sec)
                    if !isSame { rewritten.insert(file.directories) }
                } else if file.status.st_mtim.tv_sec <= limit, SQLiteFile.database(accompaniedBy: file.name) == nil {
                    new[file.directories, default: []].append(file.name)
                }
            }
            var left: Int = 0
            for (directories, names) in new {
                guard !rewritten.contains(directories), let parent = try? target.directory(directories, like: source)
                else {
                    left += names.count
                    continue
                }
                let origin: OpenEntry = try source.directory(directories)
                for name in names where renameat(origin.descriptor, name.cString, parent.descriptor, name.cString) != 0
                {
                    throw SystemFailure()
                }
            }
            return left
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
            guard fchown(own.descriptor, status.st_uid, status.st_gid) == 0,
                fchmod(own.descriptor, status.st_mode & 0o7777) == 0
            else { throw SystemFailure() }
        }
        return own
    }
}
