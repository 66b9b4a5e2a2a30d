import Domain
import Driver
import Host

/// The lines `::backup`, `::output` and `::progress` in the output of a backup command. Other lines are passed on.
struct CommandResponse: Sendable {
    private(set) var points: [RecoveryPoint] = []
    private(set) var outputs: [String: String] = [:]
    /// The first violation of the contract, with its fix.
    private(set) var mistake: String?

    private let print: @Sendable (String) -> Void
    private let start: Instant = SystemTime().instant
    private var nextProgress: Duration = .zero
    private var names: Set<String> = []
    private var outputBytes: Int = 0

    init(print: @escaping @Sendable (String) -> Void) { self.print = print }

    /// Returns whether the line is part of the contract.
    mutating func read(_ line: String) -> Bool {
        let parts: [String] = line.trimmed.fields(separatedBy: " ", maxSplits: 1)
        let rest: String = parts.dropFirst().first ?? ""
        let fix: String?
        switch parts.first {
        case "::backup": fix = readPoint(rest)
        case StepContext.outputMark: fix = readOutput(rest)
        case "::progress": fix = readProgress(rest)
        default:
            print(line)
            return false
        }
        if let fix, mistake == nil { mistake = "\"\(line.shortened(to: 120))\"; \(fix)" }
        return true
    }

    // Each of these returns the fix for an invalid line.

    private mutating func readPoint(_ text: String) -> String? {
        let form: String = "write ::backup name=NAME time=2026-11-23T08:15:00Z [until=TIME] [bytes=NUMBER]"
        var fields: [String: String] = [:]
        for word in text.split(separator: " ") {
            let pair: [String] = String(word).fields(separatedBy: "=", maxSplits: 1)
            guard pair.count == 2, ["name", "time", "until", "bytes"].contains(pair[0]) else { return form }
            fields[pair[0]] = pair[1]
        }
        let until: Timestamp? = fields["until"].flatMap { Timestamp(written: $0) }
        let bytes: UInt64? = fields["bytes"].flatMap { UInt64($0) }
        guard let name = fields["name"], (1...Self.maxNameLength).contains(name.utf8.count),
            let time = fields["time"].flatMap({ Timestamp(written: $0) }),
            (until == nil) == (fields["until"] == nil), (bytes == nil) == (fields["bytes"] == nil)
        else { return form }
        guard points.count < BackupFacts.maxListed else { return "list at most \(BackupFacts.maxListed) backups" }
        guard names.insert(name).inserted else { return "give each backup its own name" }
        points.append(RecoveryPoint(backup: name, time: time, until: until, bytes: bytes))
        return nil
    }

    private mutating func readOutput(_ text: String) -> String? {
        let pair: [String] = text.fields(separatedBy: "=", maxSplits: 1)
        guard pair.count == 2, !pair[0].isEmpty else { return "write \(StepContext.outputMark) NAME=VALUE" }
        outputBytes += text.utf8.count
        guard outputBytes <= Self.maxOutputBytes else { return "print at most \(Self.maxOutputBytes) bytes of outputs" }
        outputs[pair[0]] = pair[1]
        return nil
    }

    private mutating func readProgress(_ text: String) -> String? {
        let numbers: [UInt64?] = text.split(separator: " ").map { UInt64($0) }
        guard numbers.count == 2, let done = numbers[0], let total = numbers[1] else {
            return "write ::progress DONE TOTAL, with whole numbers"
        }
        let elapsed: Duration = SystemTime().instant - start
        guard elapsed >= nextProgress else { return nil }
        nextProgress = elapsed + PhaseProgress.interval(after: elapsed)
        print(PhaseProgress("restoring", done: done, of: total, after: elapsed).description)
        return nil
    }

    /// That of a file name.
    private static let maxNameLength: Int = 255
    /// Outputs are stored in the ledger, whose size is limited.
    private static let maxOutputBytes: Int = 2048
}
