import Domain

/// The agents that probe other regions: all in a small region, a subset in a large one, so that thousands of agents do
/// not probe the same address (safety contract, 3.3).
///
/// Each controller chooses independently, and judges only by its own choice. The other agents probe rarely: just enough
/// to know what was up, so that they can replace an observer at any time.
struct Observers: Sendable {
    /// Enough that no single rack or network path has most of them.
    static let maxCount = 15
    /// An agent that was silent for longer than this is replaced, even if it reports seldom.
    static func gracePeriod(reportEvery period: Duration) -> Duration { max(.seconds(10), period * 3) }

    /// How many agents are expected in each region.
    private var counts: [RegionID: Int] = [:]
    /// The next whole second, however often the controller reviews.
    private(set) var dueAt = Instant.boot

    /// A new agent in a small region becomes an observer at once.
    mutating func admit(_ view: inout AgentView) {
        let count = counts[view.region, default: 0]
        counts[view.region] = count + 1
        if count >= Self.maxCount { view.liveness.observerSince = nil }
    }

    /// The factor by which non-observers slow their probes, so that together they probe about as often as the
    /// observers.
    func turns(in region: RegionID) -> Int { max(1, counts[region, default: 0] / Self.maxCount) }

    /// Returns the agents whose role changes.
    mutating func choose(among agents: [AgentView], silentFor gracePeriod: Duration, at now: Instant) -> [AgentID] {
        guard dueAt <= now else { return [] }
        dueAt = Instant(sinceBoot: .seconds(now.sinceBoot.components.seconds + 1))
        counts = [:]
        var chosen: [RegionID: [Candidate]] = [:]
        for index in agents.indices where agents[index].liveness.isExpected(at: now) {
            counts[agents[index].region, default: 0] += 1
            chosen[agents[index].region, default: []].add(
                Candidate(agents, index, isGone: { max($0.heardAt, $0.unreadAt, $0.blindUntil) + gracePeriod <= now })
            )
        }
        let observers = Set(chosen.values.joined().map(\.index))
        return agents.indices.filter { agents[$0].liveness.isObserver != observers.contains($0) }.map { agents[$0].id }
    }
}

/// A possible observer. The lowest in sort order are chosen.
private struct Candidate: Comparable {
    /// Live agents rank before absent ones, and those that already probe before those that would start, so that
    /// controllers converge on the same choice.
    private var rank: Int
    private var tieBreaker: UInt64
    let index: Int

    /// An announced absence counts as gone too: the region needs observers meanwhile.
    init(_ agents: [AgentView], _ index: Int, isGone: (AgentLiveness) -> Bool) {
        let liveness = agents[index].liveness
        let flaws = [isGone(liveness), !liveness.hasReported, !liveness.probesOtherRegions, !liveness.isObserver]
        rank = flaws.reduce(0) { $0 * 2 + ($1 ? 1 : 0) }
        tieBreaker = agents[index].tieBreaker
        self.index = index
    }

    static func < (left: Candidate, right: Candidate) -> Bool {
        (left.rank, left.tieBreaker, left.index) < (right.rank, right.tieBreaker, right.index)
    }
}

extension [Candidate] {
    /// Keeps the first ones, in order.
    fileprivate mutating func add(_ candidate: Candidate) {
        guard count < Observers.maxCount || last.map({ candidate < $0 }) == true else { return }
        insert(candidate, at: firstIndex { candidate < $0 } ?? endIndex)
        if count > Observers.maxCount { removeLast() }
    }
}
