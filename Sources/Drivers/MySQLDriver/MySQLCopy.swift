import BackupStorage
import Domain
import Driver
import DumpDriver
import Host
import Ports

/// The private server on a restored copy.
struct MySQLCopy: Sendable {
    let process: PrivateServer
    let client: MySQLServer

    init(at place: Place, _ flavor: MySQLServer.Flavor, data: String, work: String, administrator: String) {
        let clean: Place = place.preparing("unset MYSQL_PWD MYSQL_HOST")
        process = PrivateServer(at: clean, data: data, work: work, dataOption: "--datadir")
        let login: [String] = ["--no-defaults", "--user=\(administrator)"] + .socket("\(work)/run/socket")
        client = MySQLServer(place: process.place, flavor: flavor, login: login)
    }

    private var flavor: MySQLServer.Flavor { client.flavor }
    var socket: String { "\(process.runDirectory)/socket" }

    /// The settings that decide what a load writes: the file layout, full-text indexes and generated columns.
    static func options(inheriting variables: [String: String]) -> [String] {
        let inherited: Regex<Substring> =
            #/
            lower_case_table_names | innodb_(?:page_size|data_file_path|strict_mode|file_per_table|default_row_format)
            | ft_(?:min|max)_word_len | innodb_ft_(?:(?:min|max)_token_size|enable_stopword) | ngram_token_size
            | (?:character_set|collation)_server | div_precision_increment | default_week_format | lc_time_names
            | aria_block_size
            /#
        return variables.filter { name, value in
            name == "ft_stopword_file"
                ? value.isEmpty || value.hasPrefix("/") : name.wholeMatch(of: inherited) != nil && !value.contains("/")
        }.map { "--\($0)=\($1)" }.sorted()
    }

    /// Creates an empty server, and starts it. `owner` is `nil` in a container.
    func create(options: [String], owner: String?) async throws(PortError) {
        let isRoot: Bool = owner == nil ? try await process.place.run(["id", "-u"]) == "0" : false
        let user: [String] = (owner ?? (isRoot ? "root" : nil)).map { ["--user=\($0)"] } ?? []
        let all: [String] = try await process.create(
            options: options + user + ["--tmpdir=\(process.runDirectory)"],
            owner: owner
        )
        var install: [String] = ["mariadb-install-db", "--no-defaults", "--skip-test-db", "--skip-name-resolve"]
        if owner == nil { install.append("--auth-root-authentication-method=normal") }
        if !flavor.isMariaDB { install = ["mysqld", "--no-defaults", "--initialize-insecure"] }
        let script: String =
            #"log=$("$@" 2>&1) || { echo "$1: $(echo "$log" | grep -i error || echo "$log" | tail)" >&2; exit 1; }"#
        try await process.place.run(
            ["sh", "-c", "umask 077; \(script)", "sh"] + install + all
        )
        try await start()
    }

    /// `options` apply to this start only.
    func start(adding options: [String] = []) async throws(PortError) {
        let fixed: [String] = [
            "--socket=\(socket)", "--pid-file=\(process.runDirectory)/pid", "--skip-networking", "--skip-slave-start",
            "--skip-log-bin", "--event-scheduler=OFF", "--skip-symbolic-links", "--loose-mysqlx=OFF",
            "--secure-file-priv=\(process.runDirectory)", "--max-allowed-packet=1G",
            "--innodb-flush-log-at-trx-commit=0",
            // Since 8.4, MySQL keeps such foreign keys, but by default creates none.
            "--loose-restrict-fk-on-non-standard-key=OFF",
        ]
        // The errors from 2000 are the client's own. Any other answer comes from the server.
        let probe: String = "! \(ShellText.line(client.session(["--execute=DO 0"]))) 2>&1 | grep -q 'ERROR 20'"
        try await process.start([flavor.server, "--no-defaults"], adding: fixed + options, probe: probe)
    }

    /// Loads a dump of a whole server of that version. `replay` may roll the stopped server forward.
    func loadServer(
        _ dump: BackupStream,
        version: String? = nil,
        replay: (() async throws(PortError) -> Void)? = nil
    ) async throws(PortError) {
        // The dump does not say which tables were created without it.
        try await client.rows("SET GLOBAL innodb_strict_mode = OFF")
        // A view on another view needs that view's definer (error 1449). The dump has the accounts before the views.
        try await load(dump, through: ["sed", "0,/\(Self.viewStart)/s//FLUSH PRIVILEGES; &/"])
        try await process.stop()
        if let replay {
            // The fingerprints are those of the dump alone.
            try await start(adding: ["--skip-grant-tables"])
            do throws(PortError) { try await process.write(Self.surveyFile, try await survey()) } catch {
                try await process.write(Self.surveyFile, error.message)
            }
            // What the log creates afterwards has not passed through the dump.
            let confirmed: Set<String> = (try? await comparison { _ in false }.confirmed) ?? []
            let losses: [RecoveryFinding] = try await DumpLosses.findings(
                on: client,
                where: SQL.isOwn(),
                confirmed: confirmed
            )
            if !losses.contains(where: { $0.code == .valuesAltered }) { try await process.write(Self.exactFile, "yes") }
            try await process.stop()
            try await replay()
        }
        try await startWithoutGrants(upgradingFrom: version)
    }

