import Synchronization

@testable import Client

/// Keeps what is written, presses keys and types lines.
final class FakeTerminal: CommandTerminal {
    private struct State {
        var output = ""
        var error = ""
        var keys: [[UInt8]]
        var lines: [String]
        var hasScreen = false
    }

    let isInteractive: Bool
    let outputFailure: String?
    let size = ScreenSize(columns: 100, rows: 30)
    private let state: Mutex<State>

    /// A terminal or a pipe; `keys` is what each keyboard poll returns, one after the other. After the `lines` the input ends.
    init(isInteractive: Bool = false, keys: [[UInt8]] = [], lines: [String] = [], outputFailure: String? = nil) {
        self.outputFailure = outputFailure
        self.isInteractive = isInteractive
        state = Mutex(State(keys: keys, lines: lines))
    }

    var isErrorInteractive: Bool { isInteractive }
    var output: String { state.withLock { $0.output } }
    var error: String { state.withLock { $0.error } }
    var hasScreen: Bool { state.withLock { $0.hasScreen } }

    func write(_ text: String) { state.withLock { $0.output += text } }
    func writeError(_ text: String) { state.withLock { $0.error += text } }
    func setEcho(_ isOn: Bool) { writeError(isOn ? "[echo]" : "[no echo]") }
    func enterScreen() { state.withLock { $0.hasScreen = true } }
    func leaveScreen() { state.withLock { $0.hasScreen = false } }

    func pressedKeys() -> [UInt8] {
        state.withLock { $0.keys.isEmpty ? [] : $0.keys.removeFirst() }
    }

    func typedLine() -> TypedLine {
        state.withLock { $0.lines.isEmpty ? .ended : .complete($0.lines.removeFirst()) }
    }
}
