import Domain

/// An element of the plain XML in responses of AWS: text or other elements. Attributes are ignored.
struct XMLNode: Hashable, CustomStringConvertible {
    var name: String
    /// As in the document.
    private var text: [UInt8] = []
    private(set) var children: [XMLNode] = []

    private init(name: String) { self.name = name }

    /// The text of the first child element with that name.
    subscript(_ name: String) -> String? { children.first { $0.name == name }.map { Self.unescape($0.text) } }

    /// Its own text.
    var content: String { Self.unescape(text) }

    /// The texts of all child elements with that name.
    func texts(_ name: String) -> [String] { all(name).map { Self.unescape($0.text) } }

    func all(_ name: String) -> [XMLNode] { children.filter { $0.name == name } }

    /// The first element with that name, however deep.
    func first(_ name: String) -> XMLNode? {
        self.name == name ? self : children.firstNonNil { $0.first(name) }
    }

    /// Reads a document; `nil` if it is invalid or cut off.
    init?(_ document: [UInt8]) {
        var (open, rest) = ([XMLNode](), document[...])
        while let start = rest.firstIndex(of: UInt8(ascii: "<")), open.count < Self.deepest {
            guard let end = rest[start...].firstIndex(of: UInt8(ascii: ">")) else { return nil }
            if !open.isEmpty { open[open.count - 1].text += rest[..<start] }
            let tag = rest[(start + 1)..<end]
            rest = rest[(end + 1)...]
            // A declaration or a comment.
            if tag.first == UInt8(ascii: "?") || tag.first == UInt8(ascii: "!") { continue }
            if tag.first != UInt8(ascii: "/") {
                let name = tag.prefix { !Self.ends.contains($0) }
                open.append(XMLNode(name: String(decoding: name, as: UTF8.self)))
                if tag.last != UInt8(ascii: "/") { continue }
            }
            guard let done = open.popLast() else { return nil }
            if open.isEmpty {
                self = done
                return
            }
            open[open.count - 1].children.append(done)
        }
        return nil
    }

    /// The element as it was read, without attributes.
    var xml: String {
        let content = children.isEmpty ? String(decoding: text, as: UTF8.self) : children.map(\.xml).joined()
        return "<\(name)>\(content)</\(name)>"
    }

    /// Names and texts, for messages: `GeoLocation CountryCode DE`.
    var description: String {
        ([name] + (children.isEmpty ? [content] : children.map(\.description))).joined(separator: " ")
    }

    /// A text as the content of an element.
    static func escape(_ text: String) -> String {
        text.escaping(["&": "&amp;", "<": "&lt;", ">": "&gt;"])
    }

    private static func unescape(_ text: [UInt8]) -> String {
        var (plain, rest) = ([UInt8](), text[...])
        while let start = rest.firstIndex(of: UInt8(ascii: "&")) {
            plain += rest[..<start]
            rest = rest[start...]
            let (entity, byte) = entities.first { rest.starts(with: $0.0) } ?? ([rest[start]], rest[start])
            plain.append(byte)
            rest = rest.dropFirst(entity.count)
        }
        return String(decoding: plain + rest, as: UTF8.self)
    }

    private static let entities = [
        ("&quot;", "\""), ("&lt;", "<"), ("&gt;", ">"), ("&#34;", "\""), ("&apos;", "'"), ("&#39;", "'"),
        ("&#x27;", "'"), ("&#13;", "\r"), ("&#xD;", "\r"), ("&amp;", "&"),
    ].flatMap { entity, text in text.utf8.map { (Array(entity.utf8), $0) } }

    /// The characters that end the name in a tag.
    private static let ends = Array(" \t\r\n/".utf8)
    private static let deepest = 16
}
