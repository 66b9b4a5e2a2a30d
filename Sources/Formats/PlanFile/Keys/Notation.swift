import Domain
import TimeZones

/// A value's syntax: its description, its schema, its parser and its formatter.
struct Notation<Value: Sendable>: Sendable {
    /// The expected syntax, such as `a whole number`.
    let text: String
    let schema: Schema
    /// `nil`, with a finding, if something else is written.
    let read: @Sendable (PlanPart) -> Value?
    let write: @Sendable (Value) -> Outline
}

// Single values.
extension Notation {
    init(
        _ text: String,
        schema: Schema = .text,
        read: @escaping @Sendable (String) -> Value?,
        write: @escaping @Sendable (Value) -> Outline
    ) {
        self.init(
            text: text,
            schema: schema,
            read: { part in
                guard let written = part.text() else { return nil }
                let value = read(written)
                if value == nil { part.refuse(.badValue, "\(written) is not \(text)") }
                return value
            },
            write: write
        )
    }
}

extension Notation<String> {
    static var text: Notation { Notation("a text", read: { $0 }, write: { .text($0) }) }

    static var timeZone: Notation {
        Notation(
            text: "a time zone such as America/New_York",
            schema: .string,
            read: { part in
                guard let name = part.text() else { return nil }
                if NamedZone(name) != nil { return name }
                let suggestion = name.suggestion(among: NamedZone.suggestedNames)
                let remedy = suggestion ?? "write one such as America/New_York"
                part.refuse(.badValue, "there is no time zone \(name); \(remedy)")
                return nil
            },
            write: text.write
        )
    }

    /// ``WrittenPlan`` puts the file's text there before the plan is read.
    static var textOrFile: Notation {
        Notation(
            text: "a text, or {file: NAME} of one beside the plan",
            schema: .textOrFile,
            read: { text.read($0)?.withoutLastBreaks },
            write: text.write
        )
    }
}

extension String {
    /// Without trailing line breaks, which YAML block scalars and files add.
    var withoutLastBreaks: String {
        var text = self
        while text.last?.isNewline == true { text.removeLast() }
        return text
    }
}

extension Notation where Value: Identifier {
    static var name: Notation { Notation("a name", read: { Value($0) }, write: { .text($0.rawValue) }) }
}

extension Notation {
    /// The value of `uses:`. Lint rejects unknown kinds.
    static func kind<SomeKind: Kind>() -> Notation where Value == Use<SomeKind> {
        Notation("a text", schema: SomeKind.nameSchema, read: { Use($0) }, write: { .text($0.name) })
    }
}

extension Notation<Duration> {
    static var duration: Notation {
        Notation(
            "a duration such as 2s, 1h30m or 250ms",
            schema: .duration,
            read: { Duration(text: $0) },
            write: { .duration($0) }
        )
    }
}

extension Notation<FindingPattern> {
    static var finding: Notation {
        Notation(
            "a finding's CODE:SUBJECT, such as unlogged-table:shop.public.sessions",
            read: { FindingPattern(rawValue: $0) },
            write: { .text($0.rawValue) }
        )
    }
}

extension Notation<Int> {
    static var wholeNumber: Notation {
        Notation("a whole number", schema: .wholeNumber, read: { Int($0) }, write: { .raw(String($0)) })
    }
}

extension Notation<Bool> {
    static var flag: Notation {
        Notation("true or false", schema: .flag, read: { Parameter.flags[$0] }, write: { .raw(String($0)) })
    }
}

extension Notation where Value: RawRepresentable & CaseIterable, Value.RawValue == String {
    static var choice: Notation {
        let names: [String] = Value.allCases.map(\.rawValue)
        return Notation(
            "one of \(names.joined(separator: ", "))",
            schema: .choice(names),
            read: { Value(rawValue: $0) },
            write: { .text($0.rawValue) }
        )
    }
}

// Lists and tables.
extension Notation {
    /// A list, or one value that stands for a list of itself.
    static func list<Item>(of item: Notation<Item>) -> Notation where Value == [Item] {
        Notation(
            text: "a list, each item \(item.text)",
            schema: .list(of: item.schema),
            read: { $0.items.compactMap(item.read) },
            write: { .list($0.map(item.write)) }
        )
    }

    /// The same for words of the plan language. Findings about an item are about the whole list.
    static func choices<Choice>() -> Notation
    where Value == [Choice], Choice: RawRepresentable & CaseIterable & Sendable, Choice.RawValue == String {
        let list = Notation.list(of: .choice)
        let word: String = Schema.alternation(of: Choice.allCases.map(\.rawValue))
        let withCommas: Schema = .matching("^(?=.*,)(\(word)([, ]+|$))+$")
        return Notation(
            text: list.text,
            schema: .list(of: .anyOf([Notation<Choice>.choice.schema, withCommas])),
            read: { part in
                part.items.flatMap(\.tree.words).compactMap { word in
                    Notation<Choice>.choice.read(PlanPart(tree: word, path: part.path, reader: part.reader))
                }
            },
            write: list.write
        )
    }

    static func section(_ table: KeyTable<Value>) -> Notation {
        Notation(text: "a table", schema: table.schema, read: { table.read($0) }, write: { table.outline(of: $0) })
    }

    /// A table of sections keyed by user-defined names.
    static func named<Element, Name: Identifier>(
        _ table: KeyTable<Element>,
        by name: WritableKeyPath<Element, Name> & Sendable
    ) -> Notation where Value == [Element] {
        Notation(
            text: "a table of names",
            schema: .map(of: table.schema),
            read: { part in
                part.table()?.compactMap { entry in
                    var element = table.start
                    element[keyPath: name] = Name(entry.key)
                    return table.read(part.value(of: entry), from: element)
                }
            },
            write: { .table($0.map { ($0[keyPath: name].rawValue, table.outline(of: $0)) }) }
        )
    }

    /// A table of values whose keys are names; their order means nothing.
    static func table<Name, Item>(of item: Notation<Item>) -> Notation
    where Value == [Name: Item], Name: ExpressibleByStringLiteral & Sendable, Name.StringLiteralType == String {
        Notation(
            text: "a table of names, each with \(item.text)",
            schema: .map(of: item.schema),
            read: { part in
                let pairs = part.table()?.compactMap { entry in
                    item.read(part.value(of: entry)).map { (Name(stringLiteral: entry.key), $0) }
                }
                return pairs.map { Dictionary($0, uniquingKeysWith: { first, _ in first }) }
            },
            write: { table in
                .sorted(Dictionary(uniqueKeysWithValues: table.map { ("\($0)", item.write($1)) }))
            }
        )
    }
}

extension Notation<Parameters> {
    /// The `with:` of something.
    static var parameters: Notation {
        Notation(
            text: "a table",
            schema: Schema(["type": "object"]),
            read: { part in
                guard part.table() != nil, case .table(let parameters) = Parameter(part.tree) else { return nil }
                return parameters
            },
            write: { Outline(.table($0)) }
        )
    }
}
