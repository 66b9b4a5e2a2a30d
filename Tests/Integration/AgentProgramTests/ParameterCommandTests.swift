import Foundation
import MockAWS
import TestSupport
import Testing

/// The agent's program changes what an application reads in AWS.
struct ParameterCommandTests {
    /// One for all tests, each of which has parameters of its own.
    private static let aws = Result { try LocalAWS() }

    private let aws: LocalAWS
    private let scratch: Scratch
    private let place = "/printapp/\(UUID().uuidString)"

    init() throws {
        aws = try Self.aws.get()
        scratch = try Scratch()
        try aws.setParameter("\(place)/db-host", to: "10.1.0.5")
        try aws.setParameter("\(place)/db-password", to: "x", isSecret: true)
        try scratch.write(
            "credentials",
            """
            [default]
            aws_access_key_id = \(aws.accessKey)
            aws_secret_access_key = \(aws.secretKey)
            [wrong]
            aws_access_key_id = \(aws.accessKey)
            aws_secret_access_key = x
            """
        )
    }

    private func run(_ definition: String, _ words: String...) throws -> TestSupport.Program {
        try run(definition, words, by: ["AWS_EC2_METADATA_SERVICE_ENDPOINT": aws.endpoint])
    }

    /// `environment` is what the program finds credentials by.
    private func run(
        _ definition: String,
        _ words: [String],
        by environment: [String: String]
    ) throws -> TestSupport.Program {
        let fence = "{kind: nftables, ports: [5432], fence_timeout: 2s}"
        let text = Files.agent(in: scratch, controllerPort: 1, statusPort: 1, fence: fence)
        try scratch.write("agent.yaml", "\(text)\nparameters:\n  database-host: \(definition)\n")
        let own = ["HOME": scratch.path, "AWS_ENDPOINT_URL_STS": aws.endpoint].merging(environment) { $1 }
        let variables = ["-u", "AWS_ACCESS_KEY_ID", "-u", "AWS_EC2_METADATA_DISABLED"] + own.map { "\($0)=\($1)" }
        let program = [Testbed.binary("holdfast-agent"), "parameter", "set", "database-host"]
        return try TestSupport.Program(
            ["env"] + variables + program + words + ["--config", scratch.file("agent.yaml")]
        )
    }

    private func store(_ name: String = "db-host", more: String = "") -> String {
        "{parameter_store: {name: \(place)/\(name), region: us-east-1, endpoint: '\(aws.endpoint)'\(more)}}"
    }

    @Test(arguments: [
        "parameter set a b", "service restart a", "files promote a", "database promote a", "backup switch a",
    ])
    func anInspectionWithoutAConfigurationIsUnknown(command: String) throws {
        let words =
            command.split(separator: " ").map(String.init) + ["--inspect", "--config", scratch.file("absent.yaml")]
        #expect(try TestSupport.Program([Testbed.binary("holdfast-agent")] + words).status == 3)
    }

    @Test(arguments: ["", ", credentials_file: credentials"])
    func aParameterOfTheStoreGetsItsValue(credentials: String) throws {
        let definition = store(more: credentials)
        #expect(try run(definition, "10.1.0.6", "--inspect").status == 1)
        let change = try run(definition, "10.1.0.6")
        #expect(change.status == 0 && change.output.isEmpty, "\(change.output)")
        #expect(try run(definition, "10.1.0.6", "--inspect").status == 0)
    }

    /// With another key, its readers could not read it any more.
    @Test func aSecretKeepsItsKey() throws {
        let key = #""Name": "\#(place)/db-password", "Value": "x", "Type": "SecureString", "KeyId": "alias/printapp""#
        try aws.call("ssm", "put_parameter", "{\(key), \"Overwrite\": true}")
        let change = try run(store("db-password"), "y")
        #expect(change.status == 0, "\(change.output)")
        #expect(try run(store("db-password"), "y", "--inspect").status == 0)
        let filter = #"{"ParameterFilters": [{"Key": "Name", "Values": ["\#(place)/db-password"]}]}"#
        #expect(try aws.call("ssm", "describe_parameters", filter).contains("alias/printapp"))
    }

    /// Each way of the AWS command line by itself.
    enum Way: String, CaseIterable {
        case environment, home, role, process, identity, container, instance
    }

