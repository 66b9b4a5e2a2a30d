import Domain
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// Configuration that would turn a move into an outage is found beforehand (safety contract, 3.12).
@Suite(aFewAtOnce) struct ConfigurationAuditTests {
    private func write(_ text: String, to file: String, of server: PostgresServer) throws {
        try (text + "\n").write(toFile: "\(server.directory)/\(file)", atomically: false, encoding: .utf8)
    }

    private func configuration(of server: PostgresServer) throws -> ServerConfiguration {
        try ServerConfiguration(of: server.place(), within: .seconds(60))
    }

    @Test func onlyErrorsThatPreventAStartAreReported() throws {
        let server = try PostgresServer()
        for (file, line, isError) in [
            ("postgresql.auto.conf", "shared_buffers = '16 megs'", true),
            ("postgresql.auto.conf", "wrok_mem = 1MB", true),
            ("postgresql.auto.conf", "=", true), ("postgresql.auto.conf", "max_connections = 7", false),
            ("pg_hba.conf", "host all all 10.0.0.0/99 trust", true),
            ("pg_hba.conf", "hostssl all all all trust", false),
        ] {
            try write(line, to: file, of: server)
            let error = try configuration(of: server).firstError()
            #expect(isError ? error?.contains("\(file):1") == true : error == nil, "\(line): \(error ?? "")")
        }
    }

