import Domain
import Foundation
import Ports
import Synchronization
import TestSupport
import Testing

@testable import StoreEtcd
@testable import StoreFixtures

/// How leadership is won, kept and lost on etcd, on time that the test moves (rule S3).
@Suite struct EtcdElectionTests {
    /// Two controllers' stores, the second on a clock of its own.
    private func withTwo(
        _ test: (EtcdCoordinationStore, EtcdCoordinationStore, TestClock) async throws -> Void
    ) async throws {
        let server = try EtcdServer.shared.get()
        try await server.waitUntilReady()
        let clock = TestClock()
        var settings = try EtcdSettings(endpoints: [server.endpoint])
        settings.timeLimit = .seconds(30)
        try await withEtcdStores(2, settings, controllers: ["c1", "c2", "c3"], time: clock) { stores in
            try await test(stores[0], stores[1], clock)
        }
    }

    /// A store that does not run knows only what it has read itself.
    private func deafStore(
        beside other: EtcdCoordinationStore,
        _ clock: TestClock,
        leaderSilence: Duration = EtcdCoordinationStore.defaultLeaderSilence
    ) async throws -> EtcdCoordinationStore {
        var settings = try EtcdSettings(endpoints: [EtcdServer.shared.get().endpoint])
        settings.timeLimit = .seconds(30)
        return try await EtcdCoordinationStore.opened(
            settings,
            cluster: other.keys.cluster,
            controller: "c2",
            copy: MemoryJournalCopy(),
            initialControllers: [],
            leaderSilence: leaderSilence,
            time: clock,
            logger: .silent
        )
    }

    private func sees(_ store: EtcdCoordinationStore, asMuchAs other: EtcdCoordinationStore) async throws {
        try await eventually("the watch has told of everything") {
            try store.known().complete >= other.known().newest
        }
    }

