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

    /// The comments that offer another way, such as "# or".
    private var alternatives: [Int] {
        range.filter { index in
            guard let comment = lines[index - firstLine].shellComment else { return false }
            return comment.begins(with: .otherwise) || comment.begins(with: .option) || comment.has(.choice)
        }
    }

    /// Whether it shows a mistake, as in "# WRONG". Then all of it is an illustration.
    var hasCounterexample: Bool {
        lines.contains { $0.shellComment != nil && String($0.drop { $0 != "#" }).marksCounterexample }
    }

    /// The lines such as "# 2. Restore", at which it can be cut into steps. Empty if it must stay whole.
    var numberedLines: [Int] {
        guard Self.shells.matches(language) || language.isEmpty, !hasCounterexample,
            !lines.contains(where: { $0.hasPrefix("#!") })
        else { return [] }
        let starts: [Int] = outsideHereDocuments.filter { index in
            let line: String = lines[index - firstLine]
            let text = String(line.drop(while: "#│| ".contains).prefix(20))
            return line.first != " " && (text.first?.isNumber == true && text.markerLength > 0 || Phrase(text).isStep)
        }
        guard let first = starts.first, let last = starts.last, first < last else { return [] }
        // An alternative must be one within a step: after its command, or with a command before the next number.
        let isLinear: Bool = alternatives.allSatisfy { index in
            let rest: [String] = part(in: index..<(starts.first { $0 >= index } ?? index)).lines.map(\.stripped)
            return index > first && rest.contains { !$0.isEmpty && !$0.hasPrefix("#") }
        }
        let numbers: Set<String?> = Set(
            starts.map { Phrase(lines[$0 - firstLine]).tokens.first { $0.first?.isNumber == true } }
        )
        return alternatives.isEmpty || isLinear && numbers.count == starts.count ? starts : []
    }

    private var outsideHereDocuments: [Int] {
        var end: String?
        return range.filter { index in
            let line: String = lines[index - firstLine]
            guard end == nil else {
                if line.stripped == end { end = nil }
                return false
            }
            end = line.firstRange(of: "<<").map {
                String(line[$0.upperBound...].drop(while: "-'\" ".contains).prefix { !"'\" ".contains($0) })
            }
            return true
        }
    }

    private static let unlabelled: Terms =
        "text txt plain plaintext none unset code syntaxhighlighter* noformat highlight"
    /// Confluence labels a new block as Java, and Notion as JavaScript.
    private static let defaults: Set<String> = ["", "java", "javascript", "jsx"]
    private static let shells: Terms = "bash sh shell zsh console terminal shellsession"
    private static let consoles: Terms = "sql psql mysql powershell pwsh ps cmd bat fish python"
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
