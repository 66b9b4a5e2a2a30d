import Domain
import FoundationEssentials
import JournalFormat
import Ports
import SQLite

/// Fills a data directory from a backup, as the store of a single controller or as a controller's copy of etcd's journal.
///
/// What was there is moved aside, never deleted. The new database gets its final name once it is complete and durable,
/// so that an interrupted restore has changed nothing, and is repeated.
package enum StoreRestore {
    /// - Parameters:
    ///   - directory: whose controller does not run; it may be new.
    ///   - controller: whose directory it is.
    ///   - journal: with the record of the restore at its end.
    ///   - isCopy: whether etcd has the rest of the state.
    /// - Returns: where the previous database was moved; `nil` if there was none.
    /// - Throws: ``PortError/Code/unavailable`` while a controller runs on the directory.
    package static func fill(
        _ directory: StoreDirectory,
        of controller: ControllerID,
        from journal: RestoredJournal,
        isCopy: Bool
    ) throws(PortError) -> String? {
        let wasThere = directory.hasDatabase
        if !wasThere { try directory.createPath() }
        let lock = try DirectoryLock(directory)
        defer { withExtendedLifetime(lock) {} }
        let fresh = StoreDirectory(directory.path + "/restoring")
        try? FileManager.default.removeItem(atPath: fresh.path)
        try fresh.create()
        let connection = try StoreConnection(fresh, controller: controller, kind: isCopy ? .copy : .store)
        do throws(PortError) {
            try connection.transact { database in
                try journal.forEach { entry throws(PortError) in try copy(entry, to: database, fresh) }
                if !isCopy {
                    try SnapshotTables.save(journal.state, replacing: try SnapshotTables.load(database), in: database)
                }
            }
            try connection.close()
        } catch {
            try? connection.close()
            throw error
        }
        return try put(fresh, in: directory.path, wasThere: wasThere, directory)
    }

    /// Whether there is a store or a copy already.
    package static func isFilled(_ directory: StoreDirectory) -> Bool { directory.hasDatabase }

    private static func copy(_ entry: StoredEntry, to database: Database, _ place: StoreDirectory) throws(PortError) {
        do { try JournalTable.copy([entry], to: database) } catch {
            throw PortError(error, in: .work, of: place)
        }
    }

    private static func put(
        _ fresh: StoreDirectory,
        in path: String,
        wasThere: Bool,
        _ directory: StoreDirectory
    ) throws(PortError) -> String? {
        let files = FileManager.default
        var aside: String?
        do {
            if wasThere {
                let old = StoreDirectory(try newName(beside: directory))
                try files.createDirectory(atPath: old.path, withIntermediateDirectories: false)
                for suffix in ["-wal", "-shm", ""] where files.fileExists(atPath: directory.database + suffix) {
                    try files.moveItem(atPath: directory.database + suffix, toPath: old.database + suffix)
                }
                aside = old.path
            }
            guard !files.fileExists(atPath: fresh.database + "-wal") else {
                throw PortError(.unavailable, "the restored store in \(fresh) was not written to its end: try again")
            }
            try files.moveItem(atPath: fresh.database, toPath: directory.database)
            try files.removeItem(atPath: fresh.path)
        } catch let error as PortError {
            throw error
        } catch {
            throw PortError(.unavailable, "cannot put the restored store into \(path): \(error.systemReason)")
        }
        // Restores are often run as root, while the controller runs as another user.
        try directory.giveToItsOwner(directory.database, directory.lock)
        try StoreDirectory.synchronize(path)
        return aside
    }

    private static func newName(beside directory: StoreDirectory) throws(PortError) -> String {
        for number in 1...1000 {
            let name = "\(directory.path)/replaced-\(number)"
            if !FileManager.default.fileExists(atPath: name) { return name }
        }
        throw PortError(.unavailable, "\(directory.path) holds a thousand replaced stores: remove some")
    }
}

/// Seeds a controller's copy of the journal from another controller's export.
package enum JournalImport {
    /// Adds every record of an export that the copy lacks: one record a line, in order, from the first.
    ///
    /// The hash chain is computed again, so that the next controller that uses the copy sees whether it is the right one.
    ///
    /// - Parameters:
    ///   - path: a file of ``JournalRepair/exportGoodPrefix(from:to:)``, or a backup.
    ///   - directory: the data directory of a stopped controller; it may be new.
    ///   - controller: the owner of the directory.
    /// - Returns: the new end of the copy.
    /// - Throws: ``PortError/Code/rejected`` for a file that is not an export or belongs to another journal; then nothing of it is added.
    package static func seed(
        from path: String,
        into directory: StoreDirectory,
        of controller: ControllerID
    ) throws(PortError) -> JournalPosition {
        try directory.create()
        let lock = try DirectoryLock(directory)
        defer { withExtendedLifetime(lock) {} }
        let connection = try StoreConnection(directory, controller: controller, kind: .copy)
        do throws(PortError) {
            let end = try connection.transact { database in
                let end = try JournalTable.end(of: database)
                let read = try BackupFile.read(path) { entry throws(PortError) in
                    try add(entry, to: database, ending: end, from: path, directory)
                }
                return max(read.end.position, end.position)
            }
            try connection.close()
            return end
        } catch {
            try? connection.close()
            throw error
        }
    }

    private static func add(
        _ entry: StoredEntry,
        to database: Database,
        ending end: JournalChain,
        from path: String,
        _ directory: StoreDirectory
    ) throws(PortError) {
        do {
            _ = try JournalCodec.decode(entry)
            guard entry.position != end.position || entry.hash == end.hash else { throw foreign(path, directory) }
            try JournalTable.copy([entry], to: database)
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    private static func foreign(_ path: String, _ directory: StoreDirectory) -> PortError {
        PortError(.rejected, "\(path) is an export of another journal than the one in \(directory)")
    }
}
