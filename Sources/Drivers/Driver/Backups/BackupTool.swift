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
        @Sendable func take(_ line: String) { if !onLine(line) { reason.withLock { $0.read(line.asShown) } } }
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
        let code: PortError.Code? = if case .exited(let status) = end { errorCodes[status] } else { nil }
        throw PortError(code ?? .unavailable, "\(name): \(end.summary(with: reason.withLock { $0.text }))")
    }

    /// The parent-death signal reaches only one process (prctl(2)), so a shell passes it on to its own group.
    private static let supervisor: [String] = [
        "setpriv", "--pdeathsig", "TERM", "--", "sh", "-c", #"trap 'kill -KILL 0' TERM; "$@" & wait $!"#, "sh",
    ]
}
