import Foundation
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures

/// Whom a plan notifies and which AWS permissions it needs, without a controller.
struct NotifyPreviewAndIAMTests {
    private static let plan = "\(PlanTests.examples)/print-on-demand.yaml"

    @Test func operatorsSeeWhoWouldBeNotifiedOfWhat() async throws {
        let run = await (try Bench()).run(["notify", "preview", Self.plan])
        #expect(run.code == 0, "\(run.error)")
        try golden.check(run.output, against: "notify-preview.txt")
    }

    @Test func eachProgramGetsOnlyTheRightsThatThePlanNeeds() async throws {
        let agent = "\(PlanTests.examples)/print-on-demand/us-west-2.yaml"
        let run = await (try Bench()).run(["plan", "iam", Self.plan, "--agent", agent])
        #expect(run.code == 0, "\(run.error)")
        try golden.check(run.output.replacing("\(PlanTests.examples)/", with: ""), against: "plan-iam.txt")
    }

    @Test(arguments: [("cn-north-1", "aws-cn"), ("us-gov-west-1", "aws-us-gov"), ("eu-west-1", "aws")])
    func rightsNameResourcesAsTheirPartitionDoes(region: String, partition: String) async throws {
        let bench = try Bench()
        let agent = try String(contentsOfFile: "\(PlanTests.examples)/print-on-demand/us-west-2.yaml", encoding: .utf8)
        let own = agent.replacing(/us-(east-1|west-2)/, with: region).replacing(
            "instance: printapp",
            with: "instance: PrintApp"
        )
        try bench.write(own, to: "agent.yaml")
        let run = await bench.run(["plan", "iam", Self.plan, "--agent", bench.path("agent.yaml")])
        let rights = try #require(run.output.split(separator: "agent.yaml needs").last, "\(run.error)")
        #expect(Set(rights.matches(of: /arn:([a-z-]+):/).map(\.1)) == [Substring(partition)])
        #expect(rights.contains(":db:printapp") && rights.contains("-west/assets.manifest"), "\(rights)")
    }

    @Test(arguments: [
        ("services: [a]", "agent.yaml is no agent.yaml: holdfast-agent --check"),
        ("controllers: []\nservice: {api: {}}", #"agent.yaml:2: unknown key "service"; did you mean "services"?"#),
        (
            "version: 1\napplication: shop",
            "agent.yaml:2: this is a plan; write the agent.yaml of an agent after --agent"
        ),
    ])
    func anInvalidAgentFileIsNamed(text: String, problem: String) async throws {
        let bench = try Bench()
        try bench.write(text, to: "agent.yaml")
        let run = await bench.run(["plan", "iam", Self.plan, "--agent", bench.path("agent.yaml")])
        #expect(run.code == 1 && run.error.contains(problem), "\(run)")
    }

    @Test func whatAnAgentsFileLacksIsNamedWithItsPlaceInThePlan() async throws {
        let bench = try Bench()
        let folder = "\(PlanTests.examples)/print-on-demand"
        let east = try String(contentsOfFile: "\(folder)/us-east-1.yaml", encoding: .utf8)
        try bench.write(east.replacing("  assets:", with: "  asets:"), to: "east.yaml")
        let files = ["--agent", bench.path("east.yaml"), "--agent", "\(folder)/us-west-2.yaml"]
        let run = await bench.run(["plan", "iam", Self.plan] + files)
        let lines = run.error.split(separator: "\n")
        #expect(run.code == 0 && lines.count == 1, "\(run.error)")
        #expect(lines.first?.hasPrefix("warning: \(Self.plan):34:") == true, "\(run.error)")
        let message = #"east.yaml has no service assets, and gets no permissions for it; did you mean "asets"?"#
        #expect(run.error.contains(message), "\(run.error)")
    }
}
