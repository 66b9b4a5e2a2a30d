import Domain
import Driver
import Foundation
import MockAWS
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import DriverFixtures
@testable import PostgreSQL
@testable import PostgresFixtures
@testable import RDSDriver

/// What Aurora adds to `DatabaseDriverContractTests`.
@Suite(aFewAtOnce) struct AuroraTests {
    private let lag = AssignedCheck.sample(
        "postgres.replication",
        ["database": "main", "fail_above": "1h"],
        id: "lag",
        timeout: .seconds(20)
    )
    private let server = AssignedCheck.sample("postgres", ["database": "main"], id: "db", timeout: .seconds(20))
    private let switchover = DatabaseOperation.promote(after: LogPosition(bytes: 1))

    /// Each call is another agent's, which knows nothing of earlier ones.
    @discardableResult
    private func run(_ operation: DatabaseOperation, _ driver: any DatabaseDriver) async throws -> String {
        let agent = try TestedDriver(.aurora)
        try await driver.work(operation, for: agent.request()).run()
        return agent.host.printed.text
    }

    private func refusal(of operation: DatabaseOperation, _ driver: any DatabaseDriver) async -> String {
        await #expect(throws: PortError.self) { try await run(operation, driver) }?.message ?? ""
    }

    @Test(arguments: [nil, 1]) func movesHappenOnceDespiteLostResponsesAndALostRegion(seed: Int?) async throws {
        let aws = try LocalAWS(seed: seed)
        let aurora = try TestedAurora(on: aws)
        let (east, west) = (try aurora.driver(in: "us-east-1"), try aurora.driver())
        #expect(await refusal(of: .rejoin(keeping: nil), east).contains("it is the primary"))

        try aws.disturb("lost FailoverGlobalCluster", 1)
        try aws.disturb("region us-east-1", 1000)
        #expect(try await run(.promote(after: nil), west).contains("address=\(aurora.name)-us-west-2.cluster"))
        try aws.disturb("region us-east-1", 0)
        try aurora.east.execute("INSERT INTO orders VALUES (2)")
        #expect(await refusal(of: .promote(after: nil), east).contains("in us-west-2 as the primary"))
        try await run(.promote(after: nil), west)
        try aurora.control("RECOVER")
        #expect(try await run(.rejoin(keeping: nil), east).contains("snapshot rds:unplanned-global-failover-"))

        try aurora.west.execute("INSERT INTO orders VALUES (3)")
        try aws.disturb("lost SwitchoverGlobalCluster", 1)
        for _ in 1...2 { try await run(switchover, east) }
        #expect(try await run(.fence(stops: false), west).contains("::output lsn="), "an aborted move can be finished")
        #expect(try aurora.east.execute("SELECT number FROM orders ORDER BY 1") == "1\n3")
        #expect(try aurora.control("CALLS") == "failover to us-west-2, switchover to us-east-1")
    }

    @Test func cancelledSwitchoverNeverBecomesAFailover() async throws {
        let aurora = try TestedAurora(on: TestedDriver.aws.get())
        try aurora.control("CANCEL")
        #expect(await refusal(of: switchover, try aurora.driver()).contains("has cancelled the switchover"))
        #expect(try aurora.control("CALLS") == "switchover to us-west-2")
    }

    @Test func checksUseNoFunctionThatAuroraRefuses() async throws {
        let aurora = try TestedAurora(on: TestedDriver.aws.get())
        let (east, west) = (try aurora.driver(in: "us-east-1"), try aurora.driver())
        #expect(throws: PostgresFailure.self) { try ReplicationState(of: aurora.west.place(), within: .seconds(20)) }
        #expect(await east.describe(for: "app").takesWrites == true)
        let unlisted = try aurora.driver(cluster: "unlisted")
        #expect(await unlisted.observeReplication(for: lag).figure(.received) == nil, "it may await its rebuild")
        let end = try #require(await east.observeReplication(for: lag).logPosition(.end))
        #expect(
            await eventually {
                await west.diagnoseReplication()
                return await west.observeReplication(for: lag).logPosition(.received).map { $0 >= end } == true
            }
        )

        let late = try aurora.driver(at: aurora.west.place() + " options=-caurora.rpo_lag=7200000")
        let seen = await late.observeReplication(for: lag)
        #expect(seen.outcome == .failed && (7200..<9000).contains(seen.figure(.lag) ?? 0), "\(seen)")

