import Domain
import Testing

@testable import PostgreSQL
@testable import PostgresDriver

/// Five seconds in the life of a server whose application inserts orders.
struct Round {
    var sample = WorkloadSample()
    var log: [LogEntry] = []
    var failure: PostgresFailure?
    var committed = ["orders"]
    var rollbacks = 0
    var isTableFenced = false
    var clients: [String] = []
    let second: Int

    static let shop = WorkloadSample.Client(role: "shop", database: "shop", application: "web")
    static let insert = "INSERT INTO orders VALUES ('s3cret')"

    init(second: Int) {
        self.second = second
        sample.roles = ["shop": -1, "postgres": -1]
        sample.sessions = [.init(pid: 1, client: Self.shop, state: "idle", statement: SQLStatement(Self.insert))]
        sample.pools = [.init(client: Self.shop, oldestAge: .seconds(99), idleFor: .zero, newestAge: .seconds(99))]
    }

    mutating func idle() { (committed, sample.sessions) = ([], []) }

    mutating func note(_ message: String) { log.append(LogEntry(severity: .log, message: message)) }

    mutating func failHandshake(_ reason: String = "sslv3 alert certificate expired") {
        note("could not accept SSL connection: \(reason)")
    }

    mutating func failLocally() { clients = ["shop.service was killed"] }

    mutating func rollBack(_ count: Int = 10, as client: WorkloadSample.Client = shop) {
        rollbacks += count
        sample.sessions.append(.init(pid: 2, client: client, state: "idle", statement: SQLStatement("ROLLBACK")))
    }

    mutating func fail(_ message: String = "no way", statement: String = insert, pid: Int = 7) {
        rollbacks += 10
        log += (0..<10).map { _ in
            LogEntry(severity: .error, message: message, pid: pid, second: 0, statement: statement)
        }
    }

    mutating func duplicate(_ count: Int, sameKey: Bool = false) {
        rollbacks += count
        log += (0..<count).map {
            let detail = "Key (id)=(\(sameKey ? 0 : second * 100 + $0))"
            return LogEntry(
                severity: .error,
                message: #"constraint "orders_pkey""#,
                detail: detail,
                statement: Self.insert
            )
        }
    }

    mutating func refuse(_ role: String = "shop", disconnects: Bool = true) {
        log += (0..<3).map { _ in LogEntry(severity: .fatal, message: "no entry for user \"\(role)\"") }
        if disconnects { (sample.pools, sample.sessions) = ([], []) }
    }

    mutating func wait(on event: String?, in statement: String = insert, pid: Int = 3, behind blocker: Int? = nil) {
        sample.sessions.append(
            .init(
                pid: pid,
                client: Self.shop,
                wait: event,
                statement: SQLStatement(statement),
                statementAge: .seconds(6)
            )
        )
        guard let blocker else { return }
        let migration = WorkloadSample.Client(role: "ada", database: "shop", application: "migration")
        sample.sessions.append(
            .init(pid: 9, client: migration, state: "idle in transaction", statement: SQLStatement("LOCK orders"))
        )
        sample.lockWaits.append(
            .init(pid: pid, blockers: [blocker], heldMode: "ShareLock", relation: "orders", prepared: "tx7")
        )
    }

    mutating func replay(_ replay: WorkloadSample.Replay) { (sample.isStandby, sample.replay) = (true, replay) }
}

/// A minute of health, a minute of the event, and half a minute of health.
struct Story: CustomTestStringConvertible {
    let testDescription: String
    let page: String?
    let hasLog: Bool
    let event: @Sendable (inout Round) -> Void
    let always: @Sendable (inout Round) -> Void

    init(
        _ name: String,
        pages page: String? = nil,
        hasLog: Bool = true,
        _ event: @escaping @Sendable (inout Round) -> Void,
        always: @escaping @Sendable (inout Round) -> Void = { _ in }
    ) {
        (testDescription, self.page, self.hasLog, self.event, self.always) = (name, page, hasLog, event, always)
    }

    func run(checkIsFailing: Bool = false, quotesLogs: Bool = true) -> [(second: Int, symptom: Symptom)] {
        play { $0.symptoms(checkIsFailing: checkIsFailing, quotesLogs: quotesLogs, at: $1) }
    }

    func activity(at second: Int) -> ClientActivity? {
        play { detector, _ in [detector.activity] }.first { $0.0 == second }?.1 ?? nil
    }

    private func play<Value>(_ read: (WorkloadDetector, Instant) -> [Value]) -> [(Int, Value)] {
        var detector = WorkloadDetector(of: "main")
        var database = WorkloadSample.Database()
        var rows: [String: Int] = [:]
        return stride(from: -60, to: 90, by: 5).flatMap { second in
            var round = Round(second: second)
            if (0..<60).contains(second) { event(&round) }
            always(&round)
            for table in round.committed { rows[table, default: 0] += 1 }
            // As the agent's own writes may do.
            database.changedRows += 1
            database.rollbacks += round.rollbacks
            database.tables = TableCounters(
                tables: rows.mapValues { .init(attempted: [.insert: $0], committed: $0) },
                isFenced: round.isTableFenced
            )
            round.sample.databases = ["shop": database]
            let now = Instant(sinceBoot: .seconds(1000 + second))
            let sample: Result<WorkloadSample, PostgresFailure> =
                round.failure.map { .failure($0) } ?? .success(round.sample)
            detector.handle(
                WorkloadReading(
                    sample: sample,
                    log: hasLog ? round.log : [],
                    hasLog: hasLog,
                    failingClients: round.clients
                ),
                at: now
            )
            return read(detector, now).map { (second, $0) }
        }
    }
}
