import Domain

/// A value as printed for scripts.
///
/// Everything is printed as controllers and journals encode it. Where that is hard to use, convenience keys are added:
///
/// | what is encoded | what is added |
/// | --- | --- |
/// | `"took": "3s303ms"` | `"took_seconds": 3.303` |
/// | `"gate": "dataLoss"` | `"gate_name": "data-loss"` |
/// | `"event": {"question": {"asked": …}}` | `"event_kind": "question.asked"` |
/// | `"asked": {"_0": {"id": "Q-1", …}}` | `"id": "Q-1"` and the other fields, beside `_0` |
/// | `"step": {"_0": "printapp-1", "_1": "dns"}` | `"execution": "printapp-1"`, `"step": "dns"`, by their types |
///
/// Programs rely on every key that was ever printed: none is renamed or left out.
package struct ReadableJSON<Value: Encodable>: Encodable {
    private let value: Value

    package init(_ value: Value) { self.value = value }

    package func encode(to encoder: any Encoder) throws { try JSONValue(value).encode(to: encoder) }
}

/// A value decomposed by its own `Encodable`. Convenience keys are chosen by type, never by what a string looks like: a
/// region may be called `5s`.
private final class JSONValue: Encoder, Encodable {
    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]

    // At most one of these; none for `null`.
    private var scalar: (any Encodable)?
    private(set) var items: [JSONValue]?
    private var fields: [String: JSONValue]?
    /// The convenience keys added to the fields. A field of the same name wins.
    private var extraKeys: [String: JSONValue] = [:]
    /// Which case it is, if it is an enum with values.
    private var kind: String?

    init() {}

    init(_ value: some Encodable) throws { try take(value) }

    func take(_ value: some Encodable) throws {
        switch value {
        case is String, is Bool, is any BinaryInteger, is any BinaryFloatingPoint: scalar = value
        default: try value.encode(to: self)
        }
        // An event is an enum of enums, and has no other key than its subject.
        if value is JournalEvent, let (subject, event) = fields?.first, let kind = event.kind {
            self.kind = "\(subject).\(kind)"
            extraKeys = [:]
        }
    }

    func append(_ value: JSONValue) { items?.append(value) }

    func set(_ key: String, to field: JSONValue) { fields?[key] = field }

    /// Adds the convenience keys for a field.
    func addExtraKeys<Value: Encodable>(of key: String, _ value: Value, _ field: JSONValue) throws {
        if key.hasPrefix("_") {
            // Values of enums without a label are called _0, _1 and so on.
            let named = field.allFields ?? (value is any RawRepresentable ? [Self.noun(of: Value.self): field] : [:])
            extraKeys.merge(named) { first, _ in first }
        } else if let value = value as? EncodedDuration {
            extraKeys["\(key)_seconds"] = try JSONValue(Double(value.duration.wholeMilliseconds) / 1000)
        } else if let gate = value as? Denial.Gate {
            extraKeys["\(key)_name"] = try JSONValue(gate.name)
        } else if let kind = field.kind {
            extraKeys["\(key)_kind"] = try JSONValue(kind)
        }
    }

    /// `region` for `RegionID`, `group` for `DNSGroupID`, `verdict` for `Verdict`.
    private static func noun(of type: Any.Type) -> String {
        let name = String(describing: type)
        let words = name.hasSuffix("ID") ? name.dropLast(2) : name[...]
        return words[(words.lastIndex(where: \.isUppercase) ?? words.startIndex)...].lowercased()
    }

    private var allFields: [String: JSONValue]? { fields?.merging(extraKeys) { field, _ in field } }

    func encode(to encoder: any Encoder) throws {
        if let allFields {
            try allFields.encode(to: encoder)
        } else if let items {
            try items.encode(to: encoder)
        } else if let scalar {
            try scalar.encode(to: encoder)
        } else {
            var container = encoder.singleValueContainer()
            try container.encodeNil()
        }
    }

    // MARK: Encoder

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        fields = fields ?? [:]
        return KeyedEncodingContainer(Fields(value: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        items = items ?? []
        return Items(value: self)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { Single(value: self) }

    /// The compiler encodes an enum's values this way, under the name of the case, and nothing else does.
    func enumValues(of name: String) -> JSONValue {
        let values = JSONValue()
        set(name, to: values)
        kind = name
        return values
    }
}

private struct Fields<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let value: JSONValue
    let codingPath: [any CodingKey] = []
    /// Whether the keys are user-defined, as in a dictionary by region; then no convenience keys may be added.
    private let isOpen = Key(stringValue: "") != nil

    init(value: JSONValue) { self.value = value }

    func encodeNil(forKey key: Key) { value.set(key.stringValue, to: JSONValue()) }

    func encode(_ field: some Encodable, forKey key: Key) throws {
        let encoded = try JSONValue(field)
        value.set(key.stringValue, to: encoded)
        if !isOpen { try value.addExtraKeys(of: key.stringValue, field, encoded) }
    }

    func nestedContainer<Names: CodingKey>(keyedBy type: Names.Type, forKey key: Key) -> KeyedEncodingContainer<Names> {
        value.enumValues(of: key.stringValue).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
        superEncoder(forKey: key).unkeyedContainer()
    }

    func superEncoder() -> any Encoder { value }

    func superEncoder(forKey key: Key) -> any Encoder {
        let field = JSONValue()
        value.set(key.stringValue, to: field)
        return field
    }
}

private struct Items: UnkeyedEncodingContainer {
    let value: JSONValue
    let codingPath: [any CodingKey] = []
    var count: Int { value.items?.count ?? 0 }

    func encodeNil() { value.append(JSONValue()) }

    func encode(_ item: some Encodable) throws { value.append(try JSONValue(item)) }

    func nestedContainer<Names: CodingKey>(keyedBy type: Names.Type) -> KeyedEncodingContainer<Names> {
        superEncoder().container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { superEncoder().unkeyedContainer() }

    func superEncoder() -> any Encoder {
        let item = JSONValue()
        value.append(item)
        return item
    }
}

private struct Single: SingleValueEncodingContainer {
    let value: JSONValue
    let codingPath: [any CodingKey] = []

    func encodeNil() {}

    func encode(_ single: some Encodable) throws { try value.take(single) }
}
