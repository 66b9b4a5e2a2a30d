import ConfigurationFile
import Domain
import Driver
import Glibc
import Ports
import Synchronization
import TestSupport
import Testing

@testable import AgentFile
@testable import AgentState
@testable import Host
@testable import PostgresDriver
@testable import PostgresFixtures

/// A promotion on behalf of an execution, and one by hand.
@Suite(aFewAtOnce) struct DatabasePromotionTests {
    private let scratch: Scratch
    private let directories: AgentDirectories
    private let printed = Printed()

    private final class Printed: Sendable {
        private let lines = Mutex<[String]>([])
        func add(_ line: String) { lines.withLock { $0.append(line) } }
        var text: String { lines.withLock { $0.joined(separator: "\n") } }
    }

    init() throws {
        scratch = try Scratch()
        directories = AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run"))
        try DurableFile.createDirectory(directories.state)
    }

    private func promotion(
        of server: PostgresServer,
        after end: LogPosition? = nil,
        source: PostgresServer? = nil,
        by execution: String? = nil,
        isInPlace: Bool = false
    ) throws -> DatabasePromotion {
        var environment = ["DSN": server.place()]
        environment["HOLDFAST_EXECUTION"] = execution
        environment["HOLDFAST_APPLICATION"] = "app"
        environment["HOLDFAST_EPOCH"] = "2"
        environment["SOURCE"] = source?.place()
        (environment["HOLDFAST_SOURCE"], environment["HOLDFAST_TARGET"]) = ("east", isInPlace ? "east" : "west")
        let definition = source.map { _ in
            ServerDefinition(
                application: "app",
                data: ConfiguredPath(server.directory),
                programs: ConfiguredPath("/"),
                stop: [],
                start: [],
                sourceVariable: "SOURCE"
            )
        }
        return try DatabasePromotion(
            of: ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", address: "10.1.0.6", server: definition),
                named: "main",
                environment: environment
            ),
            after: end,
            context: StepContext(environment: environment, directories: directories, print: printed.add)
        )
    }

    @Test func promotionCountsOnlyForItsExecution() async throws {
        let server = try PostgresServer(following: try PostgresServer())
        #expect(try await promotion(of: server, by: "app-7").isDone() == false)
        try await promotion(of: server, by: "app-7").run()
        #expect(printed.text.contains("::output timeline=2\n::output lsn=0/"))
        #expect(printed.text.contains("\n::output address=10.1.0.6\n"))
        #expect(try await promotion(of: server, by: "app-7").isDone() == true)
        try await promotion(of: server, by: "app-7").run()
        // The next one finds a server that is no standby of anybody.
        #expect(try await promotion(of: server, by: "app-8").isDone() == false)
        let refusal = await #expect(throws: PortError.self) { try await promotion(of: server, by: "app-8").run() }
        #expect(refusal?.message.hasPrefix("the server is not a standby") == true)
    }

    /// The name of a database may lead to another server than the one that takes the writes.
    @Test func aPlannedPromotionIsRefusedWhileItsSourceTakesWrites() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        let planned = try promotion(of: server, after: LogPosition("0/1"), source: source, by: "app-7")
        let refusal = await #expect(throws: PortError.self) { try await planned.run() }
        #expect(refusal?.message.contains("still takes writes") == true, "\(refusal?.message ?? "")")
        #expect(try server.execute("SELECT pg_is_in_recovery()") == "t")
        // Skipping the fence means that the server is gone. This one is not, and it is under the same lease.
        let spare = try promotion(of: server, source: source, by: "app-7", isInPlace: true)
        await #expect(throws: PortError.self) { try await spare.run() }
        // If the region is lost, the end of its lease has stopped the writes, regardless of what the server says.
        try await promotion(of: server, source: source, by: "app-7").run()
    }

    /// The standby that took its source's place fails, and the runbook that gave it the place runs again.
    @Test func serverPromotedUnderThisEpochStaysPrimary() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        try await promotion(of: server, source: source, by: "app-7").run()
        let old = try PostgresServer(following: server)
        let again = try promotion(of: server, after: LogPosition("0/1"), source: old, by: "app-8")
        #expect(await again.isDone() == true)
        try await again.run()
        try old.signal(SIGSTOP)
        #expect(await again.isDone() == false, "another one may have taken its place since")
        let isKept = Task { try await again.run() }
        #expect(await eventually { printed.text.contains("waiting for the other servers, to learn") })
        try old.signal(SIGCONT)
        try await isKept.value
    }

    /// It was replaced long ago, and is not a standby yet.
    @Test func anOldPrimaryDoesNotBlockAPromotion() async throws {
        let old = try PostgresServer()
        let source = try PostgresServer(following: old)
        try source.execute("SELECT pg_promote()", "CHECKPOINT")
        let server = try PostgresServer(following: source)
        try await promotion(of: server, after: LogPosition("0/1"), source: old, by: "app-7").run()
    }

    @Test func oldPrimaryIsAlsoRefusedByHand() async throws {
        let server = try PostgresServer()
        await #expect(throws: PortError.self) { try await promotion(of: server).run() }
        #expect(try await promotion(of: server).isDone() == true, "it does take writes")
    }
}