    /// How the loaded dump differs from its fingerprints, what they confirm, and whether they cover any rows.
    func comparison(ignoring isIgnored: (String) -> Bool) async throws(PortError)
        -> (findings: [RecoveryFinding], confirmed: Set<String>, coversRows: Bool)
    {
        guard var expected = try await process.recordedFingerprints() else { return ([], [], false) }
        var text: String = try await process.read(Self.surveyFile)
        if text.isEmpty { text = try await survey() }
        guard let found = Fingerprints(text: text) else { throw PortError(.rejected, text) }
        let present: Set<String> = Set(found.entries.map(\.key))
        expected.entries.removeAll { ContentSurvey.isOfColumn($0) && !present.contains($0.key) }
        var confirmed: Set<String> = expected.confirmed(by: found)
        // A column is confirmed only together with its values.
        for entry in expected.entries where entry.kind == .rows && !confirmed.contains(entry.key) {
            confirmed.remove("schema \(entry.name)")
        }
        return (
            expected.ignoring(prefix: "", isIgnored).findings(about: found, prefix: "").bounded,
            confirmed, expected.entries.contains { $0.kind == .rows }
        )
    }

    private func survey() async throws(PortError) -> String { try await ContentSurvey.all(on: client).text }

    /// Beside the copy: its fingerprints from before a replay, or why it has none.
    private static let surveyFile: String = "survey"
    /// Beside the copy if its dump, before a replay, had no column whose values it may have altered.
    static let exactFile: String = "exact"

    /// The passwords of a restored server are unknown. A `version` of another release series is upgraded.
    func startWithoutGrants(upgradingFrom version: String?) async throws(PortError) {
        try await process.write(
            "options",
            (try await process.options() + ["--skip-grant-tables"]).joined(separator: "\n")
        )
        try await start()
        guard flavor.isMariaDB, let version, !version.isEmpty,
            try await client.values("SELECT @@version").first?.hasPrefix("\(version).") != true
        else { return }
        let upgrade: [String] = ["env", "TMPDIR=\(process.work)", "mariadb-upgrade", "--no-defaults", "--user=root"]
        try await process.place.run(
            upgrade + .socket(socket) + ["--force", "--upgrade-system-tables"]
        )
        // That has enabled the grant tables.
        try await process.stop()
        try await start()
    }

    /// Loads a dump of one database. A view works only if its definer exists: these placeholders never reach production.
    func loadDatabase(_ database: String, from dump: BackupStream, isCreatedByDump: Bool) async throws(PortError) {
        func placeholder(_ account: String) -> String {
            "CREATE USER IF NOT EXISTS \(account) ACCOUNT LOCK; GRANT SELECT, EXECUTE ON *.* TO \(account);"
        }
        if !isCreatedByDump { try await client.rows("CREATE DATABASE \(SQL.name(database))") }
        let definer: String = #"DEFINER=([`"][^`"]*[`"]@[`"][^`"]*[`"]) (SQL SECURITY|FUNCTION) "#
        let edit: String =
            #"/\#(Self.viewStart)|^DELIMITER ;;/{N; s/.*\n(..!50013|CREATE) \#(definer)/\#(placeholder(#"\2"#))\n&/}"#
        try await load(dump, through: ["sed", "-E", edit], options: isCreatedByDump ? [] : ["--database=\(database)"])
        let accounts: [String] = try await definers(in: database).map { definer in
            let parts: [String] = definer.fields(separatedBy: "@")
            return placeholder("\(SQL.name(parts.dropLast().joined(separator: "@")))@\(SQL.name(parts.last ?? ""))")
        }
        try await client.rows(accounts.joined(separator: "\n") + "FLUSH TABLES; FLUSH ENGINE LOGS")
    }

    /// The accounts that define its views and stored programs.
    func definers(in database: String) async throws(PortError) -> [String] {
        let views: KeyValuePairs<String, String> = [
            "views": "table", "routines": "routine", "triggers": "trigger", "events": "event",
        ]
        let queries: [String] = views.map {
            "SELECT definer FROM information_schema.\($0) WHERE \($1)_schema = \(SQL.exactly(database))"
        }
        return try await client.values(queries.joined(separator: " UNION "))
    }

