import ConfigurationFile
import Domain
import MockAWS
import TestSupport
import Testing

@testable import AgentFile
@testable import Hooks

/// Preflight checks find what would fail a step on Amazon RDS.
struct AWSInstanceDefectTests {
    @Test func aMissingSourceIsKnownBeforeTheRejoin() async throws {
        let (aws, scratch) = (try LocalAWS(), try Scratch())
        let kind = #""DBInstanceClass": "db.t3.micro", "Engine": "postgres", "AllocatedStorage": 20"#
        let owner = #""MasterUsername": "owner", "MasterUserPassword": "not-a-secret""#
        try aws.call("rds", "create_db_instance", #"{"DBInstanceIdentifier": "main", \#(kind), \#(owner)}"#)
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
        let service = AWSServiceDefinition(
            region: "us-east-1",
            endpoint: aws.endpoint,
            credentialsFile: ConfiguredPath(scratch.file("credentials"))
        )
        func defects(from source: RDSDefinition.Source?) async -> [HookName: String] {
            let database = DatabaseDefinition(
                rds: SideBySide(RDSDefinition(instance: "main", source: source), service)
            )
            #expect(database.actions == (source == nil ? [.promote] : [.promote, .rejoin]))
            return await BuiltinActions.defects(databases: ["main": database], parameters: [:], services: [:], in: [:])
        }
        #expect(await defects(from: nil).isEmpty)
        let lost = RDSDefinition.Source(instance: "lost", region: "us-west-2", endpoint: aws.endpoint)
        let found = await defects(from: lost)
        #expect(found.keys.map(\.rawValue) == ["postgres.rejoin.main"])
        #expect(found["postgres.rejoin.main"]?.contains("there is no instance lost in us-west-2") == true)
    }
}
