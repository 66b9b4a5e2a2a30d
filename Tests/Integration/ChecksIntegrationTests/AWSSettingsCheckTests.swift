import ConfigurationFile
import Domain
import Foundation
import MockAWS
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import Checks

/// Checks of what a recovery will rest on, against moto and a real git repository.
struct AWSSettingsCheckTests {
    private static let aws = Result { try LocalAWS() }

    private let aws: LocalAWS
    private let scratch: Scratch
    private let name = "printapp-\(UUID().uuidString.prefix(8).lowercased())"

    init() throws {
        (aws, scratch) = (try Self.aws.get(), try Scratch())
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n\(keys)")
    }

    private func probe(_ kind: String, _ service: String, _ parameters: Parameters = [:]) async throws -> Observation {
        let access = #""region": "us-east-1", "endpoint": "\#(aws.endpoint)", "credentials_file": "credentials""#
        try scratch.write("agent.yaml", "{\(service.replacing("ACCESS", with: access))}")
        let definition = try ConfigurationFile.read(ServiceDefinition.self, from: scratch.file("agent.yaml"))
        try definition.validate(at: "services.x")
        let check = AssignedCheck.sample(
            kind,
            parameters.merging(["service": "x"]) { $1 },
            id: "x",
            timeout: .seconds(60)
        )
        return await LocalCheckRunner(services: ["x": definition]).run(check)
    }

    @Test func aBucketNeedsVersionsAndWhereAskedACopy() async throws {
        let bucket = #""s3": {"bucket": "\#(name)", ACCESS}"#
        try aws.call("s3", "create_bucket", #"{"Bucket": "\#(name)"}"#)
        #expect(try await probe("s3.bucket", bucket).outcome == .failed)
        let versions = #"{"Bucket": "\#(name)", "VersioningConfiguration": {"Status": "Enabled"}}"#
        try aws.call("s3", "put_bucket_versioning", versions)
        #expect(try await probe("s3.bucket", bucket).outcome == .passed)
        let copied = try await probe("s3.bucket", bucket, ["replicated": true])
        #expect(copied.outcome == .failed && copied.summary.contains("no rule"), "\(copied.summary)")
        try aws.makeBucketWithVersions("\(name)-copy")
        let rule = #"{"Status": "Enabled", "Destination": {"Bucket": "arn:aws:s3:::\#(name)-copy"}}"#
        let rules = #"{"Role": "arn:aws:iam::123456789012:role/copy", "Rules": [\#(rule)]}"#
        try aws.call("s3", "put_bucket_replication", #"{"Bucket": "\#(name)", "ReplicationConfiguration": \#(rules)}"#)
        let found = try await probe("s3.bucket", bucket, ["replicated": true])
        #expect(found.outcome == .passed, "\(found.summary)")
    }

    @Test func aParameterNeedsAValue() async throws {
        try scratch.write("host", "10.1.0.5\n")
        try scratch.write("empty", "\n")
        let parameters = Dictionary(
            uniqueKeysWithValues: try ["host", "empty", "gone"].map { name in
                try scratch.write("parameter.yaml", "{file: \(scratch.file(name))}")
                let definition = try ConfigurationFile.read(
                    ParameterDefinition.self,
                    from: scratch.file("parameter.yaml")
                )
                return (ParameterName(name), definition)
            }
        )
        let runner = LocalCheckRunner(parameters: parameters)
        for (name, outcome) in [("host", Observation.Outcome.passed), ("empty", .failed), ("gone", .notRun)] {
            let check = AssignedCheck.sample("parameter", ["parameter": .text(name)], id: "x", timeout: .seconds(9))
            let found = await runner.run(check)
            #expect(found.outcome == outcome, "\(name): \(found.summary)")
        }
    }

    @Test func aStackIsWhatItsTemplateInGitSays() async throws {
        let template = """
            AWSTemplateFormatVersion: "2010-09-09"
            Description: "<assets> & 'more'"
            Resources:
              Assets: {Type: "AWS::S3::Bucket"}

            """
        func commit(_ text: String) throws {
            try scratch.write("repository/printapp.yaml", text)
            let identity = ["-c", "user.name=a", "-c", "user.email=a@example.com"]
            let git = ["git", "-C", scratch.file("repository")]
            for words in [["add", "."], identity + ["commit", "--quiet", "--message", "x"]] {
                let done = try TestSupport.Program(git + words)
                #expect(done.status == 0, "\(done.output)")
            }
        }
        #expect(try TestSupport.Program(["git", "init", "--quiet", scratch.file("repository")]).status == 0)
        try commit(template)
        let body = String(decoding: try JSONEncoder().encode(template), as: UTF8.self)
        try aws.call("cloudformation", "create_stack", #"{"StackName": "\#(name)", "TemplateBody": \#(body)}"#)
        let place = #""repository": "\#(scratch.file("repository"))", "template": "printapp.yaml""#
        let stack = #""cloudformation": {"stack": "\#(name)", \#(place), ACCESS}"#
        let same = try await probe("cloudformation", stack)
        #expect(same.outcome == .passed, "\(same.summary)")
        try commit(template.replacing("Assets:", with: "Pictures:"))
        let other = try await probe("cloudformation", stack)
        #expect(other.outcome == .failed && other.summary.contains("in line 4"), "\(other.summary)")
        let gone = try await probe("cloudformation", stack.replacing("printapp.yaml", with: "other.yaml"))
        #expect(gone.outcome == .notRun && gone.summary.contains("has no HEAD:other.yaml"), "\(gone.summary)")
        let unknown = try await probe("cloudformation", stack.replacing(name, with: "another"))
        #expect(
            unknown.outcome == .notRun && unknown.summary.contains("there is no stack another"),
            "\(unknown.summary)"
        )
    }
}
