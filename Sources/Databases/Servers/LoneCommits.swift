import Domain

/// What a server committed after another was promoted in its place, according to its log (PostgreSQL 15, `pg_waldump`).
///
/// Nobody misses those that have changed nothing but what the server keeps for itself, such as new statistics of a table: that goes on for
/// as long as a server runs. The probes of agents do not count either.
struct LoneCommits: Hashable {
    private var committed = 0
    /// The numbers of these transactions and of their parts.
    private(set) var lone = RangeSet<Int>()
    /// Those of all that have ended since, also without a trace: much fewer ranges. A row that only this server has
    /// shows one of them as its `xmin`.
    private(set) var ended = RangeSet<Int>()
    /// The times of the first and the last one, by the server's clock.
    private(set) var first: String?
    private(set) var last: String?
    /// The position of the last one's record.
    private(set) var position: LogPosition?
    /// Those of two-phase commit that are neither committed nor rolled back: the server has promised to keep them.
    private var prepared: Set<UInt32> = []
    private var probes: Set<UInt32> = []
    /// Running transactions, and parts of them, that have changed anything else.
    private var work: Set<UInt32> = []
    /// Transactions from this one on have begun since. What an earlier one did before is not seen here.
    private var firstWhole: UInt32?

    var count: Int { committed + prepared.count }

    /// The parts of the server whose records are needed.
    static let managers = ["Transaction", "LogicalMessage", "Heap", "Heap2", "Standby"]

    /// Reads a line of the program's output.
    mutating func take(_ line: String) {
        guard let record = LogRecord(line) else { return }
        let number = record.transaction
        switch record.manager {
        case "Transaction": take(record)
        case "LogicalMessage":
            if record.deed.contains(Self.probe) { probes.insert(number) } else { work.insert(number) }
        case "Standby":
            // `RUNNING_XACTS nextXid 734 latestCompletedXid 732 …`
            guard firstWhole == nil, record.deed.hasPrefix("RUNNING_XACTS nextXid ") else { return }
            firstWhole = record.deed.split(separator: " ").dropFirst(2).first.flatMap { UInt32($0) }
        case _ where number != 0 && !work.contains(number) && !Self.isUpkeep(record.deed): work.insert(number)
        case _: break
        }
    }

    private mutating func take(_ record: LogRecord) {
        // `COMMIT 2026-01-31 …`, `COMMIT_PREPARED 732: 2026-01-31 …`, `PREPARE gid NAME: 2026-01-31 …`
        let verb = record.deed.prefix { $0 != " " }
        let other = record.deed.dropFirst(verb.count + 1).prefix { $0 != ":" }
        let number = UInt32(other) ?? record.transaction
        // `…; subxacts: 727 728; …`
        let parts = record.deed.firstRange(of: "subxacts: ").map { record.deed[$0.upperBound...].prefix { $0 != ";" } }
        let family = [number] + (parts?.split(separator: " ").compactMap { UInt32($0) } ?? [])
        var isLone = false
        switch verb {
        case "COMMIT":
            let isProbe = probes.contains(number) && work.isDisjoint(with: family)
            isLone = !isProbe && !family.allSatisfy(hasDoneNothing)
        case "COMMIT_PREPARED": isLone = true
        case "PREPARE":
            prepared.insert(number)
            note(record)
        case "ABORT", "ABORT_PREPARED": break
        case _: return
        }
        if verb != "PREPARE" { prepared.remove(number) }
        if isLone {
            committed += 1
            note(record)
        }
        probes.remove(number)
        for number in family {
            let range = Int(number)..<Int(number) + 1
            ended.insert(contentsOf: range)
            if isLone { lone.insert(contentsOf: range) }
            work.remove(number)
        }
    }

    /// Nothing but upkeep, that is, from its beginning on.
    private func hasDoneNothing(_ number: UInt32) -> Bool {
        guard let firstWhole, !work.contains(number) else { return false }
        // Numbers begin again after the highest one.
        return Int32(bitPattern: number &- firstWhole) >= 0
    }

    private mutating func note(_ record: LogRecord) {
        let time = record.deed.prefix { $0 != ";" }.split(separator: " ").suffix(3).joined(separator: " ")
        first = first ?? time
        last = time
        position = record.position
    }

    /// Whether only the server's own statistics change. Their tables have the numbers that `initdb` gave them, which no
    /// user's table can have; `INPLACE` changes figures about a table (PostgreSQL 15, `pg_statistic.h`, `heapam_xlog.h`).
    private static func isUpkeep(_ deed: Substring) -> Bool {
        let isAside = ["INPLACE", "PRUNE", "VACUUM", "VISIBLE", "FREEZE_PAGE"].contains { deed.hasPrefix($0) }
        return isAside || LogRecord.relation(in: deed).last.map(statistics.contains) ?? false
    }

    /// `pg_statistic`, `pg_statistic_ext_data`, and what they keep apart.
    private static let statistics: Set<UInt32> = [2619, 2840, 3429, 3430]
    private static let probe = #"prefix "holdfast";"#
}
