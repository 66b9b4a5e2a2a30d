/// An arbitrary JSON value, for request bodies and the OpenAPI document.
enum JSON: Hashable, Sendable {
    case null
    case boolean(Bool)
    case integer(Int)
    case fraction(Double)
    case text(String)
    case list([JSON])
    case object([String: JSON])

    subscript(key: String) -> JSON? { if case .object(let fields) = self { fields[key] } else { nil } }

    /// The object with these fields added.
    func adding(_ more: [String: JSON?]) -> JSON {
        guard case .object(let fields) = self else { return self }
        return .object(fields.merging(more.compactMapValues(\.self)) { $1 })
    }

    /// Valid requests have few values. Decoding a million would take seconds, before the token is even checked.
    static func isWithinValueLimit(_ bytes: [UInt8]) -> Bool {
        var (marks, isInText, isEscaped) = (0, false, false)
        for byte in bytes {
            if isEscaped {
                isEscaped = false
            } else if isInText {
                (isEscaped, isInText) = (byte == UInt8(ascii: "\\"), byte != UInt8(ascii: "\""))
            } else {
                isInText = byte == UInt8(ascii: "\"")
                if ",[{".utf8.contains(byte) { marks += 1 }
            }
        }
        return marks < 300
    }

    static func texts(_ texts: some Sequence<String>) -> JSON { .list(texts.map(JSON.text)) }
}

extension JSON: ExpressibleByStringInterpolation, ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    init(stringLiteral text: String) { self = .text(text) }
    init(booleanLiteral boolean: Bool) { self = .boolean(boolean) }
    init(integerLiteral number: Int) { self = .integer(number) }
    init(arrayLiteral items: JSON...) { self = .list(items) }
    init(dictionaryLiteral fields: (String, JSON)...) { self = .object(Dictionary(fields) { $1 }) }
}

extension JSON: Codable {
    init(from decoder: any Decoder) throws {
        let one = try decoder.singleValueContainer()
        self =
            if one.decodeNil() { .null } else if let text = try? one.decode(String.self) {
                .text(text)
            } else if let boolean = try? one.decode(Bool.self) {
                .boolean(boolean)
            } else if let number = try? one.decode(Int.self) {
                .integer(number)
            } else if let number = try? one.decode(Double.self) {
                .fraction(number)
            } else if (try? decoder.unkeyedContainer()) != nil {
                .list(try one.decode([JSON].self))
            } else { .object(try one.decode([String: JSON].self)) }
    }

    func encode(to encoder: any Encoder) throws {
        var one = encoder.singleValueContainer()
        switch self {
        case .null: try one.encodeNil()
        case .boolean(let boolean): try one.encode(boolean)
        case .integer(let number): try one.encode(number)
        case .fraction(let number): try one.encode(number)
        case .text(let text): try one.encode(text)
        case .list(let items): try one.encode(items)
        case .object(let fields): try one.encode(fields)
        }
    }
}