    @Test func aSilentLeaderIsReplacedAfterTheSilenceAndNotBefore() async throws {
        try await withTwo { first, second, clock throws in
            let one = try await first.register("c1", at: .somewhere).process
            let two = try await second.register("c2", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            try await sees(second, asMuchAs: first)
            #expect(second.campaignDelay == .milliseconds(500))
            clock.advance(by: .milliseconds(1499))
            #expect(try await second.campaign(two) == nil)
            #expect(second.campaignDelay == .milliseconds(1))
            clock.advance(by: .milliseconds(1))
            #expect(second.campaignDelay == .milliseconds(500), "a failed takeover is not retried at once")
            #expect(try await second.campaign(two) == 2)
            #expect(try await first.campaign(one) == nil)
        }
    }

    @Test func aStarvedFollowerWaitsLongerForALeaderWithASession() async throws {
        try await withTwo { first, second, clock throws in
            let one = try await first.register("c1", at: .somewhere).process
            let two = try await second.register("c2", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            try await first.publish(Publication(number: 1, opinions: []), by: one)
            try await sees(second, asMuchAs: first)
            second.setStarved(true)
            clock.advance(by: .seconds(3))
            #expect(try await second.campaign(two) == nil)
            second.setStarved(false)
            #expect(try await second.campaign(two) == 2)
        }
    }

    @Test func aBusyLeaderStaysAndOneThatHangsIsReplaced() async throws {
        try await withTwo { first, second, clock throws in
            let one = try await first.register("c1", at: .somewhere).process
            let two = try await second.register("c2", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            for seconds in 1...11 {
                clock.advance(by: .seconds(1))
                await first.sendOverdueHeartbeat()
                try await sees(second, asMuchAs: first)
                #expect(try await second.campaign(two) == (seconds < 11 ? nil : 2), "after \(seconds) s")
            }
        }
    }

    @Test func followerReportsItsStalenessAndRefreshesInTime() async throws {
        try await withTwo { first, _, _ throws in
            let one = try await first.register("c1", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            let clock = TestClock()
            let deaf = try await deafStore(beside: first, clock, leaderSilence: .seconds(10))
            let two = try await deaf.register("c2", at: .somewhere).process
            for silence in [Duration.seconds(1), .zero, .seconds(1), .zero] {
                clock.advance(by: .seconds(1))
                #expect(try await deaf.campaign(two) == nil)
                #expect(deaf.silence == silence)
            }
            await deaf.close()
        }
    }

    @Test func everyHeartbeatAndRecordRenewsTheLeadership() async throws {
        try await withTwo { first, second, clock throws in
            let one = try await first.register("c1", at: .somewhere).process
            let two = try await second.register("c2", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            for round in 1...6 {
                clock.advance(by: .milliseconds(1000))
                if round.isMultiple(of: 2) {
                    #expect(try await first.campaign(one) == 1)
                } else {
                    _ = try await first.append([.noted("a")], at: Scene.now, by: one, term: 1)
                }
                try await sees(second, asMuchAs: first)
                #expect(try await second.campaign(two) == nil)
            }
        }
    }

    /// The challenger has not heard of the beat, and etcd has: the condition on it holds the leadership.
    @Test func heartbeatUnseenByTheChallengerStillRenewsTheLeadership() async throws {
        try await withTwo { first, _, _ throws in
            let one = try await first.register("c1", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            let clock = TestClock()
            let deaf = try await deafStore(beside: first, clock)
            let two = try await deaf.register("c2", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            clock.advance(by: .seconds(10))
            #expect(try await deaf.campaign(two) == nil)
            #expect(try await first.campaign(one) == 1)
            clock.advance(by: .milliseconds(1499))
            #expect(try await deaf.campaign(two) == nil, "the silence is counted again from the beat that was missed")
            await deaf.close()
        }
    }

    @Test func aReplacedLeaderWritesNothingMore() async throws {
        try await withTwo { first, second, clock throws in
            let scene = try await Scene(first)
            let two = try await second.register("c2", at: .somewhere).process
            try await sees(second, asMuchAs: first)
            clock.advance(by: .seconds(2))
            #expect(try await second.campaign(two) == 2)
            let late = await #expect(throws: PortError.self) { try await scene.append([.noted("late")]) }
            #expect(late?.code == .conditionFailed)
            #expect(late?.message.contains("c2 leads under term 2") == true, "\(late?.message ?? "")")
            #expect(try await second.records(after: 0, limit: 10).count == 2)
            #expect(first.feed.snapshot.leader == "c2")
            try await first.resign(scene.process, term: scene.term)
            #expect(try await second.campaign(two) == 2, "what is no more cannot be given up")
        }
    }

    @Test func onlyOneOfManyChallengersWins() async throws {
        try await withTwo { first, second, clock throws in
            let one = try await first.register("c1", at: .somewhere).process
            let two = try await second.register("c2", at: .somewhere).process
            let three = try await second.register("c3", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            try await sees(second, asMuchAs: first)
            clock.advance(by: .seconds(2))
            async let won = second.campaign(two)
            async let lost = second.campaign(three)
            let terms = [try await won, try await lost].compactMap { $0 }
            #expect(terms == [2])
        }
    }

    @Test func aLeaderThatGivesUpIsReplacedAtOnce() async throws {
        try await withTwo { first, second, _ throws in
            let one = try await first.register("c1", at: .somewhere).process
            let two = try await second.register("c2", at: .somewhere).process
            #expect(try await first.campaign(one) == 1)
            try await first.resign(one, term: 1)
            try await sees(second, asMuchAs: first)
            #expect(try await second.campaign(two) == 2)
        }
    }
}

/// A clock that the test moves. What sleeps by it sleeps as long as by any other: a watch that is begun again between two moves
/// must not wait for the next.
final class TestClock: TimeSource {
    private let instant = Mutex(Instant(sinceBoot: .seconds(1000)))

    var now: Moment { Moment(instant: instant.withLock { $0 }, wall: Scene.now) }

    func advance(by duration: Duration) { instant.withLock { $0 = $0 + duration } }

    func sleep(until end: Instant) async throws {
        try await Task.sleep(for: end - now.instant)
    }
}

extension ControllerPlace {
    static var somewhere: ControllerPlace { ControllerPlace(region: "east") }
}
