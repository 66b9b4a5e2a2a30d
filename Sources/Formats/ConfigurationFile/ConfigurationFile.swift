import Domain
import Glibc
import Host
import Ports
import YAML

/// Reads a program's own YAML file into a value.
package enum ConfigurationFile {
    /// How unknown keys are treated.
    package enum UnknownKeys: Sendable {
        /// A misspelt key would silently disable what it should enable.
        case refused
        /// For commands that need only a part of the file and must not fail because of the rest.
        case ignored
    }

    /// A file with nothing but comments stands for `ifEmpty`, and is refused without that.
    ///
    /// - Throws: ``PortError/Code/rejected`` naming the file, the key and what to write instead.
    package static func read<Value: Codable>(
        _ type: Value.Type,
        from path: String,
        unknownKeys: UnknownKeys = .refused,
        ifEmpty: Value? = nil
    ) throws(PortError) -> Value {
        try decode(
            type,
            from: try text(of: path),
            as: path,
            unknownKeys: unknownKeys,
            isLenient: unknownKeys == .ignored,
            ifEmpty: ifEmpty
        )
    }

    /// Reads a text as if it were the file at the path. If `isLenient`, YAML's pitfalls are not refused.
    static func decode<Value: Codable>(
        _ type: Value.Type,
        from text: String,
        as path: String,
        unknownKeys: UnknownKeys = .refused,
        isLenient: Bool = false,
        ifEmpty: Value? = nil
    ) throws(PortError) -> Value {
        let file = try tree(text, of: path, isLenient: isLenient)
        if file.isNothing, let ifEmpty { return ifEmpty }
        do {
            let value = try TreeDecoder(file, userInfo: ConfiguredPath.userInfo(ofFile: path)).decode(type)
            if unknownKeys == .refused, let unknown = try UnknownKey.first(in: file, thatIsNotIn: value) {
                throw PortError(.rejected, "\(path):\(unknown.line): error: \(unknown.problem)")
            }
            return value
        } catch let error as PortError {
            throw error
        } catch let error as DecodingError {
            throw PortError(.rejected, "\(path):\(error.explanation(in: file))")
        } catch {
            throw PortError(.rejected, "\(path): error: \(error)")
        }
    }

    /// The places in a valid file that may not mean what their author thinks.
    package static func warnings(in path: String) -> [SetupFinding] {
        guard let document = try? Tree.document(in: text(of: path), rules: .configuration) else { return [] }
        return document.warnings.map { .warning("\(path):\($0.place): \($0.message)") }
    }

    /// Adds file and line to a message that begins with the key that it is about, such as `fences.shop.ports: …`.
    package static func located(_ error: PortError, in path: String) -> PortError {
        guard let file = try? tree(text(of: path), of: path), let line = line(of: error.message[...], in: file) else {
            return error
        }
        return PortError(error.code, "\(path):\(line): error: \(error.message)")
    }

    /// The line of the key with which the message begins, or of its nearest existing ancestor.
    private static func line(of message: Substring, in section: Tree) -> Int? {
        // Names may have dots in them.
        let named = (section.entries ?? []).filter { entry in
            message.hasPrefix(entry.key) && message.dropFirst(entry.key.count).first.map(".:[".contains) == true
        }
        guard let entry = named.max(by: { $0.key.count < $1.key.count }) else { return nil }
        return line(of: message.dropFirst(entry.key.count + 1), in: entry.value) ?? entry.keyPlace.line
    }

    /// The parsed contents of a file; empty for an empty file.
    static func tree(_ text: String, of path: String, isLenient: Bool = true) throws(PortError) -> Tree {
        do throws(YAMLSyntaxError) {
            return try Tree(yaml: text, rules: isLenient ? .lenient : .configuration)
                ?? Tree(content: .scalar("", isQuoted: false), place: .start)
        } catch {
            throw PortError(.rejected, "\(path):\(error.place): error: \(error.message)")
        }
    }

    static func text(of path: String) throws(PortError) -> String {
        guard let text = YAMLText.decode(try bytes(of: path, atMost: maxFileSize)) else {
            throw PortError(.rejected, "\(path) is not UTF-8 text: save it as UTF-8")
        }
        return text
    }

    /// A whole file. A larger one is refused unread; a pipe or a device, as soon as it exceeds the limit.
    package static func bytes(of path: String, atMost limit: Int) throws(PortError) -> [UInt8] {
        let tooLarge = PortError(.rejected, "\(path) is larger than \(limit) bytes: is it the right file?")
        var status = stat()
        if stat(path, &status) == 0, status.st_size > limit { throw tooLarge }
        guard let bytes = TextFile.bytes(path, atMost: limit + 1) else {
            throw PortError(.rejected, "\(path) cannot be read: check the path and the permissions")
        }
        guard bytes.count <= limit else { throw tooLarge }
        return bytes
    }

    /// Real configurations are about a page long.
    private static let maxFileSize = 1 << 20
}

