extension String {
    /// The text as the content of an element of HTML, or in a message of Slack.
    package var escapedForMarkup: String {
        escaping(["&": "&amp;", "<": "&lt;", ">": "&gt;"])
    }

    /// The text, truncated if too long. External services count in UTF-16.
    package func shortened(to longest: Int) -> String {
        guard utf16.count > longest else { return self }
        var rest = longest - 1
        let beginning = prefix { character in
            rest -= character.utf16.count
            return rest >= 0
        }
        return beginning + "…"
    }
}

extension StringProtocol {
    /// The text without the matching characters at either end.
    package func trimming(while matches: (Character) -> Bool) -> String {
        guard let last = lastIndex(where: { !matches($0) }) else { return "" }
        return String(self[...last].drop(while: matches))
    }
}
