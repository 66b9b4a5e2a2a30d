import Domain
import Logging
import NIOPosix
import Ports
import Testing

@testable import LineTransport
@testable import TransportFixtures

/// Which connection stands for an agent.
struct GatewayHubTests {
    private let hub = GatewayHub(AgentServer.Configuration(cluster: "test", host: "127.0.0.1"))
    private let loop = ConnectionLoop(eventLoop: MultiThreadedEventLoopGroup.singleton.next(), logger: .quiet)

    private func peer(_ connection: ConnectionID) -> AgentPeer {
        AgentPeer(agent: "east-1", region: "us-east-1", connection: connection, loop: loop)
    }

    private func report(_ number: UInt64) -> AgentMessage {
        .report(AgentReport(process: 1, number: ReportNumber(number)))
    }

    @Test func aReplacedConnectionSaysNothingMoreAndItsEndIsAnnouncedOnce() async throws {
        try hub.enter(peer(1))
        try hub.enter(peer(2))
        guard case .replaced = hub.deliver(report(1), from: peer(1), at: .boot) else {
            Issue.record("a replaced connection was heard")
            return
        }
        hub.leave(peer(1), reason: "closed")
        #expect(hub.peer("east-1")?.connection == 2)
        hub.leave(peer(2), reason: "closed")
        #expect(hub.peer("east-1") == nil)
        let identity = peer(1).identity
        let expected: [GatewayEvent] = [
            .connected(1, identity),
            .disconnected(1, identity, reason: "replaced by a newer connection of the same agent"),
            .connected(2, identity),
            .disconnected(2, identity, reason: "closed"),
        ]
        #expect(await hub.nextEvents() == expected)
    }

    @Test func reportNumbersAreKeptForEachProcess() throws {
        try hub.enter(peer(1))
        func isTaken(_ process: ProcessNumber, _ number: ReportNumber) -> Bool {
            let message = AgentMessage.report(AgentReport(process: process, number: number))
            guard case .delivered = hub.deliver(message, from: peer(1), at: .boot) else { return false }
            return true
        }
        let taken = [isTaken(1, 5), isTaken(2, 1), isTaken(1, 5), isTaken(1, 6), isTaken(2, 1), isTaken(2, 2)]
        #expect(taken == [true, true, false, true, false, true])
    }

    @Test(arguments: [0, HookValues.maxOutputBytes])
    func hookResultsOfAMassFailoverDoNotStopReports(outputBytes: Int) async throws {
        try hub.enter(peer(1))
        let status = HookStatus(
            key: HookKey(execution: "e", step: "s", attempt: 1),
            state: .succeeded(outputs: ["text": String(repeating: "x", count: outputBytes)])
        )
        func pausesReading() -> Bool {
            guard case .delivered(true, _) = hub.deliver(.hookStatus(status), from: peer(1), at: .boot) else {
                return true
            }
            return false
        }
        let queued = try #require((1...5000).first { _ in pausesReading() }, "the queue is unbounded")
        #expect(queued > 256 && (queued - 1) * outputBytes < 16 << 20)
        #expect(await hub.nextEvents()?.count == 1 + queued)
        #expect(!pausesReading())
    }

    @Test func readerGetsPendingEventsAndThenTheEnd() async throws {
        try hub.enter(peer(1))
        hub.inbox.finish()
        #expect(await hub.nextEvents()?.count == 1)
        #expect(await hub.nextEvents() == nil)
    }
}
