import AWS
import ConfigurationFile
import Domain
import Driver
import Foundation
import HTTP
import Ports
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
        try rds.makeReplica()
        let settings: [String: Any] = [
            "DBInstanceIdentifier": rds.name, "BackupRetentionPeriod": 21, "DeletionProtection": true, "MultiAZ": true,
            "MaxAllocatedStorage": 500, "CopyTagsToSnapshot": true,
        ]
        try rds.call("modify_db_instance", settings)
    }

    private func run(_ operation: DatabaseOperation, _ driver: RDSPostgres) async throws {
        try await driver.work(operation, for: rds.context).run()
    }

    @Test func aFailedReplicaIsReportedBeforeItsPromotion() async throws {
        #expect(await rds.database(in: west).defects()[.promote] == nil)
        try rds.aws.put(rds.name(in: west), in: west, into: "incompatible-parameters")
        #expect(await rds.database(in: west).defects()[.promote]?.contains("incompatible-parameters") == true)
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
        try await RDSClient(rds.name(in: region), at: rds.service(in: region), over: WebClient()).state()
    }

    @Test func whatTheReplicaLacksIsReportedBeforehand() async {
        let found = await notes(rds.database(in: west))
        for fix in [
            "set backup_days: 21", "-replica --deletion-protection", "--max-allocated-storage 500",
            "--copy-tags-to-snapshot", "--multi-az --apply-immediately", "has no dsn_file",
        ] { #expect(found.contains(fix), "\(found)") }
        let decided = await notes(rds.database(in: west) { ($0.backupDays, $0.isMultiAZ) = (21, false) })
        #expect(!decided.contains("backup_days") && !decided.contains("Multi-AZ"), "\(decided)")
        #expect(await !notes(rds.database(in: east)).contains("lacks"))
    }

    @Test func aPromotionInheritsEverythingButMultiAZ() async throws {
        try rds.replicateBackups(to: "eu-west-1", days: 30)
        try await run(.promote(after: nil), rds.database(in: west))
        let primary = try await state(in: west)
        #expect(Set(primary.backupRegions) == [east, "eu-west-1"] && primary.backupDays == 21, "\(rds.printed)")
        #expect(primary.lacks(of: try await state(in: east)) == [.multiAZ])
        let far = try rds.call(
            "describe_db_instance_automated_backups",
            in: "eu-west-1",
            ["DbiResourceId": primary.resource]
        )
        #expect(far.contains(#""BackupRetentionPeriod": 30"#), "\(far)")
        #expect(await notes(rds.database(in: west) { $0.source = nil }).contains("--multi-az --no-apply-immediately"))
    }

    @Test func theRejoinRestoresWhatAFailoverCouldNot() async throws {
        let isolated = rds.database(in: west) { $0.source?.endpoint = "http://127.0.0.1:\(freePort())" }
        try await run(.promote(after: nil), isolated)
        #expect(await notes(isolated).contains("cannot be compared with \(rds.name) in \(east)"))
        #expect(await notes(rds.database(in: west)).contains("backups-replication --region \(east)"))
        try await run(.rejoin(keeping: nil), rds.database(in: east))
        let primary = try await state(in: west)
        #expect(primary.backupRegions == [east] && primary.backupDays == 21 && primary.hasDeletionProtection)
        #expect(
            await notes(rds.database(in: west)).matches(of: /lacks ([^,]+)/).map(\.1) == ["a standby in another zone"]
        )

        let kept = await notes(rds.database(in: east))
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

    @Test func storageNearItsAutoscalingLimitBlocksNoSwitch() async throws {
        try await run(.promote(after: nil), rds.database(in: west))
        try rds.call("modify_db_instance", ["DBInstanceIdentifier": rds.name, "AllocatedStorage": 480])
        try await rds.run(.restore(RestoreOptions()))
        try await rds.run(.switchOver)
        let copy = try await state(in: east)
        #expect(copy.tags[RDSInstance.replacesTag] != nil && copy.hasDeletionProtection)
    }

    @Test func storageNearItsAutoscalingLimitBlocksNoRejoin() async throws {
        try await run(.promote(after: nil), rds.database(in: west))
        let settings: [String: Any] = ["DBInstanceIdentifier": rds.name(in: west), "AllocatedStorage": 480]
        try rds.call("modify_db_instance", in: west, settings)
        try await run(.rejoin(keeping: nil), rds.database(in: east))
        #expect(try await state(in: east).source != nil)
    }

    @Test func aRejoinLeavesTheConfiguredRetentionAlone() async throws {
        try await run(.promote(after: nil), rds.database(in: west) { $0.backupDays = 3 })
        try await run(.rejoin(keeping: nil), rds.database(in: east))
        #expect(try await state(in: west).backupDays == 3)
    }

    @Test func aRetryDoesNotWaitForTheMultiAZConversion() async throws {
        for _ in 1...2 { try await run(.promote(after: nil), rds.database(in: west) { $0.isMultiAZ = true }) }
        let primary = try await state(in: west)
        #expect(primary.status == "modifying" && primary.awaitsMultiAZ)
        #expect(rds.printed.ranges(of: "it gets a standby").count == 1)
    }

    private func backupNotes(in region: String, rpo: Int = 1800) async throws -> String {
        try await BackupSet(RDSBackups(rds.backups(in: region), named: "main", over: WebClient()))
            .judge(by: BackupLimits(age: .seconds(rpo)), within: .seconds(120)).get().notes.joined(separator: "\n")
    }

    @Test func aColdRegionIsComparedWithThePrimary() async throws {
        try rds.replicateBackups(to: "eu-west-1", days: 7)
        let found = try await backupNotes(in: "eu-west-1")
        for text in [
            "set backup_days: 21", "set multi_az: true", "set security_groups", "would lack deletion protection",
        ] {
            #expect(found.contains(text), "\(found)")
        }
        #expect(!found.contains("can take 30m"))
        #expect(try await backupNotes(in: "eu-west-1", rpo: 900).contains("can take 30m"))
        #expect(try await backupNotes(in: east, rpo: 900).isEmpty)
    }

    @Test func managedSecretIsNeverLostSilently() async throws {
        try await run(.promote(after: nil), rds.database(in: west))
        let settings: [String: Any] = [
            "DBInstanceIdentifier": rds.name, "ManageMasterUserPassword": true, "DeletionProtection": false,
            "PreferredMaintenanceWindow": "sun:01:00-sun:02:00",
        ]
        try rds.call("modify_db_instance", settings)
        #expect(try await backupNotes(in: east).contains("would lack a managed master secret"))
        try await rds.run(.restore(RestoreOptions()))
        try await rds.run(.switchOver)
        for text in ["it lacks a managed master secret", "gets the maintenance window sun:01"] {
            #expect(rds.printed.contains(text), "\(rds.printed)")
        }
        let found = try await backupNotes(in: east)
        #expect(
            found.contains("lacks a managed master secret") && found.contains("secret is deleted with it"),
            "\(found)"
        )
        let refusal = await #expect(throws: PortError.self) { try await rds.run(.discard(deletesKeptData: true)) }
        #expect(refusal?.message.contains("would delete the master secret") == true)
    }

    @Test func rejoinChangesNothingIfRDSWouldRefuseTheReplica() async throws {
        try await run(.promote(after: nil), rds.database(in: west))
        let settings: [String: Any] = ["DBInstanceIdentifier": rds.name(in: west), "ManageMasterUserPassword": true]
        try rds.call("modify_db_instance", in: west, settings)
        await #expect(throws: PortError.self) { try await run(.rejoin(keeping: nil), rds.database(in: east)) }
        #expect(try await rds.instances().map(\.name) == [rds.name])
    }
}
