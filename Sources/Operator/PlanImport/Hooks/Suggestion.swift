import Domain
import PlanFile

/// A built-in step that does the work of a command.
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
        var seen: Set<String> = []
        return script.joined(separator: "\n").replacing("\\\n", with: " ").split(separator: "\n")
            .compactMap { Invocation($0).suggestion(backup: backup) }.filter { seen.insert($0.uses).inserted }
    }
}

/// One line of shell.
private struct Invocation {
    private let words: [String]

    init(_ line: Substring) {
        words = line.split { $0.isWhitespace || "\"';".contains($0) }.prefix { !$0.hasPrefix("#") }.map(String.init)
    }

    func suggestion(backup: String?) -> Suggestion? { database ?? restore(backup) ?? service ?? traffic }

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
            advice: "Add the replica's region under regions, as a standby, and failover: true to the scenario."
        )
    }

    private func restore(_ backup: String?) -> Suggestion? {
        func suggest(_ command: String, _ name: String, _ source: String?) -> Suggestion {
            Suggestion(
                command: command,
                uses: "backup.restore",
                parameters: "region: main, backup: \(YAMLScalar.text(name))",
                definition: source.map { "backups: {\(name): {\($0)}}" },
                advice: "It restores beside production. A backup.switch step then puts the copy in place."
            )
        }
        if let command = first(of: "pg_restore", "gunzip psql", "zcat psql", "gzip psql", "psql <"),
            first(of: "--list", "-l") == nil
        {
            return suggest(command, backup ?? "dumps", backup == nil ? "directory: DIRECTORY, restore: {}" : nil)
        }
        if let command = first(
            of: "rds restore-db-instance-to-point-in-time",
            "rds restore-db-instance-from-db-snapshot"
        ) {
            return suggest(
                command,
                "rds",
                "rds: {instance: \(value(after: "--source-db-instance-identifier", or: "INSTANCE")), \(region), dsn_file: main.dsn}"
            )
        }
        if let command = first(of: "pgbackrest restore") {
            return suggest(
                command,
                "pgbackrest",
                "pgbackrest: {stanza: \(value(after: "--stanza", or: "STANZA"))}, restore: {}"
            )
        }
        return first(of: "restic restore").map {
            suggest(
                $0,
                "files",
                "files: {path: DIRECTORY, restic: {repository: \(value(after: "-r", or: "REPOSITORY")), password_file: FILE}}"
            )
        }
    }

    private var service: Suggestion? {
        func suggest(_ command: String, _ uses: String, _ name: String, _ definition: String) -> Suggestion? {
            first(of: command).map {
                Suggestion(
                    command: $0,
                    uses: uses,
                    parameters: "region: main, service: \(name)",
                    definition: "services: {\(name): {\(definition)}}"
                )
            }
        }
        let unit: String = value(after: "restart", or: "UNIT")
        let function: String = "function: \(value(after: "--function-name", or: "FUNCTION")), \(region)"
        let bucket: String = "s3: {bucket: \(value(after: "--bucket", or: "BUCKET")), \(region)}"
        let candidates: [Suggestion?] = [
            suggest("systemctl restart", "service.restart", unit, "unit: \(unit)"),
            suggest("lambda update-function-configuration", "service.restart", "function", "lambda: {\(function)}"),
            suggest(
                "lambda update-alias",
                "service.rollback",
                "alias",
                "lambda: {\(function), alias: \(value(after: "--name", or: "ALIAS"))}"
            ),
            suggest(
                "cloudfront create-invalidation",
                "cloudfront.invalidate",
                "cdn",
                "cloudfront: {distribution: \(value(after: "--distribution-id", or: "ID"))}"
            ),
            suggest("s3api restore-object", "s3.restore", "bucket", bucket),
            suggest("s3api --version-id", "s3.restore", "bucket", bucket),
            first(of: "ssm put-parameter").map {
                Suggestion(
                    command: $0,
                    uses: "parameter.set",
                    parameters: "region: main, parameter: setting, value: VALUE",
                    definition:
                        "parameters: {setting: {parameter_store: {name: \(value(after: "--name", or: "NAME")), \(region)}}}"
                )
            },
        ]
        return candidates.compactMap(\.self).first
    }

    private var traffic: Suggestion? {
        if let command = first(of: "route53 change-resource-record-sets", "nsupdate") {
            return Suggestion(
                command: command,
                uses: "dns.failover",
                parameters: "record: GROUP, to: STANDBY",
                advice: "Add the standby under regions, its records under dns, and failover: true to the scenario."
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

    private func value(after option: String, or placeholder: String) -> String {
        let value: String? =
            words.drop { $0 != option }.dropFirst().first
            ?? words.first { $0.hasPrefix("\(option)=") }.map { String($0.dropFirst(option.count + 1)) }
        return value.flatMap { Self.isLiteral($0) && ExampleValue.first(in: $0) == nil ? YAMLScalar.text($0) : nil }
            ?? placeholder
    }

    private static func isLiteral(_ word: String) -> Bool { !word.contains(where: "$<{`".contains) }
}
