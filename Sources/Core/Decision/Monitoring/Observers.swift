import Domain

/// The agents that look at other regions: all of a small region, some of a large one, so that thousands of agents do not ask the same
/// address (safety contract, 3.3).
///
/// Each controller chooses by itself, and judges by its own choice only. The other agents look seldom: enough to know what was up, so that
/// they can take an observer's place at any time.
struct Observers: Sendable {
    /// So that neither a rack nor a path of the network has most of them.
    static let most = 15
    /// An agent that was silent for longer than this is replaced, even if it reports seldom.
    static func patience(reportEvery period: Duration) -> Duration { max(.seconds(10), period * 3) }

    /// How many agents are expected in each region.
    private var counts: [RegionID: Int] = [:]
    /// The next whole second, however often the controller looks.
    private(set) var dueAt = Instant.boot

    /// A new agent of a small region looks at others at once.
    mutating func admit(_ view: inout AgentView) {
        let count = counts[view.region, default: 0]
        counts[view.region] = count + 1
        if count >= Self.most { view.pulse.observerSince = nil }
    }

    /// Together the others look as often as one observer of every so many.
    func turns(in region: RegionID) -> Int { max(1, counts[region, default: 0] / Self.most) }

    /// The names of those whose part changes.
    mutating func choose(among agents: [AgentView], silentFor patience: Duration, at now: Instant) -> [AgentID] {
        guard dueAt <= now else { return [] }
        dueAt = Instant(sinceBoot: .seconds(now.sinceBoot.components.seconds + 1))
        counts = [:]
        var chosen: [RegionID: [Candidate]] = [:]
        for index in agents.indices where agents[index].pulse.isExpected(at: now) {
            counts[agents[index].region, default: 0] += 1
            chosen[agents[index].region, default: []].add(
                Candidate(agents, index, isGone: { max($0.heardAt, $0.deafUntil) + patience <= now })
            )
        }
        let observers = Set(chosen.values.joined().map(\.index))
        return agents.indices.filter { agents[$0].pulse.isObserver != observers.contains($0) }.map { agents[$0].id }
    }
}

/// An agent that may look at other regions. The first ones do.
private struct Candidate: Comparable {
    /// Who is there goes before who is not, and who looks already before who would begin: so controllers come to the same choice.
    private var rank: Int
    private var lot: UInt64
    let index: Int

    /// An announced absence is one too: its region needs the view meanwhile.
    init(_ agents: [AgentView], _ index: Int, isGone: (AgentLiveness) -> Bool) {
        let pulse = agents[index].pulse
        let flaws = [isGone(pulse), !pulse.hasReported, !pulse.looksOutside, !pulse.isObserver]
        rank = flaws.reduce(0) { $0 * 2 + ($1 ? 1 : 0) }
        lot = agents[index].lot
        self.index = index
    }

    static func < (left: Candidate, right: Candidate) -> Bool {
        (left.rank, left.lot, left.index) < (right.rank, right.lot, right.index)
    }
}

extension [Candidate] {
    /// Keeps the first ones, in order.
    fileprivate mutating func add(_ candidate: Candidate) {
        guard count < Observers.most || last.map({ candidate < $0 }) == true else { return }
        insert(candidate, at: firstIndex { candidate < $0 } ?? endIndex)
        if count > Observers.most { removeLast() }
    }
}
