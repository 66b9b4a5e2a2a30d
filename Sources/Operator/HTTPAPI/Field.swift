import Client
import Domain
import OperatorAPI
import Reports

/// A request field, with the rules that drive both validation and the OpenAPI document.
struct Field<Value>: Sendable {
    let about: FieldDescription
    /// Returns `nil` for an invalid value.
    let read: @Sendable (JSON) -> Value?
}

struct FieldDescription: Sendable {
    var name: String
    var meaning: String
    /// Completes the error message "… must be".
    var rule: String
    var schema: JSON
    var example: JSON
}

extension Field {
    /// A string that matches a pattern, which must mean the same in Swift and in JSON Schema.
    private init(
        _ name: String,
        _ meaning: String,
        rule: String,
        pattern: String,
        length: ClosedRange<Int>,
        example: String,
        make: @escaping @Sendable (String) -> Value?
    ) {
        let schema: JSON = [
            "type": "string", "pattern": .text(pattern), "minLength": .integer(length.lowerBound),
            "maxLength": .integer(length.upperBound),
        ]
        about = FieldDescription(name: name, meaning: meaning, rule: rule, schema: schema, example: .text(example))
        read = { value in
            guard case .text(let text) = value, length.contains(text.unicodeScalars.count),
                let regex = try? Regex(pattern).matchingSemantics(.unicodeScalar), text.contains(regex)
            else { return nil }
            return make(text)
        }
    }

    /// A list of such values.
    func list(_ name: String, _ meaning: String, least: Int = 0) -> Field<[Value]> {
        let schema: JSON = ["type": "array", "items": about.schema, "minItems": .integer(least), "maxItems": 100]
        let rule = "a list\(least > 0 ? " that is not empty" : ""), each \(about.rule)"
        let whole = FieldDescription(name: name, meaning: meaning, rule: rule, schema: schema, example: [about.example])
        return Field<[Value]>(about: whole) { [read] value in
            guard case .list(let items) = value, (least...100).contains(items.count) else { return nil }
            let values = items.compactMap(read)
            return values.count == items.count ? values : nil
        }
    }
}

