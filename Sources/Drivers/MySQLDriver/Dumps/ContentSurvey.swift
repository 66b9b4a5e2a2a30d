import Cryptography
import Domain
import DumpDriver
import Ports

/// Takes the ``Fingerprints`` of a server's own databases: in production beside a dump, and again in the loaded copy.
///
/// A value is what no snapshot holds still, as it was at one time: the definitions and the counters. The server computes
/// every digest, as a sum of hashes, so neither the order nor the number of rows matters.
struct ContentSurvey: Sendable {
    struct Table: Sendable {
        let database: String
        let name: String
        let engine: String
        let bytes: Int64
        /// Selects what ``ContentSurvey/rows(of:in:)`` records; `nil` if no dump brings its rows back.
        var checksum: String?
        /// The names and fields of the columns that have entries of their own.
        var columns: [(name: String, field: String)] = []

        var path: String { "\(SQL.name(database)).\(SQL.name(name))" }
        /// That of its entries.
        var key: String { Hex.encode(Array("\(database).\(name)".utf8)) }

        func key(of column: String) -> String { key + Hex.encode(Array(".\(column)".utf8)) }
    }

    private let server: MySQLServer
    /// Those whose rows a dump reads.
    private(set) var tables: [Table] = []
    /// By name.
    private(set) var definitions: [String: UInt64] = [:]
    private var counters: [String: Fingerprints.Entry] = [:]
    private let version: String

    /// Any release may describe an object differently, but values change their text only between series.
    private var schemaDialect: String { "schema-\(version)" }
    private var valueDialect: String {
        let series: String = version.fields(separatedBy: ".").prefix(2).joined(separator: ".")
        return "\(Self.values)-\(server.flavor.server)-\(series)"
    }

    init(of server: MySQLServer) async throws(PortError) {
        self.server = server
        let flavor: MySQLServer.Flavor = server.flavor
        let script: String = "\(flavor.surveySettings) SELECT @@version; \(Self.catalog) \(Self.schema(flavor))"
        let found: [[String]] = try await server.rows(script)
        version = String((found.first?.first ?? "").prefix { $0.isNumber || $0 == "." })
        var (fields, sequences): ([[String]: String], [Table]) = ([:], [])
        var columns: [[String]: [(name: String, field: String)]] = [:]
        for row in found.dropFirst() {
            switch (row[0], row.count) {
            case ("fields", 4): fields[[row[1], row[2]]] = row[3]
            case ("column", 5): columns[[row[1], row[2]], default: []].append((row[3], row[4]))
            case ("table", 7):
                var table = Table(database: row[1], name: row[2], engine: row[3], bytes: Int64(row[5]) ?? 0)
                guard row[4] != "SEQUENCE" else {
                    sequences.append(table)
                    continue
                }
                guard !Self.enginesWithoutRows.contains(table.engine.uppercased()) else { continue }
                // Its rows are lost when the copy restarts, which has a finding of its own.
                if table.engine != "MEMORY" {
                    table.columns = columns[[row[1], row[2]]] ?? []
                    table.checksum = Self.checksum(of: table, fields[[row[1], row[2]]] ?? "0", type: row[4])
                }
                tables.append(table)
                // A load may leave it higher, which repeats no value.
                if let next = UInt64(row[6]) { add(counter: table.key, "\(next)..\(UInt64.max)", round: "0") }
            case ("object", 3): definitions[row[1], default: 0] &+= Self.number(row[2])
            case ("part", 3): definitions[row[1]]? &+= Self.number(row[2])
            default: break
            }
        }
        guard !sequences.isEmpty else { return }
        let options: String = Self.hash("CONCAT_WS(',', minimum_value, maximum_value, increment, cycle_option)")
        let queries: [String] = sequences.map {
            "SELECT '\($0.key)', next_not_cached_value, cycle_count, \(options) FROM \($0.path);"
        }
        for row in try await server.rows(queries.joined(separator: "\n")) where row.count == 4 {
            add(counter: row[0], row[1], round: row[2])
            definitions[row[0]]? &+= Self.number(row[3])
        }
    }

