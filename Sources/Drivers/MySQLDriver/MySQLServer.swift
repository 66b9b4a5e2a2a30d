import BackupStorage
import Cryptography
import Domain
import Driver
import DumpDriver
import Host
import Ports

/// One running server of MariaDB or MySQL, and the client programs that reach it.
package struct MySQLServer: Sendable {
    /// What the two products call their programs and catalogs.
    struct Flavor: Sendable {
        let isMariaDB: Bool

        var server: String { isMariaDB ? "mariadbd" : "mysqld" }
        var client: String { isMariaDB ? "mariadb" : "mysql" }
        var dumper: String { isMariaDB ? "mariadb-dump" : "mysqldump" }
        var zoneConverter: String { isMariaDB ? "mariadb-tzinfo-to-sql" : "mysql_tzinfo_to_sql" }
        var replicas: String { isMariaDB ? "ALL SLAVES" : "REPLICA" }
        var dictionary: String { "information_schema.innodb_\(isMariaDB ? "sys_" : "")tables" }
        func logStatus(in version: String) -> String {
            "SHOW \(isMariaDB || version.hasPrefix("8.0") || version.hasPrefix("5.") ? "MASTER" : "BINARY LOG") STATUS"
        }
        /// Without grant tables, MariaDB does not fill information_schema.events.
        var events: String {
            isMariaDB
                ? "(SELECT db AS event_schema, name AS event_name FROM mysql.event) e" : "information_schema.events"
        }
    }

    let place: Place
    let flavor: Flavor
    /// The options that say where and as whom to connect.
    let login: [String]

    var patient: MySQLServer { MySQLServer(place: place.patient, flavor: flavor, login: login) }

    func program(_ name: String, _ options: [String]) -> [String] {
        [name] + login + ["--default-character-set=utf8mb4", "--max-allowed-packet=1G"] + options
    }

    /// Binary mode disables client commands such as `system`.
    func session(_ options: [String] = []) -> [String] {
        let fixed: [String] = [
            "--binary-mode", "--batch", "--skip-column-names", "--comments", "--local-infile=0", "--skip-force",
            "--skip-reconnect", "--connect-timeout=10",
            "--init-command=SET sql_mode = '', autocommit = 1, lock_wait_timeout = 30, sql_select_limit = ~0",
        ]
        return program(flavor.client, fixed + options)
    }

    /// For Bash on this host.
    func line(_ words: [String]) -> String { ShellText.line(place.command(words).arguments) }

    /// The results of the statements, one after another. No row is empty.
    @discardableResult
    func rows(_ sql: String, options: [String] = []) async throws(PortError)
        -> [[String]]
    {
        let text: String = try await place.run(session(options), input: sql)
        return text.isEmpty
            ? [] : text.fields(separatedBy: "\n").map { $0.fields(separatedBy: "\t").map(Self.unescaped) }
    }

    /// The first column.
    func values(_ sql: String) async throws(PortError) -> [String] { try await rows(sql).map { $0[0] } }

    func isReplica() async throws(PortError) -> Bool { try await !rows("SHOW \(flavor.replicas) STATUS").isEmpty }

    func variables() async throws(PortError) -> [String: String] {
        try await rows("SHOW GLOBAL VARIABLES").reduce(into: [:]) { $0[$1[0]] = $1.dropFirst().first ?? "" }
    }

    /// `remedy` says where another login goes.
    func require(privileges: [String], remedy: String) async throws(PortError) {
        let granted: [String] = try await values("SHOW GRANTS").flatMap { grant in
            grant.prefixMatch(of: #/GRANT (.*) ON \*\.\* TO /#)?.1.split(separator: ", ").map { String($0) } ?? []
        }
        guard !granted.contains("ALL PRIVILEGES"), let lacking = privileges.first(where: { !granted.contains($0) })
        else {
            return
        }
        throw place.refusal("the login lacks the privilege \(lacking); grant it ALL ON *.*\(remedy)")
    }

    /// The database, name and creation time of each table, and its rows unless counting them would ask another server.
    func tables(atMost count: Int = .max) async throws(PortError)
        -> [(database: String, name: String, created: UInt32?, count: UInt64?)]
    {
        let all: [[String]] = try await rows(
            """
            SELECT table_schema, table_name, UNIX_TIMESTAMP(create_time), engine IN ('InnoDB', 'MyISAM', 'Aria')
            FROM information_schema.tables WHERE table_type <> 'VIEW' AND \(SQL.isOwn()) ORDER BY 1, 2 LIMIT \(count)
            """
        ).filter { $0.count == 4 }
        let queries: [String] = all.map {
            let table: String = "\(SQL.name($0[0])).\(SQL.name($0[1]))"
            return $0[3] == "1"
                ? "SELECT count(*) FROM (SELECT 1 FROM \(table) LIMIT \(Self.maxCountedRows)) t;" : "SELECT NULL;"
        }
        return zip(all, try await rows(queries.joined(separator: "\n"))).map {
            ($0[0], $0[1], UInt32($0[2]), UInt64($1[0]))
        }
    }

    /// The client writes these four characters with a backslash.
    private static func unescaped(_ field: String) -> String {
        guard field.utf8.contains(UInt8(ascii: "\\")) else { return field }
        return field.replacing(#/\\(.)/#.matchingSemantics(.unicodeScalar)) {
            ["n": "\n", "t": "\t", "0": "\0"][$0.1] ?? $0.1
        }
    }
}

/// Pieces of statements.
enum SQL {
    /// Its meaning depends on no SQL mode.
    static func text(_ value: String) -> String { "CONVERT(x'\(Hex.encode(Array(value.utf8)))' USING utf8mb4)" }

    /// Equal only to a name with the same case.
    static func exactly(_ value: String) -> String { "CAST(\(text(value)) AS BINARY)" }

    static func name(_ value: String) -> String { "`\(value.escaping(["`": "``"]))`" }

    /// Neither a system database, nor one in which a switch keeps tables.
    static func isOwn(_ column: String = "table_schema") -> String {
        "\(column) NOT RLIKE '^(mysql|sys|information_schema|performance_schema|#mysql50#.*|holdfast_[0-9a-f]+_(original|copy))$'"
    }
}
