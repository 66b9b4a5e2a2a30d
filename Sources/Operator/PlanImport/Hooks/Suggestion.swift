import Domain
import PlanFile

/// A built-in step that does the work of a command, and changes no more than the command would.
struct Suggestion {
    /// The words by which the command was recognised.
    let command: String
    let uses: String
    let parameters: String
    /// What the step needs in the commands file. Capitals stand for what the command does not say.
    var definition: String?
    var advice: String?

    /// At most one for each kind of step. `backup` is the name of the backups that the draft already defines.
    static func all(for script: [String], backup: String?) -> [Suggestion] {
        let lines: [Invocation] = script.joined(separator: "\n").replacing("\\\n", with: " ").split(separator: "\n")
            .map(Invocation.init)
        var seen: Set<String> = []
        return lines.prefix { !$0.mayDivert }.compactMap { $0.suggestion(backup: backup) }.filter {
            seen.insert($0.uses).inserted
        }
    }
}

/// One line of shell.
private struct Invocation {
    private let words: [String]

    init(_ line: Substring) {
        words = line.split { $0.isWhitespace || "\"';".contains($0) }.prefix { !$0.hasPrefix("#") }.map(String.init)
    }

    /// Whether it, and what follows it, may run only sometimes or on another host.
    var mayDivert: Bool {
        ["if", "case", "for", "while", "until", "test", "[", "[["].contains(words.first)
            || first(of: "ssh", "||") != nil
    }

    func suggestion(backup: String?) -> Suggestion? {
        guard !["echo", "printf", "grep", "man", "which"].contains(words.first), !words.contains("help"),
            !hasOption("--help", "--version", "--dry-run", "--generate-cli-skeleton")
        else { return nil }
        return database ?? restore(backup) ?? service ?? parameter ?? traffic
    }

    private var region: String { "region: \(value(after: "--region", or: "AWS_REGION"))" }

    private var database: Suggestion? {
        guard
            let command = first(
                of: "rds promote-read-replica",
                "pg_ctl promote",
                "pg_ctlcluster promote",
                "pg_promote()"
            )
        else { return nil }
        let rds: String =
            words.contains("rds")
            ? ", rds: {instance: \(value(after: "--db-instance-identifier", or: "INSTANCE")), \(region)}" : ""
        return Suggestion(
            command: command,
            uses: "postgres.promote",
            parameters: "region: STANDBY, database: main",
            definition: "databases: {main: {dsn_file: main.dsn\(rds)}}",
            advice:
                "For PostgreSQL only. Add the replica's region under regions, as a standby, and failover: true to the scenario."
        )
    }

    private func restore(_ backup: String?) -> Suggestion? {
        func suggest(_ command: String, _ name: String, _ source: String?, isLatest: Bool = true) -> Suggestion {
            Suggestion(
                command: command,
                uses: "backup.restore",
                parameters: "region: main, backup: \(YAMLScalar.text(name))" + (isLatest ? "" : ", to: TIME_OR_BACKUP"),
                definition: source.map { "backups: {\(name): {\($0)}}" },
                advice:
                    "It restores a whole backup beside production: the latest, unless `to` is set. A backup.switch step then replaces production with it."
            )
        }
        if let command = dumpLoader {
            return suggest(command, backup ?? "dumps", backup == nil ? "directory: DIRECTORY, restore: {}" : nil)
        }
        if let command = first(
            of: "rds restore-db-instance-to-point-in-time",
            "rds restore-db-instance-from-db-snapshot"
        ) {
            return suggest(
                command,
                "rds",
                "rds: {instance: \(value(after: "--source-db-instance-identifier", or: "INSTANCE")), \(region), dsn_file: main.dsn}",
                isLatest: hasOption("--use-latest-restorable-time")
            )
        }
        if let command = first(of: "pgbackrest restore"), !hasOption("--db-include", "--db-exclude"),
            value(after: "--type", or: "") != "standby"
        {
            return suggest(
                command,
                "pgbackrest",
                "pgbackrest: {stanza: \(value(after: "--stanza", or: "STANZA"))}, restore: {}",
                isLatest: !hasOption("--target", "--set", "--type")
            )
        }
        guard !hasOption("--include", "--iinclude", "--exclude", "--iexclude", "-i", "-e"),
            !words.drop(while: { $0 != "restore" }).contains(where: { $0.contains(":/") })
        else { return nil }
        return first(of: "restic restore").map {
            suggest(
                $0,
                "files",
                "files: {path: DIRECTORY, restic: {repository: \(value(after: "-r", or: "REPOSITORY")), password_file: FILE}}",
                isLatest: words.contains("latest")
            )
        }
    }

    /// The command, if it loads all of a dump into a database.
    private var dumpLoader: String? {
        if let start = words.firstIndex(where: { $0 == "pg_restore" || $0.hasSuffix("bin/pg_restore") }) {
            let selects: Bool =
                words[start...].contains {
                    $0.hasPrefix("-")
                        && $0.dropFirst().prefix(while: \.isLetter).contains(where: "aflnstILNPT".contains)
                }
                || hasOption(
                    "--list",
                    "--use-list",
                    "--file",
                    "--filter",
                    "--table",
                    "--schema",
                    "--exclude",
                    "--data-only",
                    "--section",
                    "--index",
                    "--function",
                    "--trigger"
                )
            return selects ? nil : "pg_restore"
        }
        // Any other file may be a script that changes one row.
        let namesDump: Bool = Phrase(words.drop { $0 != "<" }.joined(separator: " ")).has("dump* backup*")
        return first(of: "gunzip psql", "zcat psql", "gzip -d psql", "gzip -dc psql", "gzip -cd psql")
            ?? (namesDump ? first(of: "psql <") : nil)
    }

