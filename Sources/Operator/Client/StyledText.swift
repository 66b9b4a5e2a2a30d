/// One line of output, made of spans with semantic styles.
///
/// Untrusted text (hook output, titles, reasons) cannot control the terminal, because control characters are replaced.
package struct StyledText: Hashable, Sendable, ExpressibleByStringLiteral {
    private struct Piece: Hashable, Sendable {
        var text: String
        var ink: Ink
        var isVerbatim: Bool = false
    }

    private var pieces: [Piece]

    package init() { pieces = [] }

    package init(_ text: some StringProtocol, _ ink: Ink = .plain) {
        pieces = text.isEmpty ? [] : [Piece(text: Self.visible(text), ink: ink)]
    }

    package init(stringLiteral text: String) { self.init(text) }

    /// Splits multi-line text into lines.
    package static func lines(of text: some StringProtocol) -> [StyledText] {
        text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { StyledText($0) }
    }

    package var plain: String { pieces.map(\.text).joined() }
    var width: Int { pieces.reduce(0) { $0 + $1.text.count } }
    package var isEmpty: Bool { pieces.isEmpty }

    package static func + (left: StyledText, right: StyledText) -> StyledText {
        var sum = left
        sum.pieces += right.pieces
        return sum
    }

    package static func += (left: inout StyledText, right: StyledText) { left.pieces += right.pieces }

    package func mapPieces<Result>(_ transform: (String, Ink) -> Result) -> [Result] {
        pieces.map { transform($0.text, $0.ink) }
    }

    /// The same text, marked as a user's own: commands in it are printed as they were written.
    package var verbatim: StyledText {
        var text: StyledText = self
        for index in pieces.indices { text.pieces[index].isVerbatim = true }
        return text
    }

    /// With the commands in it written for the context.
    package func completed(for context: CommandContext?) -> StyledText {
        guard let context else { return self }
        var text: StyledText = self
        for (index, piece) in pieces.enumerated() where !piece.isVerbatim {
            text.pieces[index].text = Self.visible(context.completing(piece.text))
        }
        return text
    }

    /// Padded with trailing spaces to the given width.
    package func padded(to width: Int) -> StyledText {
        self + StyledText(String(repeating: " ", count: max(0, width - self.width)))
    }

    /// Truncated to the given width, ending in `…` if anything was cut.
    package func clipped(to width: Int) -> StyledText {
        guard self.width > width else { return self }
        var clipped = StyledText()
        var rest = max(0, width - 1)
        for piece in pieces where rest > 0 {
            clipped.pieces.append(Piece(text: String(piece.text.prefix(rest)), ink: piece.ink))
            rest -= piece.text.count
        }
        return width > 0 ? clipped + StyledText("…", .faint) : StyledText()
    }

    /// Wrapped to the given width, as far as the spaces within its spans allow.
    func wrapped(to width: Int) -> [StyledText] {
        var (lines, line) = ([StyledText](), StyledText())
        for piece in pieces {
            for (index, word) in piece.text.split(separator: " ", omittingEmptySubsequences: false).enumerated() {
                if index > 0, line.width + 1 + word.count > width {
                    lines.append(line)
                    line = StyledText(word, piece.ink)
                } else {
                    line += StyledText((index > 0 ? " " : "") + word, piece.ink)
                }
            }
        }
        return lines + [line]
    }

    /// The terminal output, without a line terminator.
    package func rendered(inColour: Bool) -> String {
        guard inColour else { return plain }
        return pieces.map { piece in
            let parameters = piece.ink.parameters
            return parameters.isEmpty ? piece.text : "\u{1B}[\(parameters)m\(piece.text)\u{1B}[0m"
        }.joined()
    }

    /// Replaces C0 and C1 control characters and DEL with `�`, and tabs and newlines with a space.
    private static func visible(_ text: some StringProtocol) -> String {
        let isHarmless = text.unicodeScalars.allSatisfy { !isControl($0) }
        guard !isHarmless else { return String(text) }
        var visible = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            visible.append(["\t", "\n"].contains(scalar) ? " " : isControl(scalar) ? "\u{FFFD}" : scalar)
        }
        return String(visible)
    }

    /// Includes bidirectional overrides, which can make a line read as something else (Unicode, UAX 9).
    package static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case ..<0x20, 0x7F...0x9F, 0x202A...0x202E, 0x2066...0x2069: true
        case _: false
        }
    }
}

extension Sequence<StyledText> {
    /// The texts joined by a separator.
    package func joined(_ separator: StyledText) -> StyledText {
        var joined = StyledText()
        for (index, text) in enumerated() { joined += index == 0 ? text : separator + text }
        return joined
    }
}

/// The semantic style of a span: a colour on a terminal, and nothing in a pipe.
package enum Ink: Hashable, Sendable, CaseIterable {
    case plain
    case strong
    case faint
    case good
    case warning
    case bad
    case accent

    /// The parameters of SGR (ECMA-48, 8.3.117); empty where nothing is set.
    var parameters: String {
        switch self {
        case .plain: ""
        case .strong: "1"
        case .faint: "2"
        case .good: "32"
        case .warning: "33"
        case .bad: "1;31"
        case .accent: "36"
        }
    }
}

/// Rows of cells in aligned columns.
package struct Table {
    private let headings: [String]
    /// Each cell has one line or more.
    private var rows: [[[StyledText]]] = []

    package init(_ headings: String...) { self.headings = headings }

    package var isEmpty: Bool { rows.isEmpty }

    package mutating func add(_ cells: StyledText...) { add(lines: cells.map { [$0] }) }

    /// Adds a row whose cells may have several lines.
    package mutating func add(lines cells: [[StyledText]]) { rows.append(cells) }

    /// The headings and the rows; nothing is padded after the last cell with something in it.
    ///
    /// - Parameters:
    ///   - indent: how far to the right it begins.
    ///   - columns: the width to fit into, by word-wrapping the last column.
    /// - Returns: its lines.
    package func lines(indent: Int = 0, within columns: Int? = nil) -> [StyledText] {
        let all = [headings.map { [StyledText($0, .faint)] }] + rows
        let widths = headings.indices.map { column in all.flatMap { $0[column] }.map(\.width).max() ?? 0 }
        let available = columns.map { max(Self.narrowest, $0 - widths.dropLast().reduce(indent) { $0 + $1 + 2 }) }
        let margin = StyledText(String(repeating: " ", count: indent))
        return all.flatMap { row -> [StyledText] in
            let ending = (row.last ?? []).flatMap { line in available.map { line.wrapped(to: $0) } ?? [line] }
            let cells = row.dropLast() + [ending]
            return (0..<(cells.map(\.count).max() ?? 0)).map { number in
                let line = cells.map { $0.indices.contains(number) ? $0[number] : StyledText() }
                let last = line.lastIndex { !$0.isEmpty } ?? 0
                let padded = line.prefix(last + 1).enumerated().map { column, cell in
                    column == last ? cell : cell.padded(to: widths[column])
                }
                return margin + padded.joined("  ")
            }
        }
    }

    /// A narrower last column would be hard to read.
    private static let narrowest = 30
}
