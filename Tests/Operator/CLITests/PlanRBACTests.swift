import Foundation
import TestSupport
import Testing

@testable import OperatorFixtures

struct PlanRBACTests {
    private static let plan = """
        version: 1
        application: shop
        regions:
          east: {role: active, endpoints: {web: "https://east.example.com"}}
          west: {role: standby, endpoints: {web: "https://west.example.com"}}
        checks:
          web: {uses: http, with: {url: "{{region.endpoints.web}}"}, critical: true, from: [local, vantage]}
          db: {uses: postgres, with: {database: watched}, critical: true}
          pods: {uses: kubernetes, with: {service: watched}}
        scenarios:
          failover:
            failover: true
            runbook:
              - {id: promote, uses: postgres.promote, with: {region: "{{target}}", database: main}}
              - id: scale
                uses: service.scale
                with: {region: "{{target}}", service: web, at_least: 2}
                needs: promote
                compensate: {uses: service.run, with: {region: east, service: tidy}}
        communications: {channels: {log: {uses: log}}}
        """
    private static let agent = """
        databases:
          main: {dsn_file: x, cnpg: {namespace: "no", cluster: shop-west}}
          watched: {dsn_file: x, cnpg: {namespace: "no", cluster: watched}}
        services:
          web: {kubernetes: {namespace: shop, deployment: web, autoscaler: web}}
          tidy: {kubernetes: {namespace: shop, cronjob: tidy}}
          watched: {kubernetes: {namespace: shop, statefulset: watched}}
          unused: {kubernetes: {namespace: other, deployment: unused}}
        """

    private func run(_ agent: String, _ options: [String] = []) async throws -> (output: String, error: String) {
        let bench = try Bench()
        try bench.write(Self.plan, to: "shop.yaml")
        try bench.write(agent, to: "west.yaml")
        let run = await bench.run(
            ["plan", "rbac", bench.path("shop.yaml"), "--agent", bench.path("west.yaml")] + options
        )
        return (run.output, run.error)
    }

    @Test func rolesCoverOnlyWhatThePlanUses() async throws {
        let printed = try await run(Self.agent)
        #expect(printed.error == "")
        try golden.check(printed.output, against: "plan-rbac.txt")
    }

    @Test func aRegionOfACommandsFileOverridesItsDefaults() async throws {
        let own = "\nregions: {west: {services: {web: {kubernetes: {namespace: shop, deployment: western}}}}}"
        let text = try await run(Self.agent + own, ["--region", "west", "--output", "json"]).output
        let list = try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
        #expect((list?["items"] as? [Any])?.count == 4)
        #expect(text.contains("\"western\"") && text.contains("\"watched\"") && !text.contains("\"web\""))
        #expect(!text.contains("jobs"), "that step runs only in east")
    }

    @Test(
        arguments: [
            ("services: {web: {kubernetes: {namespace: shop}}}", [], "write one of deployment"),
            (
                "databases: {main: {dsn_file: x, cnpg: {namespace: a, cluster: ''}}}", [],
                "cnpg.cluster: write only its name"
            ),
            ("regions: {west: {}}", [], "--region"), (agent, ["--region", "wets"], "no region wets"),
            (agent, ["--service-account", "agent"], "NAMESPACE:NAME"),
            (agent, ["--agent", "east.yaml"], "one cluster"),
        ] as [(String, [String], String)]
    )
    func badInputPrintsNothingThatCouldBeApplied(agent: String, options: [String], problem: String) async throws {
        let printed = try await run(agent, options)
        #expect(printed.output == "" && printed.error.contains(problem), "\(printed)")
    }
}