    private func environment(for way: Way) throws -> [String: String] {
        let keys = ["AWS_ACCESS_KEY_ID": aws.accessKey, "AWS_SECRET_ACCESS_KEY": aws.secretKey]
        func configure(_ text: String) throws { try scratch.write(".aws/config", text) }
        try FileManager.default.createDirectory(atPath: scratch.file(".aws"), withIntermediateDirectories: true)
        var environment = ["AWS_EC2_METADATA_DISABLED": "true"]
        switch way {
        case .environment: environment.merge(keys) { $1 }
        case .home: try scratch.write(".aws/credentials", scratch.text("credentials") ?? "")
        case .role:
            try scratch.write(".aws/credentials", scratch.text("credentials") ?? "")
            let source = "source_profile = default\nexternal_id = external-1"
            try configure("[profile lent]\nrole_arn = \(LocalAWS.role)\n\(source)\n")
            environment["AWS_PROFILE"] = "lent"
        case .process:
            let answer = #"{"Version": 1, "AccessKeyId": "\#(aws.accessKey)", "SecretAccessKey": "\#(aws.secretKey)"}"#
            try configure("[default]\ncredential_process = \(try scratch.script("lend", "echo '\(answer)'"))\n")
        case .identity:
            try scratch.write("token", "web-identity-1\n")
            environment["AWS_WEB_IDENTITY_TOKEN_FILE"] = scratch.file("token")
            environment["AWS_ROLE_ARN"] = LocalAWS.role
        case .container:
            environment["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "\(aws.endpoint)/container"
            environment["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = "container-1"
        case .instance: environment = ["AWS_EC2_METADATA_SERVICE_ENDPOINT": aws.endpoint]
        }
        return environment
    }

    @Test(arguments: Way.allCases)
    func agentFindsCredentialsAsTheCommandLineDoes(_ way: Way) throws {
        let change = try run(store(), ["10.1.0.7"], by: try environment(for: way))
        #expect(change.status == 0, "\(change.output)")
    }

    @Test func reasonWhyThereAreNoCredentialsIsOneLine() throws {
        try FileManager.default.createDirectory(atPath: scratch.file(".aws"), withIntermediateDirectories: true)
        let role = "role_arn = \(LocalAWS.role)\nsource_profile = default\n"
        let (command, config) = (try scratch.script("fail", "exit 3"), scratch.file(".aws/config"))
        try scratch.write(".aws/credentials", scratch.text("credentials") ?? "")
        try scratch.write(
            ".aws/config",
            "[profile lent]\n\(role)[profile fails]\ncredential_process = \(command)\n[profile me]\nsso_session = acme\n"
        )
        let refusals = [
            "lent": "does not grant the role \(LocalAWS.role): AccessDenied",
            "fails": "\(config):4: its credential_process ended with status 3",
            "me": "\(config):6: the profile me needs an interactive sign-in (sso_session)",
            "none": "there is no profile none in \(scratch.file(".aws/credentials")) or \(config)",
        ]
        for (profile, words) in refusals {
            let refusal = try run(
                store(),
                ["10.1.0.7"],
                by: ["AWS_PROFILE": profile, "AWS_EC2_METADATA_DISABLED": "true"]
            )
            #expect(refusal.status != 0 && refusal.output.contains(words), "\(refusal.output)")
            #expect(refusal.output.split(separator: "\n").count == 1, "\(refusal.output)")
        }
    }

    @Test func reasonWhyAParameterCannotChangeIsOneLine() throws {
        let refusals = [
            store("dbhost"): "there is no parameter \(place)/dbhost in us-east-1: create it once",
            store(more: ", credentials_file: credentials, profile: wrong"): "the credentials are refused",
            "{parameter_store: {name: /x}}": "parameters.database-host.parameter_store.region: write where it is",
            "{}": "parameters.database-host: write one of file or parameter_store",
        ]
        for (definition, words) in refusals {
            let refusal = try run(definition, "10.1.0.6")
            #expect(refusal.status != 0 && refusal.output.contains(words), "\(refusal.output)")
            #expect(refusal.output.split(separator: "\n").count == 1)
        }
    }
}