    /// All fingerprints of a server that nobody writes to.
    static func all(on server: MySQLServer) async throws(PortError) -> Fingerprints {
        var survey = try await ContentSurvey(of: server)
        // After a start, MySQL's catalog has too low a counter for a table that has not been opened.
        let tables: [Table] = server.flavor.isMariaDB ? [] : survey.tables
        for (table, row) in zip(tables, try await server.rows(tables.map { "SHOW CREATE TABLE \($0.path);" }.joined()))
        {
            let options: String = row.last?.fields(separatedBy: "\n").first { $0.hasPrefix(") ") } ?? ""
            guard let next = options.firstMatch(of: #/ENGINE=\w+ AUTO_INCREMENT=(\d+)/#)?.1 else { continue }
            survey.add(counter: table.key, String(next), round: "0")
        }
        let rows: [Fingerprints.Entry] = try await MySQLSession.open(on: server) { session async throws(PortError) in
            try await session.rows(snapshot)
            return try await survey.rows(of: survey.tables, in: session)
        }
        return survey.fingerprints(with: rows + (try await survey.columns()).map(\.entry), until: survey)
    }

    /// Only objects that are the same in a later survey are known to be so in a dump between the two.
    func fingerprints(with contents: [Fingerprints.Entry], until later: ContentSurvey) -> Fingerprints {
        let stable: [String: UInt64] = definitions.filter { later.definitions[$0.key] == $0.value }
        var entries: [Fingerprints.Entry] = stable.compactMap {
            Fingerprints.Entry(fields: ["schema", $0.key, "0", String($0.value, radix: 36), schemaDialect])
        }
        for (name, var first) in counters where stable[name] != nil {
            guard let last = later.counters[name], last.digest == first.digest else { continue }
            let (one, other): (ClosedRange<Int128>, ClosedRange<Int128>) = (first.amount, last.amount)
            first.amount = min(one.lowerBound, other.lowerBound)...max(one.upperBound, other.upperBound)
            entries.append(first)
        }
        let changed: [Table] = tables.filter { stable[$0.key] == nil }
        let omitted: Set<String> = Set(
            changed.flatMap { table in [table.key] + table.columns.map { table.key(of: $0.name) } }
        )
        return Fingerprints(entries + contents.filter { !omitted.contains($0.name) })
    }

    private mutating func add(counter name: String, _ amount: String, round: String) {
        counters[name] = Fingerprints.Entry(fields: ["counter", name, amount, round, valueDialect])
    }

    // MARK: Rows

    /// Begins the transaction for ``rows(of:in:)``.
    static let snapshot: String = """
        SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT; SAVEPOINT unlocked;
        """

    /// A table that cannot be read has no entry. None stays locked, because writes would queue behind a waiting migration.
    func rows(of tables: [Table], in session: MySQLSession) async throws(PortError) -> [Fingerprints.Entry] {
        let queries: [String] = tables.compactMap(\.checksum).map { "\($0); ROLLBACK TO SAVEPOINT unlocked;" }
        let byKey: [String: Table] = Dictionary(tables.map { ($0.key, $0) }) { $1 }
        return try await session.answer(to: queries.joined(separator: "\n")).rows.flatMap { row -> [[String]] in
            guard let table = byKey[row.first ?? ""] else { return [] }
            return [Array(row.prefix(3))]
                + zip(table.columns, row.dropFirst(3)).map { [table.key(of: $0.name), "0", $1] }
        }.compactMap { entry("rows", $0) }
    }

    /// The comment is the one with which the dump program reads rows.
    private static func checksum(of table: Table, _ fields: String, type: String) -> String {
        var (fields, source): (String, String) = (fields, table.path)
        if type == "SYSTEM VERSIONED" {
            source += " FOR SYSTEM_TIME ALL"
            if !fields.contains(periodMark) { fields += ", ROW_START, ROW_END" }
        }
        let sums: [String] =
            [sum(of: fields)] + table.columns.map { "IFNULL(SUM(CRC32(CONCAT_WS(',', \($0.field)))), 0)" }
        return "SELECT /*!40001 SQL_NO_CACHE */ '=', '\(table.key)', \(sums.joined(separator: ", ")) FROM \(source)"
    }

    private static func sum(of fields: String) -> String {
        "COUNT(*), IFNULL(SUM(\(hash("CONCAT_WS(',', \(fields))"))), 0)"
    }

    private func entry(_ kind: String, _ row: [String]) -> Fingerprints.Entry? {
        guard row.count == 3 else { return nil }
        return Fingerprints.Entry(fields: [kind, row[0], row[1], String(Self.number(row[2]), radix: 36), valueDialect])
    }

    // MARK: Columns

    /// The server shows a default or a member rounded, or with `?` for an emoji, here as in a dump. A temporary table with
    /// the same column gets the true values. Each column that ``DumpLosses`` suspects has an entry, if one can clear it.
    func columns() async throws(PortError) -> [(table: String, entry: Fingerprints.Entry)] {
        let suspects: [[String]] = try await server.rows(Self.suspects(server.flavor)).filter { $0.count == 7 }
        let known: Set<String> = Set(tables.map(\.key))
        var (script, owners): (String, [String: String]) = ("", [:])
        for row in suspects {
            let table = Table(database: row[0], name: row[1], engine: "", bytes: 0)
            guard known.contains(table.key) else { continue }
            let (key, column): (String, String) = (table.key(of: row[2]), SQL.name(row[2]))
            owners[key] = table.key
            guard let count = Int(row[5]) else {
                script += "SELECT '=', '\(key)', 0, 0;\n"
                continue
            }
            // A temporary table would get this default rounded too. Without a row, only a nullable column shows it.
            guard row[3] != "float" else {
                let value: String = "SELECT DEFAULT(\(table.path).\(column)) + 0e0 FROM"
                script += """
                    SELECT '=', '\(key)', 1, CRC32(v) FROM (SELECT COALESCE((\(value) \(table.path) LIMIT 1),
                        (\(value) (SELECT 1) holdfast_row LEFT JOIN \(table.path) ON 0)) v) d WHERE v IS NOT NULL;\n
                    """
                continue
            }
            let members: [String] = (0..<count).map { row[3] == "set" ? ", (1 << \($0))" : ", (\($0 + 1))" }
            let probe: String = "\(SQL.name(row[0])).holdfast_column_\(owners.count)"
            script += """
                CREATE TEMPORARY TABLE \(probe) SELECT \(column) FROM \(table.path) LIMIT 0;
                INSERT IGNORE \(probe) (\(column)) VALUES (\(row[6] == "1" ? "DEFAULT" : "NULL"))\(members.joined());
                SELECT '=', '\(key)', \(Self.sum(of: row[4])) FROM \(probe) HAVING COUNT(*) > 0; DROP TEMPORARY TABLE \(probe);\n
                """
        }
        guard !script.isEmpty else { return [] }
        return try await MySQLSession.open(on: server) { session async throws(PortError) in
            let settings: String =
                "SET sql_log_bin = 0\(server.flavor.isMariaDB ? "" : ", sql_require_primary_key = 0");"
            guard try await session.answer(to: settings).error == nil else { return [] }
            return try await session.answer(to: script).rows.compactMap { row in
                entry("schema", row).flatMap { entry in owners[entry.name].map { ($0, entry) } }
            }
        }
    }

    /// Whether ``columns()`` has made it. A copy has no counterpart if it gives no cause for suspicion.
    static func isOfColumn(_ entry: Fingerprints.Entry) -> Bool {
        entry.kind == .schema && entry.dialect.hasPrefix(values)
    }

    private static let values: String = "values"

    /// A sum of the server, modulo 2⁶⁴.
    private static func number(_ sum: String) -> UInt64 { UInt64(truncatingIfNeeded: UInt128(sum) ?? 0) }

    /// Their rows are in other tables or servers, or nowhere.
    private static let enginesWithoutRows: Set<String> = [
        "BLACKHOLE", "CONNECT", "FEDERATED", "MRG_MYISAM", "OQGRAPH", "S3", "SPHINX", "SPIDER",
    ]
}

extension MySQLServer.Flavor {
    /// With these, no setting of the server changes a digest or ends its query.
    var surveySettings: String {
        let own: String =
            isMariaDB ? "max_statement_time = 0" : "max_execution_time = 0, information_schema_stats_expiry = 0"
        return "SET time_zone = '+00:00', sql_big_selects = 1, group_concat_max_len = 1 << 22, \(own);"
    }
}
