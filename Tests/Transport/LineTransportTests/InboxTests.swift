import Ports
import Synchronization
import Testing

@testable import LineTransport

/// When the reader gets the events that several event loops put into an inbox.
struct InboxTests {
    private let inbox = Inbox<Int>(capacity: 3, capacityPerSource: 2)
    private let one = Loop()
    private let other = Loop()

    private func push(_ event: Int, from loop: Loop) -> Bool { inbox.push(event, from: ConnectionID(1), for: loop) }

    @Test func eventsThatComeTogetherAreReadTogetherAndInTheirOrder() async {
        _ = push(1, from: one)
        _ = push(2, from: other)
        other.passTime()
        #expect(await inbox.next() == [1, 2])
    }

    /// It may be in the middle of a hundred handshakes.
    @Test func aBusyLoopHoldsUpNoEventsOfOthers() async {
        _ = push(1, from: one)
        _ = push(2, from: other)
        other.passTime()
        #expect(await inbox.next() == [1, 2])
        _ = push(3, from: other)
        other.passTime()
        #expect(await inbox.next() == [3])
        one.passTime()
    }

    @Test func drainingAFullInboxResumesItsSources() async {
        #expect(push(1, from: one))
        #expect(!push(2, from: one))
        one.passTime()
        #expect(one.resumptions == 0)
        #expect(await inbox.next() == [1, 2])
        #expect(one.resumptions == 1)
    }

    @Test func theEndComesAfterAllEvents() async {
        _ = push(1, from: one)
        inbox.finish()
        #expect(!push(2, from: one))
        #expect(await inbox.next() == [1])
        #expect(await inbox.next() == nil)
    }
}

/// An event loop whose time passes when a test says so.
private final class Loop: ReadResuming {
    private let state = Mutex((waiting: [@Sendable () -> Void](), resumptions: 0))

    var resumptions: Int { state.withLock { $0.resumptions } }

    func soon(_ deliver: @escaping @Sendable () -> Void) { state.withLock { $0.waiting.append(deliver) } }
    func resumeReading() { state.withLock { $0.resumptions += 1 } }

    func passTime() {
        let due = state.withLock { state in
            defer { state.waiting = [] }
            return state.waiting
        }
        for deliver in due { deliver() }
    }
}