/// Two parts of a file that share one level of keys.
package struct SideBySide<Own: Codable, Shared: Codable>: Codable {
    package var own: Own
    package var shared: Shared

    package init(_ own: Own, _ shared: Shared) { (self.own, self.shared) = (own, shared) }

    package init(from decoder: any Decoder) throws {
        (own, shared) = (try Own(from: decoder), try Shared(from: decoder))
    }

    package func encode(to encoder: any Encoder) throws {
        try own.encode(to: encoder)
        try shared.encode(to: encoder)
    }
}

extension SideBySide: Sendable where Own: Sendable, Shared: Sendable {}

extension DecodingError {
    /// The part of the message after the file's name: the place, the key, what is wrong, and what to write instead.
    func explanation(in file: Tree) -> String {
        switch self {
        case .keyNotFound(let key, let context):
            Self.misspelling(of: key, context.codingPath, in: file)
                ?? "\(Self.place(of: context.codingPath, in: file)): error: \(Self.name(context.codingPath + [key])) is missing"
        case .valueNotFound(_, let context): Self.line(context, "has no value", in: file)
        case .typeMismatch(let type, let context):
            Self.line(context, "must be \(Self.words(for: type))", in: file)
        case .dataCorrupted(let context):
            "\(Self.place(of: context.codingPath, in: file)): error: \(Self.name(context.codingPath)): "
                + (context.underlyingError.map { "\($0)" } ?? context.debugDescription)
        @unknown default: " error: \(self)"
        }
    }

    /// The error for a missing key that is present under another spelling.
    private static func misspelling(of key: any CodingKey, _ section: [any CodingKey], in file: Tree) -> String? {
        let written = find(section, in: file).part?.entries?.first { entry in
            entry.key.likelyName(among: [key.stringValue]) != nil
        }
        guard let written else { return nil }
        let unknown = UnknownKey(
            name: written.key,
            section: section.isEmpty ? "" : Self.name(section),
            line: written.keyPlace.line,
            remedy: written.key.remedy(among: [key.stringValue])
        )
        return "\(unknown.line): error: \(unknown.problem)"
    }

    private static func line(_ context: Context, _ problem: String, in file: Tree) -> String {
        "\(place(of: context.codingPath, in: file)): error: \(name(context.codingPath)) \(problem)"
    }

    /// `fences.printapp.ports[0]`.
    private static func name(_ keys: [any CodingKey]) -> String {
        guard !keys.isEmpty else { return "the file" }
        return keys.reduce("") { name, key in
            if let index = key.itemIndex { return "\(name)[\(index)]" }
            return name.isEmpty ? key.stringValue : "\(name).\(key.stringValue)"
        }
    }

    /// The line of a key, counted from 1. For a missing key it is the line of its section.
    private static func place(of keys: [any CodingKey], in file: Tree) -> Int { find(keys, in: file).line }

    /// The same, with the value; no value for a missing key.
    private static func find(_ keys: [any CodingKey], in file: Tree) -> (line: Int, part: Tree?) {
        var (line, part) = (1, file)
        for key in keys {
            if let index = key.itemIndex, let items = part.items, items.indices.contains(index) {
                part = items[index]
                line = part.place.line
            } else if let entry = part.entries?.first(where: { $0.key == key.stringValue }) {
                line = entry.keyPlace.line
                part = entry.value
            } else {
                return (line, nil)
            }
        }
        return (line, part)
    }

    private static func words(for type: Any.Type) -> String {
        switch type {
        case is [String: Any].Type: "keys with values (key: value)"
        case is [Any].Type: "a list ([one, two])"
        case is String.Type: "one value"
        case is Bool.Type: "true or false"
        case let type as any FixedWidthInteger.Type: range(of: type)
        default: "a \(type)"
        }
    }

    private static func range<Number: FixedWidthInteger>(of type: Number.Type) -> String {
        "a whole number from \(type.min) to \(type.max)"
    }
}
