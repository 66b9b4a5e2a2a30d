import Logging
import NIOCore
import Testing

@testable import LineTransport
@testable import TransportFixtures

struct RejectedConnectionsTests {
    private let lines = LogLines()
    private let start = NIODeadline.now()

    @Test func sameRefusalIsLoggedAgainOnlyAfterAWhile() {
        let log = RejectedConnections(lines.logger)
        for second in 0..<600 { log.note(address: "192.0.2.1", reason: "a", at: start + .seconds(Int64(second))) }
        #expect(lines.allReasons == ["a"])
        log.note(address: "192.0.2.1", reason: "a", at: start + .seconds(600))
        #expect(lines.allReasons == ["a", "a"])
    }

    @Test func newAddressPeerOrReasonIsLoggedAtOnce() {
        let log = RejectedConnections(lines.logger)
        log.note(address: "192.0.2.1", reason: "a", at: start)
        log.note(address: "192.0.2.2", reason: "a", at: start)
        log.note(address: "192.0.2.2", peer: "spiffe://x", reason: "a", at: start)
        log.note(address: "192.0.2.1", reason: "b", at: start)
        #expect(lines.allReasons == ["a", "a", "a", "b"])
    }

    @Test func rememberedRefusalsAreBounded() {
        let log = RejectedConnections(lines.logger)
        for number in 0..<3000 { log.note(address: "\(number)", reason: "a", at: start) }
        #expect(lines.allReasons.count == 1024)
        log.note(address: "new", reason: "b", at: start + .minutes(10))
        #expect(lines.allReasons.last == "b")
    }
}
