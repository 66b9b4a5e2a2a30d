import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// A real standby crashes under supervision, on a host without a lease (safety contract, 3.11).
@Suite(aFewAtOnce) struct StandbySupervisorTests {
    @Test func standbyIsRestartedOnlyAfterACrashThatNobodyWorksOn() async throws {
        let (host, primary) = (try ServerHost(), try PostgresServer(settings: ServerHost.hints))
        let standby = try PostgresServer(following: primary)
        let server = try host.operation(on: standby).definition
        let database = ConfiguredDatabase(
            DatabaseDefinition(dsnVariable: "DSN", server: server),
            named: "main",
            environment: ["DSN": standby.place()]
        )
        let (checks, files) = (PostgresChecks(database), ServerFiles(server))
        let supervisor = try #require(ServerSupervisor(database, fenced: ["app"]))
        @discardableResult func round(supervise: Bool = true) async -> Observation {
            let check = AssignedCheck(
                application: "app",
                check: "db",
                subject: "b",
                planVersion: 1,
                uses: Use(.postgres),
                with: ["supervise": .flag(supervise)],
                every: .seconds(1),
                timeout: .seconds(5),
                downAfter: 1,
                upAfter: 1
            )
            let result = await supervisor.annotate(await checks.observeServer(for: check), of: check)
            await supervisor.examine(mayRestart: { false }, report: host.printed.add)
            return result
        }
        func expectNoStart(_ why: Comment, supervise: Bool = true) async {
            for _ in 1...2 { #expect(await round(supervise: supervise).serverFault == nil) }
            #expect(LocalServer(files).postmaster == nil, why)
        }
        func crash() throws { try host.control(standby, "-m", "immediate", "stop").expectSuccess() }

        try host.control(standby, "stop").expectSuccess()
        await expectNoStart("it was shut down")
        try host.control(standby, "start").expectSuccess()
        await round()
        try crash()
        await expectNoStart("a freeze has withdrawn the permission", supervise: false)
        let lock = try await files.lock()
        await expectNoStart("a step works on it")
        await files.unlock(lock)
        #expect(
            await eventually { await round().notes?.first?.contains("restarted it") == true },
            "\(host.printed.text)"
        )
        #expect(try standby.execute("SELECT pg_is_in_recovery()") == "t")
        try crash()
        try await files.fence(because: "a test")
        await expectNoStart("it is fenced")
        withExtendedLifetime(primary) {}
    }
}
