import Domain

/// Recognises the values that a reader of the document is meant to replace.
enum ExampleValue {
    /// The first one in a line of shell.
    static func first(in line: String) -> String? {
        if line.contains(where: "<{[".contains),
            let match = line.firstMatch(
                of:
                    /<[^<>\s(&][^<>]{0,60}[^<>\s]>|<\w>|\{\{ *[A-Za-z_]+ *\}\}|(?:^|[^$%{])\{[A-Za-z][\w-]+\}|(?:^|[\s=\/:@_"'-])\[[A-Za-z][A-Za-z][\w -]*\]/
            )
        {
            return String(match.0)
        }
        let words: [String] = line.split { $0.isWhitespace || "\"'();,".contains($0) }.map(String.init)
        guard words.first != "echo" || line.contains(where: "|>&;".contains) else { return nil }
        if line.contains("_"), !line.contains("grep"), let match = line.firstMatch(of: /[=<>] *'([A-Z]+_[A-Z_]+)'/) {
            return String(match.1)
        }
        let hasKeywords: Bool = words.contains(where: capitalised.contains)
        return zip([""] + words, words).firstNonNil { previous, word in
            let value: String = word.fields(separatedBy: "=", maxSplits: 1).last ?? word
            guard !value.hasPrefix("-"), !value.hasPrefix("$") else { return nil }
            if isVersion(value, in: previous + " " + word) { return value }
            return previous == "--\(value)" || isExample(value) || !hasKeywords && hasCapitalName(value) ? value : nil
        }
    }

    private static func isExample(_ value: String) -> Bool {
        let (phrase, lower): (Phrase, String) = (Phrase(value), value.lowercased())
        if fragments.contains(where: { lower.contains($0) }) || phrase.has(markers) && !lower.hasSuffix(".env.example")
        {
            return true
        }
        // Disks get other names on another machine, or after a reboot.
        if ["sd", "vd", "xvd", "nvme"].contains(where: { lower.hasPrefix("/dev/" + $0) }) { return true }
        if phrase.words.contains(where: { $0.hasSuffix("123") }) { return true }
        // Such as new-db-endpoint and snapshot_id, but not describe-db-instances.
        if phrase.words.count > 1, !value.contains("."), !value.contains("/"),
            !phrase.begins(with: "get describe list"),
            phrase.words.last.map(nouns.matches) == true
        {
            return true
        }
        if phrase.has("new old"), phrase.has("server host instance primary db") { return true }
        // The backup or the point in time of the day on which the document was written.
        return value.contains("20") && value.contains(/20[123]\d[-_\/]?[01]\d[-_\/]?[0-3]\d/)
    }

    /// The hash or number of one snapshot or revision, which will be another on the day of the recovery.
    private static func isVersion(_ value: String, in context: String) -> Bool {
        guard value.contains(where: \.isNumber) else { return false }
        if (7...12).contains(value.count), value.allSatisfy(\.isHexDigit), value.contains(where: \.isLetter),
            value != "ed25519"
        {
            return true
        }
        let tokens: [String] = Phrase(context).tokens
        return !value.contains(">")
            && zip(tokens, tokens.dropFirst()).contains { versions.matches($0) && $1.allSatisfy(\.isNumber) }
    }

    /// Such as `root@SERVER_IP`.
    private static func hasCapitalName(_ value: String) -> Bool {
        value.split(whereSeparator: "/@:.-".contains).contains { part in
            let name: Substring = part.contains("$") ? "" : part.drop { $0.isLowercase || $0 == "_" }
            return name.count > 1 && name.allSatisfy { $0.isUppercase || $0 == "_" }
                && (name.count > 3 || name == "IP" || name == "ID")
                && !keywords.contains(name)
        }
    }

    private static let fragments: [String] = [
        "xxx", "x.x.", "yyyy", "...", "…", "***", "path/to", "12345", "abc123", "abcdef", "1.2.3", "192.0.2.",
        "198.51.100.", "203.0.113.",
    ]
    private static let markers: Terms = """
        your* my_bucket my_app my_db my_cluster my_database myapp mydb mybucket myuser myhost example* sample
        placeholder changeme change_me replace_me replace_with todo tbd foo user_host user_server backup_file
        beispiel* dein* ejemplo tu exemple votre seu sua
        """
    private static let versions: Terms = "snapshot snapshots generation revision"
    private static let nouns: Terms =
        "id name endpoint host hostname ip address url arn sha hash tag timestamp date here"
    /// In lines with these words, capitals are SQL or text.
    private static let capitalised: Set<String> = [
        "SELECT", "CREATE", "DROP", "ALTER", "UPDATE", "DELETE", "TRUNCATE", "GRANT", "SHOW", "VACUUM", "ANALYZE",
        "REINDEX", "echo", "grep", "redis-cli",
    ]
    private static let keywords: Set<Substring> = [
        "POST", "HEAD", "PATCH", "PURGE", "INPUT", "OUTPUT", "ACCEPT", "TERM", "KILL", "CNAME",
    ]
}
