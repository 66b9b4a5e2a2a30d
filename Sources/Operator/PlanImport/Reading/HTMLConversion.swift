import Domain

/// Rewrites as Markdown the HTML that exports leave in a document, keeping the number of lines. Unknown tags stay,
/// because `<host>` is a placeholder.
struct HTMLConversion {
    private(set) var lines: [String] = []
    private var line: String = ""
    /// The open table, with the line in which it began.
    private var table: (start: Int, rows: [[String]])?
    /// For each open list, the number of its last item; `nil` for bullets.
    private var lists: [Int?] = []
    /// Notion's `<aside>`, or a `::: warning`, which become quotations.
    private var isInCallout: Bool = false
    private var isInListing: Bool = false

    mutating func append(_ text: String, isCode: Bool) {
        if isCode, table == nil, !isInListing { return lines.append(isInCallout ? "> " + text : text) }
        if text.stripped.hasPrefix(":::") {
            isInCallout = Phrase(text).has(.warning)
            return lines.append(isInCallout ? "> Warning:" : "")
        }
        var (rest, isInSpan): (Substring, Bool) = (text[...], false)
        line = ""
        while let next = rest.firstIndex(where: { $0 == "<" || $0 == "&" || $0 == "`" }) {
            write(String(rest[..<next]))
            rest = rest[next...]
            let tag: Substring = rest.dropFirst().prefix(Self.maxTagLength).prefix { $0 != ">" && $0 != "<" }
            if rest.first == "`" { isInSpan.toggle() }
            if !isInSpan, let entity = Self.entities.first(where: { rest.hasPrefix($0.key) }) {
                write(entity.value)
                rest = rest.dropFirst(entity.key.count)
            } else if !isInSpan, rest.first == "<", rest[tag.endIndex...].first == ">", convert(tag, in: text) {
                rest = rest[tag.endIndex...].dropFirst()
            } else {
                write(String(rest.removeFirst()))
            }
        }
        write(String(rest))
        if table != nil { write(" ") }
        lines.append(isInCallout ? "> " + line : line)
    }

    private mutating func write(_ text: String) {
        line += text
        guard let row = table?.rows.indices.last, let cell = table?.rows[row].indices.last else { return }
        table?.rows[row][cell] += text
    }

    /// Returns whether the tag is known.
    private mutating func convert(_ tag: Substring, in text: String) -> Bool {
        let isEnd: Bool = tag.hasPrefix("/")
        let name = String(tag.dropFirst(isEnd ? 1 : 0).prefix { $0 != " " && $0 != "/" })
        switch name {
        case "div", "span", "p", "details", "u", "em", "thead", "tbody", "colgroup", "col": break
        case "br": write(" ")
        case "strong", "b", "summary": if !line.hasSuffix("**") { write("**") }
        case "code": if !isInListing, !line.hasSuffix("`") { write("`") }
        case "aside": isInCallout = !isEnd
        case "h1", "h2", "h3", "h4", "h5", "h6":
            if !isEnd { write(String(repeating: "#", count: name.last?.wholeNumberValue ?? 1) + " ") }
        case "pre": return convertListing(isEnd: isEnd, in: text)
        case "ol", "ul":
            if isEnd {
                _ = lists.popLast()
            } else if lists.count < Markdown.maxDepth {
                lists.append(name == "ol" ? 0 : nil)
            }
        case "li":
            guard !isEnd, let list = lists.popLast() else { break }
            if line.allSatisfy(\.isWhitespace) {
                line = String(repeating: "    ", count: lists.count)
            } else {
                write(" ")
            }
            lists.append(list.map { $0 + 1 })
            write(list.map { "\($0 + 1). " } ?? "- ")
        case "table":
            guard isEnd || line.allSatisfy(\.isWhitespace) else { return false }
            if isEnd { closeTable() } else { table = (lines.count, []) }
        case "tr": if !isEnd { table?.rows.append([]) }
        case "td", "th":
            if isEnd { write(" ") } else if let row = table?.rows.indices.last { table?.rows[row].append("") }
        default: return false
        }
        return true
    }

    /// Fences need lines of their own. A listing on one line becomes a code span, and any other stays as it is.
    private mutating func convertListing(isEnd: Bool, in text: String) -> Bool {
        if table != nil || text.contains("<pre") && text.contains("</pre>") {
            if !line.hasSuffix("`") { write("`") }
            return true
        }
        isInListing = !isEnd
        return false
    }

    /// A table with fewer lines than rows stays plain text.
    private mutating func closeTable() {
        guard let (start, rows) = table.take(), let header = rows.first, start + rows.count < lines.count else {
            return
        }
        let all: [[String]] = [header, header.map { _ in "---" }] + rows.dropFirst()
        for index in start..<lines.count { lines[index] = "" }
        for (index, cells) in zip(start..., all) {
            lines[index] = "| " + cells.map { $0.stripped.backslashing("|") }.joined(separator: " | ") + " |"
        }
        line = ""
    }

    /// Confluence's attributes take a few hundred characters.
    private static let maxTagLength: Int = 1000
    private static let entities: KeyValuePairs<String, String> = [
        "&nbsp;": " ", "&#160;": " ", "&#x20;": " ", "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": "\"",
        "&#39;": "'",
    ]
}
