import CExpat
import Domain

/// An element of the plain XML in responses of AWS: text or other elements. Attributes are ignored.
struct XMLNode: Hashable, CustomStringConvertible {
    var name: String
    private var text: [UInt8] = []
    private(set) var children: [XMLNode] = []

    private init(name: String) { self.name = name }

    /// The text of the first child element with that name.
    subscript(_ name: String) -> String? { children.first { $0.name == name }?.content }

    /// Its own text.
    var content: String { String(decoding: text, as: UTF8.self) }

    /// The texts of all child elements with that name.
    func texts(_ name: String) -> [String] { all(name).map(\.content) }

    func all(_ name: String) -> [XMLNode] { children.filter { $0.name == name } }

    /// The first element with that name, however deep.
    func first(_ name: String) -> XMLNode? {
        self.name == name ? self : children.firstNonNil { $0.first(name) }
    }

    /// Reads a document; `nil` if it is invalid or cut off.
    init?(_ document: [UInt8]) {
        guard let parser = XML_ParserCreate(nil) else { return nil }
        defer { XML_ParserFree(parser) }
        let reader = Reader()
        XML_SetUserData(parser, Unmanaged.passUnretained(reader).toOpaque())
        XML_SetElementHandler(
            parser,
            { reader, name, _ in Reader.at(reader)?.open(name.map { String(cString: $0) } ?? "") },
            { reader, _ in Reader.at(reader)?.close() }
        )
        XML_SetCharacterDataHandler(parser) { reader, text, count in
            Reader.at(reader)?.append(UnsafeRawBufferPointer(start: text, count: Int(count)))
        }
        // S3 sends white space while it works on a long request.
        let status: XML_Status = document.drop { $0 <= UInt8(ascii: " ") }.withUnsafeBytes {
            XML_Parse(parser, $0.assumingMemoryBound(to: CChar.self).baseAddress, Int32(clamping: $0.count), 1)
        }
        guard status == XML_STATUS_OK, !reader.isTooDeep, let root = reader.stack[0].children.first else { return nil }
        self = root
    }

    /// The element as it was read, without attributes.
    var xml: String {
        let inner: String = children.isEmpty ? Self.escape(content) : children.map(\.xml).joined()
        return "<\(name)>\(inner)</\(name)>"
    }

    /// Names and texts, for messages: `GeoLocation CountryCode DE`.
    var description: String {
        ([name] + (children.isEmpty ? [content] : children.map(\.description))).joined(separator: " ")
    }

    /// A text as the content of an element.
    static func escape(_ text: String) -> String {
        text.escaping(["&": "&amp;", "<": "&lt;", ">": "&gt;", "\r": "&#13;"])
    }

    /// Builds the tree from the parser's callbacks.
    private final class Reader {
        /// The open elements, below one that holds the root.
        private(set) var stack: [XMLNode] = [XMLNode(name: "")]
        /// Searching and freeing a tree are recursive.
        private(set) var isTooDeep: Bool = false

        static func at(_ pointer: UnsafeMutableRawPointer?) -> Reader? {
            pointer.map { Unmanaged<Reader>.fromOpaque($0).takeUnretainedValue() }.flatMap { $0.isTooDeep ? nil : $0 }
        }

        func open(_ name: String) {
            stack.append(XMLNode(name: name))
            isTooDeep = stack.count > 16
        }

        func append(_ text: UnsafeRawBufferPointer) { stack[stack.count - 1].text += text }

        func close() {
            let done: XMLNode = stack.removeLast()
            stack[stack.count - 1].children.append(done)
        }
    }
}
