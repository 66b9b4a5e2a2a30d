import Client
import Domain
import PlanFile
import YAML

/// One definition in a section of agent.yaml or of a plan, such as a fence.
struct YAMLEntry: Hashable, Sendable {
    let section: String
    let key: String
    /// With the key, and not indented.
    let lines: [String]

    /// `value` is the YAML after the key's colon.
    init(_ section: String, _ key: String, _ value: String) {
        (self.section, self.key) = (section, key)
        lines = "\(YAMLScalar.text(key)):\(value)".split(separator: "\n").map(String.init)
    }

    init(_ section: String, _ key: String, lines: [String]) {
        (self.section, self.key, self.lines) = (section, key, lines)
    }

    init(_ section: String, _ key: String, holding value: Tree) {
        var table: Tree = .table
        table[key] = value
        self.init(section, key, lines: Array(table.yaml.fields(separatedBy: "\n").dropLast()))
    }
}

/// An agent.yaml or a plan that operators may have edited. Changes keep all other lines, comments included.
struct YAMLDocument {
    private(set) var tree: Tree
    private var lines: [String]
    /// Where it is, for errors.
    let place: String

    static let agentFile: String = "/etc/holdfast/agent.yaml"

    init(_ text: String, at place: String) throws(CommandFailure) {
        self.place = place
        lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }.map(String.init)
        while lines.last == "" { lines.removeLast() }
        tree = try Self.parse(lines, place)
    }

    /// The agent.yaml that a host has now.
    init(on host: String, _ remote: RemoteHosts) async throws(CommandFailure) {
        let lines: [String] = try await remote.read("cat \(Self.agentFile); echo", on: host)
        try self.init(lines.joined(separator: "\n"), at: "\(host):\(Self.agentFile)")
    }

    var text: String { lines.map { $0 + "\n" }.joined() }

    func entries(_ section: String) -> [Tree.Entry] { tree[section]?.entries ?? [] }

    mutating func add(_ entry: YAMLEntry) throws(CommandFailure) {
        guard tree[entry.section]?[entry.key] == nil else {
            throw CommandFailure(
                .refused,
                "\(place) already has \(entry.section).\(entry.key): remove it, or give the application another name"
            )
        }
        let others: [Tree.Entry] = entries(entry.section)
        let indent = String(repeating: " ", count: others.first.map { $0.keyPlace.column - 1 } ?? 2)
        let new: [String] = entry.lines.map { indent + $0 }
        let span: Range<Int> = span(of: entry.section, in: tree)
        var section: Tree = others.isEmpty ? .table : tree[entry.section] ?? .table
        section[entry.key] = try Self.parse(entry.lines, place)[entry.key]
        let kept: [String] = others.isEmpty ? ["\(entry.section):"] : Array(lines[span])
        try replace(span, with: kept + new, making: entry.section, section)
    }

    mutating func remove(_ key: String, from name: String) throws(CommandFailure) {
        guard var section = tree[name], section[key] != nil else { return }
        let own: Range<Int> = span(of: key, in: section)
        section[key] = nil
        guard section.entries?.isEmpty == true else { return try replace(own, with: [], making: name, section) }
        // An agent with a database server has to state that it has no fences.
        let isKept: Bool = name == "fences"
        try replace(span(of: name, in: tree), with: isKept ? ["fences: {}"] : [], making: name, isKept ? section : nil)
    }

    /// One of a section's entries, with its comments. The section must be in block style.
    func entry(_ key: String, of section: String) -> YAMLEntry {
        let own: ArraySlice<String> = lines[span(of: key, in: tree[section] ?? .table)]
        let indent: Int = own.first?.prefix { $0 == " " }.count ?? 0
        return YAMLEntry(
            section,
            key,
            lines: own.map { String($0.dropFirst(min(indent, $0.prefix { $0 == " " }.count))) }
        )
    }

    /// Replaces a whole section, and the comments in it. `nil` removes it.
    mutating func set(_ name: String, to section: Tree?) throws(CommandFailure) {
        guard section?.yaml != tree[name]?.yaml || section?.text != tree[name]?.text else { return }
        let new: [String] = section.map { YAMLEntry("", name, holding: $0).lines } ?? []
        try replace(
            span(of: name, in: tree),
            with: new,
            making: name,
            section == nil ? nil : Self.parse(new, place)[name]
        )
    }

    /// The call of `stage` in ``HostScript/applications``, which writes it next to the host's agent.yaml and checks it.
    func staging() -> String {
        HostScript.command(["stage"], reading: text, of: "agent.yaml")
    }

    /// The lines of a key and its value; the end of the file if there is no such key.
    private func span(of key: String, in table: Tree) -> Range<Int> {
        guard let start = table.entries?.first(where: { $0.key == key })?.keyPlace, start.line <= lines.count else {
            return lines.count..<lines.count
        }
        var end: Int = start.line
        for index in start.line..<lines.count {
            let content: Substring = lines[index].drop { $0 == " " }
            if content.isEmpty || content.hasPrefix("#") { continue }
            // A list may be indented like its key.
            guard lines[index].count - content.count >= start.column || content.hasPrefix("- ") else { break }
            end = index + 1
        }
        return start.line - 1..<end
    }

    /// Refuses an edit that would change anything else, as with flow style or anchors.
    private mutating func replace(_ span: Range<Int>, with new: [String], making name: String, _ section: Tree?)
        throws(CommandFailure)
    {
        var expected: Tree = tree
        expected[name] = section
        lines.replaceSubrange(span, with: new)
        guard let edited = try? Self.parse(lines, place), edited.yaml == expected.yaml else {
            throw CommandFailure(
                .refused,
                "\(place) cannot be edited safely: write each entry of \(name) on its own lines, without anchors"
            )
        }
        tree = edited
    }

    private static func parse(_ lines: [String], _ place: String) throws(CommandFailure) -> Tree {
        // A bundle's placeholders begin with a character that YAML reserves.
        let text: String = lines.map { $0 + "\n" }.joined().replacing(/@([\w.-]*POSTGRES_[A-Z]+@)/) { "_\($0.1)" }
        do { return try Tree(yaml: text, rules: .configuration) ?? .table } catch {
            throw CommandFailure(.failed, "\(place):\(error.place): \(error.message)")
        }
    }
}
