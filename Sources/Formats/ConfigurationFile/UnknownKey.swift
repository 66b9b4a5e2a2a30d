import Domain
import YAML

/// A key of a configuration that the program does not know.
struct UnknownKey: Hashable {
    var name: String
    /// The keys that lead to its section, such as `fences.shop`; empty for the file itself.
    var section: String
    /// Counted from 1.
    var line: Int
    /// What to write instead.
    var remedy: String

    var problem: String { "unknown key \"\(name)\"\(section.isEmpty ? "" : " in \(section)"); \(remedy)" }

    /// The first key of a file, in its order, that the value that was read from it cannot have.
    static func first(in file: Tree, thatIsNotIn value: some Encodable) throws -> UnknownKey? {
        first(in: file, thatIsNotIn: try KnownKeys(of: value), section: "")
    }

    private static func first(in given: Tree, thatIsNotIn known: KnownKeys, section: String) -> UnknownKey? {
        // A key without a value has no effect.
        for entry in given.entries ?? [] where !entry.value.isNothing {
            let name = entry.key
            guard let below = known[name] else {
                let remedy = name.remedy(among: known.names)
                return UnknownKey(name: name, section: section, line: entry.keyPlace.line, remedy: remedy)
            }
            let path = section.isEmpty ? name : "\(section).\(name)"
            if let unknown = first(in: entry.value, thatIsNotIn: below, section: path) { return unknown }
        }
        return nil
    }
}

/// The valid keys of a section and its subsections: all that its value names when encoded, including those with `nil`
/// values.
final class KnownKeys: Encoder {
    private(set) var sections: [(name: String, keys: KnownKeys)] = []
    private var byName: [String: KnownKeys] = [:]
    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]

    init() {}

    init(of value: some Encodable) throws { try value.encode(to: self) }

    var names: [String] { sections.map(\.name) }

    subscript(name: String) -> KnownKeys? { byName[name] }

    fileprivate func add(_ name: String) -> KnownKeys {
        let keys = KnownKeys()
        sections.append((name, keys))
        byName[name] = byName[name] ?? keys
        return keys
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(Section(keys: self))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer { Values() }

    func singleValueContainer() -> any SingleValueEncodingContainer { Values() }
}

private struct Section<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let keys: KnownKeys
    let codingPath: [any CodingKey] = []

    func encodeNil(forKey key: Key) { _ = keys.add(key.stringValue) }

    func encode(_ value: some Encodable, forKey key: Key) throws { try value.encode(to: keys.add(key.stringValue)) }

    private func add(_ value: (some Encodable)?, _ key: Key) throws {
        if let value { try encode(value, forKey: key) } else { encodeNil(forKey: key) }
    }

    // The standard library has one of these for each type, which skips `nil` values.
    func encodeIfPresent(_ value: (some Encodable)?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Bool?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: String?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Double?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Float?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Int8?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Int16?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Int32?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: UInt?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: UInt8?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: UInt16?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: UInt32?, forKey key: Key) throws { try add(value, key) }
    func encodeIfPresent(_ value: UInt64?, forKey key: Key) throws { try add(value, key) }

    func nestedContainer<Names: CodingKey>(keyedBy type: Names.Type, forKey key: Key) -> KeyedEncodingContainer<Names> {
        keys.add(key.stringValue).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
        keys.add(key.stringValue).unkeyedContainer()
    }

    func superEncoder() -> any Encoder { keys }

    func superEncoder(forKey key: Key) -> any Encoder { keys.add(key.stringValue) }
}

/// Values without keys.
private struct Values: UnkeyedEncodingContainer, SingleValueEncodingContainer {
    let codingPath: [any CodingKey] = []
    var count: Int { 0 }

    func encodeNil() {}

    func encode(_ value: some Encodable) {}

    func nestedContainer<Names: CodingKey>(keyedBy type: Names.Type) -> KeyedEncodingContainer<Names> {
        KnownKeys().container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { self }

    func superEncoder() -> any Encoder { KnownKeys() }
}
