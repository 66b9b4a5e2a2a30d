import Domain
import Host
import Synchronization

/// Cuts the output of a hook into lines, passes them on within limits, keeps the last ones, and collects its outputs.
///
/// A line `::output NAME=VALUE` is an output of the step; the last value of a name counts.
final class HookOutputScanner: Sendable {
    private struct State {
        var lines = LineCutter()
        var passedOn = 0
        var outputs: [String: String] = [:]
        var reason = FailureReason()
        var end = PrintedEnd()
    }

    private let state = Mutex(State())
    private let passOn: @Sendable (String) -> Void

    init(passOn: @escaping @Sendable (String) -> Void) { self.passOn = passOn }

    /// The outputs so far.
    var outputs: [String: String] { state.withLock { $0.outputs } }
    /// The reason to report if it fails.
    var reason: String { state.withLock { $0.reason }.text }
    /// The last lines so far.
    var printed: [String] { state.withLock { $0.end }.lines }

    func scan(_ piece: some Sequence<UInt8>) {
        send(state.withLock { state in state.lines.cut(piece).compactMap { Self.take($0, &state) } })
    }

    /// Takes the rest of the output as a line of its own.
    func finish() {
        send(state.withLock { state in state.lines.rest().flatMap { Self.take($0, &state) }.map { [$0] } ?? [] })
    }

    /// Takes a line, and returns the part to pass on.
    private static func take(_ printed: String, _ state: inout State) -> String? {
        let line = printed.asShown
        state.reason.read(line)
        state.end.add(line)
        take(outputIn: line, &state)
        guard state.passedOn <= maxForwardedBytes else { return nil }
        state.passedOn += line.utf8.count + 1
        return state.passedOn <= maxForwardedBytes ? line + "\n" : "… the rest of the output is not passed on\n"
    }

    private static func take(outputIn line: String, _ state: inout State) {
        guard line.hasPrefix(outputMark) else { return }
        let parts = line.dropFirst(outputMark.count).split(
            separator: "=",
            maxSplits: 1,
            omittingEmptySubsequences: false
        )
        guard parts.count == 2, let name = parts.first?.trimmed, (1...maxOutputNameLength).contains(name.utf8.count),
            state.outputs[name] != nil || state.outputs.count < maxOutputs
        else { return }
        state.outputs[name] = parts[1].trimmed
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

    private static let outputMark = "::output "
    /// JSON may need six bytes for one, and a frame has at most 64 KiB (handbook, 4.1).
    private static let maxMessageLength = 8192
    /// The most that one run may send to controllers, so that its output does not fill the journal.
    private static let maxForwardedBytes = 262_144
    private static let maxOutputs = 64
    private static let maxOutputNameLength = 64
}
