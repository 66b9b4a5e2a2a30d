import ConfigurationFile
import Domain
import TestSupport
import Testing

@testable import AgentFile
@testable import Hooks
@testable import PostgresFixtures

/// Preflight checks find what would fail a step.
@Suite(aFewAtOnce) struct HookDefectTests {
    @Test func aMissingRightIsKnownBeforeThePromotion() async throws {
        let scratch = try Scratch()
        let source = try PostgresServer()
        try source.execute("CREATE ROLE agent LOGIN")
        let standby = try PostgresServer(following: source)
        try scratch.write("dsn", standby.place(user: "agent"))
        let database = DatabaseDefinition(dsnFile: ConfiguredPath(scratch.file("dsn")))
        func defects() async -> [HookName: String] {
            await BuiltinActions.defects(databases: ["main": database], parameters: [:], services: [:], in: [:])
        }
        #expect(await defects()["postgres.promote.main"]?.contains("GRANT EXECUTE ON FUNCTION pg_promote") == true)
        try source.execute("GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO agent")
        #expect(await eventually { await defects().isEmpty })
    }

    private static func defects(of server: PostgresServer, data: String, source: String?, in scratch: Scratch)
        async throws -> [HookName: String]
    {
        try scratch.write("dsn", server.place())
        if let source { try scratch.write("source", source) }
        let definition = ServerDefinition(
            application: "shop",
            data: ConfiguredPath(data),
            programs: ConfiguredPath(try #require(PostgresServer.programs)),
            stop: ConfiguredCommand(["true"]),
            start: ConfiguredCommand(["true"]),
            sourceFile: ConfiguredPath(scratch.file(source == nil ? "nowhere" : "source"))
        )
        let database = DatabaseDefinition(dsnFile: ConfiguredPath(scratch.file("dsn")), server: definition)
        return await BuiltinActions.defects(databases: ["main": database], parameters: [:], services: [:], in: [:])
    }

    @Test func aPassfileThatOnlyTheAgentCanReadHidesNothing() async throws {
        let scratch = try Scratch()
        let (server, other) = (try PostgresServer(), try PostgresServer())
        try other.execute("CREATE ROLE copier LOGIN REPLICATION PASSWORD 'secret'")
        let rules = "host all,replication copier 127.0.0.1/32 scram-sha-256\nhost all all 127.0.0.1/32 trust\n"
        try rules.write(toFile: "\(other.directory)/pg_hba.conf", atomically: false, encoding: .utf8)
        try other.execute("SELECT pg_reload_conf()")
        let file = scratch.file("passwords")
        func defect(with line: String) async throws -> String? {
            try Program("sh", "-c", "umask 077; echo '\(line)' >\(file)").expectSuccess()
            let source = "\(other.place(user: "copier")) passfile=\(file)"
            return try await Self.defects(of: server, data: server.directory, source: source, in: scratch)[
                "postgres.rejoin.main"
            ]
        }
        #expect(
            await eventually { (try? await defect(with: "*:*:*:*:old"))?.contains("authentication failed") == true }
        )
        #expect(try await defect(with: "")?.contains("no password supplied") == true)
        let grant = try #require(try await defect(with: "*:*:*:*:secret")?.firstMatch(of: /GRANT .* TO/)?.0)
        try other.execute("\(grant) copier")
        #expect(try await defect(with: "*:*:*:*:secret") == nil)
    }

    /// Otherwise customers would be cut off before anyone hears of it.
    @Test func aWrongDirectoryAndARefusedLoginAreKnownBeforeTheMove() async throws {
        let scratch = try Scratch()
        let (server, other) = (try PostgresServer(), try PostgresServer())
        func defects(data: String, source: String?) async throws -> [HookName: String] {
            try await Self.defects(of: server, data: data, source: source, in: scratch)
        }
        #expect(try await defects(data: server.directory, source: other.place()).isEmpty)
        let misplaced = try await defects(data: "\(server.directory)/mian", source: other.place())
        #expect(misplaced["postgres.fence.main"]?.contains("correct databases.main.server.data") == true)
        let refused = try await defects(data: server.directory, source: other.place(user: "stranger"))
        #expect(refused.keys.sorted() == ["postgres.follow.main", "postgres.rejoin.main"])
        #expect(refused["postgres.rejoin.main"]?.contains(#"role "stranger" does not exist"#) == true)
        try other.execute("CREATE ROLE copier LOGIN REPLICATION")
        let weak = try await defects(data: server.directory, source: other.place(user: "copier"))[
            "postgres.rejoin.main"
        ]
        let grant = try #require(weak?.firstMatch(of: /GRANT .* TO/)?.0, "\(weak ?? "")")
        try other.execute("\(grant) copier")
        #expect(try await defects(data: server.directory, source: other.place(user: "copier")).isEmpty)
        #expect(
            await eventually {
                let looped = try? await defects(data: server.directory, source: server.place())
                return looped?["postgres.rejoin.main"]?.contains("source_dsn_file leads to this server itself") == true
            }
        )
        let misspelt = try await defects(data: server.directory, source: "host=127.0.0.1 usr=postgres")
        #expect(
            misspelt["postgres.rejoin.main"]?.contains("source_dsn_file: the connection string cannot be read") == true
        )
        let missing = try await defects(data: server.directory, source: nil)
        #expect(missing["postgres.unfence.main"] != nil && missing["postgres.rejoin.main"] != nil)
        #expect(missing["postgres.promote.main"] == nil, "a standby can be promoted")
        let rules = "host all all 127.0.0.1/32 trust\n"
        try rules.write(toFile: "\(other.directory)/pg_hba.conf", atomically: false, encoding: .utf8)
        try other.execute("SELECT pg_reload_conf()")
        #expect(
            await eventually {
                let closed = try? await defects(data: server.directory, source: other.place())["postgres.rejoin.main"]
                return closed?.contains("does not let this one in: no pg_hba.conf entry for replication") == true
                    && closed?.hasSuffix("; 127.0.0.1 is an address of this host itself") == true
            }
        )
        let silent = try await defects(data: server.directory, source: "host=127.0.0.1 port=1")
        #expect(silent.isEmpty, "the other server may be away")
    }
}
