/// Sends a command's log to standard error, so that standard output has only its JSON. It asks no questions.
package struct LogTerminal: CommandTerminal {
    private let base: any CommandTerminal

    package init(_ base: any CommandTerminal) { self.base = base }

    package var isInteractive: Bool { false }
    package var isErrorInteractive: Bool { base.isErrorInteractive }
    package var size: ScreenSize { base.size }
    package var outputFailure: String? { nil }

    package func write(_ text: String) { base.writeError(text) }
    package func writeError(_ text: String) { base.writeError(text) }
    package func enterScreen() {}
    package func leaveScreen() {}
    package func pressedKeys() -> [UInt8] { [] }
    package func typedLine() -> TypedLine { .ended }
    package func setEcho(_ isOn: Bool) {}
}
