import NIOEmbedded
import Testing

@testable import LineTransport

/// Which sockets wait for a TLS handshake, and which are evicted.
struct HandshakeQueueTests {
    private func room(waiting: Int, admitted: Int) -> HandshakeQueue {
        var configuration = AgentServer.Configuration(cluster: "test", host: "127.0.0.1")
        configuration.maxHandshakes = waiting
        configuration.maxConnections = admitted
        return HandshakeQueue(configuration)
    }

    @Test func longestWaitingSocketIsClosed() {
        let available = room(waiting: 2, admitted: 1)
        let channels = (0..<4).map { _ in EmbeddedChannel() }
        #expect(available.enter(7, channels[0]) == nil)
        #expect(available.enter(8, channels[1]) == nil)
        #expect(available.enter(9, channels[2]) === channels[0])
        #expect(available.enter(10, channels[3]) === channels[1])
    }

    @Test func socketThatLeavesOrIsAdmittedNoLongerWaits() {
        let available = room(waiting: 2, admitted: 1)
        let channels = (0..<4).map { _ in EmbeddedChannel() }
        _ = available.enter(1, channels[0])
        _ = available.enter(2, channels[1])
        available.leave(1)
        #expect(available.enter(3, channels[2]) == nil)
        #expect(available.admit(2))
        #expect(available.enter(4, channels[3]) == nil)
    }

    @Test func admittedConnectionsCountUntilTheyClose() {
        let available = room(waiting: 3, admitted: 1)
        #expect(available.admit(1))
        #expect(!available.admit(2))
        available.leave(2)
        #expect(!available.admit(3))
        available.leave(1)
        #expect(available.admit(3))
    }
}
