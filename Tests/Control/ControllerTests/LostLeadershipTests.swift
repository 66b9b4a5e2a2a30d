import Domain
import OperatorAPI
import Ports
import TestSupport
import Testing

@testable import Controller

/// Rule S4: what is not in the journal was not done, and is not confirmed to any operator.
@Suite struct LostLeadershipTests {
    private static let freeze = OperatorCommand.freeze(application: nil, reason: "storm", duration: nil)

    @Test func aRequestToALeaderThatCannotGiveItsLeadershipUpIsNotConfirmed() async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            bench.memory.fail(next: .append, with: .unavailable)
            for _ in 0..<1000 { bench.memory.fail(next: .resign, with: .unavailable) }
            let records = bench.memory.journal.count
            #expect(try await bench.ask(Self.freeze).outcome == .noQuorumOrLeader, "its commit fails")
            let second = try await bench.ask(Self.freeze)
            #expect(second.outcome == .noQuorumOrLeader, "\(second.message)")
            #expect(bench.memory.journal.count == records)
        }
    }

    /// The machine still takes itself for the leader then.
    @Test func adoptionRequestIsAnsweredWhileTheLeaderResigns() async throws {
        let bench = ControllerBench()
        let before = try await bench.memory.register("c1", at: .somewhere).process
        let term = try #require(try await bench.memory.campaign(before))
        _ = try await bench.memory.append(Self.plan, at: bench.time.now.wall, by: before, term: term)
        try await bench.run {
            try await bench.waitUntilItLeads()
            bench.memory.fail(next: .append, with: .unavailable)
            for _ in 0..<20 { bench.memory.fail(next: .resign, with: .unavailable) }
            _ = try await bench.ask(Self.freeze)
            let adoption = OperatorCommand.adoptDNS(
                application: "shop",
                group: "public",
                override: nil,
                reason: "first"
            )
            let answer = try await bench.ask(adoption)
            #expect(answer.outcome == .noQuorumOrLeader, "\(answer.message)")
        }
    }

    private static var plan: [JournalEvent] {
        let regions = [PlannedRegion(id: "a", role: .active), PlannedRegion(id: "b", role: .standby)]
        let group = DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])
        let plan = Plan(application: "shop", regions: regions, dns: [group])
        return [
            .plan(.applied(version: 1, plan: plan, source: "", by: "ann", reason: "first")),
            .failover(.epochCreated(application: "shop", epoch: 1, region: "a")),
            .failover(.epochActivated(application: "shop", epoch: 1)),
        ]
    }

    @Test func aJournalThatCannotBeReadNowIsNoFailureOfTheQuestion() async throws {
        let bench = ControllerBench()
        try await bench.run {
            try await bench.waitUntilItLeads()
            bench.memory.fail(next: .records, with: .unavailable)
            #expect(try await bench.ask(.journal(after: 0, limit: 10)).outcome == .noQuorumOrLeader)
            #expect(try await bench.ask(.journal(after: 0, limit: 10)).outcome == .done)
        }
    }
}
