import Domain
import JournalFormat
import Ports
import SQLite

/// The stored journal: appending, reading and checking.
enum JournalTable {
    /// Encodes records and adds them at the end of the chain.
    static func append(_ records: [JournalRecord], to database: Database) throws {
        guard !records.isEmpty else { return }
        var chain = try end(of: database)
        for record in records {
            try insert(chain.append(try JournalCodec.encode(record)), into: database)
        }
    }

    /// Adds entries as they were stored elsewhere, if each follows by the chain; those that are here already are
    /// skipped.
    static func copy(_ entries: [StoredEntry], to database: Database) throws {
        var chain = try end(of: database)
        for entry in entries where entry.position > chain.position {
            try chain.check(entry)
            try insert(entry, into: database)
        }
    }

    private static func insert(_ entry: StoredEntry, into database: Database) throws {
        try database.execute(
            sql: "INSERT INTO journal (position, bytes, hash) VALUES (?, ?, ?)",
            arguments: [entry.position.stored, entry.bytes, entry.hash]
        )
    }

    /// The chain up to a stored record; the empty one at position 0.
    static func chain(at position: JournalPosition, in database: Database) throws -> JournalChain? {
        if position == 0 { return .empty }
        let sql = "SELECT hash FROM journal WHERE position = ?"
        guard let row = try database.rows(sql: sql, arguments: [position.stored]).first else { return nil }
        return JournalChain(position: position, hash: try row.value("hash", as: [UInt8].self))
    }

    /// The end of the journal, as the store has it.
    static func end(of database: Database) throws -> JournalChain {
        guard let row = try database.rows(sql: "SELECT position, head FROM store").first else {
            throw PortError(.damaged, "the store has lost the row that names its controller")
        }
        return JournalChain(position: try row.counter("position"), hash: try row.value("head", as: [UInt8].self))
    }

    /// Records after a position, at most `limit`, each checked against the chain again.
    static func records(
        after position: JournalPosition,
        limit: Int,
        in database: Database
    ) throws -> [JournalRecord] {
        guard limit > 0, var chain = try chain(at: position, in: database) else { return [] }
        var records: [JournalRecord] = []
        try forEach(after: position, limit: limit, in: database) { entry in
            try chain.check(entry)
            records.append(try JournalCodec.decode(entry))
        }
        return records
    }

    /// Entries after a position as they are stored, at most `limit`, each checked against the chain again.
    static func entries(
        after position: JournalPosition,
        limit: Int,
        in database: Database
    ) throws -> [StoredEntry] {
        guard limit > 0, var chain = try chain(at: position, in: database) else { return [] }
        var entries: [StoredEntry] = []
        try forEach(after: position, limit: limit, in: database) { entry in
            try chain.check(entry)
            entries.append(entry)
        }
        return entries
    }

    /// Calls back with every stored entry after a position, in order, one at a time.
    static func forEach(
        after position: JournalPosition,
        limit: Int = .max,
        in database: Database,
        _ body: (StoredEntry) throws -> Void
    ) throws {
        try database.forEachRow(
            sql: "SELECT position, bytes, hash FROM journal WHERE position > ? ORDER BY position LIMIT ?",
            arguments: [position.stored, Int64(limit)]
        ) { row in
            let entry = StoredEntry(
                position: try row.counter("position"),
                bytes: try row.value("bytes", as: [UInt8].self),
                hash: try row.value("hash", as: [UInt8].self)
            )
            try body(entry)
        }
    }

    /// Goes through the whole journal and calls back with every valid entry.
    ///
    /// - Returns: the end of the chain.
    /// - Throws: ``JournalDamage`` at the first invalid position: bytes that do not match, a record that is missing,
    ///   also at the end, or a page that SQLite cannot read.
    @discardableResult
    static func verify(
        in database: Database,
        _ body: (StoredEntry) throws -> Void = { _ in }
    ) throws -> JournalChain {
        let end = try end(of: database)
        var chain = JournalChain.empty
        do {
            try forEach(after: 0, in: database) { entry in
                try chain.check(entry)
                try require(chain, within: end)
                try body(entry)
            }
        } catch let error as DatabaseError where error.kind == .damaged {
            throw JournalDamage(position: chain.position.next, reason: "SQLite cannot read it (\(error.line))")
        }
        guard chain.position == end.position else {
            throw JournalDamage(position: chain.position.next, reason: "it is missing")
        }
        return chain
    }

    /// The store records where its journal ends, so that truncated or appended records are detected even if the chain
    /// is valid.
    private static func require(_ chain: JournalChain, within end: JournalChain) throws(JournalDamage) {
        if chain.position > end.position {
            throw JournalDamage(position: chain.position, reason: "it was not added by the store")
        }
        if chain.position == end.position, chain.hash != end.hash {
            let reason = "it differs from the last record that the store wrote"
            throw JournalDamage(position: chain.position, reason: reason)
        }
    }
}
