import Domain
import Logs
import PostgreSQL

/// What an engineer would look up first, whatever the problem is: errors, recent changes, waits and old transactions.
struct WorkloadEvidence: Sendable {
    private var log = LogDigest()
    private var sample: WorkloadSample?
    private var sampledAt: Instant = .boot
    private var isCurrent: Bool = false
    private var fullDisks: [String] = []
    private var blockedProcesses: [String] = []
    /// The newest first.
    private var changes: [(text: String, at: Instant)] = []

    mutating func record(_ reading: WorkloadReading, at now: Instant) {
        log.record(reading.log, at: now)
        (fullDisks, blockedProcesses) = (reading.fullDisks, reading.blockedProcesses)
        var found: [String] = []
        isCurrent = false
        if case .success(let new) = reading.sample {
            if let old = sample {
                found = Self.differences(old.overrides, new.overrides) { "\($0.origin) \($0.name)" }
                if old.configuredAt != new.configuredAt {
                    let settings: [String] = Self.differences(old.settings, new.settings, by: \.name)
                    let event: String = old.start == new.start ? "configuration reloaded" : "server restarted"
                    found.append(([event] + settings + reading.changedFiles).joined(separator: "; "))
                }
            }
            (sample, sampledAt, isCurrent) = (new, now, true)
        } else {
            found = reading.changedFiles.filter { file in !changes.contains { $0.text == file } }
        }
        changes = Array((found.map { ($0, now) } + changes.filter { now - $0.at < Self.changeRetention }).prefix(2))
    }

    /// The likeliest cause first.
    func lines(for problem: WorkloadProblem, cause: WorkloadProblem?, quotesLogs: Bool, at now: Instant) -> [String] {
        let errors: [String] = quotesLogs ? log.errors(since: now - .seconds(15), first: problem.entry) : []
        let failed: [String] = problem.entry?.statement.map { ["failed statement: \(Redactor.sql($0))"] } ?? []
        let statements: [String] = quotesLogs ? problem.sessions.map(\.statementText) + failed : []
        let changed: [String] = changes.map { "\($0.text) (\(max(now - $0.at, .seconds(1)).roundedText) ago)" }
        // The archiver retries once a minute. A server that is down has said why since it was last sampled.
        let start: Instant = isCurrent ? now - .seconds(70) : sampledAt
        let messages: [String] = quotesLogs ? log.serverMessages(since: start) : []
        let activity: [String] = isCurrent ? sample?.activity(quotesStatements: quotesLogs) ?? [] : []
        let limits: [String] = sample?.restrictions.filter { line in !changed.contains { $0.contains(line) } } ?? []
        let parts: [[String]] =
            switch problem.kind {
            case .lock: [problem.facts, statements, Array(activity.prefix(1)), errors, changed]
            case .synchronousStandby, .stall, .connections:
                [problem.facts, statements, cause?.facts ?? [], errors, changed, activity]
            case .logins, .failedWrites, .failingCheck:
                [
                    Array(errors.prefix(1)), cause?.facts ?? [], changed, limits, problem.facts, statements, errors,
                    activity,
                ]
            case .failingClients, .crashes:
                [
                    problem.entry == nil ? [] : Array(errors.prefix(1)), problem.facts, cause?.facts ?? [], changed,
                    errors,
                ]
            case .unavailable: [messages, changed, problem.facts, errors]
            case .stoppedReplication where messages.contains { $0.contains("has already been removed") }:
                [Array(messages.prefix(1)), [Self.adviceWithoutWAL], Array(messages.dropFirst()), changed]
            case .stoppedReplication, .archiving, .pausedReplay: [problem.facts, messages, changed]
            case .stuckReplay: [problem.facts, activity, messages, changed]
            }
        return fullDisks + (problem.kind == .stall ? blockedProcesses : []) + parts.joined()
    }

    private static func differences(
        _ old: [WorkloadSample.Setting],
        _ new: [WorkloadSample.Setting],
        by key: (WorkloadSample.Setting) -> String
    ) -> [String] {
        guard old != new else { return [] }
        let values: [String: String] = Dictionary(old.map { (key($0), $0.value) }) { first, _ in first }
        let kept: Set<String> = Set(new.map(key))
        return new.filter { values[key($0)] != $0.value }.map { "set \($0.text)" }
            + old.filter { !kept.contains(key($0)) }.map { "reset \($0.name)" }
    }

