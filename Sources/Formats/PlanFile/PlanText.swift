import Domain

/// A normalised plan as YAML, for reading and diffing: defaults written out, always in one order.
///
/// Reading the text again gives the same plan.
package enum PlanText {
    package static func text(of plan: Plan) -> String {
        Plan.keys.outline(of: plan).lines.map { $0 + "\n" }.joined()
    }
}

/// A YAML document to be written.
indirect enum Outline {
    /// Written verbatim.
    case raw(String)
    case list([Outline])
    case table([(key: String, value: Outline)])

    static func text(_ text: String) -> Outline { .raw(YAMLScalar.text(text)) }
    static func duration(_ duration: Duration) -> Outline { .raw(duration.text) }
    static func texts(_ texts: [String]) -> Outline { .list(texts.map { .text($0) }) }

    /// A table sorted by its keys, where their order means nothing.
    static func sorted(_ table: [String: Outline]) -> Outline {
        .table(table.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
    }

    init(_ parameter: Parameter) {
        switch parameter {
        case .text(let text): self = .text(text)
        case .number, .flag: self = .raw(parameter.scalarText ?? "null")
        case .nothing: self = .raw("null")
        case .list(let items): self = .list(items.map(Outline.init))
        case .table(let table): self = .sorted(table.mapValues(Outline.init))
        }
    }

    /// The lines in block style, without indentation: one value a line, so that two plans can be compared by line.
    var lines: [String] {
        switch self {
        case .raw(let text): [text]
        case .list(let items): items.isEmpty ? ["[]"] : items.flatMap { Self.indented($0.lines, first: "- ") }
        case .table(let entries):
            entries.isEmpty ? ["{}"] : entries.flatMap { Self.lines(of: $0.value, under: YAMLScalar.text($0.key)) }
        }
    }

    private static func lines(of value: Outline, under key: String) -> [String] {
        value.isInline ? ["\(key): \(value.lines[0])"] : ["\(key):"] + indented(value.lines, first: "  ")
    }

    private static func indented(_ lines: [String], first: String) -> [String] {
        lines.enumerated().map { ($0 == 0 ? first : "  ") + $1 }
    }

    private var isInline: Bool {
        switch self {
        case .raw: true
        case .list(let items): items.isEmpty
        case .table(let entries): entries.isEmpty
        }
    }
}

/// Formats strings as YAML scalars.
package enum YAMLScalar {
    /// The text, in double quotes wherever a reader could take it for something else than this very text.
    package static func text(_ text: String) -> String {
        isPlain(text) ? text : quoted(text)
    }

    package static func quoted(_ text: String) -> String { "\"" + text.unicodeScalars.map(escaped).joined() + "\"" }

    private static func isPlain(_ text: String) -> Bool {
        guard let first = text.utf8.first, first.isLetter || first == UInt8(ascii: "/"),
            !["true", "false", "null", "yes", "no", "on", "off", "y", "n"].contains(text.lowercased())
        else { return false }
        return text.utf8.allSatisfy { $0.isLetter || $0.isDigit || "-_./".utf8.contains($0) }
    }

    /// YAML 1.2, 5.7, of which JSON's are a part.
    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\"": return "\\\""
        case "\\": return "\\\\"
        case "\n": return "\\n"
        case "\t": return "\\t"
        case "\r": return "\\r"
        default:
            let isVisible =
                scalar.value >= 0x20 && !(0x7F...0x9F).contains(scalar.value) && scalar.value != 0xFEFF
                && !(0x2028...0x2029).contains(scalar.value)
            return isVisible ? String(scalar) : "\\U" + hexadecimal(scalar.value)
        }
    }

    private static func hexadecimal(_ number: UInt32) -> String {
        let digits = String(number, radix: 16, uppercase: true)
        return String(repeating: "0", count: 8 - digits.count) + digits
    }
}
