import Decision
import Domain
import InMemoryPorts
import Ports
import Synchronization
import Testing

@testable import Controller

/// Safety contract, 3.4: when steered records are rewritten, and when plain ones replace them.
@Suite struct SteeredDNSWorkTests {
    /// Records that lead to `a` until `followsAfter`, and time that passes as soon as a task waits for it.
    private final class Steering: DNSSteering, TimeSource {
        let elapsed = Mutex(Duration.zero)
        private let changes = Mutex<[String]>([])
        private let followsAfter: Duration
        private let isAPIDown: Bool

        init(followsAfter: Duration = .seconds(9999), isAPIDown: Bool = false) {
            (self.followsAfter, self.isAPIDown) = (followsAfter, isAPIDown)
        }

        var calls: [String] { changes.withLock { $0.unique } }
        private var age: Duration { elapsed.withLock { $0 } }
        var now: Moment { Moment(instant: Instant(sinceBoot: age), wall: Timestamp(milliseconds: 0)) }
        func sleep(until end: Instant) async throws { elapsed.withLock { $0 = end - .boot } }

        func adopt(under token: DNSToken, override: DNSFingerprint?) { changes.withLock { $0.append("adopt") } }
        func prefer(under token: DNSToken) { changes.withLock { $0.append("prefer") } }
        func fallBack(under token: DNSToken, _ authority: DNSAuthority) {
            changes.withLock { $0.append("plain at \(age.components.seconds)") }
        }

        func refresh(under token: DNSToken) -> Bool {
            defer { changes.withLock { $0.append("refresh") } }
            return !calls.contains("refresh")
        }

        func state(under token: DNSToken) throws(PortError) -> DNSSteeringState {
            if isAPIDown { throw PortError(.unavailable, "down") }
            return .due
        }

        func route(under token: DNSToken) -> DNSRoute {
            DNSRoute(
                region: age < followsAfter ? "a" : "b",
                isPlain: false,
                misroutedFor: age < followsAfter ? age : .zero
            )
        }

        var work: SteeredDNSWork {
            let group = DNSGroup(id: "public", uses: "route53", with: [:], records: [])
            let task = DNSTask(
                application: "app",
                group: group,
                token: DNSToken(application: "app", epoch: 2, region: "b")
            )
            return SteeredDNSWork(steering: self, plain: DNSWork(InMemoryDNS([]), task), task: task)
        }

        func follow(for timeout: Int = 300, budget: Int = 300, isCurrent: Bool = true) async -> SteeredDNSWork.Outcome {
            await work.follow(until: now.instant + .seconds(timeout), budget: .seconds(budget), by: self) { _ in
                isCurrent
            }
        }
    }

    @Test func aMoveMakesItsTargetThePrimary() async {
        let steering = Steering(followsAfter: .seconds(170))
        #expect(await steering.follow() == .followed(summary: "DNS answers for b"))
        #expect(steering.calls == ["prefer"])
    }

    @Test func aMoveSucceedsWhileTheAPIIsDown() async {
        let outcome = await Steering(followsAfter: .seconds(280), isAPIDown: true).follow()
        #expect(outcome == .followed(summary: "DNS answers for b; the records were not changed: down"))
    }

    @Test(arguments: [(60, 36), (240, 165), (300, 180), (3600, 180)])
    func aMoveFallsBackBeforeItsTimeout(timeout: Int, fallback: Int) async {
        let steering = Steering()
        #expect(await steering.follow(for: timeout, budget: timeout) == .plain)
        #expect(steering.calls == ["prefer", "plain at \(fallback)"])
    }

    @Test func theWaitBeforeAFallbackSpansAttempts() async {
        let steering = Steering()
        #expect(await steering.follow(for: 100) == .timedOut(reason: "DNS still answers for a"))
        #expect(await steering.follow(for: 100) == .plain)
        #expect(steering.calls == ["prefer", "plain at 180"])
    }

    @Test func nothingIsWrittenForAnUnconfirmedEpoch() async throws {
        let steering = Steering()
        #expect(await steering.follow(isCurrent: false) != .plain)
        _ = try await steering.work.repair { _ in false }
        #expect(steering.calls.isEmpty)
    }

    @Test func betweenMovesOnlyLastingMisroutingFallsBack() async throws {
        let steering = Steering()
        steering.elapsed.withLock { $0 = .seconds(239) }
        #expect(try await steering.work.observe() == .steered(.due))
        #expect(try await steering.work.repair { _ in true } == .steered(.rewritten))
        steering.elapsed.withLock { $0 = .seconds(240) }
        #expect("\(try await steering.work.observe())".hasPrefix("drifted"))
        _ = try await steering.work.repair { _ in true }
        #expect(steering.calls == ["refresh", "plain at 240"])
    }
}
