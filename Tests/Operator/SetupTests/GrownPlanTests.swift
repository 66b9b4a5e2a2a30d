import Domain
import PlanFile
import Runbook
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// The plan and the options with which a single server gains a standby. The suite `operations` adds a real one.
struct GrownPlanTests {
    private static let plan = """
        # Ours.
        version: 1
        application: shop
        objectives: {rto: 1h, rpo: 15m}
        regions:
          home: {role: active}
        checks:
          backups: {uses: backup, with: {backup: main}}   # nightly
          web: {uses: http, with: {url: "http://10.1.0.5:8080/health"}, critical: true}
        scenarios:
          restore:
            runbook:
              - {id: restore, uses: backup.restore, with: {region: home, backup: main}}
              - {id: stop, uses: hook, with: {hook: stop}, needs: restore}
              - {id: switch, uses: backup.switch, with: {region: home, backup: main}, needs: stop}
        fencing: none

        """
    private static let agent = """
        backups:
          main: {restore: {replaces: pg}, restic: {repository: "sftp:a:/b", password_file: /root/password}}
          files: {files: {path: /srv/uploads}}
        databases:
          pg: {server: {data: /var/lib/postgresql/16/shop}}
        hooks:
          stop: {command: [systemctl, stop, shop.service]}
        """

    private func outline(of text: String) async throws -> ApplicationOutline {
        let bench = try Bench(hosts: { _, script in
            let lines =
                script.contains("{\nshow_file")
                ? ["600 root:root", "eA=="]
                : script.contains("{\ndescribe_server") ? ["16 shop 5433"] : Self.agent.fields(separatedBy: "\n")
            return HostAnswer(hasSucceeded: true, lines: ["<<<"] + lines + [">>>"])
        })
        let environment = bench.commandEnvironment(FakeTime(), FakeTerminal())
        let remote = RemoteHosts(environment)
        let plan = try #require(PlanFile.read(text: text, fileName: "shop.yaml").plan)
        let inherited = try await InheritedSettings(
            plan,
            text,
            of: HostModel(host: "10.1.0.5", cluster: "acme"),
            remote
        )
        let placement = Placement(
            active: try RegionHosts("home=10.1.0.5,10.1.0.6"),
            standby: try RegionHosts("west=10.2.0.5,10.2.0.6"),
            witness: try RegionHosts("third=10.3.0.5,10.3.0.6"),
            fencing: .lease,
            hasSingleController: false
        )
        var outline = try await inherited.completing(ApplicationOptions.parse([]), on: "10.1.0.5", remote)
            .outline(of: "shop", prefix: "", placement, nil, Interview(environment: environment, isAsking: false))
        outline.inherited = inherited
        outline.postgres?.knownAs = inherited.database
        return outline
    }

    @Test func aFailoverBringsAlongAllThatARestoreWould() async throws {
        let outline = try await outline(of: Self.plan)
        #expect(outline.directories.map(\.path) == ["/srv/uploads"] && outline.jobs == ["shop.service"])
        #expect(outline.writePorts == [5433] && outline.postgres?.version == 16 && outline.page?.path == "/health")
        let standby = HostSettings(outline, in: outline.standby, on: outline.standby.first)
        var document = try YAMLDocument("", at: "agent.yaml")
        try standby.add(to: &document)
        #expect(
            document.tree["backups"]?["main"]?["restore"]?["replaces"]?.text == document.entries("databases")[0].key
        )
        #expect(
            standby.files.contains(
                HostFile("/root/password", copying: .init("x".utf8), mode: "600", owner: "root:root")
            )
        )
    }

    @Test func theRestoreWorksInEitherRegionAndCommentsStay() async throws {
        let text = try FirstPlan(try await outline(of: Self.plan)).text
        let plan = try #require(PlanFile.read(text: text, fileName: "shop.yaml").plan)
        #expect(text.contains("# Ours.") && text.contains("# nightly") && plan.fencing == .lease)
        #expect(
            plan.scenario("restore")?.runbook.map { $0.action.with["region"]?.scalarText ?? "" }
                == ["{{source}}", "{{source}}", "{{source}}", "west", "home"]
        )
        #expect(plan.scenarios.map { plan.objectives(of: $0).rpo?.text } == ["15m", "2m", "2m"])
    }

    @Test func aCheckOfOneServerIsRefused() async throws {
        let outline = try await outline(
            of: Self.plan.replacing("  web:", with: "  admin:").replacing(
                "checks:\n",
                with: "checks:\n  web: {uses: http, with: {url: \"http://a/\"}}\n"
            )
        )
        #expect(throws: CommandFailure.self) { try FirstPlan(outline) }
    }
}
