import Domain
import TestSupport
import Testing

@testable import AgentFile
@testable import Checks
@testable import PostgreSQL
@testable import PostgresDriver
@testable import PostgresFixtures

/// What the check `postgres.replication` finds out about archiving and synchronous commits.
@Suite(aFewAtOnce) struct ArchiveSettingsTests {
    @Test(
        arguments: [
            ("off", "(disabled)", "", .off, nil), ("on", "", "", .noCommand, nil),
            ("on", "/bin/true  # later", "", .noCommand, "/bin/true"), ("always", "", "basic_archive", .on, nil),
            ("on", "pgbackrest archive-push %p", "", .on, "pgbackrest"), ("on", "cd /a && cp %p .", "", .on, nil),
        ] as [(String, String, String, WALArchiving, String?)]
    )
    func settingsAreClassified(mode: String, command: String, library: String, state: WALArchiving, program: String?) {
        let settings = ArchiveSettings(mode: mode, command: command, library: library, hasFailed: false)
        #expect(settings.state == state && settings.program == program)
    }

    @Test func aMissingProgramIsFoundBeforeAndAFailureAfterThePromotion() async throws {
        let host = try ServerHost()
        let primary = try PostgresServer(settings: ["synchronous_standby_names": "west", "synchronous_commit": "local"])
        let settings = ["archive_mode": "on", "archive_command": "'/nowhere/archive %p'"]
        let standby = try PostgresServer(following: primary, settings: settings)
        func probe(at server: PostgresServer) async throws -> Observation {
            let database = DatabaseDefinition(dsnVariable: "DSN", server: try host.operation(on: server).definition)
            let runner = LocalCheckRunner(databases: ["main": database], environment: ["DSN": server.place()])
            return await runner.run(
                .sample("postgres.replication", ["database": "main"], id: "lag", timeout: .seconds(20))
            )
        }
        let source = try await probe(at: primary)
        #expect(source.archiving == .off && source.figure(.synchronous) == 1)
        #expect(try await probe(at: standby).archiving == .missingProgram)
        try standby.execute("SELECT pg_promote()")
        #expect(try await eventually { try await probe(at: standby).archiving == .failing })
        try standby.execute("ALTER SYSTEM SET archive_command = 'test -f %p'", "SELECT pg_reload_conf()")
        #expect(try await eventually { try await probe(at: standby).archiving == .on })
        try standby.execute("ALTER SYSTEM SET archive_command = 'false'", "SELECT pg_reload_conf()")
        #expect(
            try await eventually {
                try standby.execute("SELECT txid_current()", "SELECT pg_switch_wal()")
                return try await probe(at: standby).archiving == .failing
            }
        )
    }
}
