import ConfigurationFile
import Domain
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import Checks
@testable import PostgresFixtures

/// What agents report to controllers about their hosts' databases.
@Suite(aFewAtOnce) struct DatabaseDescriptionTests {
    private func runner(_ place: String) -> LocalCheckRunner {
        LocalCheckRunner(databases: ["main": DatabaseDefinition(dsnVariable: "DSN")], environment: ["DSN": place])
    }

    private func described(_ place: String) async -> DatabaseDescription {
        await runner(place).describe("main", of: "shop")
    }

    private func description(_ takesWrites: Bool?, _ reason: String? = nil) -> DatabaseDescription {
        var description = DatabaseDescription(
            name: "main",
            application: "shop",
            takesWrites: takesWrites,
            reason: reason
        )
        description.member = DatabaseMember(role: .undeclared, isUp: true)
        return description
    }

    @Test func aPrimaryTakesWritesAndAStandbyNamesItsSource() async throws {
        let source = try PostgresServer()
        #expect(await described(source.place()) == description(true))
        let server = try PostgresServer(following: source)
        let standby = description(false, "it is a standby of 127.0.0.1")
        #expect(await eventually { await described(server.place()) == standby })
        try server.execute("SELECT pg_promote()")
        #expect(await described(server.place()) == description(true))
        try server.execute("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
        #expect(await eventually { await described(server.place()) == description(false, "it is read-only") })
    }

    @Test func onlyAServerThatIsAskedCanTakeNone() async throws {
        let gone = await described("host=127.0.0.1 port=1 user=postgres")
        #expect(gone.takesWrites == false && gone.reason?.contains("refused") == true, "\(gone)")
        let server = try PostgresServer()
        #expect(await described(server.place(user: "nobody")) == description(nil), "the agent's own mistake")
        let unknown = await LocalCheckRunner().describe("main", of: "shop")
        #expect(unknown == DatabaseDescription(name: "main", application: "shop"))
    }

    /// The login names another database on a self-hosted server, and the protected one on a hosted server.
    @Test func aDroppedDatabaseIsReportedWithoutFailingTheServer() async throws {
        let server = try PostgresServer()
        let scratch = try Scratch()
        var backup = BackupDefinition(directory: ConfiguredPath(scratch.path))
        backup.restore = RestoreDefinition(database: #"it's\shop"#, replaces: "main")
        backup.take = TakeDefinition()
        let runners = [server.place(), server.place() + #" dbname='it\'s\\shop'"#].map {
            LocalCheckRunner(
                databases: ["main": DatabaseDefinition(dsnVariable: "DSN")],
                backups: ["dumps": backup],
                environment: ["DSN": $0]
            )
        }
        let check = AssignedCheck.sample("backup", ["backup": "dumps"], id: "backups", timeout: .seconds(20))
        try server.execute(#"CREATE DATABASE "it's\shop""#)
        for runner in runners { #expect(await runner.missingDatabases().isEmpty) }
        try server.execute(#"DROP DATABASE "it's\shop""#)
        for runner in runners {
            #expect(await eventually { await runner.missingDatabases(of: "main").map(\.impact) == [.outage] })
            #expect(await eventually { await runner.run(check).findings?.map(\.consequence) == [.protectionGap] })
            #expect(await runner.describe("main", of: "shop").takesWrites != false)
        }
    }

    /// No timeout of the server ends such a wait: for customers the database is down.
    @Test func commitsThatWaitForALostStandbyAreNoWrites() async throws {
        let server = try PostgresServer(settings: [
            "synchronous_standby_names": "nobody", "synchronous_commit": "local",
        ])
        let client = Process()
        client.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        client.arguments = [
            "psql", "-Xq", "-d", server.place(), "-c", "SET synchronous_commit = on; CREATE TABLE t ()",
        ]
        try client.run()
        defer { client.terminate() }
        let isSeen = await eventually {
            await described(server.place()).reason?.contains("synchronous_standby_names") == true
        }
        #expect(isSeen)
    }

    /// A move must not succeed only because no client has tried to commit yet.
    @Test func missingSynchronousStandbyCountsBeforeACommitWaits() async throws {
        let server = try PostgresServer(settings: ["synchronous_standby_names": "walreceiver"])
        #expect(await described(server.place()).takesWrites == false)
        #expect(await described(server.place() + " options=-csynchronous_commit=local").takesWrites == true)
        let standby = try PostgresServer(following: server)
        defer { standby.remove() }
        #expect(await eventually { await described(server.place()).takesWrites == true })
        try server.execute("ALTER SYSTEM SET synchronous_standby_names = 'ANY 2 (*)'", "SELECT pg_reload_conf()")
        #expect(await eventually { await described(server.place()).takesWrites == false })
        try server.execute(
            "SET synchronous_commit = local; CREATE ROLE shop LOGIN; ALTER ROLE shop SET synchronous_commit = remote_write"
        )
        for (role, takesWrites) in [("postgres", true), ("shop", false)] {
            let place = server.place(user: role) + " options=-csynchronous_commit=local"
            #expect(await described(place).takesWrites == takesWrites)
        }
    }

    /// The probe's message fits into the existing WAL, but a row does not fit into its table.
    @Test func aServerWithAFullDiskAcceptsNoWrites() async throws {
        let server = try PostgresServer()
        let disk = server.directory + ".disk"
        try FileManager.default.createDirectory(atPath: disk, withIntermediateDirectories: false)
        let small = try SmallDisk(at: disk, size: "48m")
        defer { small.remove() }
        _ = try Program("install", "-d", "-o", "postgres", "-g", "postgres", "-m", "700", disk + "/space")
        try server.execute("CREATE TABLESPACE small LOCATION '\(disk)/space'", "CREATE DATABASE shop TABLESPACE small")
        let place = server.place() + " dbname=shop"
        #expect(await described(place) == description(true))
        try small.fill()
        #expect(await described(place) == description(false, "its disk is full"))
        let check = AssignedCheck.sample("postgres", ["database": "main"], id: "db", timeout: .seconds(20))
        let seen = await runner(place).run(check)
        #expect(seen.outcome == .failed && seen.summary.contains("its disk is full"), "\(seen)")
        try FileManager.default.removeItem(atPath: disk + "/filler")
        #expect(await described(place) == description(true))
    }
}
