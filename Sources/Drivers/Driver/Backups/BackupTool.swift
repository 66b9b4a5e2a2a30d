import Domain
import Host
import Ports
import Synchronization

/// An external program that works on backups. Its process group is killed when the task is cancelled or this process
/// dies, so that it never runs beside the next attempt.
package struct BackupTool: Sendable {
    private let command: Command
    private let name: String
    private let limit: Duration
    private let errorCodes: [Int32: PortError.Code]
    /// Recognises a line after which the program is not worth waiting for.
    var isHopeless: @Sendable (String) -> Bool = { _ in false }

    /// - Parameters:
    ///   - command: the program.
    ///   - name: for messages; by default that of the program.
    ///   - limit: how long it may run.
    ///   - errorCodes: the meaning of exit codes. Any other failure is ``PortError/Code/unavailable``.
    package init(
        _ command: Command,
        named name: String? = nil,
        within limit: Duration = CommandLimits.day,
        errorCodes: [Int32: PortError.Code] = [:]
    ) {
        self.command = command
        self.name = name ?? command.arguments.first ?? ""
        self.limit = limit
        self.errorCodes = errorCodes
    }

    /// Runs a program whose output matters only if it fails.
    package static func run(_ arguments: String...) async throws(PortError) {
        _ = try await BackupTool(Command(arguments)).output(atMost: 0)
    }

    /// Runs it, and folds its lines into a value. Lines for which `read` returns false may explain a failure.
    package func reduce<Value: Sendable>(
        into initial: Value,
        _ read: @escaping @Sendable (inout Value, String) -> Bool
    ) async throws(PortError) -> Value {
        let value: Mutex<Value> = Mutex(initial)
        try await run(onBytes: { _ in }, onLine: { line in value.withLock { read(&$0, line) } })
        return value.withLock { $0 }
    }

    /// Runs it, and returns the beginning of its output.
    package func output(atMost size: Int) async throws(PortError) -> [UInt8] {
        let bytes: Mutex<[UInt8]> = Mutex([])
        try await run(
            onBytes: { piece in bytes.withLock { $0 += piece.prefix(size - $0.count) } },
            onLine: { _ in false }
        )
        return bytes.withLock { $0 }
    }

    private func run(
        onBytes: @escaping @Sendable (ArraySlice<UInt8>) -> Void,
        onLine: @escaping @Sendable (String) -> Bool
    ) async throws(PortError) {
        guard !Task.isCancelled else { throw PortError(.unavailable, "\(name): \(CommandEnd.stopped.summary)") }
        var supervised: Command = command
        supervised.arguments = Self.supervisor + command.arguments
        let limits = CommandLimits(timeout: limit, starting: min(limit, CommandLimits.slowStartTimeout))
        let process = CommandRun(supervised, limits: limits)
        let cutter: Mutex<LineCutter> = Mutex(LineCutter())
        let reason: Mutex<FailureReason> = Mutex(FailureReason())
        let seen: Mutex<(hopeless: String?, isFull: Bool)> = Mutex((nil, false))
        @Sendable func take(_ line: String) {
            guard !onLine(line) else { return }
            reason.withLock { $0.read(line.asShown) }
            if line.hasSuffix("o space left on device") { seen.withLock { $0.isFull = true } }
            guard isHopeless(line) else { return }
            seen.withLock { $0.hopeless = line.asShown.shortened(to: 400) }
            process.stop()
        }
        let end: CommandEnd = await withTaskCancellationHandler {
            await process.run(output: { piece in
                onBytes(piece)
                for line in cutter.withLock({ $0.cut(piece) }) { take(line) }
            })
        } onCancel: {
            process.stop()
        }
        if let rest = cutter.withLock({ $0.rest() }) { take(rest) }
        guard end != .exited(0) else { return }
        let (hopeless, isFull): (String?, Bool) = seen.withLock { ($0.hopeless, $0.isFull) }
        if let hopeless { throw PortError(.unavailable, "\(name): gave up: \(hopeless)") }
        let code: PortError.Code? = if case .exited(let status) = end { errorCodes[status] } else { nil }
        let error = PortError(code ?? .unavailable, "\(name): \(end.summary(with: reason.withLock { $0.text }))")
        // A line with a long path has lost its end.
        throw isFull && !error.suggestsFullStorage
            ? PortError(error.code, "\(error.message): no space left on device") : error
    }

    /// The parent-death signal reaches only one process (prctl(2)), so a shell passes it on to its own group.
    private static let supervisor: [String] = [
        "setpriv", "--pdeathsig", "TERM", "--", "sh", "-c", #"trap 'kill -KILL 0' TERM; "$@" & wait $!"#, "sh",
    ]
}

extension BackupTool {
    /// The tab-separated fields of the lines that begin with `=`. No row is empty.
    package func rows() async throws(PortError) -> [[String]] {
        try await reduce(into: [[String]]()) { (rows: inout [[String]], line: String) -> Bool in
            let fields: [String] = line.fields(separatedBy: "\t")
            guard fields.count > 1, fields[0] == "=" else { return false }
            rows.append(Array(fields.dropFirst()))
            return true
        }
    }
}

extension PortError {
    /// No tool has an exit code for it. pgBackRest may notice only that its WAL does not arrive.
    var suggestsFullStorage: Bool {
        let text: String = message.lowercased()
        return ["no space left", "quota exceeded", "insufficient storage", "was not archived before"].contains {
            text.contains($0)
        }
    }
}

extension ShellText {
    /// A command line.
    package static func line(_ words: [String]) -> String { words.map(word).joined(separator: " ") }
}