    /// The columns whose values the load has dropped. In other ENUM columns, the warning is about values that were already
    /// empty in production. Fingerprints of rows show such a loss themselves.
    func truncatedColumns(where scope: String) async throws(PortError) -> [String] {
        let names: [String] = try await process.read("truncated").split(separator: "\n").map { SQL.exactly(String($0)) }
        guard !names.isEmpty, try await !process.read(PrivateServer.fingerprintsFile).contains("\nrows ") else {
            return []
        }
        try await start()
        return try await client.values(
            """
            SELECT CONCAT_WS('.', table_schema, table_name, column_name) FROM information_schema.columns
            WHERE \(DumpLosses.mayHaveEmoji(in: "column_type")) AND \(scope)
                AND CAST(column_name AS BINARY) IN (\(names.joined(separator: ", "))) ORDER BY 1
            """
        )
    }

    // MARK: The pipeline

    private func load(_ dump: BackupStream, through filter: [String], options: [String] = []) async throws(PortError) {
        // MariaDB cannot load a locked table whose default uses a sequence (error 1100). Stored programs stay as they are.
        // The comments with the fingerprints and the position in the binary log become results.
        let edits: String = #"""
            /^DELIMITER ;;/,/^DELIMITER ;$/!{s/^LOCK TABLES `.*` WRITE;$//; /^-- [CH]/{
                s/^\#(ServerDump.mark)([-0-9a-z. ]*)$/SELECT '=', '\#(PrivateServer.fingerprintsFile)', '\1';/
                s/^-- CHANGE .*_LOG_FILE='([^'\\]*)', [A-Z]*_LOG_POS=([0-9]+);$/SELECT '=', '\#(MySQLHost.positionFile)', '\1', \2;/
            }}
            """#
        let withoutLocks: [String] = ["sed", "-E", edits]
        let filters: [String] = [
            ShellText.line(withoutLocks), Self.withInvalidDates, withTimeZones, ShellText.line(filter),
        ]
        // A dump turns strict mode off, so a value that its column does not accept causes only a warning.
        let truncations: String =
            #"awk -F "'" '/^=\t/; /^Warning \(Code 1265\)/ && !seen[$2]++ { print "=\ttruncated\t" $2 }'"#
        let sink: String =
            "\(Self.errors(of: client.line(client.session(options + ["--show-warnings"])))) | \(truncations)"
        let results: [[String]] = try await dump.filtered(by: filters)
            .tool(into: sink, named: process.place.name, rejection: .rejected).rows()
        for file in ["truncated", PrivateServer.fingerprintsFile, MySQLHost.positionFile] {
            let lines: [String] = results.filter { $0[0] == file }.map { $0.dropFirst().joined(separator: "\t") }
            if !lines.isEmpty { try await process.write(file, lines.joined(separator: "\n")) }
        }
    }

    /// Events and generated columns can name a time zone before the dump has brought its time zone tables. Loading the
    /// host's takes seconds, so the dump waits for that only at the first such line.
    private var withTimeZones: String {
        // Neither an offset nor SYSTEM.
        let zone: String = "([A-RT-Za-z]|S[^Y])"
        let named: String =
            #"^  `.* GENERATED ALWAYS AS .*convert_tz\(.*,('\#(zone)|[^'])|^..!50003 SET time_zone += '\#(zone)"#
        let convert: String = client.line([flavor.zoneConverter, "/usr/share/zoneinfo"])
        let script: String = """
            \(client.line(["touch", "\(process.work)/names-time-zones"]))
            \(convert) | \(client.line(client.session(["mysql"]))) || \(client.line(["touch", "\(process.work)/no-time-zones"]))
            """
        let edit: String = """
            0,/^USE `mysql`;/{0,/\(named)/{/\(named)/e bash -o pipefail -c "$import" >/dev/null 2>&1 </dev/null
            }}
            """
        return ShellText.line(["env", "import=\(script)", "sed", "-E", edit])
    }

    /// The client would print a failed statement, with its data.
    static func errors(of client: String) -> String { "{ { \(client) 2>&1 >&4 | sed -n '/^ERROR/p' >&2; } 4>&1; }" }

    /// A dump sets its own SQL mode, in which a stored date such as February 31 would become zero.
    static let withInvalidDates: String = ShellText.line([
        "sed", "-E", #"s/^(..!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE=')/\1ALLOW_INVALID_DATES,/"#,
    ])

    private static let viewStart: String = #"^\/\*!50001 CREATE ALGORITHM=[A-Z]* \*\/"#
}

extension [String] {
    /// The options of a client that connect to this socket, whatever an option file says.
    static func socket(_ path: String) -> [String] { ["--host=localhost", "--protocol=socket", "--socket=\(path)"] }
}
