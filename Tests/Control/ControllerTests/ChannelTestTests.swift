import Domain
import OperatorAPI
import Ports
import TestSupport
import Testing

@testable import Controller

/// `holdfast notify test`.
struct ChannelTestTests {
    private static func plan(_ application: ApplicationID, _ channels: Channel...) -> JournalEvent {
        let regions = [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)]
        let plan = Plan(
            application: application,
            regions: regions,
            communications: Communications(channels: channels)
        )
        return .plan(.applied(version: 1, plan: plan, source: "", by: "ann", reason: "first"))
    }

    /// A follower whose cluster has these plans.
    private static func follower(_ plans: [JournalEvent]) async throws -> ControllerBench {
        let bench = ControllerBench(members: ["c1", "c2"])
        bench.memory.moveLeadership(to: "c2")
        let leader = try await bench.memory.register("c2", at: .somewhere).process
        let term = try #require(try await bench.memory.campaign(leader))
        _ = try await bench.memory.append(plans, at: bench.time.now.wall, by: leader, term: term)
        return bench
    }

    @Test func channelTestSendsAPageThatResolvesItself() async throws {
        let ops = Channel(id: "ops", uses: "slack")
        let bench = try await Self.follower([Self.plan("shop", ops), Self.plan("blog", ops)])
        try await bench.run {
            try await bench.wait(until: { await bench.controller.machine?.cluster.position == 2 }, "c1 does not follow")
            let answer = try await bench.ask(.testChannel("ops", application: nil))
            #expect(answer.outcome == .done, "\(answer.message)")
            let page = try #require(bench.notifier.notifications.first)
            #expect(bench.notifier.notifications.count == 1 && page.severity == .page && page.drill)
            try await bench.wait(until: { bench.notifier.notifications.count == 2 }, "it does not end")
            let end = try #require(bench.notifier.notifications.last)
            #expect(end.severity == .resolved && end.deduplicationKey == page.deduplicationKey)
            #expect(end.at > page.at)
        }
    }

    @Test func aTestTriesTheKeyForAcknowledgementsToo() async throws {
        let pager = Channel(id: "ops", uses: "pagerduty", with: ["token_file": "/token"])
        let bench = try await Self.follower([Self.plan("shop", pager)])
        try await bench.run {
            try await bench.wait(until: { await bench.controller.machine?.cluster.position == 1 }, "c1 does not follow")
            let answer = try await bench.ask(.testChannel("ops", application: nil))
            #expect(answer.outcome == .failed && answer.message.hasSuffix("the service refuses the key"))
            try await bench.wait(until: { bench.notifier.notifications.count == 2 }, "it does not end")
        }
    }

    @Test func aRefusalSaysWhichNameIsWrong() async throws {
        let bench = try await Self.follower([Self.plan("blog", Channel(id: "ops", uses: "log"))])
        try await bench.run {
            try await bench.wait(until: { await bench.controller.machine?.cluster.position == 1 }, "c1 does not follow")
            let answer = try await bench.ask(.testChannel("ops", application: "bolg"))
            #expect(answer.outcome == .usage)
            #expect(answer.unknownName == #"there is no application "bolg"; did you mean "blog"?"#)
        }
    }

    @Test func ambiguousChannelMustBeNamedExplicitly() async throws {
        let plans = [
            Self.plan("shop", Channel(id: "ops", uses: "slack")), Self.plan("blog", Channel(id: "ops", uses: "log")),
        ]
        let bench = try await Self.follower(plans)
        try await bench.run {
            try await bench.wait(until: { await bench.controller.machine?.cluster.position == 2 }, "c1 does not follow")
            for (command, message) in [
                (OperatorCommand.testChannel("osp", application: nil), #"did you mean "ops"?"#),
                (.testChannel("ops", application: nil), "--application"),
                (.testChannel("ops", application: "bolg"), "no applied plan"),
            ] {
                let answer = try await bench.ask(command)
                #expect(answer.outcome == .usage && answer.message.contains(message), "\(answer.message)")
            }
            #expect(bench.notifier.notifications.isEmpty)
        }
    }
}
