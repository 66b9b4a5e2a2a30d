import Domain
import TestSupport
import Testing

/// Generated schemas and values come back exactly from a physical backup and its log. From a dump, they do so too, or
/// the drill names the tables that differ.
struct MySQLPropertyTests {
    @Test(arguments: [1, 2] as [UInt64])
    func physicalBackupAndLogEqualTheOriginal(seed: UInt64) async throws {
        try await MySQLPhysicalTests.withServer { host in
            try await host.sql("INSTALL SONAME 'ha_archive'")
            var generator = try await Generator(on: host, seed: seed)
            // Not every engine accepts every type and value.
            try await host.sql(generator.tables(prefix: "a", count: 25), skippingErrors: true)
            try await host.succeed("take --init")
            try await host.sql(generator.tables(prefix: "b", count: 15), skippingErrors: true)
            try await host.succeed("take --log")
            let original = try await contents(on: host)
            try #require(try await tables(on: host).count > 20)
            try await host.succeed("test")
            try await host.succeed("restore --copy a")
            try await host.succeed("switch --copy a")
            #expect(try await contents(on: host) == original)
        }
    }

    @Test(arguments: [3, 4] as [UInt64])
    func drillNamesExactlyTheTablesThatADumpChanges(seed: UInt64) async throws {
        try await MySQLPhysicalTests.withServer(method: "dump", archivesLog: false) { host in
            var generator = try await Generator(on: host, seed: seed)
            try await host.sql(generator.tables(prefix: "a", count: 24), skippingErrors: true)
            // CSV accepts values that it cannot read again, and no dump gets past such a table.
            let client = "\(TestedSource.client) shop -e"
            try await host.sh(
                """
                for name in $(\(client) 'SHOW TABLES'); do
                    \(client) "SELECT * FROM $name" >/dev/null || \(client) "DROP TABLE IF EXISTS $name; DROP VIEW IF EXISTS $name"
                done
                """
            )
            try await host.succeed("take --init")
            let original = try await tables(on: host)
            try #require(original.count > 12)
            let accepting = "--override 'values-altered:shop.*'"
            let drill = try await host.succeed("test \(accepting)")
            let named = Set(drill.text.matches(of: #/values-altered:(shop\.\w+)[.:]/#).map { String($0.1) })
            try await host.succeed("restore --copy a \(accepting)")
            try await host.succeed("switch --copy a")
            let restored = try await tables(on: host)
            let changed = Set(original.filter { restored[$0.key] != $0.value }.keys)
            try #require(!changed.isEmpty && changed.count < original.count)
            #expect(named == changed, "\(drill.text)")
        }
    }

    /// For each table, the checksum of its stored bytes, and the second member of each `ENUM` and `SET`.
    private func tables(on host: RestoreHost) async throws -> [String: String] {
        let queries = try await host.sql(
            """
            SELECT CONCAT('CHECKSUM TABLE ', table_name, ';') FROM information_schema.tables
            WHERE table_schema = 'shop' AND table_type = 'BASE TABLE';
            SELECT CONCAT('BEGIN NOT ATOMIC DECLARE v TYPE OF ', table_name, '.', column_name, '; SET v = 2; SELECT "shop.',
                table_name, '", HEX(v); END;')
            FROM information_schema.columns WHERE table_schema = 'shop' AND data_type IN ('enum', 'set') ORDER BY 1
            """
        )
        return try await host.sql("DELIMITER //\n\(queries)//").split(separator: "\n").reduce(into: [:]) {
            $0[String($1.prefix { $0 != "\t" }), default: ""] += $1
        }
    }

    /// `CHECKSUM TABLE` reads the stored bytes, which a client would see rounded.
    private func contents(on host: RestoreHost) async throws -> String {
        let checksums = try await host.sql(
            "SELECT CONCAT('CHECKSUM TABLE ', table_name, ';') FROM information_schema.tables WHERE table_schema = 'shop' ORDER BY 1"
        )
        let dump =
            "mariadb-dump --no-defaults --socket=$PWD/socket --hex-blob --routines --skip-comments shop | od -An -v -tx1"
        let digest = try await host.sh("\(dump) | tee contents | cksum; head -c 20000 contents")
        return digest + (try await host.sql(checksums))
    }

    private struct Generator {
        private var random: SeededGenerator
        private let engines: [String]
        private let charsets: [String]
        private let types: [String]

        /// The server's own catalogue names the engines, the character sets and the types of plugins.
        init(on host: RestoreHost, seed: UInt64) async throws {
            func list(_ query: String) async throws -> [String] {
                try await host.sql(query).split(separator: "\n").map(String.init).sorted()
            }
            random = SeededGenerator(seed: seed)
            // MEMORY is empty after any restart, and the others store nothing of their own.
            engines = try await list(
                """
                SELECT engine FROM information_schema.engines WHERE support <> 'NO'
                    AND engine NOT IN ('MEMORY', 'PERFORMANCE_SCHEMA', 'SEQUENCE', 'MRG_MyISAM')
                """
            )
            charsets = try await list("SELECT character_set_name FROM information_schema.character_sets")
            types =
                try await list("SELECT plugin_name FROM information_schema.plugins WHERE plugin_type = 'DATA TYPE'")
                + Self.builtInTypes.split(separator: " ").map(String.init)
        }

        mutating func tables(prefix: String, count: Int) -> String {
            var statements = ["SET sql_mode = 'ALLOW_INVALID_DATES'"]
            for name in (0..<count).map({ "\(prefix)\($0)" }) {
                let columns = (0..<3).map { "c\($0) \(pick(types)) NOT NULL" }.joined(separator: ", ")
                let options = "ENGINE = \(pick(engines)) CHARSET \(pick(charsets + charsets.map { _ in "utf8mb4" }))"
                statements.append("CREATE TABLE \(name) (id int NOT NULL, \(columns)) \(options) \(pick(Self.layouts))")
                for id in 0..<8 {
                    let values = (0..<3).map { _ in pick(Self.values) }.joined(separator: ", ")
                    statements.append("INSERT IGNORE \(name) VALUES (\(id), \(values))")
                }
                statements.append(pick(Self.objects).replacing("NAME", with: name))
            }
            return statements.joined(separator: ";\n")
        }

        private mutating func pick(_ choices: [String]) -> String { choices.randomElement(using: &random) ?? "" }

        private static let builtInTypes = """
            tinyint smallint mediumint int bigint decimal(65,30) float double bit(64) char(9) varchar(40) binary(9) varbinary(40) \
            tinyblob blob longblob text longtext json enum('a','🎉') set('a','🎉') date time(6) datetime(6) timestamp(6) year
            """
        private static let layouts = [
            "", "", "", "", "ROW_FORMAT = DYNAMIC", "PARTITION BY HASH (id) PARTITIONS 2", "COMMENT '🎉'",
        ]
        private static let values = [
            "0", "-1", "1234567", "-122.41942", "1e-300", "18446744073709551615", "''", "'a'", "'🎉'", "'it''s\\n\\\\'",
            "x'00ff80'", "'2024-02-31'", "'2038-01-19 03:14:07.999999'", "'-838:59:59'", "'{}'", "'::1'",
            "POINT(1e-9, 2)",
            "'123e4567-e89b-12d3-a456-426655440000'",
        ]
        private static let objects = [
            "CREATE VIEW NAME_view AS SELECT id FROM NAME", "CREATE SEQUENCE NAME_ids; DO NEXTVAL(NAME_ids)",
            "CREATE TRIGGER NAME_change BEFORE UPDATE ON NAME FOR EACH ROW SET NEW.id = NEW.id + 10; UPDATE NAME SET c0 = c0",
            "CREATE PROCEDURE NAME_report() SELECT '🎉' FROM NAME",
            "CREATE FUNCTION NAME_one() RETURNS int NO SQL RETURN 1",
            "ALTER TABLE NAME ADD twice int AS (id * 2) STORED", "ALTER TABLE NAME ADD hidden int DEFAULT 7 INVISIBLE",
            "CREATE INDEX by_id ON NAME (id); DELETE FROM NAME WHERE id = 3",
        ]
    }
}
