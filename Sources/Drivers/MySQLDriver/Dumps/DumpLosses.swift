import Cryptography
import Domain
import Ports

/// What a dump may not restore exactly. On a host these are findings, unless fingerprints clear them. In a container they
/// are reasons for a cold copy, which is exact whatever the values.
enum DumpLosses {
    private struct Loss {
        let code: RecoveryFinding.Code
        /// Selects the affected objects, and may be continued with `AND`.
        let query: String
        let remedy: String
        let evidence: @Sendable (String) -> String
    }

    /// `scope` is a condition on `table_schema`. A column is cleared if fingerprints have `confirmed` it and its table's rows.
    static func findings(
        on server: MySQLServer,
        where scope: String,
        ofTablesOnly: Bool = false,
        confirmed: Set<String> = []
    ) async throws(PortError) -> [RecoveryFinding] {
        let queries: [String] = all.enumerated().filter { !ofTablesOnly || $0.element.code == .rowsOmitted }.map {
            "SELECT DISTINCT \($0), CONCAT(table_schema, '.', table_name), \($1.query) AND \(scope) ORDER BY 3;"
        }
        return try await server.rows(queries.joined(separator: "\n")).compactMap { row in
            guard row.count == 3, let index = Int(row[0]), all.indices.contains(index) else { return nil }
            let (table, column): (String, String) = (Hex.encode(Array(row[1].utf8)), Hex.encode(Array(row[2].utf8)))
            if all[index].code == .valuesAltered, confirmed.isSuperset(of: ["rows \(table)", "schema \(column)"]) {
                return nil
            }
            return RecoveryFinding(all[index].code, row[2], all[index].evidence(row[2]), remedy: all[index].remedy)
        }
    }

    /// In a table's definition, the server prints `?` for a character that utf8mb3 lacks.
    static func mayHaveEmoji(in text: String) -> String {
        "character_set_name IN ('utf8mb4', 'utf16', 'utf16le', 'utf32') AND \(text) LIKE '%?%'"
    }

    private static let tables: String = "CONCAT(table_schema, '.', table_name) FROM information_schema.tables"
    private static let columns: String =
        "CONCAT(table_schema, '.', table_name, '.', column_name) FROM information_schema.columns"

    private static let all: [Loss] = [
        Loss(
            code: .rowsOmitted,
            query: "\(tables) WHERE engine IN ('FEDERATED', 'CONNECT', 'SPIDER', 'S3')",
            remedy: "back it up separately"
        ) { "backups omit the rows of \($0), which are stored elsewhere" },
        Loss(code: .rowsOmitted, query: "\(tables) WHERE engine = 'MEMORY'", remedy: "InnoDB keeps them") {
            "the MEMORY table \($0) can lose its rows in a restore"
        },
        // The server prints a FLOAT without a declared scale with six significant digits, but stores about seven.
        Loss(
            code: .valuesAltered,
            query: "\(columns) WHERE data_type = 'float' AND numeric_scale IS NULL AND extra NOT LIKE '%VIRTUAL%'",
            remedy: "DOUBLE is exact"
        ) {
            "dumps round the FLOAT column \($0) to six digits"
        },
        Loss(
            code: .valuesAltered,
            query: "\(columns) WHERE \(mayHaveEmoji(in: "CONCAT_WS('', column_type, column_default)"))",
            remedy: "use VARCHAR, without such a default"
        ) { "dumps lose ENUM, SET and default values with emoji, and \($0) may have some" },
        Loss(
            code: .valuesAltered,
            query: """
                \(columns) LEFT JOIN (SELECT DISTINCT table_schema, table_name, column_name AS source
                    FROM information_schema.columns WHERE data_type = 'timestamp') t USING (table_schema, table_name)
                WHERE generation_expression <> '' AND (generation_expression RLIKE 'unix_?time'
                    OR INSTR(generation_expression, CONCAT('`', REPLACE(source, '`', '``'), '`')))
                """,
            remedy: "derive it from a DATETIME"
        ) { "the generated column \($0) is recomputed in UTC" },
    ]

    /// Where a cold copy is possible, even a doubt is a reason for it. Each row of this query is one.
    static func obstacles(_ flavor: MySQLServer.Flavor) -> String {
        func exists(_ view: String, _ condition: String) -> String {
            "EXISTS (SELECT 1 FROM information_schema.\(view) WHERE \(condition))"
        }
        let own: String = SQL.isOwn()
        let conditions: KeyValuePairs<String, String> = [
            "it is older than MariaDB 10.5 or MySQL 8":
                "NOT \(flavor.isMariaDB) AND @@version NOT RLIKE '^([89]|[2-9][0-9])[.]'",
            "sql_select_limit would truncate a dump": "@@GLOBAL.sql_select_limit < ~0",
            "it has files outside its data directory":
                "CONCAT_WS('', @@innodb_data_home_dir, @@innodb_log_group_home_dir, @@innodb_undo_directory) NOT RLIKE '^([.]/)*$' OR @@innodb_data_file_path LIKE '%/%'",
            "loading a dump would recompute its generated columns": exists(
                "columns",
                "\(own) AND generation_expression <> ''"
            ),
            "its FULLTEXT indexes depend on server settings": exists(
                "statistics",
                "\(own) AND index_type = 'FULLTEXT'"
            ),
            "an event uses a named time zone": exists("events", "time_zone NOT RLIKE '^(SYSTEM|[+-])'"),
            "it is encrypted at rest": exists(
                "plugins",
                "plugin_type IN ('ENCRYPTION', 'KEYRING') AND plugin_status = 'ACTIVE'"
            ),
            "not all of its tables are plain InnoDB": exists(
                "tables",
                "\(own) AND (table_type NOT IN ('BASE TABLE', 'VIEW') OR engine <> 'InnoDB' OR create_options RLIKE 'ENCRYPT|DIRECTORY')"
            ),
            "it loads plugins": "EXISTS (SELECT 1 FROM mysql.plugin)",
        ]
        return conditions.map { "SELECT '\($0)' FROM DUAL WHERE \($1);" }.joined(separator: "\n")
    }
}
