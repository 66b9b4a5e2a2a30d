import CMarkGFM
import Domain

/// A top-level block, list item or table row. Blocks have no gaps between them, so that no line can get lost.
struct Block {
    enum Kind: Equatable {
        case heading(level: Int)
        /// A line that serves as a heading, such as one in bold.
        case label
        case numbered, bullet, task, code, prose, tableHeader
        case row(header: [String], cells: [String])
    }

    var kind: Kind
    /// Counted from 0.
    var lines: Range<Int>
    /// Its first line without markup, or only the bold words with which that begins.
    var title: String = ""
    /// Including nested ones.
    var listings: [Listing] = []
    var inlineCode: [String] = []
}

/// A code block.
struct Listing {
    var language: String
    var firstLine: Int
    var lines: [String]
}

/// A document in GitHub Flavored Markdown.
struct Markdown {
    let lines: [String]
    private(set) var blocks: [Block] = []
    private var codeLines: Set<Int> = []
    /// Fences and rules, which have no text.
    private var markupLines: Set<Int> = []

    init(lines: [String]) {
        self.lines = lines
        _ = Self.registration
        guard let parser = cmark_parser_new(CMARK_OPT_DEFAULT) else { return }
        defer { cmark_parser_free(parser) }
        if let tables = cmark_find_syntax_extension("table") { cmark_parser_attach_syntax_extension(parser, tables) }
        // YAML front matter would parse as a heading.
        let frontMatter: Int =
            lines.first == "---" && lines.dropFirst().first?.contains(":") == true
            ? lines.dropFirst().firstIndex(of: "---") ?? -1 : -1
        let text: String = lines.enumerated().map { $0 <= frontMatter ? "" : $1 }.joined(separator: "\n")
        cmark_parser_feed(parser, text, text.utf8.count)
        guard let root = cmark_parser_finish(parser) else { return }
        defer { cmark_node_free(root) }
        blocks = [Block(kind: .prose, lines: lines.indices)]
        for node in Node(pointer: root).children { read(node) }
        blocks.removeAll(where: \.lines.isEmpty)
    }

    /// It is not thread-safe, so it runs once.
    private static let registration: Void = cmark_gfm_core_extensions_ensure_registered()

    func hasText(at line: Int) -> Bool { !markupLines.contains(line) && !lines[line].allSatisfy(\.isWhitespace) }

