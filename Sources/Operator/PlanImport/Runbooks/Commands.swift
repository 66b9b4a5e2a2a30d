extension Listing {
    /// Its lines of shell, without prompts and their output. Empty for configuration, diagrams and other languages.
    var commands: [String] {
        guard Self.shells.matches(language) || ["", "text"].contains(language) && lines.contains(where: \.isCommand)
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
        Self.shells.matches(language) || Self.consoles.matches(language) || !commands.isEmpty || !numberedParts.isEmpty
    }

    /// The comment with which it begins.
    var comment: String? { lines.first.flatMap { $0.hasPrefix("# ") || $0.hasPrefix("-- ") ? $0 : nil } }

    /// The listing cut at lines such as "# 2. Restore". Empty if it has none, or is a script that must stay whole.
    var numberedParts: [(title: String, listing: Listing)] {
        guard Self.shells.matches(language) || ["", "text"].contains(language),
            !lines.contains(where: { $0.hasPrefix("#!") || $0.contains("<<") })
        else { return [] }
        let numbering: Regex<Substring> = /(?i)(?:#+ *|[│|] *)?(?:step +\d+|\d+[.):] )/
        let starts: [Int] = lines.indices.filter { lines[$0].starts(with: numbering) }
        guard starts.count > 1 else { return [] }
        return zip(starts, starts.dropFirst() + [lines.count]).map { start, end in
            let first: Int = start == starts[0] ? 0 : start
            // Numbers outside comments mean prose.
            return (
                lines[start],
                Listing(
                    language: lines[start].hasPrefix("#") ? language : "markdown",
                    firstLine: firstLine + first,
                    lines: Array(lines[first..<end])
                )
            )
        }
    }

    private static let shells: Terms = "bash sh shell zsh console terminal shellsession"
    private static let consoles: Terms = "sql psql mysql powershell pwsh ps cmd bat fish"
}

extension Block {
    /// The shell in its code blocks, or else in its code spans.
    var commands: [String] { listings.isEmpty ? inlineCode.filter(\.isCommand) : listings.flatMap(\.commands) }
}

extension String {
    fileprivate var isCommand: Bool {
        let words: [Substring] = split(separator: " ").drop { $0.contains("=") }.map(\.self)
        guard let program = words.first else { return false }
        if program.hasPrefix("./"), program.hasSuffix(".sh") { return true }
        return words.count > 1 && (program.hasSuffix(".sh") || Self.programs.matches(String(program)))
    }

    private static let programs: Terms = """
        $ ./* ansible* apt apt-get argocd aws az bash borg bundle cat cd chmod chown cp createdb curl dig docker docker-compose doctl dropdb etcdctl
        flux fly flyctl gcloud gh git gpg gsutil gunzip gzip helm heroku journalctl kubectl ls make mkdir mongo* mv mysql* node npm npx openssl
        patronictl pg_* pgbackrest php pnpm podman psql python python3 rclone redis-cli restic rm rsync scp sh sqlite3 ssh sudo
        supabase systemctl tar terraform tofu vault velero vercel wget wrangler yarn zcat
        """
}
