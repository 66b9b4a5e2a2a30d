import Domain
import Foundation
import OperatorAPI
import Ports
import Synchronization
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// `holdfast add-application` and `remove-application`. `deploy/dev/suite applications both lifecycle` has them on real hosts.
struct ApplicationsTests {
    private final class Testbed: Sendable {
        let scripts = Mutex<[String]>([])
        /// Those that were applied before any agent had the fence.
        let plans = Mutex<[String]>([])
        let refusesScenarios = Atomic(false)
        let hasFence = Atomic(false)

        func answer(_ command: OperatorCommand) -> OperatorAnswer {
            switch command {
            case .someAgents:
                let agents = ["10.1.0.5", "10.1.0.6", "10.2.0.5", "10.2.0.6"].map { id in
                    var agent = Samples.agents[0]
                    (agent.agent, agent.isConnected) = (AgentID(id), true)
                    let fence = FenceDescription(application: "wiki", kind: "nftables", bound: .seconds(1))
                    agent.fences = hasFence.load(ordering: .relaxed) ? [fence] : []
                    return agent
                }
                return OperatorAnswer(.done, "", body: .agents(agents))
            case .applyPlan(let source, _, _, let dryRun, _):
                if refusesScenarios.load(ordering: .relaxed), source.contains("scenarios:") {
                    return OperatorAnswer(.refused, "a check cannot run")
                }
                if !dryRun, !hasFence.load(ordering: .relaxed) { plans.withLock { $0.append(source) } }
                return OperatorAnswer(.done, "")
            case .showPlan:
                return OperatorAnswer(.done, "", body: .plan(PlanView(version: 1, source: "", plan: Samples.plan)))
            default: return OperatorAnswer(.done, "", body: .status(Samples.status([Samples.application()])))
            }
        }

        func run(_ script: String) -> HostAnswer {
            scripts.withLock { $0.append(script) }
            if script.contains("\nactivate reload\n") { hasFence.store(true, ordering: .relaxed) }
            return HostAnswer(hasSucceeded: true, lines: ["Welcome", "<<<", "fences:", "  shop: {ports: 5432}", ">>>"])
        }
    }

    private static let wiki =
        "add-application wiki --active us-east-1 --postgres 15/wiki --writes 5433 --files /srv/it's$HOME --job wiki "
        + "--take-over /opt/up --alerts https://example.com/0123456789abcdef0123456789abcdef"
    private let testbed = Testbed()
    private let bench: Bench

    init() async throws {
        let testbed = testbed
        bench = try Bench([FakeController { testbed.answer($0) }], hosts: { testbed.run($1) })
        #expect(await InitTests().set(bench, InitTests.regions + ["--postgres", "15/main"]).code == 0)
    }

    private func run(_ line: String) async -> Bench.Run {
        let place = ["--dir", bench.path("acme"), "--config", bench.path("acme/operator/config.yaml")]
        return await bench.run(line.split(separator: " ").map(String.init) + place + ["--reason", "test"])
    }

    private func files(_ folder: String = "") throws -> [String: String] {
        try InitTests().files(bench.path("acme/\(folder)"))
    }

    @Test func removalUndoesEvenARepeatedAdditionInTheBundles() async throws {
        let before = try [files("hosts"), files("hosts.d"), files("agents")]
        for _ in 1...2 {
            let added = await run(Self.wiki)
            #expect(added.code == 0, "\(added.error)")
        }
        #expect(try files("hosts").filter { $1.contains("wiki") }.count == 5)
        #expect(try Program("sh", "-n", bench.path("acme/hosts/10.2.0.5")).status == 0)
        let removed = await run("remove-application wiki")
        #expect(removed.code == 0, "\(removed.error)")
        #expect(try [files("hosts"), files("hosts.d"), files("agents")] == before)
    }

    @Test func addHostWarnsAgainstExemptingApplicationHosts() async throws {
        let added = await bench.run(["add-host", "us-west-2=10.2.0.7", "--dir", bench.path("acme")])
        #expect(added.output.contains("if they run the application, keep them out of standbys"), "\(added.output)")
    }

    @Test func aLaterHostGetsTheAddedApplication() async throws {
        #expect(await run(Self.wiki).code == 0)
        #expect(await bench.run(["add-host", "us-west-2=10.2.0.7", "--dir", bench.path("acme")]).code == 0)
        let bundle = try bench.model(of: "10.2.0.7")
        #expect(bundle.file("agent.yaml")?.contains("wiki: {dsn_file: wiki.database.dsn}") == true)
        #expect(bundle.file("wiki.database.dsn")?.hasPrefix("host=10.2.0.5 port=5433") == true)
    }

    @Test func aRefusedPlanDoesNotLeaveThePortClosed() async throws {
        testbed.refusesScenarios.store(true, ordering: .relaxed)
        let added = await run(Self.wiki)
        #expect(added.code == 3 && added.error.contains("writes go on"), "\(added.error)")
        try bench.write(try #require(testbed.plans.withLock { $0.first }), to: "minimal.yaml")
        #expect(await bench.run(["plan", "lint", bench.path("minimal.yaml")]).code == 0)
    }

    @Test(arguments: [
        (wiki + " --dry-run", "would get fences.wiki, databases.wiki, directories.wiki"),
        ("add-application wiki --active us-east-1", "belongs to the fence of shop"),
        ("add-application wiki --active us-east1", "--active: the cluster has no region"),
        ("add-application wiki --active us-east-1=10.2.0.5", "has no agent in us-east-1"),
        ("add-application wiki --active eu-west-1", "--standby is missing"),
        ("add-application wiki --active us-east-1 --standby eu-west-1 --writes 81", "10.3.0.5 is not connected"),
        ("add-application printapp --active us-east-1", "already has a plan"),
        ("add-application shop --active us-east-1", "continue with holdfast check"),
        ("remove-application wiki", "there is no application wiki"),
    ])
    func refusalsAndDryRunsChangeNothing(line: String, reason: String) async throws {
        let before = try files()
        let run = await run(line)
        #expect((run.output + run.error).contains(reason), "\(run.output)\(run.error)")
        #expect(try files() == before)
        #expect(
            testbed.scripts.withLock { !$0.contains { $0.contains("<<'end of") || $0.contains("\nset_up_server\n") } }
        )
    }
}

struct YAMLDocumentTests {
    @Test(arguments: [
        ("fences: {}\nid: a\n", "fences:\n  wiki: {ports: 1}\nid: a\n"),
        (
            "fences: # ours\n    shop:\n# old\n      ports:\n      - 2\n\n# next\nid: a\n",
            "fences: # ours\n    shop:\n# old\n      ports:\n      - 2\n    wiki: {ports: 1}\n\n# next\nid: a\n"
        ),
    ])
    func editsKeepCommentsAndIndentation(before: String, after: String) throws {
        var document = try YAMLDocument(before, at: "agent.yaml")
        try document.add(YAMLEntry("fences", "wiki", " {ports: 1}"))
        #expect(document.text == after)
        try document.remove("wiki", from: "fences")
        #expect(document.text == before)
    }

    @Test(arguments: ["fences: {shop: {ports: 2}, wiki: {ports: 1}}", "fences:\n  wiki: &a {ports: 1}\n  shop: *a"])
    func anEditThatWouldTakeAnotherFenceAlongIsRefused(text: String) throws {
        var document = try YAMLDocument(text, at: "agent.yaml")
        #expect(throws: CommandFailure.self) { try document.remove("wiki", from: "fences") }
    }
}
