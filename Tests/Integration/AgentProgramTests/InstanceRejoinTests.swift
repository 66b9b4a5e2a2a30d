import Domain
import Foundation
import Host
import MockAWS
import TestSupport
import Testing

@testable import AgentState
@testable import RDSDriver

/// `postgres.rejoin` of a database on Amazon RDS: one in us-east-1 that was replaced by its replica in us-west-2.
struct InstanceRejoinTests {
    private static let aws = Result { try LocalAWS() }

    private let agent: AgentOnAWS
    private let old = "printapp-\(UUID().uuidString.prefix(8).lowercased())"
    private var new: String { "\(old)-replica" }
    private let rejoin = ["database", "rejoin", "main"]

    init() throws {
        agent = try AgentOnAWS(try Self.aws.get())
        let group = #""DBParameterGroupFamily": "postgres9.3", "Description": "of the application""#
        try call("create_db_parameter_group", #"{"DBParameterGroupName": "\#(old)", \#(group)}"#)
        let kind =
            #""DBInstanceClass": "db.t3.micro", "Engine": "postgres", "AllocatedStorage": 20, "StorageType": "gp3""#
        let owner = #""MasterUsername": "owner", "MasterUserPassword": "not-a-secret""#
        let own = #""DBParameterGroupName": "\#(old)", "StorageEncrypted": true, "KmsKeyId": "key-east""#
        let tags = #""Tags": [{"Key": "team", "Value": "print&mail"}]"#
        try call("create_db_instance", #"{"DBInstanceIdentifier": "\#(old)", \#(kind), \#(owner), \#(own), \#(tags)}"#)
        let arn = "arn:aws:rds:us-east-1:123456789012:db:\(old)"
        let permission =
            "DestinationRegion=us-west-2&SourceDBInstanceIdentifier=\(arn)&KmsKeyId=key-west&X-Amz-Signature=1"
        let place = #""AvailabilityZone": "us-west-2a", "KmsKeyId": "key-west", "DBInstanceClass": "db.t3.large""#
        let source = #""SourceDBInstanceIdentifier": "\#(arn)", "PreSignedUrl": "https://rds/?\#(permission)""#
        try call("create_db_instance_read_replica", #"{"DBInstanceIdentifier": "\#(new)", \#(source), \#(place)}"#)
    }

    private func call(_ operation: String, _ parameters: String) throws {
        try agent.aws.call("rds", operation, parameters)
    }

    private func database(_ instance: String, in region: String, source: String = "") -> String {
        let access = agent.access.replacing("us-east-1", with: region)
        return "databases:\n  main: {rds: {instance: \(instance), \(access)\(source)}}"
    }

    private func source(_ instance: String, in region: String) -> String {
        ", source: {instance: \(instance), region: \(region), endpoint: '\(agent.aws.endpoint)'}"
    }

    /// How the agents of us-east-1 know it.
    private var east: String { database(old, in: "us-east-1", source: source(new, in: "us-west-2")) }

    private func promote() throws {
        let done = try agent.run(database(new, in: "us-west-2"), ["database", "promote", "main"], step: "promote")
        try #require(done.status == 0, "\(done.output)")
    }

    private struct Answer: Decodable {
        var instances: [Instance]
        private enum CodingKeys: String, CodingKey { case instances = "DBInstances" }
    }

    private struct Instance: Decodable {
        struct Group: Decodable { var DBParameterGroupName: String, ParameterApplyStatus: String }
        struct Tag: Decodable { var Key: String, Value: String }

        var DBInstanceIdentifier: String
        var DBInstanceStatus: String
        var DBInstanceClass: String
        var ReadReplicaSourceDBInstanceIdentifier: String?
        var KmsKeyId: String?
        var DBParameterGroups: [Group]
        var TagList: [Tag]
    }

    /// Those of us-east-1 that belong to this test.
    private func instances() throws -> [Instance] {
        let answer = try agent.aws.call("rds", "describe_db_instances", "{}")
        return try JSONDecoder().decode(Answer.self, from: Data(answer.utf8)).instances
            .filter { $0.DBInstanceIdentifier.hasPrefix(old) }.sorted {
                $0.DBInstanceIdentifier < $1.DBInstanceIdentifier
            }
    }

    /// The new replica is like the old instance, which is kept.
    private func expectReplacement() throws {
        let found = try instances()
        try #require(found.count == 2)
        let (replica, kept) = (found[0], found[1])
        #expect(replica.DBInstanceIdentifier == old && replica.DBInstanceStatus == "available")
        #expect(replica.ReadReplicaSourceDBInstanceIdentifier?.hasSuffix(":us-west-2:123456789012:db:\(new)") == true)
        #expect(replica.DBInstanceClass == "db.t3.micro" && replica.KmsKeyId == "key-east")
        #expect(replica.DBParameterGroups.map(\.DBParameterGroupName) == [old])
        #expect(replica.DBParameterGroups.map(\.ParameterApplyStatus) == ["in-sync"])
        #expect(replica.TagList.map(\.Key) == ["team"] && replica.TagList.map(\.Value) == ["print&mail"])
        #expect(kept.DBInstanceIdentifier.hasPrefix("\(old)-replaced-2") && kept.DBInstanceStatus == "stopped")
        #expect(kept.ReadReplicaSourceDBInstanceIdentifier == nil)
    }

    @Test func oldInstanceIsKeptAndAReplicaTakesItsPlace() throws {
        let replication =
            #"{"SourceDBInstanceArn": "arn:aws:rds:us-east-1:123456789012:db:\#(old)", "KmsKeyId": "key-west"}"#
        try agent.aws.call("rds@us-west-2", "start_db_instance_automated_backups_replication", replication)
        try promote()
        #expect(try agent.run(east, rejoin + ["--inspect"], step: "rejoin").status == 1)
        // The second is another try, whose first answer was lost.
        for _ in 1...2 {
            let done = try agent.run(east, rejoin, step: "rejoin")
            #expect(done.status == 0 && done.output.contains("::output kept=\(old)-replaced-"), "\(done.output)")
        }
        #expect(try agent.run(east, rejoin + ["--inspect"], step: "rejoin").status == 0)
        let backups = try agent.aws.call(
            "rds",
            "describe_db_instance_automated_backups",
            #"{"DBInstanceIdentifier": "\#(new)"}"#
        )
        #expect(backups.contains(#""KmsKeyId": "key-east""#), "\(backups)")
        try expectReplacement()
    }

    /// What a killed run has done is done here by hand.
    @Test(arguments: 1...4) func anInterruptedRejoinResumesWhereItStopped(steps: Int) throws {
        try promote()
        let kept = "\(old)-replaced-20261221231711"
        let arn = "arn:aws:rds:us-east-1:123456789012:db"
        let tag = #""Tags": [{"Key": "holdfast-replaced", "Value": "\#(old)"}]"#
        try call("add_tags_to_resource", #"{"ResourceName": "\#(arn):\#(old)", \#(tag)}"#)
        if steps > 1 {
            try call(
                "modify_db_instance",
                #"{"DBInstanceIdentifier": "\#(old)", "NewDBInstanceIdentifier": "\#(kept)"}"#
            )
        }
        if steps > 2 {
            for _ in 1...3 { _ = try instances() }
            try call("stop_db_instance", #"{"DBInstanceIdentifier": "\#(kept)"}"#)
        }
        if steps > 3 {
            // After its promotion the source is backed up for a few polls.
            for _ in 1...3 { try agent.aws.call("rds@us-west-2", "describe_db_instances", "{}") }
            let west = "arn:aws:rds:us-west-2:123456789012:db:\(new)"
            let permission =
                "DestinationRegion=us-east-1&SourceDBInstanceIdentifier=\(west)&KmsKeyId=key-east&X-Amz-Signature=1"
            let source = #""SourceDBInstanceIdentifier": "\#(west)", "PreSignedUrl": "https://rds/?\#(permission)""#
            let own =
                #""KmsKeyId": "key-east", "DBInstanceClass": "db.t3.micro", "Tags": [{"Key": "team", "Value": "print&mail"}]"#
            try call("create_db_instance_read_replica", #"{"DBInstanceIdentifier": "\#(old)", \#(source), \#(own)}"#)
        }
        #expect(try agent.run(east, rejoin + ["--inspect"], step: "rejoin").status == 1)
        let done = try agent.run(east, rejoin, step: "rejoin")
        #expect(done.status == 0, "\(done.output)")
        try expectReplacement()
    }

    /// A spare of the same region has taken over, under the same lease.
    @Test func instancesOfOneRegionChangePlaces() throws {
        let spare = "\(old)-spare"
        let names = #""DBInstanceIdentifier": "\#(spare)", "SourceDBInstanceIdentifier": "\#(old)""#
        try call("create_db_instance_read_replica", "{\(names)}")
        let promoted = try agent.run(database(spare, in: "us-east-1"), ["database", "promote", "main"])
        try #require(promoted.status == 0, "\(promoted.output)")
        try holdLease()
        let east = database(old, in: "us-east-1", source: source(spare, in: "us-east-1"))
        // The one in the other region would be left without its source.
        let blocked = try agent.run(east, rejoin)
        #expect(
            blocked.output.contains(":us-west-2:123456789012:db:\(new) still replicates from it"),
            "\(blocked.output)"
        )
        try promote()
        let done = try agent.run(east, rejoin)
        #expect(done.status == 0 && done.output.contains("\(old) follows \(spare)"), "\(done.output)")
    }

    /// The preflight check shows whether the step can succeed.
    @Test func checkReportsBothInstances() throws {
        let good = try agent.run(east, ["--check"]).output
        #expect(good.contains("databases.main: standalone instance, available"), "\(good)")
        #expect(good.contains("databases.main.rds.source: replica of arn:aws:rds:us-east-1:"), "\(good)")
        let bad = try agent.run(database(old, in: "us-east-1", source: source("none", in: "us-west-2")), ["--check"])
        #expect(
            bad.output.contains("databases.main.rds.source: there is no instance none in us-west-2"),
            "\(bad.output)"
        )
    }

    /// One that serves is left alone, whoever asks.
    @Test func anInstanceThatWasNotReplacedIsRefused() throws {
        func expectRefusal(_ databases: String, _ message: String, step: String? = "rejoin") throws {
            let refusal = try agent.run(databases, rejoin, step: step)
            #expect(refusal.status != 0 && refusal.output.contains(message), "\(refusal.output)")
        }
        try expectRefusal(east, "\(new) takes no writes, because it replicates from")
        try promote()
        // In the region that has taken over, each is the other's source.
        let west = database(new, in: "us-west-2", source: source(old, in: "us-east-1"))
        try expectRefusal(west, "\(old) was not promoted after it", step: nil)
        try holdLease()
        try expectRefusal(east, "this host holds the write lease of printapp")
        try expectRefusal(east, "this host holds the write lease of printapp", step: nil)
        try FileManager.default.removeItem(atPath: directories.leaseFile("printapp"))
        let seen = HighestSeenFile(directories)
        _ = try seen.open()
        try seen.raise(to: HighestSeen(application: "printapp", epoch: 2))
        try expectRefusal(east, "epoch 2 has begun, and the request is of epoch 1")
        #expect(try instances().map(\.DBInstanceIdentifier) == [old])
    }

    private var directories: AgentDirectories {
        AgentDirectories(state: agent.scratch.file("state"), runtime: agent.scratch.file("run"))
    }

    private func holdLease() throws {
        try FileManager.default.createDirectory(atPath: directories.runtime, withIntermediateDirectories: true)
        let lease = InheritedLease(
            application: "printapp",
            epoch: 1,
            controllerSet: ControllerSetDescription(version: 1, members: ["c1"]),
            deadlines: ["c1": SystemTime().instant + .seconds(600)]
        )
        let record = LeaseRecord(boot: try BootID.current().description, process: 1, lease: lease)
        try SealedFile.write(record, to: directories.leaseFile("printapp"))
    }

    @Test func mistakesInTheFileAreNamed() throws {
        let mistakes = [
            (database(old, in: "us-east-1"), "databases.main.rds.source is missing"),
            (database(old, in: "us-east-1", source: source(old, in: "us-east-1")), "source: name the other instance"),
            (
                database(old, in: "us-east-1", source: source("'a b'", in: "us-west-2")),
                "rds.source.instance: write its"
            ),
            (database("none", in: "us-east-1", source: source(new, in: "us-west-2")), "no instance none in us-east-1"),
        ]
        try promote()
        for (databases, message) in mistakes {
            let refusal = try agent.run(databases, rejoin)
            #expect(refusal.status != 0 && refusal.output.contains(message), "\(refusal.output)")
            #expect(refusal.output.split(separator: "\n").count == 1, "\(refusal.output)")
        }
    }

    @Test func namesOfKeptInstancesAreWithinTheLimits() throws {
        let time = try #require(Timestamp("2026-12-21T23:17:11.250Z"))
        #expect(RDSNames.kept("printapp-db", at: time) == "printapp-db-replaced-20261221231711")
        let longest = String(repeating: "a", count: 38) + "-b" + String(repeating: "c", count: 23)
        let name = RDSNames.kept(longest, at: time)
        #expect(name.count <= 63 && !name.contains("--"))
    }
}
