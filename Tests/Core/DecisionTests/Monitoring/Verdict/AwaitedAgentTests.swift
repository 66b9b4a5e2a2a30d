import Domain
import Testing

@testable import Decision
@testable import LeaseFixtures

/// Which agents can take requests, and which may be about to reconnect.
struct AwaitedAgentTests {
    private static let gracePeriod = Duration.seconds(3)
    private static let hello = AgentHello(process: 1, version: "test", hooks: ["restart"], fences: [])

    private func agent(helloAt second: Int?, isConnected: Bool = true) -> AgentView {
        var agent = AgentView(id: "web-1", region: "west", waitingSince: .at(10))
        agent.isConnected = isConnected
        if let second { agent.take(Self.hello, at: .at(Double(second))) }
        return agent
    }

    private func awaited(_ agent: AgentView, at second: Double) -> Instant? {
        agent.awaitedUntil(Self.gracePeriod, at: .at(second))
    }

    @Test func newlyConnectedAgentCanTakeRequests() {
        #expect(awaited(agent(helloAt: 100), at: 100) == nil)
        #expect(awaited(agent(helloAt: nil), at: 11) == .at(13), "it has not said what it can do")
    }

    /// The connection of a host that has lost its power lasts longer than the host.
    @Test func silentAgentCountsAsLostEvenWhileConnected() {
        #expect(awaited(agent(helloAt: 100), at: 103) == .at(103))
    }

    @Test func disconnectedAgentIsAwaitedUntilTheSilenceTimeout() {
        var agent = agent(helloAt: 100, isConnected: false)
        #expect(awaited(agent, at: 101) == .at(103))
        agent.blindUntil = .at(105)
        #expect(awaited(agent, at: 101) == .at(108))
    }
}
