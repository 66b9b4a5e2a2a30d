import CSQLite

/// A connection to another program's database, which may be damaged, or need extensions that only that program has.
///
/// It opens the database and its journals through a directory's descriptor, and follows no link. Calls block, and throw
/// ``DatabaseError``.
package final class ForeignDatabase {
    /// How the file is opened.
    package enum Access {
        /// Reads under SQLite's locks. In WAL mode, that may create the `-wal` and `-shm` files.
        case shared
        /// Reads only the file itself, without locks. Nothing else may write to it.
        case immutable
        /// Reads and writes a file that nothing else uses.
        case owned
    }

    private var handle: OpaquePointer?

    /// `name` is that of an existing file in the open `directory`. It need not be UTF-8.
    package init(named name: [UInt8], in directory: Int32, _ access: Access) throws {
        let escaped: String = name.map { ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }.joined()
        let address: String = "file:/proc/self/fd/\(directory)/\(escaped)\(access == .immutable ? "?immutable=1" : "")"
        let mode: Int32 = access == .owned ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY
        try check(sqlite3_open_v2(address, &handle, mode | SQLITE_OPEN_URI | SQLITE_OPEN_EXRESCODE, Self.fileSystem))
        sqlite3_busy_timeout(handle, Self.lockPatienceInMilliseconds)
    }

    deinit { sqlite3_close_v2(handle) }

    /// Copies one committed state into an empty database, with the backup API. It holds a read transaction meanwhile,
    /// which blocks writers unless the database is in WAL mode.
    ///
    /// `proceeds` is called regularly, and ends the copy by throwing.
    package func copy(to target: ForeignDatabase, proceeds: () throws -> Void) throws {
        _ = try target.value(of: "PRAGMA journal_mode = OFF")
        _ = try target.value(of: "PRAGMA synchronous = OFF")
        // Without a transaction, each write of the application would restart the copy.
        _ = try value(of: "BEGIN")
        defer { _ = try? value(of: "ROLLBACK") }
        _ = try value(of: "PRAGMA schema_version")
        guard let backup = sqlite3_backup_init(target.handle, "main", handle, "main") else {
            return try target.check(sqlite3_errcode(target.handle))
        }
        defer { sqlite3_backup_finish(backup) }
        var code: Int32 = SQLITE_OK
        while code == SQLITE_OK {
            try proceeds()
            code = sqlite3_backup_step(backup, Self.pagesPerStep)
        }
        guard code == SQLITE_DONE else {
            throw DatabaseError(code: code, message: String(cString: sqlite3_errstr(code)))
        }
    }

    /// Applies its WAL or its hot journal, as the application would after a crash. The file then stands alone.
    package func recover() throws {
        _ = try value(of: "PRAGMA schema_version")
        try check(sqlite3_wal_checkpoint_v2(handle, "main", SQLITE_CHECKPOINT_TRUNCATE, nil, nil))
    }

    /// The first fault that SQLite's integrity check finds; `nil` if there is none.
    ///
    /// If the schema needs the application's collations or functions, or a newer SQLite, the check covers all pages and
    /// records, but not the contents of indexes.
    ///
    /// - Throws: why it cannot be checked.
    package func damage() throws -> String? {
        do {
            var result: String? = try? value(of: "PRAGMA integrity_check(1)")
            if result == nil {
                sqlite3_collation_needed(handle, nil) { _, connection, _, name in
                    // Every key follows its predecessor.
                    sqlite3_create_collation(connection, name, SQLITE_UTF8, nil) { _, _, _, _, _ in 1 }
                }
                // This skips what it cannot parse. The pages of a table that is skipped are still reported.
                _ = try value(of: "PRAGMA writable_schema = ON")
                result = try value(of: "PRAGMA quick_check(1)")
            }
            return result == "ok" ? nil : result ?? "the check has no result"
        } catch let error as DatabaseError where error.kind == .damaged {
            return error.message
        }
    }

    /// Runs a statement, and returns the first column of its first row.
    private func value(of sql: String) throws -> String? {
        var statement: OpaquePointer?
        try check(sqlite3_prepare_v2(handle, sql, -1, &statement, nil))
        defer { sqlite3_finalize(statement) }
        let code: Int32 = sqlite3_step(statement)
        if code == SQLITE_ROW { return String(cell: Cell(of: statement, at: 0)) }
        if code != SQLITE_DONE { try check(code) }
        return nil
    }

    private func check(_ code: Int32) throws {
        guard code != SQLITE_OK else { return }
        throw DatabaseError(code: code, message: String(cString: sqlite3_errmsg(handle)))
    }

    /// The name of a VFS that takes paths as they are. The default one would replace the descriptor with the directory's
    /// path, which its owner can redirect, may not be allowed to traverse, and which may exceed SQLite's 512 bytes.
    private static let fileSystem: String = {
        let name: StaticString = "holdfast-unresolved"
        guard let unix = sqlite3_vfs_find("unix") else { return name.description }
        // SQLite keeps it until the process ends.
        let own: UnsafeMutablePointer<sqlite3_vfs> = .allocate(capacity: 1)
        own.initialize(to: unix.pointee)
        own.pointee.zName = UnsafeRawPointer(name.utf8Start).assumingMemoryBound(to: CChar.self)
        own.pointee.xFullPathname = { _, path, capacity, result in
            guard let path, let result else { return SQLITE_CANTOPEN }
            var length: Int = 0
            while path[length] != 0 { length += 1 }
            guard length < capacity else { return SQLITE_CANTOPEN }
            result.update(from: path, count: length + 1)
            return SQLITE_OK
        }
        sqlite3_vfs_register(own, 0)
        return name.description
    }()

    private static let lockPatienceInMilliseconds: Int32 = 1000
    /// 4 MB with the default page size.
    private static let pagesPerStep: Int32 = 1000
}