        // To an agent in the east, that server is a reader of its own cluster.
        let withoutWriter = try aurora.driver(in: "us-east-1", at: aurora.west.place())
        #expect(await withoutWriter.observeServer(for: server).outcome == .failed)
        #expect(await withoutWriter.observeReplication(for: lag).figures.isEmpty)
    }

    /// Rule S1.
    @Test func readerCannotConfirmThatItsWriterIsFenced() throws {
        let aurora = try TestedAurora(on: TestedDriver.aws.get())
        try TableFenceSetup(at: aurora.east.place()).install(for: "app", operatedBy: "monitor") {
            Issue.record("\($0)")
        }
        let reader = try PostgresServer(following: aurora.east)
        let stopped = try PostgresServer()
        stopped.remove()
        func close(_ first: PostgresServer, in region: String) throws {
            let hosts = "host=127.0.0.1,127.0.0.1 port=\(first.port),\(reader.port)"
            let fence = TableFence { "\(hosts) user=monitor dbname=postgres options=-caurora.region=\(region)" }
            _ = try fence.closeUnlimited(within: .seconds(20))
        }
        let refusal = #expect(throws: PostgresFailure.self) { try close(stopped, in: "us-east-1") }
        #expect(refusal?.kind == .unfit)
        try close(aurora.east, in: "us-east-1")
        try close(stopped, in: "us-west-2")
    }

    @Test func firstCheckNamesWhatAPromotionWouldChange() async throws {
        let aurora = try TestedAurora(on: TestedDriver.aws.get())
        func notes(rpo: Int) async throws -> String {
            let west = try aurora.driver(at: aurora.west.place() + " options=-crds.global_db_rpo=\(rpo)")
            let seen = await west.observeReplication(for: lag)
            #expect((seen.findings ?? []).contains { $0.blocks(.plannedMove) } == (rpo > 0))
            return ((seen.notes ?? []) + (seen.findings ?? []).map(\.text)).joined()
        }
        #expect(try await notes(rpo: -1).isEmpty)
        try aurora.control(
            "SET",
            "us-east-1",
            #"{"IAMDatabaseAuthenticationEnabled": true, "DBClusterParameterGroup": "a"}"#
        )
        let found = try await notes(rpo: 60)
        for text in ["sets rds.global_db_rpo", "--enable-iam-database-authentication", "a custom parameter group"] {
            #expect(found.contains(text), "\(found)")
        }
    }

    @Test func preflightNamesBlockersAndWeakerProtection() async throws {
        let aurora = try TestedAurora(on: TestedDriver.aws.get())
        let west = try aurora.driver()
        try aurora.control(
            "SET",
            "us-west-2",
            #"{"BackupRetentionPeriod": 1, "DeletionProtection": false, "MultiAZ": false}"#
        )
        #expect(await west.defects()[.promote] == nil, "weaker protection stops no move")
        _ = await west.observeReplication(for: lag)
        await west.diagnoseReplication()
        let notes = await west.observeReplication(for: lag).notes?.joined() ?? ""
        for fix in ["--backup-retention-period 7", "--deletion-protection", "add a reader"] {
            #expect(notes.contains(fix))
        }

        #expect(
            try await aurora.driver(at: aurora.east.place()).defects()[.promote]?.contains("another region") == true
        )
        try aurora.control("SET", "us-west-2", #"{"EngineVersion": "15.12"}"#)
        #expect(await west.defects()[.promote]?.contains("runs 15.12") == true)
        try aurora.control("SET", "us-west-2", #"{"DBClusterMembers": []}"#)
        #expect(await west.defects()[.promote]?.contains("no DB instance") == true)
        #expect(await refusal(of: .promote(after: nil), west).contains("no DB instance"))
    }

    @Test(arguments: [
        ("a.global-x.global.rds.invalid", false), ("a.cluster-ro-x.invalid", false),
        ("a.cluster-x.invalid,a.cluster-ro-x.invalid", true),
    ])
    func connectionStringMustBeginWithTheRegionalWriter(hosts: String, isRight: Bool) {
        #expect((AuroraEndpoint.defect(ofHostsIn: "host=\(hosts)") == nil) == isRight)
    }

    @Test(arguments: [
        (#""aurora": {"global_cluster": "a", "cluster": "b", "region": "c"}"#, "main: write one of dsn_file"),
        (#""aurora": {"global_cluster": "a", "cluster": "b"}"#, "main.aurora.region"),
        (#""aurora": {"global_cluster": "a", "cluster": "arn:aws:rds"}"#, "main.aurora.cluster"),
        (#""aurora": {"global_cluster": "*", "cluster": "b"}"#, "main.aurora.global_cluster"),
        (#""aurora": {"global_cluster": "a", "cluster": "b"}, "rds": {"instance": "a"}"#, "main: write only one"),
    ])
    func invalidDefinitionNamesTheKeyToCorrect(settings: String, error: String) throws {
        let definition = try JSONDecoder().decode(DatabaseDefinition.self, from: Data("{\(settings)}".utf8))
        let refusal = #expect(throws: PortError.self) { try definition.validate(at: "main") }
        #expect(refusal?.message.hasPrefix(error) == true)
    }
}