    /// The block as an operator reads it in a terminal: without fences and bold, and with code indented.
    func text(of block: Block, keepsMarker: Bool = true) -> [String] {
        let marker: Int =
            keepsMarker
            ? 0 : lines[block.lines.lowerBound].prefixMatch(of: /\ *(?:\d+[.)]|[-*+]) +(?:\[[ xX]\] +)?/)?.0.count ?? 0
        return block.lines.filter { !markupLines.contains($0) }.map { index in
            let line: String = lines[index]
            let rest = String(
                line.dropFirst(
                    index == block.lines.lowerBound ? marker : line.prefix(marker).prefix { $0 == " " }.count
                )
            )
            if codeLines.contains(index) { return rest.isEmpty ? "" : "    " + rest }
            guard case .heading = block.kind else { return rest.withoutBold }
            return rest.allSatisfy("=-".contains) ? "" : String(rest.drop(while: "# ".contains)).withoutBold
        }
    }

    private mutating func read(_ node: Node) {
        switch node.type {
        case "heading": add(.heading(level: Int(cmark_node_get_heading_level(node.pointer))), node, title: node.text)
        case "list":
            for item in node.children {
                read(item: item, isNumbered: cmark_node_get_list_type(node.pointer) == CMARK_ORDERED_LIST)
            }
        case "table":
            add(.tableHeader, node)
            let header: [String] = node.children.first?.children.map(\.text) ?? []
            for row in node.children.dropFirst() { add(.row(header: header, cells: row.children.map(\.text)), row) }
        case "code_block": add(.code, node)
        case "thematic_break": markupLines.insert(node.line)
        case "paragraph":
            let first: [Node] = node.firstLine
            let title: String = first.map(\.text).joined()
            let isBold: Bool =
                first.first?.type == "strong" && first.dropFirst().allSatisfy { $0.text.allSatisfy(":： ".contains) }
            guard isBold || Phrase(title).isStep else { return add(.prose, node, title: node.title) }
            add(.label, node, title: title)
            if first.count < node.children.count { add(Block(kind: .prose, lines: 0..<0), at: node.line + 1) }
        default: add(.prose, node)
        }
    }

    private mutating func read(item: Node, isNumbered: Bool) {
        let content: Node? = item.children.first
        let title: String = content?.title ?? ""
        let first: [Node] = content?.firstLine ?? []
        let isContents: Bool =
            first.count == 1
            && first[0].descendants.contains {
                $0.type == "link" && Node.string(cmark_node_get_url($0.pointer)).hasPrefix("#")
            }
        let isTask: Bool = ["[ ] ", "[x] ", "[X] "].contains(where: title.hasPrefix)
        add(
            isContents ? .prose : isNumbered ? .numbered : isTask ? .task : .bullet,
            item,
            title: String(title.dropFirst(isTask ? 4 : 0))
        )
    }

    private mutating func add(_ kind: Block.Kind, _ node: Node, title: String = "") {
        var block = Block(kind: kind, lines: 0..<0, title: title)
        for part in node.descendants {
            if part.type == "code" { block.inlineCode.append(part.literal) }
            if part.type == "code_block" { block.listings.append(listing(part)) }
        }
        add(block, at: node.line)
    }

    /// A block reaches to the next one: the parser has no nodes for link definitions, and no position for some paragraphs.
    private mutating func add(_ block: Block, at line: Int) {
        guard let previous = blocks.last, previous.lines.contains(line) else { return }
        blocks[blocks.count - 1].lines = previous.lines.lowerBound..<line
        blocks.append(block)
        blocks[blocks.count - 1].lines = line..<lines.count
    }

    private mutating func listing(_ node: Node) -> Listing {
        var (length, offset, character): (Int32, Int32, CChar) = (0, 0, 0)
        let isFenced: Bool = cmark_node_get_fenced(node.pointer, &length, &offset, &character) != 0
        let content: [String] = node.literal.fields(separatedBy: "\n").dropLast()
        let first: Int = node.line + (isFenced ? 1 : 0)
        let info: String = Node.string(cmark_node_get_fence_info(node.pointer))
        codeLines.formUnion(first..<first + content.count)
        if isFenced {
            if !info.contains(" ") { markupLines.insert(node.line) }
            let end: Int = first + content.count
            if end < lines.count, lines[end].allSatisfy("`~> \t".contains) { markupLines.insert(end) }
        }
        return Listing(language: info.prefix(while: \.isLetter).lowercased(), firstLine: first, lines: content)
    }
}

/// A node of cmark's tree, valid until its root is freed.
private struct Node {
    let pointer: OpaquePointer

    var type: String { Self.string(cmark_node_get_type_string(pointer)) }
    var literal: String { Self.string(cmark_node_get_literal(pointer)) }
    var line: Int { Int(cmark_node_get_start_line(pointer)) - 1 }
    var isBreak: Bool { type == "softbreak" || type == "linebreak" }
    var text: String { descendants.map { $0.isBreak ? " " : $0.literal }.joined() }
    var firstLine: [Node] { Array(children.prefix { !$0.isBreak }) }
    var title: String {
        children.first.flatMap { $0.type == "strong" ? $0.text : nil } ?? firstLine.map(\.text).joined()
    }

    var children: [Node] {
        guard let first = cmark_node_first_child(pointer) else { return [] }
        return sequence(first: first) { cmark_node_next($0) }.map(Node.init)
    }

    /// With the node itself, in document order. It does not recurse, because nesting has no limit.
    var descendants: [Node] {
        var (found, open): ([Node], [Node]) = ([], [self])
        while let node = open.popLast() {
            found.append(node)
            open += node.children.reversed()
        }
        return found
    }

    static func string(_ text: UnsafePointer<CChar>?) -> String { text.map { String(cString: $0) } ?? "" }
}

extension String {
    /// Asterisks in code and in paths are globs, and stay.
    var withoutBold: String {
        guard utf8.contains(UInt8(ascii: "*")) else { return self }
        return replacing(/`[^`]*`|(^|[ (|])\*\*([^*\/ ][^*]*)\*\*/) { match in
            match.2.map { (match.1 ?? "") + $0 } ?? match.0
        }
    }

    var stripped: String {
        lastIndex { !$0.isWhitespace }.map { String(self[...$0].drop(while: \.isWhitespace)) } ?? ""
    }
}

extension [String] {
    /// Without empty lines at either end.
    var stripped: [String] { drop(while: \.stripped.isEmpty).reversed().drop(while: \.stripped.isEmpty).reversed() }
}
