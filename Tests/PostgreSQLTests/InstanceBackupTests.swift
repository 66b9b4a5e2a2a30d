import ConfigurationFile
import Domain
import Foundation
import Ports
import Synchronization
import TestSupport
import Testing

@testable import Checks
@testable import AgentFile
@testable import AgentState
@testable import RDSDriver
@testable import PostgresDriver

/// Automated backups of Amazon RDS. A real server plays the instances, original and restored.
@Suite(aFewAtOnce) struct InstanceBackupTests {
    private static let aws = Result { try LocalAWS() }

    private let aws: LocalAWS
    private let server: PostgresServer
    private let scratch: Scratch
    private let instance = "printapp-\(UUID().uuidString.prefix(8).lowercased())"
    private let printed = Printed()

    private final class Printed: Sendable {
        private let all = Mutex<[String]>([])
        var lines: [String] { all.withLock { $0 } }
        func add(_ line: String) { all.withLock { $0.append(line) } }
    }

    /// With backups that are copied to us-west-2.
    init() throws {
        (aws, server, scratch) = (try Self.aws.get(), try PostgresServer(), try Scratch())
        try server.execute("CREATE TABLE orders (number int)", "INSERT INTO orders SELECT generate_series(1, 100)")
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
        try scratch.write("main.dsn", "host=printapp.invalid port=1 user=postgres dbname=postgres\n")
        try make(instance, tags: #"{"Key": "copied-to", "Value": "us-west-2"}"#)
    }

    private func make(_ name: String, tags: String = "") throws {
        let kind =
            #""DBInstanceClass": "db.t3.micro", "Engine": "postgres", "AllocatedStorage": 20, "Port": \#(server.port)"#
        let owner = #""MasterUsername": "owner", "MasterUserPassword": "not-a-secret", "Tags": [\#(tags)]"#
        try aws.call("rds", "create_db_instance", #"{"DBInstanceIdentifier": "\#(name)", \#(kind), \#(owner)}"#)
    }

    private func definition(in region: String = "us-east-1") -> BackupDefinition {
        let service = AWSServiceDefinition(
            region: region,
            endpoint: aws.endpoint,
            credentialsFile: ConfiguredPath(scratch.file("credentials"))
        )
        let isCopied = region == "us-west-2"
        let backups = RDSBackupDefinition(
            instance: isCopied ? "\(instance)-replica" : instance,
            copiesOf: isCopied ? instance : nil,
            dsnFile: ConfiguredPath(scratch.file("main.dsn"))
        )
        return BackupDefinition(rds: SideBySide(backups, service))
    }

    private func test(_ queries: String..., in region: String = "us-east-1") throws -> RDSBackupTest {
        let directories = AgentDirectories(state: scratch.path, runtime: scratch.path)
        return RDSBackupTest(
            of: try #require(definition(in: region).rds),
            named: "main",
            queries: queries,
            noting: directories,
            print: printed.add
        )
    }

    private func isThere(_ name: String) throws -> Bool {
        try aws.call("rds", "describe_db_instances", "{}").contains(#""DBInstanceIdentifier": "\#(name)""#)
    }

    private var copy: String { "holdfast-test-\(instance)" }

    private func probe(_ definition: BackupDefinition, _ parameters: Parameters = [:]) async -> Observation {
        let parameters = parameters.merging(["backup": "main"]) { own, _ in own }
        return await LocalCheckRunner(backups: ["main": definition])
            .run(.sample("backup", parameters, id: "backups", timeout: .seconds(120)))
    }

    @Test(arguments: ["us-east-1", "us-west-2"]) func checkReportsHowFarRestoresReach(region: String) async {
        let good = await probe(definition(in: region), ["age_above": "10m", "keep": "2d"])
        #expect(good.outcome == .passed && good.summary.contains("restores reach back 3d"), "\(good)")
        #expect((good.figures["backup_loss_seconds"] ?? 0) >= 240)
        let bad = await probe(definition(in: region), ["age_above": "1m", "keep": "7d"])
        #expect(bad.outcome == .failed && bad.summary.contains("the limit is 1m"), "\(bad)")
        #expect(bad.summary.contains("restores reach back only 3d, not 7d"), "\(bad)")
    }

    @Test func missingBackupsFailAndASilentServiceDoesNot() async {
        let missing = await probe(definition(in: "eu-west-1"))
        #expect(missing.outcome == .failed && missing.summary.contains("no backup of \(instance) in eu-west-1"))
        var silent = definition()
        silent.rds?.shared.credentialsFile = ConfiguredPath(scratch.file("none"))
        #expect(await probe(silent).outcome == .notRun)
    }

    @Test(arguments: ["us-east-1", "us-west-2"])
    func latestMomentIsRestoredAskedAndDeleted(region: String) async throws {
        try await test("SELECT count(*) = 100 FROM orders", in: region).run()
        let outputs = printed.lines.filter { $0.hasPrefix("::output") }.joined(separator: "\n")
        #expect(outputs.contains("backup=\(instance)") && outputs.contains("bytes=21474836480"), "\(outputs)")
        #expect(outputs.contains("took=") && outputs.contains("reaches=2"), "\(outputs)")
        #expect(try !isThere(copy))
    }

    @Test func badDataFailTheTestAndNothingIsLeft() async throws {
        let refusal = await #expect(throws: PortError.self) {
            try await test("SELECT 1", "SELECT count(*) > 100 FROM orders").run()
        }
        #expect(refusal?.message.contains("count(*) > 100 FROM orders answers NULL, false, 0 or nothing") == true)
        #expect(try !isThere(copy))
    }

    /// A signal cancels it.
    @Test func aStoppedTestDeletesItsInstance() async throws {
        let test = try test("SELECT pg_sleep(600) IS NULL")
        let work = Task { try await test.run() }
        let isAsked = await eventually { printed.lines.contains { $0.hasPrefix("::output took=") } }
        work.cancel()
        #expect(isAsked)
        #expect(await work.result.isFailure)
        #expect(try !isThere(copy))
    }

    @Test func onlyWhatATestHasLeftIsDeleted() async throws {
        try make(copy, tags: #"{"Key": "holdfast-restore-test", "Value": "\#(instance)"}"#)
        try await test("SELECT 1").run()
        #expect(try !isThere(copy))
        try make(copy)
        let refusal = await #expect(throws: PortError.self) { try await test("SELECT 1").run() }
        #expect(refusal?.message.contains("which no test has made") == true)
        #expect(try isThere(copy))
    }
}

extension Result {
    fileprivate var isFailure: Bool { if case .failure = self { true } else { false } }
}
