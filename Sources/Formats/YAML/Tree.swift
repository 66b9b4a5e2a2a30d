import Ports

/// A parsed YAML document, with the source location of every node.
package struct Tree: Hashable, Sendable {
    package indirect enum Content: Hashable, Sendable {
        /// Quoted scalars are strings; the reader decides the type of plain ones.
        case scalar(String, isQuoted: Bool)
        case list([Tree])
        case table([Entry])
    }

    package struct Entry: Hashable, Sendable {
        package var key: String
        package var keyPlace: TextPlace
        package var value: Tree

        package init(key: String, keyPlace: TextPlace, value: Tree) {
            (self.key, self.keyPlace, self.value) = (key, keyPlace, value)
        }
    }

    package var content: Content
    package var place: TextPlace

    package init(content: Content, place: TextPlace) {
        self.content = content
        self.place = place
    }

    /// The entries of a table; `nil` for anything else.
    package var entries: [Entry]? {
        guard case .table(let entries) = content else { return nil }
        return entries
    }

    /// The parts of a list; `nil` for anything else.
    package var items: [Tree]? {
        guard case .list(let items) = content else { return nil }
        return items
    }

    /// A single value as it is written; `nil` for anything else.
    package var text: String? {
        guard case .scalar(let text, _) = content else { return nil }
        return text
    }

    /// Whether a key has no value.
    package var isNothing: Bool {
        guard case .scalar(let text, isQuoted: false) = content else { return false }
        return ["", "~", "null", "Null", "NULL"].contains(text)
    }
}