extension Field where Value == String {
    /// Free-form text.
    static func text(_ name: String, _ meaning: String, example: String, longest: Int = 10_000) -> Field {
        let rule = "a text of at most \(longest) characters that is not blank"
        return Field(name, meaning, rule: rule, pattern: #"[^ \t\r\n]"#, length: 1...longest, example: example) { $0 }
    }

    static let reason = text("reason", "The reason, for the journal.", example: "INC-7")
}

extension Field where Value == [String: String] {
    /// The controllers check names and values against the plan.
    static let inputs = Field(
        about: FieldDescription(
            name: "inputs",
            meaning: "The values that the plan asks for, by name.",
            rule: "an object whose values are strings",
            schema: ["type": "object", "additionalProperties": ["type": "string"]],
            example: [:]
        )
    ) { value in
        guard case .object(let fields) = value else { return nil }
        let texts: [String: String] = fields.compactMapValues { if case .text(let text) = $0 { text } else { nil } }
        return texts.count == fields.count ? texts : nil
    }
}

extension Field where Value: Identifier {
    static func name(_ name: String, _ meaning: String, example: String, longest: Int = 200) -> Field {
        let rule = "a name of at most \(longest) letters, digits, '-', '_' or '.'"
        let pattern = "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        return Field(name, meaning, rule: rule, pattern: pattern, length: 1...longest, example: example) { Value($0) }
    }
}

extension Field where Value == Duration {
    static func duration(_ name: String, _ meaning: String, example: String, mayBeZero: Bool = false) -> Field {
        let parts = ["d", "h", "m", "s", "ms"].map { "([1-9][0-9]{0,3}\($0))?" }.joined()
        let pattern = mayBeZero ? "^(0s|\(parts))$" : "^\(parts)$"
        let rule = "a duration such as 90s, 1h30m or 14d"
        return Field(name, meaning, rule: rule, pattern: pattern, length: 2...30, example: example) {
            Duration(text: $0)
        }
    }
}

extension Field where Value == Timestamp {
    /// A date, read as midnight UTC.
    static func day(_ name: String, _ meaning: String) -> Field {
        let schema: JSON = ["type": "string", "format": "date"]
        let about = FieldDescription(
            name: name,
            meaning: meaning,
            rule: "a day such as 2027-01-15",
            schema: schema,
            example: "2027-01-15"
        )
        return Field(about: about) { value in
            guard case .text(let day) = value, day.utf8.count == 10 else { return nil }
            return Timestamp("\(day)T00:00:00.000Z")
        }
    }
}

extension Field where Value == Bool {
    static func boolean(_ name: String, _ meaning: String) -> Field {
        Field(
            about: FieldDescription(
                name: name,
                meaning: meaning,
                rule: "true or false",
                schema: ["type": "boolean"],
                example: false
            )
        ) {
            if case .boolean(let boolean) = $0 { boolean } else { nil }
        }
    }
}

extension Field where Value == Int {
    static func number(_ name: String, _ meaning: String, in range: ClosedRange<Int> = 0...(1 << 53)) -> Field {
        let schema: JSON = [
            "type": "integer", "minimum": .integer(range.lowerBound), "maximum": .integer(range.upperBound),
        ]
        let rule = "a whole number from \(range.lowerBound) to \(range.upperBound)"
        return Field(about: FieldDescription(name: name, meaning: meaning, rule: rule, schema: schema, example: 1)) {
            if case .integer(let number) = $0, range.contains(number) { number } else { nil }
        }
    }
}

extension Field where Value == GateOverride {
    static var override: Field {
        let gates: [String] = GateOverride.gates.map(\.rawValue)
        let codes: String = RecoveryFinding.Code.allCases.map(\.rawValue).joined(separator: "|")
        return Field(
            "",
            "",
            rule: "one of \(gates.joined(separator: ", ")), or a finding's CODE:SUBJECT",
            pattern: "^(\(gates.joined(separator: "|"))|(\(codes)):([A-Za-z0-9._/@+%-]+\\*?|\\*))$",
            length: 1...1000,
            example: GateOverride.targetHealth.rawValue,
            make: { GateOverride(rawValue: $0) }
        )
    }
}

extension Field where Value: RawRepresentable<String> & CaseIterable & SendableMetatype {
    static func choice(_ name: String, _ meaning: String) -> Field {
        let names = Value.allCases.map(\.rawValue)
        let about = FieldDescription(
            name: name,
            meaning: meaning,
            rule: "one of \(names.joined(separator: ", "))",
            schema: ["type": "string", "enum": .texts(names)],
            example: .text(names.first ?? "")
        )
        return Field(about: about) { if case .text(let name) = $0 { Value(rawValue: name) } else { nil } }
    }
}

/// The field values of one request. Without a request it returns examples, which reveals the fields that a route reads.
final class Input {
    /// The fields read so far, in order.
    private(set) var fields: [(about: FieldDescription, isRequired: Bool)] = []
    private let values: [String: JSON]?
    /// The fields from the path or query, where every value is a string.
    private let texts: Set<String>

    init(texts: [String: String], body: [String: JSON]) {
        (values, self.texts) = (body.merging(texts.mapValues(JSON.text)) { $1 }, Set(texts.keys))
    }

    init() { (values, texts) = (nil, []) }

    func take<Value>(_ field: Field<Value>) throws(CommandFailure) -> Value {
        guard let value = try read(field, isRequired: true) else {
            throw CommandFailure(.usage, "\"\(field.about.name)\" is missing: it must be \(field.about.rule)")
        }
        return value
    }

    func maybe<Value>(_ field: Field<Value>) throws(CommandFailure) -> Value? { try read(field, isRequired: false) }

    private func read<Value>(_ field: Field<Value>, isRequired: Bool) throws(CommandFailure) -> Value? {
        let about = field.about
        fields.append((about, isRequired))
        guard let values else { return field.read(about.example) }
        guard let given = values[about.name], given != .null else { return nil }
        guard let value = field.read(given) ?? (texts.contains(about.name) ? field.read(Self.meant(by: given)) : nil)
        else {
            throw CommandFailure(.usage, "\"\(about.name)\" must be \(about.rule)")
        }
        return value
    }

    private static func meant(by value: JSON) -> JSON {
        guard case .text(let text) = value else { return value }
        return Int(text).map(JSON.integer) ?? Bool(text).map(JSON.boolean) ?? value
    }
}
