import Domain
import Host
import Synchronization

/// Cuts the output of a hook into lines, passes them on within limits, keeps the last ones, and collects its outputs.
final class HookOutputScanner: Sendable {
    private struct State {
        var lines = LineCutter(maxLength: OutputCollector.maxLineLength)
        var passedOn = 0
        var collector: OutputCollector
        var reason = FailureReason()
        var end = PrintedEnd()
    }

    private let state: Mutex<State>
    private let secrets: SecretMask
    private let passOn: @Sendable (String) -> Void

    init(hiding secrets: SecretMask, passOn: @escaping @Sendable (String) -> Void) {
        state = Mutex(State(collector: OutputCollector(secrets: secrets)))
        self.secrets = secrets
        self.passOn = passOn
    }

    /// The outputs so far.
    var outputs: [String: String] { state.withLock { $0.collector.outputs } }
    /// The reason to report if it fails.
    var reason: String { state.withLock { $0.reason }.text }
    /// The last lines so far.
    var printed: [String] { state.withLock { $0.end }.lines }

    func scan(_ piece: some Sequence<UInt8>) {
        send(state.withLock { state in state.lines.cut(piece).map { take($0, &state) } })
    }

    /// Takes the rest of the output as a line of its own.
    func finish() {
        send(state.withLock { state in state.lines.rest().map { [take($0, &state)] } ?? [] })
    }

    /// Takes a line, and returns the part to pass on.
    private func take(_ printed: String, _ state: inout State) -> String {
        let line: String = secrets.shown(printed)
        state.reason.read(line)
        let warning: String? = state.collector.warning(about: printed)
        state.collector.read(printed)
        return (warning.map { keep($0, &state) } ?? "") + keep(line, &state)
    }

    private func keep(_ line: String, _ state: inout State) -> String {
        state.end.add(line)
        guard state.passedOn <= Self.maxForwardedBytes else { return "" }
        state.passedOn += line.utf8.count + 1
        return state.passedOn <= Self.maxForwardedBytes ? line + "\n" : "… the rest of the output is not passed on\n"
    }

    /// Lines are passed on together, as many as fit into one message.
    private func send(_ texts: [String]) {
        var message = ""
        for text in texts {
            if message.utf8.count + text.utf8.count > Self.maxMessageLength, !message.isEmpty {
                passOn(message)
                message = ""
            }
            message += text
        }
        if !message.isEmpty { passOn(message) }
    }

    /// JSON may need six bytes for one, and a frame has at most 64 KiB (handbook, 4.1).
    private static let maxMessageLength = 8192
    /// The most that one run may send to controllers, so that its output does not fill the journal.
    private static let maxForwardedBytes = 262_144
}
