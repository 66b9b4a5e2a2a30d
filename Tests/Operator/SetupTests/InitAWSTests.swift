import Domain
import Foundation
import TestSupport
import Testing

@testable import OperatorFixtures

/// `holdfast init --aws` and `holdfast render-stack`. deploy/dev/suite stacks deploys what they generate.
struct InitAWSTests {
    static let regions = "us-east-1: {role: active}, us-west-2: {role: standby}, eu-west-1: {role: witness}"
    static let plan = """
        version: 1
        application: shop
        objectives: {rto: 1h}
        regions: {\(regions)}
        checks:
          web: {uses: http, with: {url: "https://shop.example.com"}, critical: true, from: [local, vantage]}
          alarm: {uses: cloudwatch.alarm, with: {alarm: shop}}
        scenarios:
          bad-release:
            runbook:
              - {id: undo, uses: service.rollback, with: {region: "{{source}}", service: api}}

        """
    static let agent = """
        controllers: [old.example.com]
        fences: {shop: {kind: postgres, dsn_file: /etc/holdfast/main.dsn}}
        services: {api: {lambda: {function: shop-api, alias: live, region: us-east-1}}}

        """

    let bench: Bench

    init() throws { bench = try Bench() }

    func write(_ text: String, to name: String) throws {
        try text.write(toFile: bench.path(name), atomically: true, encoding: .utf8)
    }

    func read(_ name: String) throws -> String { try String(contentsOfFile: bench.path(name), encoding: .utf8) }

    func run(_ command: String) async -> Bench.Run {
        await bench.run(command.split(separator: " ").map(String.init) + ["--dir", bench.path("acme")])
    }

    func initialise(_ options: String, plan: String = plan) async throws -> Bench.Run {
        try write(plan, to: "shop.yaml")
        try write(Self.agent, to: "agent.yaml")
        let agents = ["us-east-1", "us-west-2"].map { "--agent \($0)=\(bench.path("agent.yaml"))" }
        return await run(
            "init acme --from \(bench.path("shop.yaml")) \(agents.joined(separator: " ")) --aws \(options)"
        )
    }

    @Test(arguments: [
        ("automatic", 125), ("monitored", 63),
        ("automatic --network us-east-1=10.1.0.0/27,vpc-01234567,nat-01234567", 118),
    ])
    func costFollowsTheHostsAndNamesItsDate(options: String, dollars: Int) async throws {
        let run = try await initialise(options)
        #expect(run.output.contains("about $\(dollars) a month"), "\(run.output)\(run.error)")
        #expect(run.output.contains("prices of 2026-07-20") && !run.output.contains("ssh "))
    }

    @Test(arguments: [
        ("automatic --network us-east-1=10.1.0.0/24", "is not a /27"),
        ("automatic --network us-east-1=10.1.0.250/27", "is not a /27"),
        ("automatic --network us-east-1=10.251.0.0/27", "eu-west-1 already has"),
        ("automatic --network us-east-1=vpc-01234567", "add an unused /27"),
        ("automatic --network us-east-1=sg-01234567", "add its vpc-ID"),
        ("automatic --network us-east-1=subnet-01234567", "unexpected"),
        ("automatic --network us-east1=10.1.0.0/27", "us-east-1"),
        ("automatic --active 10.1.0.5", "remove --active"),
        ("monitored --controller us-west-2", "must survive the loss"),
        ("monitored --controller eu-west-2", "at most three regions"),
    ])
    func mistakesAreRefusedAndNothingIsWritten(options: String, reason: String) async throws {
        let run = try await initialise(options)
        #expect(run.code == 2 && run.error.contains(reason), "\(run.error)")
        #expect(!FileManager.default.fileExists(atPath: bench.path("acme")))
    }

    @Test func regionWithAnotherNameMustBeLocated() async throws {
        let plan = Self.plan.replacing("eu-west-1", with: "dublin")
        #expect(try await initialise("automatic", plan: plan).error.contains("dublin is not an AWS region"))
        #expect(try await initialise("automatic --network dublin=eu-west-1", plan: plan).code == 0)
        #expect(try read("acme/aws/template.yaml").contains("\n    eu-west-1:\n"))
    }

    @Test func rolesAndBundlesFollowTheAgentFiles() async throws {
        _ = try await initialise("automatic")
        #expect(await run("render-stack").error.contains("files/us-west-2 lacks main.dsn"))
        for region in ["us-east-1", "us-west-2"] {
            try write("password=hunter2", to: "acme/files/\(region)/main.dsn")
            let file = "acme/agents/\(region).yaml"
            try write(try read(file).replacing("shop-api", with: "renamed"), to: file)
        }
        #expect(await run("render-stack").code == 0)
        let (template, bundle) = (try read("acme/aws/template.yaml"), try read("acme/hosts/10.252.0.21"))
        #expect(template.contains("function:renamed") && bundle.contains("renamed"))
        // Region 1 is the witness.
        for text in ["shop-api", "hunter2", "PRIVATE KEY", "Region1Agent"] { #expect(!template.contains(text)) }
        #expect(!bundle.contains("old.example.com"))
    }

    @Test func largePoliciesAreSplitForIAM() async throws {
        let group = String(repeating: "g", count: 200)
        let checks = (1...25).map {
            "  l\($0): {uses: cloudwatch.logs, with: {group: \(group)\($0), pattern: E, above: 1}}\n"
        }
        _ = try await initialise(
            "automatic",
            plan: Self.plan.replacing("checks:\n", with: "checks:\n" + checks.joined())
        )
        #expect(try read("acme/aws/template.yaml").contains("Region2AgentPolicy2:"))
    }

    @Test(arguments: ["add-host us-east-1=10.1.0.9", "add-controllers a=h1 b=h2 --reason test"])
    func commandsThatNeedSSHAreRefused(command: String) async throws {
        _ = try await initialise("monitored")
        #expect(await run(command).error.contains("CloudFormation manages the hosts"))
    }
}
