import Ports

/// Decodes a value from a ``Tree``. The target type decides: `port: 80` is a number, a string or a one-item list, as
/// needed.
///
/// In its errors, a table is called `[String: Any]` and a list `[Any]`.
package struct TreeDecoder: Decoder {
    package let tree: Tree
    package let codingPath: [any CodingKey]
    package let userInfo: [CodingUserInfoKey: Any]

    package init(_ tree: Tree, codingPath: [any CodingKey] = [], userInfo: [CodingUserInfoKey: Any] = [:]) {
        self.tree = tree
        self.codingPath = codingPath
        self.userInfo = userInfo
    }

    package func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        guard let entries = tree.entries else { throw mismatch([String: Any].self) }
        return KeyedDecodingContainer(Table(decoder: self, entries: entries))
    }

    package func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard let items = tree.items else { throw mismatch([Any].self) }
        return List(decoder: self, items: items)
    }

    package func singleValueContainer() -> any SingleValueDecodingContainer { self }

    fileprivate func below(_ key: any CodingKey, _ tree: Tree) -> TreeDecoder {
        TreeDecoder(tree, codingPath: codingPath + [key], userInfo: userInfo)
    }

    /// A list of this one value.
    private var alone: TreeDecoder {
        TreeDecoder(Tree(content: .list([tree]), place: tree.place), codingPath: codingPath, userInfo: userInfo)
    }

    private func mismatch(_ type: Any.Type) -> DecodingError {
        .typeMismatch(type, .init(codingPath: codingPath, debugDescription: "not a \(type)"))
    }
}

extension TreeDecoder: SingleValueDecodingContainer {
    package func decodeNil() -> Bool { tree.isNothing }

    package func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let value: Any? =
            switch type {
            case is String.Type: tree.text
            case is Bool.Type: tree.flag
            case is Double.Type: tree.plainText.flatMap(Double.init).flatMap { $0.isFinite ? $0 : nil }
            case is Float.Type: tree.plainText.flatMap(Float.init)
            case let type as any FixedWidthInteger.Type: tree.plainText.flatMap { type.init(yaml: $0) }
            case is any ItemList.Type where tree.text != nil && !tree.isNothing: try type.init(from: alone)
            default: try type.init(from: self)
            }
        guard let value = value as? Value else { throw mismatch(type) }
        return value
    }
}

private protocol ItemList {}

extension Array: ItemList {}

private struct Table<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let decoder: TreeDecoder
    let entries: [Tree.Entry]
    private let values: [String: Tree]

    init(decoder: TreeDecoder, entries: [Tree.Entry]) {
        (self.decoder, self.entries) = (decoder, entries)
        values = Dictionary(entries.map { ($0.key, $0.value) }, uniquingKeysWith: { first, _ in first })
    }

    var codingPath: [any CodingKey] { decoder.codingPath }
    var allKeys: [Key] { entries.compactMap { Key(stringValue: $0.key) } }

    func contains(_ key: Key) -> Bool { values[key.stringValue] != nil }

    private func below(_ key: any CodingKey) throws -> TreeDecoder {
        guard let value = values[key.stringValue] else {
            throw DecodingError.keyNotFound(key, .init(codingPath: codingPath, debugDescription: "is missing"))
        }
        return decoder.below(key, value)
    }

    func decodeNil(forKey key: Key) throws -> Bool { try below(key).decodeNil() }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value { try below(key).decode(type) }

    func nestedContainer<Names: CodingKey>(
        keyedBy type: Names.Type,
        forKey key: Key
    ) throws -> KeyedDecodingContainer<Names> { try below(key).container(keyedBy: type) }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try below(key).unkeyedContainer()
    }

    func superDecoder() -> any Decoder { decoder }

    func superDecoder(forKey key: Key) throws -> any Decoder { try below(key) }
}

private struct List: UnkeyedDecodingContainer {
    let decoder: TreeDecoder
    let items: [Tree]
    var currentIndex = 0

    var codingPath: [any CodingKey] { decoder.codingPath }
    var count: Int? { items.count }
    var isAtEnd: Bool { currentIndex >= items.count }

    private mutating func next<Value>(_ read: (TreeDecoder) throws -> Value) throws -> Value {
        guard !isAtEnd else {
            let context = DecodingError.Context(codingPath: codingPath, debugDescription: "the list is too short")
            throw DecodingError.valueNotFound(Value.self, context)
        }
        let value = try read(decoder.below(ItemKey(currentIndex), items[currentIndex]))
        currentIndex += 1
        return value
    }

    mutating func decodeNil() throws -> Bool {
        guard !isAtEnd, items[currentIndex].isNothing else { return false }
        currentIndex += 1
        return true
    }

    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next { try $0.decode(type) } }

    mutating func nestedContainer<Names: CodingKey>(
        keyedBy type: Names.Type
    ) throws -> KeyedDecodingContainer<Names> { try next { try $0.container(keyedBy: type) } }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try next { try $0.unkeyedContainer() }
    }

    mutating func superDecoder() throws -> any Decoder { try next { $0 } }
}

/// The index of an item in its list.
private struct ItemKey: CodingKey {
    let index: Int

    init(_ index: Int) { self.index = index }
    init?(intValue: Int) { self.init(intValue) }
    init?(stringValue: String) { nil }

    var intValue: Int? { index }
    var stringValue: String { "[\(index)]" }
}

extension CodingKey {
    /// Its index, if it is a list item.
    package var itemIndex: Int? { (self as? ItemKey)?.index }
}

extension Tree {
    /// The text of an unquoted scalar.
    fileprivate var plainText: String? {
        guard case .scalar(let text, isQuoted: false) = content else { return nil }
        return text
    }

    /// As YAML 1.1 spells them.
    fileprivate var flag: Bool? {
        switch plainText?.lowercased() {
        case "true", "yes", "on": true
        case "false", "no", "off": false
        default: nil
        }
    }
}

extension FixedWidthInteger {
    /// A number as YAML 1.1 spells it: `8080`, `8_080`, `0x1f90`, `0o755` or `0755`.
    fileprivate init?(yaml text: String) {
        let isNegative = text.hasPrefix("-")
        let sign = isNegative ? "-" : ""
        let digits = (isNegative || text.hasPrefix("+") ? text.dropFirst() : text[...]).filter { $0 != "_" }
        let radices = [("0x", 16), ("0b", 2), ("0o", 8), ("0", 8)]
        if digits != "0", let (prefix, radix) = radices.first(where: { digits.hasPrefix($0.0) }) {
            self.init(sign + digits.dropFirst(prefix.count), radix: radix)
        } else {
            self.init(sign + digits, radix: 10)
        }
    }
}