    private static let adviceWithoutWAL: String =
        "it cannot catch up by streaming: rebuild it on its host with holdfast-agent database rejoin"

    /// A change takes effect as a pool replaces its connections, typically within half an hour.
    private static let changeRetention: Duration = .seconds(1800)
}

extension WorkloadSample {
    /// Conditions that can make writes fail, however long they have been in place.
    fileprivate var restrictions: [String] {
        let wraparound: [String] =
            transactionIDAge > 1_500_000_000
            ? [
                "the oldest transaction ID has age \(transactionIDAge), close to wraparound: see age(datfrozenxid) in pg_database"
            ] : []
        return wraparound + (settings + overrides).filter(\.isReadOnly).prefix(2).map(\.text)
    }

    /// The top waits, the oldest transaction and the longest statement.
    fileprivate func activity(quotesStatements: Bool) -> [String] {
        let slow: [Session] = sessions.filter { $0.isClient && $0.isActive && $0.statementAge > .seconds(1) }
        let waits: [String] = slow.map { $0.wait ?? "CPU" }.mostFrequent(3).map { "\($0.count) on \($0.value)" }
        var lines: [String] = waits.isEmpty ? [] : ["slow statements: \(waits.joined(separator: ", "))"]
        let oldest: Session? = sessions.first { $0.isClient && $0.transactionAge ?? .zero > .seconds(2) }
        let longest: Session? = slow.filter { $0.pid != oldest?.pid }.max { $0.statementAge < $1.statementAge }
        for case (let label, let session?) in [("oldest transaction", oldest), ("long statement", longest)] {
            lines.append(
                "\(label): \(session.text)" + (quotesStatements ? ": \(Redactor.sql(session.statement.text))" : "")
            )
        }
        if let prepared, prepared.age > .seconds(10) {
            lines.append("prepared transaction \(prepared.name) has been open for \(prepared.age.roundedText)")
        }
        return lines
    }
}

extension [String] {
    func mostFrequent(_ limit: Int) -> [(value: String, count: Int)] {
        let counts: [String: Int] = reduce(into: [:]) { $0[$1, default: 0] += 1 }
        return counts.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(limit).map { ($0.key, $0.value) }
    }
}

extension WorkloadSample.Client {
    fileprivate var text: String {
        (application.isEmpty ? "" : "\(Redactor.secrets(application)), ") + "role \(role), client \(address)"
    }
}

extension WorkloadSample.Session {
    var text: String {
        let waiting: String = isActive ? wait.map { ", waiting on \($0)" } ?? "" : ""
        let age: String = transactionAge.map { ", transaction open for \($0.roundedText)" } ?? ""
        return "pid \(pid) (\(client.text), \(state)\(waiting)\(age))"
    }

    fileprivate var statementText: String {
        "pid \(pid) \(waitsForLock ? "is blocked in" : isActive ? "is running" : "last ran"): \(Redactor.sql(statement.text))"
    }
}

extension WorkloadSample.Pool {
    var text: String { "\(count) held by \(client.text), database \(client.database), \(state)" }
}

extension WorkloadSample.Setting {
    /// Applications keep keys in custom settings, which have a dot in their name.
    static func isSecret(_ name: String) -> Bool { [".", "passphrase", "conninfo"].contains { name.contains($0) } }

    var text: String {
        let place: String = origin.isEmpty ? "" : origin.hasPrefix("/") ? " in \(origin)" : " for \(origin)"
        return name + (Self.isSecret(name) ? "" : " = \(shownValue)") + place
    }

    static func isCommand(_ name: String) -> Bool { name.hasSuffix("_command") }

    /// Any option of a command may take a password, so only its program, paths and placeholders are shown.
    private var shownValue: String {
        let text: String = Redactor.secrets(value)
        guard Self.isCommand(name) else { return text }
        return text.split(separator: " ").enumerated().map { index, word in
            let isProgram: Bool = index == 0 && !word.contains { $0 == "=" }
            return isProgram || word.hasPrefix("/") || word == "%p" || word.hasSuffix("%f") ? String(word) : "?"
        }.joined(separator: " ")
    }
}