    @Test func rulesAreMatchedByRoleDatabaseAndRoute() throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE apps", "CREATE ROLE shop IN ROLE apps")
        let rules: [String: [ClientLogin.Route]] = [
            "local all all peer": [.socket], "host all all 127.0.0.1/32 md5": [.socket, .loopback],
            "host all all 10.2.0.0/16 md5": [.socket, .loopback, .network],
            "host sameuser +apps ::1/128 md5": [.socket, .loopback, .network],
            "host wiki all all md5": [], "host all +nobody all md5": [], "host all all all reject": [],
            "host replication all all md5": [], "hostssl all all all md5": [],
            "host all shop all reject\nhost all all all md5": [],
            "host all +apps 0.0.0.0/0 reject\nhost all all ::1/128 md5\nlocal all all md5": [.socket],
            "local all shop reject\nhost all all all md5": [.loopback, .network],
            "host all all 10.0.0.0/8 reject\nhost all all 10.2.0.0/16 md5": [],
            "host all all 10.2.0.0/24 reject\nhost all all 10.2.0.0/16 md5": [.socket, .loopback, .network],
            "host all all ::/0 reject\nhost all all 10.2.0.0/16 md5": [.socket, .loopback, .network],
            "host all all all md5\nhost all all all reject": [.socket, .loopback, .network],
            "host all other all reject\nhost all all all md5": [.socket, .loopback, .network],
            "hostnossl all all all reject\nhost all all all md5": [.socket, .loopback, .network],
        ]
        for (rule, expected) in rules {
            try write(rule, to: "pg_hba.conf", of: server)
            let files = try configuration(of: server)
            let admitted = try [ClientLogin.Route.socket, .loopback, .network].filter {
                try files.mayAdmit(ClientLogin(role: "shop", database: "shop", route: $0))
            }
            #expect(admitted == expected, "\(rule)")
        }
        for (rule, expected) in [
            "hostnossl all all all md5": [false], "hostnossl all all all reject\nhost all all all md5": [true],
        ] {
            try write(rule, to: "pg_hba.conf", of: server)
            let files = try configuration(of: server)
            let admitted = try [false, true].filter {
                try files.mayAdmit(ClientLogin(role: "shop", database: "shop", route: .network, usesTLS: $0))
            }
            #expect(admitted == expected, "\(rule)")
        }
    }

    @Test func filesThatTheStandbysHostLacksAreFound() async throws {
        let (host, server) = (try ServerHost(), try PostgresServer())
        try server.execute(
            "SET check_function_bodies = off; CREATE EXTENSION pg_trgm",
            "CREATE TEXT SEARCH DICTIONARY words (TEMPLATE = simple, STOPWORDS = english)"
        )
        func missing() throws -> [String] {
            try StandbyGaps(at: server.place(), within: .seconds(60))
                .standbyFindings(on: try host.operation(on: server).definition).map(\.subject)
        }
        #expect(try missing() == [])
        try server.execute(
            "UPDATE pg_proc SET probin = '$libdir/gone' WHERE proname = 'show_trgm'",
            "UPDATE pg_ts_dict SET dictinitoption = $$stopwords = 'gone'$$ WHERE dictname = 'words'"
        )
        #expect(try missing() == ["gone", "postgres"])
    }

    @Test func replicaThatIsNotListedWouldBeStranded() async throws {
        let (host, primary) = (try ServerHost(), try PostgresServer())
        let standby = try PostgresServer(following: primary)
        let audit = ConfigurationAudit(
            ConfiguredDatabase(
                DatabaseDefinition(
                    dsnVariable: "DSN",
                    server: try host.operation(on: primary, source: standby).definition
                ),
                named: "main",
                environment: ["DSN": primary.place(), "SOURCE": standby.place()]
            )
        )
        func stranded(among count: Int) async throws -> [String] {
            let query = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
            #expect(try await eventually { try primary.execute(query) == "\(count)" })
            await audit.refresh()
            let seen = Observation(outcome: .passed, summary: "", took: .zero, figures: ["standbys": 1])
            return (audit.annotate(seen, in: "a").findings ?? []).filter { $0.code == .replicationStops }.map(\.subject)
        }
        #expect(try await stranded(among: 1) == [])
        let replica = try PostgresServer(following: primary, settings: ["cluster_name": "warehouse"])
        defer { withExtendedLifetime(replica) {} }
        #expect(try await stranded(among: 2).map { $0.hasPrefix("warehouse@") } == [true])
    }

    @Test func standbyThatWouldRefuseAWriterIsMisconfigured() async throws {
        let (host, primary) = (try ServerHost(), try PostgresServer())
        try primary.execute(
            ServerHost.role,
            "CREATE ROLE agent LOGIN IN ROLE pg_monitor; CREATE ROLE shop LOGIN; CREATE ROLE exporter LOGIN",
            "CREATE TABLE orders (); GRANT INSERT ON orders TO shop"
        )
        let standby = try PostgresServer(following: primary)
        let checks = PostgresChecks(
            ConfiguredDatabase(
                DatabaseDefinition(
                    dsnVariable: "DSN",
                    server: try host.operation(on: standby, source: primary).definition
                ),
                named: "main",
                environment: ["DSN": standby.place(user: "agent"), "SOURCE": primary.place(user: "rejoin")]
            )
        )
        func reports(_ note: String?, isDefect: Bool = false) async -> Bool {
            await eventually {
                await checks.diagnoseReplication()
                let seen = await checks.observeReplication(
                    for: .sample("postgres.replication", ["database": "main"], id: "lag", timeout: .seconds(20))
                )
                let found = seen.findings ?? []
                let isNamed = note.map { note in found.contains { $0.text.contains(note) } } ?? found.isEmpty
                return isNamed && !seen.figures.isEmpty && found.contains { $0.blocks(.plannedMove) } == isDefect
            }
        }
        let sessions = try ["shop", "exporter"].map {
            try PostgresConnection(primary.place(user: $0), until: .now + .seconds(60))
        }
        defer { withExtendedLifetime(sessions) {} }
        for session in sessions { _ = try session.ask("SET application_name = app") }
        try write("host all agent all trust", to: "pg_hba.conf", of: standby)

        #expect(await reports("GRANT EXECUTE"))
        try primary.execute("GRANT EXECUTE ON FUNCTION pg_hba_file_rules(), pg_show_all_file_settings() TO agent")
        #expect(await reports("GRANT pg_read_all_stats"))
        try primary.execute("GRANT pg_read_all_stats TO rejoin")
        #expect(await reports("user shop and database postgres", isDefect: true))
        try write("host all agent,shop,postgres all trust", to: "pg_hba.conf", of: standby)
        #expect(await reports(nil))
        try primary.execute("GRANT EXECUTE ON FUNCTION pg_hba_file_rules(), pg_show_all_file_settings() TO rejoin")
        try write("host all shop all md5\nhost all all all trust", to: "pg_hba.conf", of: standby)
        #expect(await reports("role shop by md5, but its primary uses trust", isDefect: true))
        try write("host all agent,shop,postgres all trust", to: "pg_hba.conf", of: standby)
        for server in [primary, standby] {
            try server.execute("SET app.key = 'a'", "ALTER SYSTEM SET app.key = 's3cret'")
            let isMissing = server === primary
            #expect(await reports(isMissing ? "lacks its primary's setting app.key" : nil, isDefect: isMissing))
        }
        try primary.execute("ALTER ROLE rejoin NOLOGIN")
        #expect(await reports("the primary cannot be queried"))
        try standby.execute("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
        #expect(await reports("would take no writes", isDefect: true))
        try standby.execute("ALTER SYSTEM RESET default_transaction_read_only", "SELECT pg_reload_conf()")
        #expect(await reports("the primary cannot be queried"))
        try standby.execute("ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()")
        #expect(await reports(nil))
        try write("host all agent all trust", to: "pg_hba.conf", of: standby)
        #expect(await reports("user shop and database postgres", isDefect: true), "also without a primary")
        try write("shared_preload_libraries = 'gone'", to: "postgresql.auto.conf", of: standby)
        #expect(await reports("gone.so is missing", isDefect: true))
        try write("wrok_mem = 1MB", to: "postgresql.auto.conf", of: standby)
        #expect(await reports("wrok_mem", isDefect: true))
    }

    @Test func brokenProgramRefusesAMoveOnlyFromItsHost() async throws {
        let (host, server) = (try ServerHost(), try PostgresServer())
        let installed = try host.operation(on: server).definition.programs.path
        let definition = try host.operation(on: server, programs: server.directory).definition
        let audit = ConfigurationAudit(
            ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", server: definition),
                named: "main",
                environment: ["DSN": server.place()]
            )
        )
        func install(_ name: String, _ script: String? = nil) throws {
            try write("#!/bin/sh\n" + (script ?? "exec \(installed)/\(name) $1"), to: name, of: server)
            #expect(chmod("\(server.directory)/\(name)", 0o755) == 0)
        }
        func seen(_ figure: ReplicationFigure) -> Observation {
            audit.annotate(
                Observation(outcome: .passed, summary: "", took: .zero, figures: [figure.rawValue: 1]),
                in: "a"
            )
        }
        func refuses(for name: String) async -> Bool {
            await eventually {
                await audit.refresh()
                return seen(.end).findings?.contains { $0.code == .serverMisconfigured && $0.text.contains(name) }
                    == true
            }
        }
        try install("pg_controldata")
        #expect(await refuses(for: "pg_waldump"))
        try install("pg_waldump", "echo 'pg_waldump (PostgreSQL) 10.1'")
        #expect(await refuses(for: "(PostgreSQL) 10.1"))
        try install("pg_waldump")
        await audit.refresh()
        #expect(seen(.end).findings == nil)
        try install("pg_controldata", "")
        #expect(await refuses(for: "pg_controldata"))
        #expect(seen(.received).findings == nil && seen(.received).notes != nil)
    }

    @Test func auditThatFailsIsUnverified() async throws {
        let (host, server) = (try ServerHost(), try PostgresServer())
        let audit = ConfigurationAudit(
            ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", server: try host.operation(on: server).definition),
                named: "main",
                environment: ["DSN": server.place(user: "nobody")]
            )
        )
        await audit.refresh()
        let seen = audit.annotate(Observation(outcome: .passed, summary: "", took: .zero, figures: ["a": 1]), in: "a")
        #expect(seen.findings?.map(\.code) == [.notChecked])
    }

    @Test func clientWithAKnownAddressNeedsARuleForIt() throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE shop")
        let login = ClientLogin(role: "shop", database: "shop", route: .network, address: "10.2.0.5")
        for (rule, admits) in [
            ("host all all 10.2.0.0/24 md5", true), ("host all all 10.1.0.0/24 md5", false),
            ("host all all all md5", true),
            ("host all all ::/0 md5", false), ("local all all trust", false),
            ("host all all 10.1.0.0/24 reject\nhost all all 10.0.0.0/8 md5", true),
        ] {
            try write(rule, to: "pg_hba.conf", of: server)
            #expect(try configuration(of: server).mayAdmit(login) == admits, "\(rule)")
        }
    }

    /// The cases are PostgreSQL's own: every flag and choice that a client could notice, and that a reload changes.
    @Test func eachClientSettingThatDiffersIsFoundAlone() async throws {
        let (primary, other) = (try PostgresServer(), try PostgresServer())
        func settings(_ server: PostgresServer) throws -> ServerSettings {
            try ServerSettings(at: server.place(), within: .seconds(60))
        }
        let source = try settings(primary)
        let changes = try PostgresConnection(other.place(), until: .now + .seconds(60)).simpleQuery(
            """
            SELECT name, CASE vartype WHEN 'bool' THEN (NOT setting::bool)::text
                ELSE (SELECT min(v) FROM unnest(enumvals) v WHERE v <> setting) END AS value
            FROM pg_settings WHERE vartype IN ('bool', 'enum') AND context IN ('user', 'superuser') AND name !~ 'transaction_'
                AND category ~ '^(Client Connection Defaults|Version and Platform)' AND name !~ '^jit'
            UNION ALL VALUES ('search_path', 'sales'), ('TimeZone', 'Asia/Tokyo'), ('statement_timeout', '1min'),
                ('exit_on_error', 'on'), ('ignore_checksum_failure', 'on')
            """
        )
        #expect(changes.count > 10)
        for change in changes {
            let (name, value) = (try #require(change.text("name")), try #require(change.text("value")))
            try other.execute(
                "ALTER SYSTEM RESET ALL",
                "ALTER SYSTEM SET \(name) = '\(value)'",
                "SELECT pg_reload_conf()"
            )
            #expect(await eventually { (try? settings(other).differences(from: source)) == [name] }, "\(name)")
        }
    }

    @Test func missingExtensionAndIndexesOfAChangedCollationAreFound() throws {
        let server = try PostgresServer()
        try server.execute("CREATE EXTENSION citext", "CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE)")
        func findings() throws -> [RecoveryFinding] {
            let gaps = try StandbyGaps(at: server.place(), within: .seconds(60))
            return gaps.standbyFindings(on: try ServerHost().operation(on: server).definition) + gaps.collationFindings
        }
        #expect(try findings() == [])
        try server.execute(
            "UPDATE pg_extension SET extname = 'gone' WHERE extname = 'citext'",
            "UPDATE pg_database SET datcollversion = '2.17'"
        )
        #expect(try findings().map(\.id.rawValue) == ["extension-missing:gone", "collation-changed:postgres"])
        #expect(try findings().last?.evidence.hasSuffix(": public.users_email_key") == true)
    }

    @Test func unloggedTablesAreFoundInAnyDatabaseExceptThoseOfTheFence() throws {
        let server = try PostgresServer()
        try server.execute("CREATE DATABASE shop", "CREATE SCHEMA holdfast; CREATE UNLOGGED TABLE holdfast.closed ()")
        #expect(
            try StandbyGaps(at: server.place(), within: .seconds(60)).standbyFindings(
                on: try ServerHost().operation(on: server).definition
            ) == []
        )
        _ = try PostgresConnection(server.place() + " dbname=shop", until: .now + .seconds(60)).ask(
            "CREATE UNLOGGED TABLE carts ()"
        )
        #expect(try StandbyGaps(at: server.place(), within: .seconds(60)).unloggedTables == ["shop.public.carts"])
        try server.execute("CREATE ROLE agent LOGIN")
        for (change, reason) in [
            ("ALTER DATABASE shop CONNECTION LIMIT 0", "too many connections"),
            ("REVOKE CONNECT ON DATABASE shop FROM PUBLIC", "GRANT CONNECT"),
        ] {
            try server.execute(change)
            let found = try StandbyGaps(at: server.place(user: "agent"), within: .seconds(60)).standbyFindings(
                on: try ServerHost().operation(on: server).definition
            )
            #expect(found.map(\.id.rawValue) == ["not-checked:shop"] && found[0].evidence.contains(reason))
        }
    }
}
