import Domain
import InMemoryPorts
import Runbook
import Testing

@testable import Controller

/// The notifications that a runbook sends.
@Suite struct NotifyStepTests {
    private func notification(in kind: ExecutionHeader.Kind, of drill: DrillID? = nil, forCustomers: Bool = false) async
        -> Notification?
    {
        let action = Action(uses: "notify", with: ["channel": "ops", "text": "app runs in b"])
        let step = Step(id: "tell", action: action, timeout: .seconds(30))
        let header = ExecutionHeader(
            id: "app-1",
            application: "app",
            scenario: "region-failure",
            planVersion: 1,
            kind: kind,
            drill: drill,
            epoch: 2,
            source: "a",
            target: "b",
            incident: nil,
            runbook: [step]
        )
        let request = StepRequest(
            key: HookKey(execution: "app-1", step: "tell", attempt: 1),
            isCompensation: false,
            action: action,
            step: step,
            header: header
        )
        let bench = ControllerBench()
        let ports = ControllerPorts(
            time: bench.time,
            store: bench.store,
            gateway: bench.gateway,
            plans: NoPlans(),
            dns: InMemoryDNS([]),
            notifiers: bench.notifier,
            web: bench.web
        )
        var part = NamedInPlan(request, of: nil)
        part.channel = Channel(id: "ops", uses: "log")
        part.isForCustomers = forCustomers
        _ = await StepWork(ports: ports, part: part).perform(request)
        return bench.notifier.notifications.last
    }

    @Test func customersGetNoMessageOfAnyDrill() async {
        #expect(await notification(in: .drill, forCustomers: true) == nil)
        #expect(await notification(in: .manual, of: "yearly", forCustomers: true) == nil)
        #expect(await notification(in: .manual, forCustomers: true) != nil)
    }

    @Test func aDrillsMessageSaysThatItIsOne() async throws {
        let drill = try #require(await notification(in: .drill))
        #expect(drill.title == "Drill: app runs in b" && drill.drill)
        let move = try #require(await notification(in: .manual, of: "yearly"))
        #expect(move.title == drill.title && move.drill)
        let real = try #require(await notification(in: .automatic))
        #expect(real.title == "app runs in b" && !real.drill)
    }
}
