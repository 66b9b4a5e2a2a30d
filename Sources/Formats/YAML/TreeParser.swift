import Ports

/// Turns the events of libyaml into a ``Tree`` within ``TreeBounds``.
struct TreeParser {
    /// What an alias stands for.
    private struct Anchored {
        var tree: Tree
        var parts: Int
        var bytes: Int
        var height: Int
    }

    private let events: EventStream
    private var pitfalls: Pitfalls?
    /// The keys that lead to the value being read.
    private var keys: [String] = []
    private var anchored: [String: Anchored] = [:]
    private var parts = 0
    private var bytes = 0
    /// How deep the part that was read last goes.
    private var height = 0

    private init(_ text: String, rules: Tree.Rules) {
        events = EventStream(text)
        pitfalls = rules == .lenient ? nil : Pitfalls(in: text, isConfiguration: rules == .configuration)
    }

    /// The only document of a text; `nil` if there is none.
    static func document(in text: String, rules: Tree.Rules) throws(YAMLSyntaxError) -> (
        tree: Tree, warnings: [YAMLSyntaxError]
    )? {
        guard text.utf8.count <= TreeBounds.maxBytes else {
            throw YAMLSyntaxError(.tooLarge, at: .start, "the text is larger than 1 MiB; shorten it")
        }
        var parser = TreeParser(SurrogatePairs.joined(in: text), rules: rules)
        // The beginning of the text, and of its document.
        _ = try parser.events.next()
        guard case .other = try parser.events.next().kind else { return nil }
        let tree = try parser.tree(of: try parser.events.next(), depth: 0)
        _ = try parser.events.next()
        let end = try parser.events.next()
        guard case .end = end.kind else {
            throw YAMLSyntaxError(.syntax, at: end.place, "not YAML: a second document begins here; remove it")
        }
        if let pitfall = parser.pitfalls?.refusal { throw pitfall }
        return (tree, parser.pitfalls?.warnings ?? [])
    }

    private mutating func tree(of event: YAMLEvent, depth: Int) throws(YAMLSyntaxError) -> Tree {
        try count(1, bytes: 0, height: 1, at: depth, event.place)
        let (partsBefore, bytesBefore) = (parts, bytes)
        pitfalls?.check(event, under: keys)
        let content: Tree.Content
        switch event.kind {
        case .scalar(let text, let isQuoted):
            content = .scalar(text, isQuoted: isQuoted)
            bytes += text.utf8.count
            height = 1
        case .listStart: content = .list(try items(depth: depth + 1))
        case .tableStart: content = .table(try entries(depth: depth + 1))
        case .alias(let name): return try tree(named: name, depth: depth, at: event.place)
        case .end, .other: throw YAMLSyntaxError(.syntax, at: event.place, "not YAML: a value is missing")
        }
        let tree = Tree(content: content, place: event.place)
        if let anchor = event.anchor {
            anchored[anchor] = Anchored(
                tree: tree,
                parts: parts - partsBefore,
                bytes: bytes - bytesBefore,
                height: height
            )
        }
        return tree
    }

    private mutating func items(depth: Int) throws(YAMLSyntaxError) -> [Tree] {
        var (items, deepest) = ([Tree](), 0)
        var written: [YAMLEvent] = []
        while true {
            let event = try events.next()
            if case .end = event.kind { break }
            items.append(try tree(of: event, depth: depth))
            written.append(event)
            deepest = max(deepest, height)
        }
        pitfalls?.check(items: written, under: keys)
        height = deepest + 1
        return items
    }

    private mutating func entries(depth: Int) throws(YAMLSyntaxError) -> [Tree.Entry] {
        var (entries, deepest) = ([Tree.Entry](), 0)
        while true {
            let event = try events.next()
            if case .end = event.kind { break }
            let key = try key(of: event, depth: depth)
            let written: YAMLEvent = try events.next()
            pitfalls?.check(key: event, value: written)
            keys.append(key)
            let value = try tree(of: written, depth: depth)
            keys.removeLast()
            deepest = max(deepest, height)
            entries.append(Tree.Entry(key: key, keyPlace: event.place, value: value))
        }
        if let repetition = YAMLSyntaxError(repeatedKeysIn: entries) { throw repetition }
        height = deepest + 1
        return entries
    }

    private mutating func key(of event: YAMLEvent, depth: Int) throws(YAMLSyntaxError) -> String {
        let key = try tree(of: event, depth: depth)
        // Only values count.
        parts -= 1
        guard let name = key.text else {
            let advice = "put quotes around a value that begins with {{"
            throw YAMLSyntaxError(.syntax, at: event.place, "a key must be a single word; \(advice)")
        }
        guard name != "<<" else {
            throw YAMLSyntaxError(.syntax, at: event.place, "<< is not supported; write the keys out")
        }
        return name
    }

    private mutating func tree(named name: String, depth: Int, at place: TextPlace) throws(YAMLSyntaxError) -> Tree {
        guard let target = anchored[name] else { throw events.mistake("found undefined alias", at: place) }
        try count(target.parts, bytes: target.bytes, height: target.height, at: depth, place)
        height = target.height
        return target.tree
    }

    private mutating func count(
        _ more: Int,
        bytes moreBytes: Int,
        height: Int,
        at depth: Int,
        _ place: TextPlace
    ) throws(YAMLSyntaxError) {
        parts += more
        bytes += moreBytes
        guard depth + height <= TreeBounds.deepest, parts <= TreeBounds.maxParts, bytes <= TreeBounds.maxTextBytes
        else {
            throw YAMLSyntaxError(.tooLarge, at: place, "too deep or, with its aliases, too large; flatten it")
        }
    }
}

extension Tree {
    /// How ``Pitfalls`` are treated.
    package enum Rules: Sendable {
        case strict
        /// For commands files and the programs' own, which have always taken tags and octal numbers.
        case configuration
        /// For the files of other programs, and those already in effect: no pitfall is refused.
        case lenient
    }

    /// The only document of a text; `nil` if there is none.
    package init?(yaml text: String, rules: Rules = .strict) throws(YAMLSyntaxError) {
        guard let document = try Self.document(in: text, rules: rules) else { return nil }
        self = document.tree
    }

    /// The same, with the places that may not mean what their author thinks.
    package static func document(in text: String, rules: Rules) throws(YAMLSyntaxError) -> (
        tree: Tree, warnings: [YAMLSyntaxError]
    )? {
        try TreeParser.document(in: text, rules: rules)
    }
}

/// Parser limits. Each is far above real files, and makes hostile ones harmless.
enum TreeBounds {
    static let maxBytes = 1 << 20
    static let deepest = 32
    /// Values in all, those of aliases counted again wherever they stand.
    static let maxParts = 50_000
    /// The same for the bytes of single values and keys.
    static let maxTextBytes = 4 << 20
}