    private var service: Suggestion? {
        func suggest(
            _ command: String,
            _ uses: String,
            _ name: String,
            _ definition: String,
            scope: String = "",
            advice: String? = nil
        ) -> Suggestion {
            Suggestion(
                command: command,
                uses: uses,
                parameters: "region: main, service: \(name)\(scope)",
                definition: "services: {\(name): {\(definition)}}",
                advice: advice
            )
        }
        // With any other word, it may be the unit of a user, a container or another host.
        if words.drop(while: { $0 == "sudo" }).dropLast() == ["systemctl", "restart"] {
            let unit: String = value(after: "restart", or: "UNIT")
            return suggest("systemctl restart", "service.restart", unit, "unit: \(unit)")
        }
        let function: String = "function: \(value(after: "--function-name", or: "FUNCTION")), \(region)"
        if let command = first(of: "lambda update-function-configuration"), hasOption("--environment") {
            return suggest(
                command,
                "service.restart",
                "function",
                "lambda: {\(function)}",
                advice: "It only restarts the function, and applies none of the command's settings."
            )
        }
        if let command = first(of: "lambda update-alias"), hasOption("--function-version"),
            !hasOption("--routing-config")
        {
            return suggest(
                command,
                "service.rollback",
                "alias",
                "lambda: {\(function), alias: \(value(after: "--name", or: "ALIAS"))}",
                scope: ", version: \(value(after: "--function-version", or: "VERSION"))"
            )
        }
        let paths: ArraySlice<String> = words.drop { $0 != "--paths" }.dropFirst().prefix { $0.hasPrefix("/") }
        guard let command = first(of: "cloudfront create-invalidation"), !paths.isEmpty,
            paths.allSatisfy(Self.isLiteral)
        else { return nil }
        return suggest(
            command,
            "cloudfront.invalidate",
            "cdn",
            "cloudfront: {distribution: \(value(after: "--distribution-id", or: "ID"))}",
            scope: ", paths: [\(paths.map { YAMLScalar.text($0) }.joined(separator: ", "))]"
        )
    }

    /// Without `--overwrite`, the command leaves an existing parameter alone.
    private var parameter: Suggestion? {
        guard let command = first(of: "ssm put-parameter"), hasOption("--overwrite") else { return nil }
        return Suggestion(
            command: command,
            uses: "parameter.set",
            parameters: "region: main, parameter: setting, value: VALUE",
            definition:
                "parameters: {setting: {parameter_store: {name: \(value(after: "--name", or: "NAME")), \(region)}}}"
        )
    }

    private var traffic: Suggestion? {
        // Any other batch may only lower a TTL, delete a record or fail back.
        let batch = Phrase(words.first { $0.hasPrefix("file://") }?.split(separator: "/").last ?? "")
        if let command = first(of: "route53 change-resource-record-sets"), batch.has("failover"), !batch.has(.fallback),
            !batch.has("ttl delete remove")
        {
            return Suggestion(
                command: command,
                uses: "dns.failover",
                parameters: "record: GROUP, to: STANDBY",
                advice:
                    "Add the standby under regions, only the batch's records under dns, and failover: true to the scenario."
            )
        }
        if words.count == 2, words[0] == "sleep", let seconds = UInt16(words[1]), seconds > 0 {
            return Suggestion(command: "sleep", uses: "wait", parameters: "for: \(seconds)s")
        }
        // Only a plain request: no body, headers, download or pipe.
        let rest: [String] = words.filter {
            !($0.hasPrefix("-") && $0.allSatisfy("-fsSIiLv".contains)) && $0 != "--fail"
        }
        guard rest.count == 2, rest[0] == "curl", WebAddress(rest[1]) != nil, Self.isLiteral(rest[1]) else {
            return nil
        }
        return Suggestion(command: "curl", uses: "http.verify", parameters: "url: \(YAMLScalar.text(rest[1]))")
    }

    /// The first of the commands whose words are all there.
    private func first(of commands: String...) -> String? {
        commands.first {
            $0.split(separator: " ").allSatisfy { word in words.contains { $0 == word || $0.hasSuffix("bin/\(word)") } }
        }
    }

    /// Also with a value attached, or in a longer form such as `--schema-only` for `--schema`.
    private func hasOption(_ options: String...) -> Bool {
        words.contains { word in options.contains(where: word.hasPrefix) }
    }

    private func value(after option: String, or placeholder: String) -> String {
        let value: String? =
            words.drop { $0 != option }.dropFirst().first
            ?? words.first { $0.hasPrefix("\(option)=") }.map { String($0.dropFirst(option.count + 1)) }
        return value.flatMap { Self.isLiteral($0) && ExampleValue.first(in: $0) == nil ? YAMLScalar.text($0) : nil }
            ?? placeholder
    }

    private static func isLiteral(_ word: String) -> Bool { !word.contains(where: "$<{`".contains) }
}
