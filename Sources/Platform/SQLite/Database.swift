import CSQLite
import Dispatch

/// An open SQLite database that threads take turns to use. Calls block, and must not be nested.
package final class DatabaseFile: @unchecked Sendable {
    private let queue = DispatchQueue(label: "holdfast.sqlite")
    /// Used only on `queue`.
    private let database: Database

    /// Opens or creates the file, with foreign keys enforced. `configure` runs before anything is read from it.
    package init(path: String, isReadOnly: Bool = false, configure: (Database) throws -> Void = { _ in }) throws {
        database = try Database(path: path, isReadOnly: isReadOnly)
        try database.execute(sql: "PRAGMA foreign_keys = ON")
        try configure(database)
        // SQLite opens files lazily. This rejects one that is not a database.
        try database.execute(sql: "SELECT count(*) FROM sqlite_master")
    }

    /// Reads from one snapshot.
    package func read<Answer>(_ body: (Database) throws -> Answer) throws -> Answer {
        try withoutTransaction { try $0.transaction("DEFERRED", body) }
    }

    /// Commits what the body writes, or rolls it back if the body throws.
    package func write<Answer>(_ body: (Database) throws -> Answer) throws -> Answer {
        try withoutTransaction { try $0.transaction("IMMEDIATE", body) }
    }

    /// Each statement of the body commits separately.
    package func withoutTransaction<Answer>(_ body: (Database) throws -> Answer) throws -> Answer {
        try queue.sync { try body(database) }
    }

    /// Moves the write-ahead log into the database, and truncates it.
    package func checkpoint() throws { try withoutTransaction { try $0.checkpoint() } }

    /// Every later statement fails. Closing again does nothing.
    package func close() throws { try withoutTransaction { try $0.close() } }
}

/// The connection of a ``DatabaseFile``, valid inside the closure that receives it. It throws ``DatabaseError``.
package final class Database {
    private var handle: OpaquePointer?
    private var isInTransaction: Bool = false

    fileprivate init(path: String, isReadOnly: Bool) throws {
        let mode: Int32 = isReadOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        let code: Int32 = sqlite3_open_v2(path, &handle, mode | SQLITE_OPEN_EXRESCODE, nil)
        try check(code)
    }

    deinit { sqlite3_close_v2(handle) }

    /// Runs one or more statements without parameters.
    package func execute(sql: String) throws { try check(sqlite3_exec(try usableHandle(), sql, nil, nil, nil)) }

    /// Runs one statement, with an argument for each `?`.
    package func execute(sql: String, arguments: [(any ColumnValue)?]) throws {
        try forEachRow(sql: sql, arguments: arguments) { _ in }
    }

    /// The whole result of one statement.
    package func rows(sql: String, arguments: [(any ColumnValue)?] = []) throws -> [Row] {
        var rows: [Row] = []
        try forEachRow(sql: sql, arguments: arguments) { rows.append($0) }
        return rows
    }

    /// Streams the result of one statement.
    package func forEachRow(sql: String, arguments: [(any ColumnValue)?], _ body: (Row) throws -> Void) throws {
        var statement: OpaquePointer?
        try check(sqlite3_prepare_v2(try usableHandle(), sql, -1, &statement, nil))
        defer { sqlite3_finalize(statement) }
        guard sqlite3_bind_parameter_count(statement) == arguments.count else {
            throw DatabaseError(code: SQLITE_MISUSE, message: "wrong number of arguments for \(sql)")
        }
        for (index, argument) in arguments.enumerated() {
            try check((argument?.cell ?? .null).bind(to: statement, at: Int32(index + 1)))
        }
        var code: Int32 = sqlite3_step(statement)
        let columns: Range<Int32> = 0..<sqlite3_column_count(statement)
        let names: [String] = columns.map { sqlite3_column_name(statement, $0).map { String(cString: $0) } ?? "" }
        while code == SQLITE_ROW {
            try body(Row(names: names, cells: columns.map { Cell(of: statement, at: $0) }))
            code = sqlite3_step(statement)
        }
        if code != SQLITE_DONE { try check(code) }
    }

    package func tableExists(_ name: String) throws -> Bool {
        try !rows(sql: "SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = ?", arguments: [name]).isEmpty
    }

    fileprivate func transaction<Answer>(_ kind: String, _ body: (Database) throws -> Answer) throws -> Answer {
        try execute(sql: "BEGIN \(kind)")
        isInTransaction = true
        defer { isInTransaction = false }
        do {
            let answer: Answer = try body(self)
            try execute(sql: "COMMIT")
            return answer
        } catch {
            // This fails if SQLite has already rolled back.
            try? execute(sql: "ROLLBACK")
            throw error
        }
    }

    fileprivate func checkpoint() throws {
        try check(sqlite3_wal_checkpoint_v2(try usableHandle(), "main", SQLITE_CHECKPOINT_TRUNCATE, nil, nil))
    }

    fileprivate func close() throws {
        try check(sqlite3_close(handle))
        handle = nil
    }

    private func usableHandle() throws -> OpaquePointer {
        guard let handle else { throw DatabaseError(code: SQLITE_MISUSE, message: "the connection is closed") }
        // Some errors, such as a full disk, end the transaction. Its remaining statements must not commit on their own.
        guard !isInTransaction || sqlite3_get_autocommit(handle) == 0 else {
            throw DatabaseError(code: SQLITE_ABORT, message: "the transaction was rolled back")
        }
        return handle
    }

    private func check(_ code: Int32) throws {
        guard code != SQLITE_OK else { return }
        throw DatabaseError(code: code, message: String(cString: sqlite3_errmsg(handle)))
    }
}

/// A failure that SQLite reported.
package struct DatabaseError: Error {
    package enum Kind: Sendable {
        case diskFull, damaged, locked, constraintViolated, other
    }

    /// SQLite's extended result code.
    package let code: Int32
    package let message: String

    package var kind: Kind {
        switch code & 0xFF {
        case SQLITE_FULL: .diskFull
        case SQLITE_CORRUPT, SQLITE_NOTADB: .damaged
        case SQLITE_BUSY, SQLITE_LOCKED: .locked
        case SQLITE_CONSTRAINT: .constraintViolated
        default: .other
        }
    }
}
