import Dispatch
import Domain
import GRDB
import JournalFormat
import Ports

/// The open and checked database of a controller. Blocks its caller while it waits for the disk.
struct StoreConnection {
    private let queue: DatabaseQueue
    private let directory: StoreDirectory

    /// Opens the database, or creates it, and checks its controller, its pages and its journal.
    init(_ directory: StoreDirectory, controller: ControllerID, kind: StoreContents = .store) throws(PortError) {
        do {
            let queue = try DatabaseQueue(path: directory.database, configuration: Self.configuration)
            try Self.refuseForeign(queue, controller: controller, in: directory)
            try Self.checkPages(of: queue, in: directory)
            try StoreSchema.migrator.migrate(queue)
            try queue.read { try SnapshotTables.refuse($0, unless: kind, in: directory) }
            try queue.writeWithoutTransaction { database in
                try database.inTransaction(.immediate) {
                    if try SnapshotTables.controller(in: database) == nil {
                        try SnapshotTables.create(for: controller, as: kind, in: database)
                    }
                    try JournalTable.verify(in: database)
                    return .commit
                }
                // What was read just now may be in memory only, if an earlier process died while it was writing.
                try database.checkpoint(.truncate)
            }
            self.queue = queue
            self.directory = directory
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    /// The kind of database in a locked directory, without the slow integrity check; `nil` if it is still empty.
    static func contents(of directory: StoreDirectory) throws(PortError) -> StoreContents? {
        do {
            let queue = try DatabaseQueue(path: directory.database, configuration: configuration)
            defer { try? queue.close() }
            return try queue.read { database in
                guard try database.tableExists("store"),
                    let row = try Row.fetchOne(database, sql: "SELECT * FROM store")
                else { return nil }
                return try row.hasColumn("is_copy") && row.value("is_copy", as: Bool.self) ? .copy : .store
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
            return try queue.writeWithoutTransaction { database in
                var answer: Answer?
                try database.inTransaction(.immediate) {
                    answer = try body(database)
                    phase = .commit
                    return .commit
                }
                guard let answer else { throw PortError(.unavailable, "the store in \(directory) ran no transaction") }
                return answer
            }
        } catch let error as DatabaseError where error.resultCode == .SQLITE_FULL && freeSpace() {
            return try transact(body)
        } catch {
            throw PortError(error, in: phase, of: directory)
        }
    }

    func read<Answer>(_ body: (Database) throws -> Answer) throws(PortError) -> Answer {
        do {
            return try queue.read(body)
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    func close() throws(PortError) {
        do {
            try queue.close()
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    /// A write is on the disk when its commit returns. No other program gets at the file meanwhile, and the index of the
    /// write-ahead log is in memory, so that after a commit nothing is left to fail.
    private static var configuration: Configuration {
        var configuration = Configuration()
        configuration.label = "holdfast.store.sqlite"
        configuration.prepareDatabase { database in
            try database.execute(sql: "PRAGMA locking_mode = EXCLUSIVE")
            try database.execute(sql: "PRAGMA journal_mode = WAL")
            try database.execute(sql: "PRAGMA synchronous = FULL")
            try database.execute(sql: "PRAGMA trusted_schema = OFF")
            let mode = try String.fetchOne(database, sql: "PRAGMA journal_mode")
            let synchronous = try Int.fetchOne(database, sql: "PRAGMA synchronous")
            guard mode == "wal", synchronous == 2 else {
                throw PortError(
                    .unavailable,
                    "SQLite does not write ahead and in full there (journal_mode \(mode ?? "?"), synchronous "
                        + "\(synchronous ?? -1)): use a local file system"
                )
            }
        }
        return configuration
    }

    private static func refuseForeign(
        _ queue: DatabaseQueue,
        controller: ControllerID,
        in directory: StoreDirectory
    ) throws {
        try queue.read { database in
            guard try !StoreSchema.migrator.hasBeenSuperseded(database) else {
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

    private static func checkPages(of queue: DatabaseQueue, in directory: StoreDirectory) throws {
        let found = try queue.read { try String.fetchAll($0, sql: "PRAGMA quick_check(1)") }
        guard found == ["ok"] else {
            let first = found.first?.split(separator: "\n").joined(separator: " ") ?? "no answer"
            throw PortError(
                .damaged,
                "\(directory.database) is damaged (\(first)): restore the last backup (holdfast restore), or save the good "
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
