import Ports
import YAML

// Edits a YAML document and writes it out again, without its comments.
extension Tree {
    package static let table = Tree(content: .table([]), place: .start)

    package static func string(_ text: String) -> Tree { Tree(content: .scalar(text, isQuoted: true), place: .start) }

    package static func strings(_ texts: [String]) -> Tree { Tree(content: .list(texts.map(string)), place: .start) }

    /// The value of a key in a table. A new key goes last, and `nil` removes one.
    package subscript(key: String) -> Tree? {
        get { entries?.first { $0.key == key }?.value }
        set {
            guard var entries else { return }
            let new: [Entry] = newValue.map { [Entry(key: key, keyPlace: place, value: $0)] } ?? []
            if let index = entries.firstIndex(where: { $0.key == key }) {
                entries.replaceSubrange(index...index, with: new)
            } else {
                entries += new
            }
            content = .table(entries)
        }
    }

    /// A table in block style. Reading it again gives the same values.
    package var yaml: String { lines.map { $0 + "\n" }.joined() }

    private var lines: [String] {
        (entries ?? []).flatMap { entry -> [String] in
            let key: String = YAMLScalar.text(entry.key)
            if entry.value.entries?.isEmpty == false { return ["\(key):"] + entry.value.lines.map { "  " + $0 } }
            if let items = entry.value.items, items.contains(where: { $0.entries != nil }) {
                return ["\(key):"] + items.map { "  - \($0.flow)" }
            }
            guard let block = entry.value.literalBlock else { return ["\(key): \(entry.value.flow)"] }
            return ["\(key): |"] + block.map { "  " + $0 }
        }
    }

    /// The lines of a script, if `|` preserves them exactly.
    private var literalBlock: [Substring]? {
        guard let text, text.first?.isWhitespace == false, text.hasSuffix("\n"),
            text.dropLast().last?.isWhitespace == false,
            text.utf8.allSatisfy({ $0 == 0x0A || (0x20...0x7E).contains($0) })
        else { return nil }
        return text.dropLast().split(separator: "\n", omittingEmptySubsequences: false)
    }

    private var flow: String {
        switch content {
        case .scalar(let text, let isQuoted):
            // Numbers and flags must stay unquoted.
            let isWord: Bool = !isQuoted && text.wholeMatch(of: /[-+]?[A-Za-z0-9_.]+/) != nil
            return isWord ? text : isNothing ? "~" : YAMLScalar.text(text)
        case .list(let items): return "[\(items.map(\.flow).joined(separator: ", "))]"
        case .table(let entries):
            return "{\(entries.map { "\(YAMLScalar.text($0.key)): \($0.value.flow)" }.joined(separator: ", "))}"
        }
    }
}
