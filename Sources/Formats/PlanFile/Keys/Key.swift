import Domain
import YAML

/// One key of a section: everything that Holdfast knows about it.
struct Key<Model: Sendable>: Sendable {
    let name: String
    /// The syntax of its value, for documentation.
    let value: String
    let schema: Schema
    /// A one-line description.
    let meaning: String
    /// What to do where the key is missing; `nil` if it may be missing.
    var remedy: String?
    /// The documented default, if it derives from other keys or is not a value of the model.
    var fallback: String?
    /// What the JSON Schema requires of the whole section because of this key.
    var sectionRule: Schema?
    /// Reads the key's value into the model.
    var read: @Sendable (inout Model, PlanPart) -> Void = { _, _ in }
    /// What follows from the key or its absence, such as the defaults of the keys below it.
    var then: @Sendable (inout Model, _ section: PlanPart) -> Void = { _, _ in }
    /// The value in a plan that is shown; `nil` leaves the key out.
    var write: @Sendable (Model) -> Outline? = { _ in nil }
}

extension Key {
    static func required<Value>(
        _ name: String,
        _ property: WritableKeyPath<Model, Value> & Sendable,
        _ notation: Notation<Value>,
        _ meaning: String,
        remedy: String = "add it",
        then: @escaping @Sendable (inout Model, PlanPart) -> Void = { _, _ in }
    ) -> Key {
        var key = optional(name, property, notation, meaning, then: then)
        key.remedy = remedy
        return key
    }

    static func optional<Value>(
        _ name: String,
        _ property: WritableKeyPath<Model, Value> & Sendable,
        _ notation: Notation<Value>,
        _ meaning: String,
        default fallback: String? = nil,
        then: @escaping @Sendable (inout Model, PlanPart) -> Void = { _, _ in }
    ) -> Key {
        Key(
            name: name,
            value: notation.text,
            schema: notation.schema,
            meaning: meaning,
            fallback: fallback,
            read: { model, part in if let value = notation.read(part) { model[keyPath: property] = value } },
            then: then,
            write: { notation.write($0[keyPath: property]) }
        )
    }

    /// The `with:` of something that `uses` a kind. It follows that key.
    static func parameters<SomeKind: Kind>(
        _ property: WritableKeyPath<Model, Parameters> & Sendable,
        of use: KeyPath<Model, Use<SomeKind>> & Sendable
    ) -> Key {
        var key: Key = .optional("with", property, .parameters, "the parameters of this kind") { model, _ in
            guard let entry = model[keyPath: use].kind?.entry else { return }
            model[keyPath: property] = entry.completing(model[keyPath: property])
        }
        key.sectionRule = SomeKind.parametersRule
        return key
    }

    /// For a property that is `nil` without the key.
    static func optional<Value>(
        _ name: String,
        _ property: WritableKeyPath<Model, Value?> & Sendable,
        _ notation: Notation<Value>,
        _ meaning: String,
        default fallback: String? = nil
    ) -> Key {
        Key(
            name: name,
            value: notation.text,
            schema: notation.schema,
            meaning: meaning,
            fallback: fallback,
            read: { model, part in if let value = notation.read(part) { model[keyPath: property] = value } },
            write: { $0[keyPath: property].map(notation.write) }
        )
    }

    /// A key with one possible value, which the model does not keep.
    static func constant(
        _ name: String,
        _ value: String,
        _ meaning: String,
        remedy: String? = nil,
        refusal: @escaping @Sendable (String) -> String
    ) -> Key {
        Key(
            name: name,
            value: value,
            schema: .choice([value]),
            meaning: meaning,
            remedy: remedy,
            read: { _, part in
                if let text = part.text(), text != value { part.refuse(.badValue, refusal(text)) }
            },
            write: { _ in .raw(value) }
        )
    }
}

/// The keys of one kind of section, in the order in which a plan is shown.
///
/// Reading, the advice about unknown keys, `plan show`, `plan schema` and the reference in the guide all go by this table.
struct KeyTable<Model: Sendable>: Sendable {
    /// The section without any key: its defaults.
    let start: Model
    let keys: [Key<Model>]
    /// Keys of the full plan language that this version does not support. They are refused by name, because a silently
    /// ignored one would be missed in an emergency.
    private let later: [String]
    /// Keys that the advice about an unknown one names before the others: its text is older than the order of this table.
    private let namedFirst: [String]

    init(_ start: Model, _ keys: Key<Model>..., later: [String] = [], namedFirst: [String] = []) {
        self.start = start
        self.keys = keys
        self.later = later
        self.namedFirst = namedFirst
    }

    /// The section with what is written there; `nil`, with a finding, if that is not a table.
    func read(_ section: PlanPart, from start: Model? = nil) -> Model? {
        guard let entries = section.table() else { return nil }
        let unknown = entries.filter { entry in !keys.contains { $0.name == entry.key } }
        // A section with more unknown keys is from another kind of file, and advice on each would only take time.
        let maxAdvised: Int = 100
        let absent: [String] = unknown.isEmpty ? [] : keys.map(\.name).filter { section[$0] == nil }
        let misspelt: [String?] = unknown.prefix(maxAdvised).map { $0.key.likelyName(among: absent) }
        var model = start ?? self.start
        for key in keys {
            if let part = section[key.name] {
                key.read(&model, part)
            } else if let remedy = key.remedy, !misspelt.contains(key.name) {
                section.refuse(.missingKey, "\(key.name) is missing; \(section.indentation(of: key.name) ?? remedy)")
            }
            key.then(&model, section)
        }
        for (entry, meant) in zip(unknown, misspelt) { refuse(entry, meant: meant, in: section) }
        for entry in unknown.dropFirst(maxAdvised) {
            section.refuse(.unknownKey, "unknown key \"\(entry.key)\"; is this the right file?", at: entry.keyPlace)
        }
        return model
    }

    func outline(of model: Model) -> Outline {
        .table(keys.compactMap { key in key.write(model).map { (key.name, $0) } })
    }

    private func refuse(_ entry: Tree.Entry, meant: String?, in section: PlanPart) {
        if later.contains(entry.key) {
            let message = "\(entry.key) is not supported yet; remove it"
            section.refuse(.notSupported, message, at: entry.keyPlace)
        } else {
            let others = keys.map(\.name).filter { !namedFirst.contains($0) }
            let remedy = entry.key.remedy(among: meant.map { [$0] } ?? namedFirst + others)
            section.refuse(.unknownKey, "unknown key \"\(entry.key)\"; \(remedy)", at: entry.keyPlace)
        }
    }
}
