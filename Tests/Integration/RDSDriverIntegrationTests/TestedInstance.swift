import AWS
import ConfigurationFile
import Domain
import Driver
import Foundation
import HTTP
import MockAWS
import PostgresDriver
import Synchronization
import TestSupport

@testable import AgentFile
@testable import AgentState
@testable import PostgresFixtures
@testable import RDSDriver

/// An RDS instance in us-east-1 whose automated backups are replicated to us-west-2. One real server plays the original
/// and all that is restored from it.
final class TestedInstance: Sendable {
    private static let shared: Result<LocalAWS, any Error> = Result { try LocalAWS() }

    let aws: LocalAWS
    let server: PostgresServer
    let scratch: Scratch
    let name: String = "printapp-\(UUID().uuidString.prefix(8).lowercased())"
    private let lines: Mutex<[String]> = Mutex([])

    /// A test that injects faults brings its own stand-in.
    init(on own: LocalAWS? = nil) throws {
        (aws, server, scratch) = (try own ?? Self.shared.get(), try PostgresServer(), try Scratch())
        try server.execute("CREATE TABLE orders (number int)", "INSERT INTO orders SELECT generate_series(1, 100)")
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
        try scratch.write(
            "main.dsn",
            "host=printapp.invalid port=1 user=postgres dbname=postgres password=unprinted sslpassword=unprinted\n"
        )
        try make(name, tags: ["team": "print"])
        try replicateBackups(to: "us-west-2", days: 7)
    }

    var arn: String { "arn:aws:rds:us-east-1:123456789012:db:\(name)" }

    func replicateBackups(to region: String, days: Int) throws {
        let settings: [String: Any] = ["SourceDBInstanceArn": arn, "BackupRetentionPeriod": days]
        try call("start_db_instance_automated_backups_replication", in: region, settings)
    }

    var directories: AgentDirectories { AgentDirectories(state: scratch.path, runtime: scratch.path) }
    var printed: String { lines.withLock { $0.joined(separator: "\n") } }
    func print(_ line: String) { lines.withLock { $0.append(line) } }

    @discardableResult
    func call(_ operation: String, in region: String = "us-east-1", _ parameters: [String: Any]) throws -> String {
        let json: Data = try JSONSerialization.data(withJSONObject: parameters)
        return try aws.call("rds@\(region)", operation, String(decoding: json, as: UTF8.self))
    }

    func make(_ name: String, tags: [String: String] = [:]) throws {
        let settings: [String: Any] = [
            "DBInstanceIdentifier": name, "DBInstanceClass": "db.t3.micro", "Engine": "postgres",
            "AllocatedStorage": 20, "Port": Int(server.port), "MasterUsername": "owner",
            "MasterUserPassword": "not-a-secret", "Tags": tags.map { ["Key": $0.key, "Value": $0.value] },
        ]
        try call("create_db_instance", settings)
    }

    func name(in region: String) -> String { region == "us-east-1" ? name : "\(name)-replica" }

    func makeReplica() throws {
        let names = ["DBInstanceIdentifier": name(in: "us-west-2"), "SourceDBInstanceIdentifier": arn]
        try call("create_db_instance_read_replica", in: "us-west-2", names)
    }

    func database(in region: String, _ edit: (inout RDSDefinition) -> Void = { _ in }) -> RDSPostgres {
        let other = region == "us-east-1" ? "us-west-2" : "us-east-1"
        var own = RDSDefinition(instance: name(in: region))
        own.source = .init(instance: name(in: other), region: other, endpoint: aws.endpoint)
        edit(&own)
        let both = SideBySide(own, service(in: region))
        return RDSPostgres(
            ConfiguredDatabase(DatabaseDefinition(rds: both), named: "main", environment: [:]),
            on: both,
            over: WebClient()
        )
    }

    /// That of a manual run.
    var context: StepContext { StepContext(copy: "one", directories: directories, print: print) }

    func run(_ operation: RestoreOperation, _ step: StepContext? = nil) async throws {
        let driver = RDSBackups(backups(), named: "main", over: WebClient())
        try await RestoreWorkflow(of: "main", driver: driver, context: step ?? context).run(operation)
    }

    func instances(in region: String = "us-east-1") async throws -> [RDSInstance.State] {
        try await RDSClient(name, at: service(in: region), over: WebClient()).states().filter { $0.name.contains(name) }
    }

    /// The calls by which any driver has changed the stand-in.
    func changes() throws -> [String] {
        try call("describe_events", [:]).matches(of: /"Message": "(\w+)"/).map { String($0.1) }
    }

    /// Takes a snapshot with the instance's name, and copies it to a region.
    func copySnapshot(to region: String) throws {
        try call("create_db_snapshot", ["DBInstanceIdentifier": name, "DBSnapshotIdentifier": name])
        let arn: String = "arn:aws:rds:us-east-1:123456789012:snapshot:\(name)"
        try call(
            "copy_db_snapshot",
            in: region,
            ["SourceDBSnapshotIdentifier": arn, "TargetDBSnapshotIdentifier": name]
        )
    }

    func service(in region: String) -> AWSServiceDefinition {
        AWSServiceDefinition(
            region: region,
            endpoint: aws.endpoint,
            credentialsFile: ConfiguredPath(scratch.file("credentials"))
        )
    }

    /// In us-west-2 the instance is called `NAME-replica`.
    func backups(in region: String = "us-east-1") -> BackupDefinition.RDS {
        let isCopied = region == "us-west-2"
        let backups = RDSBackupDefinition(
            instance: isCopied ? "\(name)-replica" : name,
            copiesOf: isCopied ? name : nil,
            dsnFile: ConfiguredPath(scratch.file("main.dsn"))
        )
        return SideBySide(backups, service(in: region))
    }
}
