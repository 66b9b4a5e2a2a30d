import Domain
import Runbook
import Testing

@testable import Controller

/// Where `http.verify` connects with `pinned: true`.
@Suite struct VerificationStepTests {
    @Test(arguments: [
        (["192.0.2.2", "192.0.2.3"], ["192.0.2.2", "192.0.2.3"]),
        (["alias lb-2.example.net. Z1H1FL5HABSF5"], ["lb-2.example.net"]),
    ])
    func pinnedVerificationUsesTheTargetsDNSRecords(values: [String], places: [String]) {
        let action = Action(uses: "http.verify", with: ["url": "https://shop.example.com/health", "pinned": true])
        let step = Step(id: "verify", action: action, timeout: .seconds(30))
        let header = ExecutionHeader(
            id: "shop-1",
            application: "shop",
            scenario: "region-failure",
            planVersion: 1,
            kind: .manual,
            epoch: 2,
            source: "east",
            target: "west",
            incident: nil,
            runbook: [step]
        )
        let request = StepRequest(
            key: HookKey(execution: "shop-1", step: "verify", attempt: 1),
            isCompensation: false,
            action: action,
            step: step,
            header: header
        )
        let record = DNSRecordPlan(
            name: "shop.example.com",
            type: .a,
            ttl: .seconds(60),
            values: ["east": ["192.0.2.1"], "west": values]
        )
        var plan = Plan(application: "shop", regions: [])
        plan.dns = [DNSGroup(id: "public", uses: "route53", with: [:], records: [record])]
        #expect(NamedInPlan(request, of: plan).targetAddresses == places)
    }
}
