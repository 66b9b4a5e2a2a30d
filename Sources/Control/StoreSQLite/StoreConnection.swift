import Dispatch
import Domain
import JournalFormat
import Ports
import SQLite

/// The open and checked database of a controller. Blocks its caller while it waits for the disk.
struct StoreConnection {
    private let file: DatabaseFile
    private let directory: StoreDirectory

    /// Opens the database, or creates it, and checks its controller, its pages and its journal.
    init(_ directory: StoreDirectory, controller: ControllerID, kind: StoreContents = .store) throws(PortError) {
        do {
            let file = try DatabaseFile(path: directory.database, configure: Self.configure)
            try Self.refuseForeign(file, controller: controller, in: directory)
            try Self.checkPages(of: file, in: directory)
            try StoreSchema.migrate(file)
            try file.read { try SnapshotTables.refuse($0, unless: kind, in: directory) }
            try file.write { database in
                if try SnapshotTables.controller(in: database) == nil {
                    try SnapshotTables.create(for: controller, as: kind, in: database)
                }
                try JournalTable.verify(in: database)
            }
            // What was read just now may be in memory only, if an earlier process died while it was writing.
            try file.checkpoint()
            self.file = file
            self.directory = directory
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    /// The kind of database in a locked directory, without the slow integrity check; `nil` if it is still empty.
    static func contents(of directory: StoreDirectory) throws(PortError) -> StoreContents? {
        do {
            let file = try DatabaseFile(path: directory.database, configure: configure)
            defer { try? file.close() }
            return try file.read { database in
                guard try database.tableExists("store"),
                    let row = try database.rows(sql: "SELECT * FROM store").first
                else { return nil }
                return try row["is_copy"] != nil && row.value("is_copy", as: Bool.self) ? .copy : .store
            }
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    /// Runs a transaction: all of it is on the disk when this returns, or nothing is.
    ///
    /// - Parameters:
    ///   - freeSpace: frees space on a full disk, and returns whether it did; the transaction is then retried.
    ///   - body: reads and writes.
    /// - Returns: what the body returns.
    /// - Throws: why nothing was written, or that this is unknown.
    func transact<Answer>(
        freeingSpace freeSpace: () -> Bool = { false },
        _ body: (Database) throws -> Answer
    ) throws(PortError) -> Answer {
        var phase = TransactionPhase.work
        do {
            return try file.write { database in
                let answer: Answer = try body(database)
                phase = .commit
                return answer
            }
        } catch let error as DatabaseError where error.kind == .diskFull && freeSpace() {
            return try transact(body)
        } catch {
            throw PortError(error, in: phase, of: directory)
        }
    }

    func read<Answer>(_ body: (Database) throws -> Answer) throws(PortError) -> Answer {
        do {
            return try file.read(body)
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    func close() throws(PortError) {
        do {
            try file.close()
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    /// A write is on the disk when its commit returns. No other program gets at the file meanwhile, and the index of the
    /// write-ahead log is in memory, so that after a commit nothing is left to fail.
    private static func configure(_ database: Database) throws {
        try database.execute(sql: "PRAGMA locking_mode = EXCLUSIVE")
        try database.execute(sql: "PRAGMA journal_mode = WAL")
        try database.execute(sql: "PRAGMA synchronous = FULL")
        try database.execute(sql: "PRAGMA trusted_schema = OFF")
        let mode = try database.rows(sql: "PRAGMA journal_mode").first?.value("journal_mode", as: String.self)
        let synchronous = try database.rows(sql: "PRAGMA synchronous").first?.value("synchronous", as: Int64.self)
        guard mode == "wal", synchronous == 2 else {
            throw PortError(
                .unavailable,
                "SQLite does not write ahead and in full there (journal_mode \(mode ?? "?"), synchronous "
                    + "\(synchronous ?? -1)): use a local file system"
            )
        }
    }

    private static func refuseForeign(
        _ file: DatabaseFile,
        controller: ControllerID,
        in directory: StoreDirectory
    ) throws {
        try file.read { database in
            guard try !StoreSchema.isNewer(database) else {
                throw PortError(
                    .rejected,
                    "\(directory.database) was written by a newer version of Holdfast: run that one"
                )
            }
            guard try database.tableExists("store") else { return }
            if let owner = try SnapshotTables.controller(in: database), owner != controller {
                throw PortError(
                    .rejected,
                    "the data directory \(directory) belongs to the controller \(owner), not to \(controller): name its own"
                )
            }
        }
    }

    private static func checkPages(of file: DatabaseFile, in directory: StoreDirectory) throws {
        let found = try file.read { try $0.rows(sql: "PRAGMA quick_check(1)") }
            .map { try $0.value("quick_check", as: String.self) }
        guard found == ["ok"] else {
            let first = found.first?.split(separator: "\n").joined(separator: " ") ?? "no answer"
            throw PortError(
                .damaged,
                "\(directory.database) is damaged (\(first)): restore the last backup (holdfast control-plane restore), or save the good "
                    + "records (holdfast journal export)"
            )
        }
    }
}

/// The contents of a controller's database.
enum StoreContents: Sendable {
    /// All that a single controller knows.
    case store
    /// A copy of the journal that is stored in etcd, and nothing else.
    case copy
}

/// A dedicated thread for the store's actor: SQLite blocks on disk I/O, which must not stall the cooperative thread
/// pool.
final class StoreExecutor: SerialExecutor {
    private let queue = DispatchQueue(label: "holdfast.store")

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}
