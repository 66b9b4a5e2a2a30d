import ConfigurationFile
import Domain
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import AgentState
@testable import Databases

struct AWSInstanceEpochTests {
    /// Rule S3. RDS cannot undo a promotion.
    @Test func orderOfAnOldEpochPromotesNoReplica() async throws {
        let (aws, scratch) = (try LocalAWS(), try Scratch())
        let kind = #""DBInstanceClass": "db.t3.micro", "Engine": "postgres", "AllocatedStorage": 20"#
        let owner = #""MasterUsername": "owner", "MasterUserPassword": "not-a-secret""#
        try aws.call("rds", "create_db_instance", #"{"DBInstanceIdentifier": "main", \#(kind), \#(owner)}"#)
        let replica = #""DBInstanceIdentifier": "replica", "SourceDBInstanceIdentifier": "main""#
        try aws.call("rds", "create_db_instance_read_replica", "{\(replica)}")
        try scratch.write(
            "credentials",
            "[default]\naws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        )
        let service = AWSServiceDefinition(
            region: "us-east-1",
            endpoint: aws.endpoint,
            credentialsFile: ConfiguredPath(scratch.file("credentials"))
        )
        let directories = AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run"))
        let seen = HighestSeenFile(directories)
        _ = try seen.open()
        try seen.raise(to: HighestSeen(application: "app", epoch: 3))
        let order = ["HOLDFAST_EXECUTION": "app-7", "HOLDFAST_APPLICATION": "app", "HOLDFAST_EPOCH": "2"]
        let promotion = try #require(
            try RDSPromotion(
                of: DatabaseDefinition(rds: SideBySide(RDSDefinition(instance: "replica"), service)),
                named: "main",
                after: nil,
                for: HookOrigin(order),
                noting: directories,
                environment: [:],
                print: { _ in }
            )
        )
        let refusal = await #expect(throws: PortError.self) { try await promotion.run() }
        #expect(refusal?.message.contains("epoch 3 has begun, and the order is of epoch 2") == true)
        let found = try aws.call("rds", "describe_db_instances", #"{"DBInstanceIdentifier": "replica"}"#)
        #expect(found.contains(#""ReadReplicaSourceDBInstanceIdentifier": "main""#))
    }
}
