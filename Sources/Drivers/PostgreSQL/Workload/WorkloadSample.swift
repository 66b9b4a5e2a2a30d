/// What a server and its clients are doing at one moment. Statements and settings in it are not redacted.
package struct WorkloadSample: Sendable {
    /// A row of `pg_stat_activity`.
    package struct Session: Sendable {
        package var pid: Int
        package var client: Client
        /// False for background processes and for agents.
        package var isClient: Bool = true
        package var state: String = "active"
        /// Type and event, such as `Lock:relation`.
        package var wait: String?
        /// The running statement, or else the last one.
        package var statement: SQLStatement
        /// In seconds since 1970, by the server's clock.
        package var statementStart: Double = 0
        /// When its state last changed, likewise.
        package var stateChange: Double = 0
        package var statementAge: Duration = .zero
        package var transactionStart: Double?
        package var transactionAge: Duration?
        /// Whether its open transaction has written.
        package var hasWritten: Bool = false

        package var isActive: Bool { state == "active" }
        package var waitsForLock: Bool { wait?.hasPrefix("Lock:") == true }
    }

    package struct Client: Hashable, Sendable {
        package var role: String
        package var database: String
        /// Its `application_name`, or the type of a background process.
        package var application: String = ""
        package var address: String = "local"
    }

    /// The sessions of one client that are in the same state. Agents have none.
    package struct Pool: Sendable {
        package var client: Client
        package var state: String = "idle"
        package var count: Int = 1
        package var oldestAge: Duration
        /// Since the last login or statement.
        package var idleFor: Duration
        package var newestAge: Duration
    }

    package struct LockWait: Sendable {
        package var pid: Int
        /// A prepared transaction has pid 0.
        package var blockers: [Int]
        /// The mode in which a blocker holds the table lock.
        package var heldMode: String?
        package var relation: String?
        /// The name of a prepared transaction that holds it.
        package var prepared: String?
    }

    /// The counters include catalogs, and rows whose transaction was rolled back.
    package struct Database: Sendable {
        package var rollbacks: Int = 0
        package var changedRows: Int = 0
        /// 0 if it allows no connections.
        package var connectionLimit: Int?
        /// `nil` unless they were read for this sample.
        package var tables: TableCounters?
    }

    package struct Archiver: Sendable {
        package var archived: Int
        /// The segment of the last attempt, if that has failed.
        package var failedSegment: String?
        /// How many files wait; `nil` if the role may not list them.
        package var pending: Int?
    }

    package struct Replay: Sendable {
        package var isPaused: Bool = false
        package var isStreaming: Bool = true
        package var position: String = ""
        package var backlogBytes: Int = 0
        /// The wait event of the startup process.
        package var wait: String?
    }

    package struct Setting: Hashable, Sendable {
        package var name: String
        package var value: String
        /// Its file and line, or the role and database that it is set for.
        package var origin: String
    }

    /// Changes with each start of the server.
    package var start: String = ""
    package var isStandby: Bool = false
    /// Whether an agent keeps it from accepting writes.
    package var isFenced: Bool = false
    /// The agent's own login.
    package var observer: Client = Client(role: "", database: "")
    /// When it last read its configuration, in seconds since 1970.
    package var configuredAt: Double = 0
    /// `nil` if it has not been reloaded since its start.
    package var reloadedAgo: Duration?
    /// Without reserved connections.
    package var connectionLimit: Int = .max
    package var transactionIDAge: Int = 0
    /// The oldest transaction first.
    package var sessions: [Session] = []
    /// The largest first.
    package var pools: [Pool] = []
    package var lockWaits: [LockWait] = []
    package var databases: [String: Database] = [:]
    /// The connection limit of each role: 0 if it may not log in, and -1 if it has none.
    package var roles: [String: Int] = [:]
    /// Those with `REPLICATION` that are not superusers. Standbys and their agents log in with them.
    package var replicationRoles: Set<String> = []
    /// The oldest prepared transaction.
    package var prepared: (name: String, age: Duration)?
    /// `nil` if it is not meant to archive.
    package var archiver: Archiver?
    /// `nil` unless it is a standby that is meant to keep replaying.
    package var replay: Replay?
    /// Those that differ from the built-in defaults.
    package var settings: [Setting] = []
    /// From `ALTER ROLE` and `ALTER DATABASE`.
    package var overrides: [Setting] = []

    package func setting(_ name: String) -> String? { settings.first { $0.name == name }?.value }

    package func connections(where matches: (Client) -> Bool) -> Int {
        pools.reduce(0) { $0 + (matches($1.client) ? $1.count : 0) }
    }
}

/// The write statistics of the application's tables in one database.
package struct TableCounters: Sendable {
    package struct Table: Hashable, Sendable {
        /// Includes rows that were rolled back.
        package var attempted: [SQLStatement.Verb: Int]
        /// Committed changes since the last `ANALYZE`.
        package var committed: Int
    }

    /// By unqualified name. Partitions count for their root.
    package var tables: [String: Table]
    /// Whether the fence inside the database is closed.
    package var isFenced: Bool = false
}
