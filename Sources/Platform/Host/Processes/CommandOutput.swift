import Domain
import Synchronization

/// Cuts the output of a program into lines.
package struct LineCutter {
    private var line: [UInt8] = []
    private var isTooLong = false
    private let maxLength: Int

    /// - Parameter maxLength: the bytes that are kept of each line.
    package init(maxLength: Int = Self.usualLength) { self.maxLength = maxLength }

    /// The lines that end in this piece. Lines that are too long are cut.
    package mutating func cut(_ piece: some Sequence<UInt8>) -> [String] {
        var lines: [String] = []
        for byte in piece {
            if byte == UInt8(ascii: "\n") {
                lines.append(endLine())
            } else if line.count < maxLength {
                line.append(byte)
            } else {
                isTooLong = true
            }
        }
        return lines
    }

    /// What has been printed since the last line, as a line of its own; `nil` if there is nothing.
    package mutating func rest() -> String? { line.isEmpty ? nil : endLine() }

    private mutating func endLine() -> String {
        defer {
            line = []
            isTooLong = false
        }
        return String(decoding: line, as: UTF8.self) + (isTooLong ? "…" : "")
    }

    /// Enough for a line that operators read.
    package static let usualLength: Int = 4096
}

/// The end of a command's output.
package final class OutputTail: Sendable {
    private let bytes = Mutex<[UInt8]>([])

    private let size: Int

    /// - Parameter size: how many bytes are kept; by default enough for an error message.
    package init(size: Int = 512) { self.size = size }

    package func append(_ piece: some Sequence<UInt8>) {
        bytes.withLock { bytes in
            bytes += piece
            if bytes.count > size { bytes.removeFirst(bytes.count - size) }
        }
    }

    /// The last lines, joined into one.
    package var text: String { lines.joined(separator: " | ") }

    /// The last lines, as a terminal shows them.
    package var lines: [String] { written.split(whereSeparator: \.isNewline).map { String($0).asShown.trimmed } }

    /// All of it, unchanged.
    package var written: String { String(decoding: bytes.withLock { $0 }, as: UTF8.self) }
}

extension String {
    /// A line as a terminal shows it: without colours and other control sequences (ECMA-48), and with only the last
    /// state of a progress bar that overwrites itself.
    package var asShown: String {
        guard unicodeScalars.contains(where: \.isControl) else { return self }
        var shown = UnicodeScalarView()
        var place = Place.text
        var isReturned = false
        for scalar in unicodeScalars {
            switch place {
            case .text where scalar == "\r":
                isReturned = true
            case .text where scalar == "\u{1B}":
                place = .escape
            case .text where scalar == "\u{9B}":
                place = .sequence
            case .text where !scalar.isControl:
                if isReturned { shown = UnicodeScalarView() }
                isReturned = false
                shown.append(scalar)
            case .escape where !(" "..."/").contains(scalar):
                place = scalar == "[" ? .sequence : "]PX^_".unicodeScalars.contains(scalar) ? .string : .text
            case .sequence where ("@"..."~").contains(scalar):
                place = .text
            case .string where scalar == "\u{07}":
                place = .text
            case .string where scalar == "\u{1B}":
                place = .escape
            case .text, .escape, .sequence, .string:
                break
            }
        }
        return String(shown)
    }

    private enum Place {
        case text
        /// After the escape character.
        case escape
        /// Colours and movements, up to a letter.
        case sequence
        /// Titles and links, up to their end.
        case string
    }
}

extension Unicode.Scalar {
    /// Whether it is not shown; a tab is.
    fileprivate var isControl: Bool { self != "\t" && (value < 0x20 || (0x7F...0x9F).contains(value)) }
}

extension StringProtocol {
    /// Without white space at either end.
    package var trimmed: String { trimming(while: \.isWhitespace) }
}
