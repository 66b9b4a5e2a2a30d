import Domain
import Ports
import YAML

/// A plan as operators write it: some of its texts may be in separate files, as `text: {file: outage.txt}`.
///
/// Controllers have no such files. They get ``source``, which is self-contained.
package struct WrittenPlan: Sendable {
    package let reading: PlanReading
    /// The plan's text, with the other texts in their places.
    package let source: String
    private let files: [TextPlace: TextBeside]

    /// The keys whose value may be in a file.
    static let textKeys: [String] = ["text", "over"]

    /// Reads a plan and the files that it names.
    ///
    /// - Parameters:
    ///   - text: the YAML.
    ///   - fileName: the name of the plan's file, which the names of the others are relative to.
    ///   - readFile: reads a small file of text; its error becomes a finding.
    package init(text: String, fileName: String, readFile: (_ path: String) throws(PortError) -> String) {
        var insertion = TextInsertion(text: text, directory: fileName.directory)
        reading = PlanFile.read(text: text, fileName: fileName) { plan in
            // So that findings call steps by their names.
            plan.reader.remember(plan.tree, at: .root)
            return insertion.fill(plan, readFile)
        }
        source = insertion.source
        files = insertion.files
    }

    /// The findings with their places. What is wrong in another file's text has its place there.
    package func locate(_ findings: [Finding]) -> [LocatedFinding] {
        reading.locate(findings).map { finding in
            guard let file = files[finding.place] else { return finding }
            var located = finding
            (located.fileName, located.place) = (file.path, file.place(of: finding.finding))
            return located
        }
    }
}

/// A text that is stored in its own file.
struct TextBeside: Sendable {
    var path: String
    var text: String

    /// Where the text has the `{{…}}` that a finding names first; its beginning where there is none.
    func place(of finding: Finding) -> TextPlace {
        guard let named = finding.message.firstMatch(of: /{{[^}\n]*/) else { return .start }
        let words = named.output.filter { !$0.isWhitespace }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let line = lines.firstIndex { $0.filter { !$0.isWhitespace }.contains(words) }
        return TextPlace(line: (line ?? 0) + 1, column: 1)
    }
}

extension String {
    /// The directory of the file that this path leads to, with a slash; empty for the current one.
    fileprivate var directory: String { lastIndex(of: "/").map { String(self[...$0]) } ?? "" }
}

/// Inlines texts from separate files into a plan: into its tree, which keeps all source locations, and into its YAML.
struct TextInsertion {
    /// The texts, by where the plan names their files.
    private(set) var files: [TextPlace: TextBeside] = [:]
    /// The columns that each text replaces in its line.
    private var gaps: [TextPlace: Range<Int>] = [:]
    private let lines: [[Unicode.Scalar]]
    private let directory: String

    /// - Parameters:
    ///   - text: the YAML of the plan.
    ///   - directory: where the files are, with a slash; empty for the current one.
    init(text: String, directory: String) {
        lines = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).map(Array.init)
        self.directory = directory
    }

    /// The YAML with the texts inlined. Line numbers do not change.
    var source: String {
        var lines = lines
        for (place, gap) in gaps.sorted(by: { $1.key < $0.key }) {
            let scalar = files[place].map { YAMLScalar.text($0.text) } ?? ""
            lines[place.line - 1].replaceSubrange(gap, with: scalar.unicodeScalars)
        }
        var source = String.UnicodeScalarView()
        source.append(contentsOf: lines.joined(separator: ["\n"]))
        return String(source)
    }

    /// The part of the plan with the texts in it. A file that cannot be read becomes a finding.
    mutating func fill(_ part: PlanPart, _ readFile: (String) throws(PortError) -> String) -> Tree {
        var tree = part.tree
        switch tree.content {
        case .scalar: break
        case .list(let items):
            tree.content = .list(
                items.enumerated().map { index, item in
                    fill(PlanPart(tree: item, path: part.path[index], reader: part.reader), readFile)
                }
            )
        case .table(let entries) where part.path.isText && entries.map(\.key) == ["file"]:
            do {
                tree.content = .scalar(try text(of: part, named: entries[0].value, readFile), isQuoted: true)
            } catch {
                part.refuse(.badValue, error.message)
                tree.content = .scalar("", isQuoted: true)
            }
        case .table(let entries):
            tree.content = .table(
                entries.map { entry in
                    var filled = entry
                    filled.value = fill(part.value(of: entry), readFile)
                    return filled
                }
            )
        }
        return tree
    }

    private mutating func text(
        of part: PlanPart,
        named name: Tree,
        _ readFile: (String) throws(PortError) -> String
    ) throws(PortError) -> String {
        guard case .scalar(let fileName, _) = name.content, !fileName.isEmpty,
            let gap = gap(for: part.tree.place, fileName, at: name.place)
        else { throw PortError(.rejected, "write the name of the file in one line, as in {file: outage.txt}") }
        guard fileName.unicodeScalars.first != "/", !fileName.fields(separatedBy: "/").contains("..") else {
            throw PortError(.rejected, "\(fileName) is not below the directory of the plan; move it there")
        }
        let path = directory + fileName
        var text = try readFile(path).replacing("\r\n", with: "\n")
        if text.hasPrefix("\u{FEFF}") { text.unicodeScalars.removeFirst() }
        text = text.withoutLastBreaks
        guard !text.isEmpty else { throw PortError(.rejected, "\(path) is empty; write the text into it") }
        guard text.utf8.count <= Self.maxBytes else {
            throw PortError(.rejected, "\(path) is longer than \(Self.maxBytes >> 10) KiB; shorten it")
        }
        files[part.tree.place] = TextBeside(path: path, text: text)
        gaps[part.tree.place] = gap
        return text
    }

    /// The columns from `{` to `}`, or where the key is on a line of its own, from there to the end of the name; `nil`
    /// if it is written in another way.
    private func gap(for place: TextPlace, _ fileName: String, at namePlace: TextPlace) -> Range<Int>? {
        guard place.line == namePlace.line, lines.indices.contains(place.line - 1) else { return nil }
        let (line, start) = (lines[place.line - 1], place.column - 1)
        let name = line.dropFirst(namePlace.column - 1)
        let ways = [fileName, "\"\(fileName)\"", "'\(fileName)'"].map { Array($0.unicodeScalars) }
        guard let written = ways.first(where: name.starts) else { return nil }
        let end = name.startIndex + written.count
        guard line[start] == "{" else { return line[start...].starts(with: "file".unicodeScalars) ? start..<end : nil }
        let closing = line[end...].firstIndex { $0 != " " }
        return closing.flatMap { line[$0] == "}" ? start..<$0 + 1 : nil }
    }

    /// Enough for a long customer notice. Chat services accept far less.
    private static let maxBytes = 16_384
}

extension PlanPath {
    /// Whether the value is human-readable text: that of an announcement or a message.
    fileprivate var isText: Bool { WrittenPlan.textKeys.contains { parts.last == .name($0) } }
}
