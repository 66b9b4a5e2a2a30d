import Client

/// Lines at the bottom of a terminal that are redrawn in place while other output scrolls above them.
///
/// In a pipe, only the scrolling output appears.
struct LiveBlock {
    private let environment: CommandEnvironment
    private var height = 0

    init(_ environment: CommandEnvironment) { self.environment = environment }

    /// Prints lines above the block and redraws the block.
    mutating func show(_ block: [StyledText], below lines: [StyledText]) {
        guard environment.terminal.isInteractive else { return environment.print(lines) }
        let block: [StyledText] = block.map { $0.completed(for: environment.context) }
        let lines: [StyledText] = lines.map { $0.completed(for: environment.context) }
        let size = environment.terminal.size
        // The cursor could not return to the top of a block that is taller than the screen.
        let visible = block.suffix(max(0, size.rows - 1)).map { $0.clipped(to: size.columns) }
        let text = (lines + visible).map { $0.rendered(inColour: environment.isOutputColoured) + "\n" }.joined()
        environment.terminal.write(eraser + text)
        height = visible.count
    }

    /// Erases the block.
    mutating func clear() {
        guard height > 0 else { return }
        environment.terminal.write(eraser)
        height = 0
    }

    /// CPL and ED (ECMA-48, 8.3.13 and 8.3.39).
    private var eraser: String { height > 0 ? "\u{1B}[\(height)F\u{1B}[J" : "" }
}
