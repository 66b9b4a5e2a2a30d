import ConfigurationFile
import Foundation
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver

/// A mistake in the agent's file is reported when the agent starts, and not when a region is lost.
@Suite struct DatabaseDefinitionTests {
    private let environment = ["MAIN": "host=/run dbname=postgres", "PATH": "/usr/bin:/bin"]

    @Test(arguments: [String.Encoding.utf8, .utf16LittleEndian])
    func connectionStringIsReadAsWindowsSavesIt(encoding: String.Encoding) throws {
        let scratch = try Scratch()
        try #require("\u{FEFF}host=db\r\n".data(using: encoding)).write(to: URL(filePath: scratch.file("dsn")))
        let database = DatabaseDefinition(dsnFile: ConfiguredPath(scratch.file("dsn")))
        #expect(try database.place.connectionString(of: "main", in: [:]) == "host=db")
    }

    @Test func existingProgramsAndUsersAreNotReported() throws {
        let scratch = try Scratch()
        try scratch.write("pg_controldata", "")
        let server = ServerDefinition(
            application: "app",
            data: ConfiguredPath(scratch.path),
            programs: ConfiguredPath(scratch.path),
            user: "root",
            stop: ["true"],
            start: ["/bin/true"]
        )
        let database = DatabaseDefinition(dsnVariable: "MAIN", server: server)
        #expect(ConfiguredDatabase(database, named: "main", environment: environment).defects == [])
    }

    @Test func missingProgramsAndUsersAreReportedByTheirKey() {
        let server = ServerDefinition(
            application: "app",
            data: ConfiguredPath("/nowhere"),
            programs: ConfiguredPath("/nowhere/bin"),
            user: "nobody-at-all",
            stop: ["systemctll", "stop", "postgresql"],
            start: ["/nowhere/start"],
            sourceFile: ConfiguredPath("/nowhere/source.dsn")
        )
        let database = DatabaseDefinition(dsnVariable: "MIAN", server: server)
        #expect(
            ConfiguredDatabase(database, named: "main", environment: environment).defects == [
                "database main: the agent's environment has no variable MIAN",
                "database main: /nowhere/source.dsn cannot be read: No such file or directory",
                "databases.main.server.programs: /nowhere/bin has no pg_controldata",
                "databases.main.server.user: there is no user nobody-at-all on this host",
                "databases.main.server.stop: there is no program systemctll",
                "databases.main.server.start: there is no program /nowhere/start",
            ]
        )
    }

    private static let server = "application: app, data: data, programs: bin, start: [start]"

    @Test(arguments: [
        ("{}", "databases.main: write one of dsn_file or dsn_env"),
        ("{dsn_file: main.dsn, dsn_env: MAIN}", "databases.main: write one of dsn_file or dsn_env"),
        ("{dsn_env: main-dsn}", "databases.main.dsn_env: main-dsn is not the name of a variable"),
        ("{dsn_env: MAIN, server: {\(Self.server), stop: []}}", "databases.main.server.stop: write a command"),
        (
            "{dsn_env: MAIN, server: {\(Self.server), stop: [stop], source_dsn_file: a, source_dsn_env: B}}",
            "databases.main.server: write one of source_dsn_file or source_dsn_env"
        ),
    ])
    func invalidDefinitionIsRefusedByItsKey(text: String, message: String) throws {
        let scratch = try Scratch()
        try scratch.write("database.yaml", text)
        let database = try ConfigurationFile.read(DatabaseDefinition.self, from: scratch.file("database.yaml"))
        let refusal = #expect(throws: PortError.self) { try database.validate(at: "databases.main") }
        #expect(refusal?.message.hasPrefix(message) == true, "\(refusal?.message ?? "nothing")")
    }
}
