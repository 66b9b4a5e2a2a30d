/// A code block.
struct Listing {
    /// What follows its opening fence.
    let info: String
    let firstLine: Int
    let lines: [String]

    var range: Range<Int> { firstLine..<firstLine + lines.count }

    /// Empty if it has no label, or one that an export has put there.
    var language: String {
        let name: String = Phrase(info).tokens.first ?? ""
        return Self.unlabelled.matches(name) ? "" : name
    }

    func part(in wanted: Range<Int>) -> Listing {
        let part: Range<Int> = range.clamped(to: wanted)
        return Listing(info: info, firstLine: part.lowerBound, lines: part.map { lines[$0 - firstLine] })
    }

    /// Its lines of shell, without prompts and their output. Empty for configuration, diagrams and other languages.
    var commands: [String] {
        guard Self.shells.matches(language) || Self.defaults.contains(language) && lines.contains(where: \.isCommand),
            !lines.contains(where: { $0.first?.isNumber == true && $0.markerLength > 0 })
        else { return [] }
        guard lines.contains(where: { $0.hasPrefix("$ ") }) else {
            return lines.allSatisfy { $0.stripped.isEmpty || $0.stripped.hasPrefix("#") } ? [] : lines.stripped
        }
        return lines.reduce(into: []) { typed, line in
            if line.hasPrefix("$ ") || typed.last?.hasSuffix("\\") == true {
                typed.append(String(line.trimmingPrefix("$ ")))
            }
        }
    }

    /// Whether it shows something to do.
    var isActionable: Bool {
        Self.shells.matches(language) || Self.consoles.matches(language) || !commands.isEmpty || !numberedLines.isEmpty
    }

    /// The comment with which it begins.
    var comment: String? { lines.first.flatMap { $0.hasPrefix("# ") || $0.hasPrefix("-- ") ? $0 : nil } }

    /// Whether its comments offer several ways, such as "# or".
    var hasAlternatives: Bool {
        lines.compactMap(\.shellComment).contains {
            $0.begins(with: .otherwise) || $0.begins(with: .option) || $0.has(.choice)
        }
    }

    /// The lines such as "# 2. Restore", at which it can be cut into steps. Empty if it must stay whole.
    var numberedLines: [Int] {
        guard Self.shells.matches(language) || language.isEmpty, !hasAlternatives,
            !lines.contains(where: { $0.hasPrefix("#!") || $0.contains("<<") })
        else { return [] }
        let starts: [Int] = range.filter { index in
            let line: String = lines[index - firstLine]
            let text = String(line.drop(while: "#│| ".contains).prefix(20))
            return line.first != " " && (text.first?.isNumber == true && text.markerLength > 0 || Phrase(text).isStep)
        }
        return starts.count > 1 ? starts : []
    }

    private static let unlabelled: Terms =
        "text txt plain plaintext none unset code syntaxhighlighter* noformat highlight"
    /// Confluence labels a new block as Java, and Notion as JavaScript.
    private static let defaults: Set<String> = ["", "java", "javascript", "jsx"]
    private static let shells: Terms = "bash sh shell zsh console terminal shellsession"
    private static let consoles: Terms = "sql psql mysql powershell pwsh ps cmd bat fish"
}

extension String {
    /// The comment in a line of shell.
    var shellComment: Phrase? {
        guard let start = firstIndex(of: "#"), self[..<start].last?.isWhitespace != false else { return nil }
        return Phrase(self[start...])
    }

    var isCommand: Bool {
        let words: [Substring] = split(separator: " ").drop { $0.contains("=") }.map(\.self)
        guard let program = words.first else { return false }
        if program.hasPrefix("./"), program.hasSuffix(".sh") { return true }
        return words.count > 1
            && (program.hasSuffix(".sh") || program.hasPrefix("pg_") || Self.programs.matches(String(program)))
    }

    private static let programs: Terms = """
        $ ./* ansible* apt apt-get argocd aws az bash borg bundle cat cd certbot cf chmod chown cp createdb curl dig
        docker docker-compose doctl dropdb etcdctl export flux fly flyctl gcloud gh git gpg gsutil gunzip gzip helm
        heroku journalctl kubectl ls make mkdir mongo* mv mysql* node npm npx openssl patronictl pgbackrest php pnpm
        podman psql python python3 rclone redis-cli restic rm rsync scp sh sops sqlite3 ssh sudo supabase systemctl
        tar terraform tofu vault velero vercel wal-g wget wrangler yarn zcat
        """
}
