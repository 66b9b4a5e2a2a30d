import Domain

/// A JSON Schema (draft 7, which editors support best) for one value of a plan.
struct Schema: Sendable {
    private var keywords: Parameters

    init(_ keywords: Parameters) { self.keywords = keywords }

    var json: Parameter { .table(keywords) }

    func adding(_ others: Parameters) -> Schema { Schema(keywords.merging(others) { $1 }) }

    func described(as text: String) -> Schema { adding(["description": .text(text)]) }

    /// With further schemas that the same value must match.
    func constrained(by rules: [Schema]) -> Schema {
        rules.isEmpty ? self : adding(["allOf": .list(rules.map(\.json))])
    }
}

// Single values.
extension Schema {
    /// The reader takes any scalar as a text, whereas editors see `owner: 42` as a number.
    static let text = Schema(["type": ["string", "number", "boolean"]])
    static let string = Schema(["type": "string"])
    static let textOrFile: Schema = .anyOf([.text, .object([("file", .text)], required: ["file"])])
    static let duration: Schema = .matching(durationPattern)
    static let durationPattern: String = "^([0-9]+(d|h|m|s|ms))+$"
    /// Quoted or not.
    static let wholeNumber = Schema(["type": ["integer", "string"], "pattern": "^[+-]?[0-9]+$"])
    /// Quoted or not.
    static let flag = Schema([
        "type": ["boolean", "string"], "pattern": .text("^\(alternation(of: Parameter.flags.keys.sorted()))$"),
    ])

    static func matching(_ pattern: String) -> Schema { string.adding(["pattern": .text(pattern)]) }

    static func choice(_ words: [String]) -> Schema {
        Schema(["enum": .list(words.flatMap { [Parameter.plain($0), .text($0)].unique })])
    }

    /// A pattern for any of the words, which must have no special characters.
    static func alternation(of words: [String]) -> String { "(\(words.joined(separator: "|")))" }
}

// Lists, tables and combinations.
extension Schema {
    static func anyOf(_ schemas: [Schema]) -> Schema { Schema(["anyOf": .list(schemas.map(\.json))]) }

    static func array(of item: Schema) -> Schema { Schema(["type": "array", "items": item.json]) }

    /// A list, or one value that stands for a list of itself.
    static func list(of item: Schema) -> Schema { .anyOf([.array(of: item), item]) }

    /// A table with user-defined keys.
    static func map(of item: Schema) -> Schema { Schema(["type": "object", "additionalProperties": item.json]) }

    /// A table with no other keys than these.
    static func object(_ properties: [(String, Schema)], required: [String]) -> Schema {
        having(properties, required: required).adding(["type": "object", "additionalProperties": false])
    }

    /// A rule about some keys of a table.
    static func having(_ properties: [(String, Schema)] = [], required: [String]) -> Schema {
        var keywords: Parameters = [:]
        if !properties.isEmpty { keywords["properties"] = .table(Dictionary(properties.map { ($0, $1.json) }) { $1 }) }
        if !required.isEmpty { keywords["required"] = .list(required.map(Parameter.text)) }
        return Schema(keywords)
    }

    /// A table must have all keys of one set, and none of the other sets.
    static func exactlyOne(of sets: [[String]]) -> Schema {
        .anyOf(
            sets.map { own in
                let others: [Schema] = sets.joined().filter { !own.contains($0) }.map { having(required: [$0]) }
                return having(required: own).adding(["not": anyOf(others).json])
            }
        )
    }
}
