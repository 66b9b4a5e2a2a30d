import AWS
import ConfigurationFile
import Domain
import Driver
import Foundation
import HTTP
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresFixtures
@testable import RDSDriver

/// A move on Amazon RDS keeps the database's protection, or the checks say what is missing.
@Suite(aFewAtOnce) struct InstanceProtectionTests {
    private let rds: TestedInstance
    private let east = "us-east-1"
    private let west = "us-west-2"

    /// The primary gains its protection after the replica was created.
    init() throws {
        rds = try TestedInstance()
        try rds.call(
            "create_db_instance_read_replica",
            in: west,
            ["DBInstanceIdentifier": name(in: west), "SourceDBInstanceIdentifier": rds.arn]
        )
        let settings: [String: Any] = [
            "DBInstanceIdentifier": rds.name, "BackupRetentionPeriod": 21, "DeletionProtection": true, "MultiAZ": true,
            "MaxAllocatedStorage": 500, "CopyTagsToSnapshot": true,
        ]
        try rds.call("modify_db_instance", settings)
    }

    private func name(in region: String) -> String { region == east ? rds.name : "\(rds.name)-replica" }

    private func driver(in region: String, _ edit: (inout RDSDefinition) -> Void = { _ in }) -> RDSPostgres {
        let other = region == east ? west : east
        var own = RDSDefinition(instance: name(in: region))
        own.source = .init(instance: name(in: other), region: other, endpoint: rds.aws.endpoint)
        edit(&own)
        let both = SideBySide(own, rds.service(in: region))
        return RDSPostgres(DatabaseDefinition(rds: both), on: both, named: "main", environment: [:], over: WebClient())
    }

    private func run(_ operation: DatabaseOperation, _ driver: RDSPostgres) async throws {
        try await driver.work(
            operation,
            for: DatabaseRequest(origin: nil, directories: rds.directories, print: rds.print)
        ).run()
    }

    private func notes(_ driver: RDSPostgres) async -> String {
        let check = AssignedCheck.sample(
            "postgres.replication",
            ["database": "main"],
            id: "lag",
            timeout: .seconds(120)
        )
        return await driver.observeReplication(for: check).notes?.joined(separator: "\n") ?? ""
    }

    private func state(in region: String) async throws -> RDSInstance.State {
        try await RDSClient(name(in: region), at: rds.service(in: region), over: WebClient()).state()
    }

    @Test func whatTheReplicaLacksIsReportedBeforehand() async {
        let found = await notes(driver(in: west))
        for fix in [
            "set backup_days: 21", "-replica --deletion-protection", "--max-allocated-storage 500",
            "--copy-tags-to-snapshot", "--multi-az --apply-immediately", "has no dsn_file",
        ] { #expect(found.contains(fix), "\(found)") }
        let decided = await notes(driver(in: west) { ($0.backupDays, $0.isMultiAZ) = (21, false) })
        #expect(!decided.contains("backup_days") && !decided.contains("Multi-AZ"), "\(decided)")
        #expect(await !notes(driver(in: east)).contains("lacks"))
    }

    @Test func aPromotionInheritsEverythingButMultiAZ() async throws {
        try rds.replicateBackups(to: "eu-west-1", days: 30)
        try await run(.promote(after: nil), driver(in: west))
        let primary = try await state(in: west)
        #expect(Set(primary.backupRegions) == [east, "eu-west-1"] && primary.backupDays == 21, "\(rds.printed)")
        #expect(primary.lacks(of: try await state(in: east)) == [.multiAZ])
        let far = try rds.call(
            "describe_db_instance_automated_backups",
            in: "eu-west-1",
            ["DbiResourceId": primary.resource]
        )
        #expect(far.contains(#""BackupRetentionPeriod": 30"#), "\(far)")
        #expect(await notes(driver(in: west) { $0.source = nil }).contains("--multi-az --no-apply-immediately"))
    }

    @Test func theRejoinRestoresWhatAFailoverCouldNot() async throws {
        let isolated = driver(in: west) { $0.source?.endpoint = "http://127.0.0.1:\(freePort())" }
        try await run(.promote(after: nil), isolated)
        #expect(await notes(isolated).contains("cannot be compared with \(rds.name) in \(east)"))
        #expect(await notes(driver(in: west)).contains("backups-replication --region \(east)"))
        try await run(.rejoin(keeping: nil), driver(in: east))
        let primary = try await state(in: west)
        #expect(primary.backupRegions == [east] && primary.backupDays == 21 && primary.hasDeletionProtection)
        #expect(await notes(driver(in: west)).matches(of: /lacks ([^,]+)/).map(\.1) == ["a standby in another zone"])

        let kept = await notes(driver(in: east))
        let commands = kept.matches(of: /aws rds (\S+) [^&]*-identifier \S+-replaced-/).map(\.1)
        #expect(commands == ["start-db-instance", "wait", "modify-db-instance", "delete-db-instance"], "\(kept)")
        #expect(kept.contains("--final-db-snapshot-identifier") && kept.contains("--no-delete-automated-backups"))
        // The new primary's restore window has only just begun.
        for region in [east, west] {
            let judgement = try await BackupSet(RDSBackups(rds.backups(in: region), named: "main", over: WebClient()))
                .judge(by: BackupLimits(depth: .seconds(2 * 86_400)), within: .seconds(120)).get()
            #expect(judgement.problems.isEmpty && judgement.notes.joined().contains("copies_of") == (region == east))
        }
    }

    @Test func aRejoinLeavesTheConfiguredRetentionAlone() async throws {
        try await run(.promote(after: nil), driver(in: west) { $0.backupDays = 3 })
        try await run(.rejoin(keeping: nil), driver(in: east))
        #expect(try await state(in: west).backupDays == 3)
    }

    @Test func aRetryDoesNotWaitForTheMultiAZConversion() async throws {
        for _ in 1...2 { try await run(.promote(after: nil), driver(in: west) { $0.isMultiAZ = true }) }
        let primary = try await state(in: west)
        #expect(primary.status == "modifying" && primary.awaitsMultiAZ)
        #expect(rds.printed.ranges(of: "it gets a standby").count == 1)
    }

    @Test func aColdRegionIsComparedWithThePrimary() async throws {
        try rds.replicateBackups(to: "eu-west-1", days: 7)
        let found = try await BackupSet(RDSBackups(rds.backups(in: "eu-west-1"), named: "main", over: WebClient()))
            .judge(by: BackupLimits(), within: .seconds(120)).get().notes.joined()
        #expect(found.contains("set backup_days: 21") && found.contains("set multi_az: true"), "\(found)")
    }
}
