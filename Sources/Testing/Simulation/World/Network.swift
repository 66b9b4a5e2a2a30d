import Domain

/// The paths between sites: each direction of each pair on its own.
final class Network {
    /// One direction between two sites.
    private struct Path: Hashable {
        var from: Site
        var to: Site
    }

    private let scheduler: Scheduler
    private var random: SeededRandom
    var conditions: NetworkConditions
    /// How many faults cut a path now: one that heals does not heal another's cut.
    private var cuts: [Path: Int] = [:]
    private var slowness: [Path: Duration] = [:]
    private var healers: [() -> Void] = []

    init(_ scheduler: Scheduler, random: SeededRandom, conditions: NetworkConditions) {
        self.scheduler = scheduler
        self.random = random
        self.conditions = conditions
    }

    // MARK: Faults

    func cut(from: Site, to: Site) { cuts[Path(from: from, to: to), default: 0] += 1 }

    func heal(from: Site, to: Site) {
        let path = Path(from: from, to: to)
        guard let count = cuts[path] else { return }
        cuts[path] = count > 1 ? count - 1 : nil
        for healer in healers { healer() }
    }

    func slow(from: Site, to: Site, by delay: Duration?) { slowness[Path(from: from, to: to)] = delay }

    func healEverything() {
        cuts = [:]
        slowness = [:]
        for healer in healers { healer() }
    }

    /// Calls back whenever a path works again.
    func whenHealed(_ body: @escaping () -> Void) { healers.append(body) }

    // MARK: Sending

    func reaches(_ from: Site, _ to: Site) -> Bool {
        cuts.isEmpty || from == to || cuts[Path(from: from, to: to)] == nil
    }

    func canTalk(_ left: Site, _ right: Site) -> Bool { reaches(left, right) && reaches(right, left) }

    /// Nothing is cut or slowed between the two.
    func isGood(_ left: Site, _ right: Site) -> Bool {
        canTalk(left, right) && slowness[Path(from: left, to: right)] == nil
            && slowness[Path(from: right, to: left)] == nil
    }

    /// A check's round-trip time. Random loss and long delays apply to messages only, not to checks.
    func roundTrip(_ from: Site, _ to: Site) -> Duration {
        let slowness = (slowness[Path(from: from, to: to)] ?? .zero) + (slowness[Path(from: to, to: from)] ?? .zero)
        return random.duration(in: conditions.delay) * 2 + slowness
    }

    /// How long a message takes now.
    func delay(_ from: Site, _ to: Site) -> Duration {
        let base: ClosedRange<Duration> =
            from == to ? .microseconds(50)...(.microseconds(500)) : conditions.delay
        var delay = random.duration(in: base)
        if from != to, random.chance(conditions.longDelays) {
            delay += random.duration(in: .milliseconds(100)...(.seconds(8)))
        }
        return slowness.isEmpty ? delay : delay + (slowness[Path(from: from, to: to)] ?? .zero)
    }

    /// Carries a message: it arrives late, twice, or not at all. What is in flight when the path is cut is lost.
    func carry(from: Site, to: Site, _ arrive: @escaping () -> Void) {
        let copies = from != to && random.chance(conditions.duplicates) ? 2 : 1
        for _ in 0..<copies {
            if from != to, random.chance(conditions.loss) { continue }
            guard reaches(from, to) else { continue }
            scheduler.after(delay(from, to)) {
                if self.reaches(from, to) { arrive() }
            }
        }
    }
}

/// The network's background conditions.
package struct NetworkConditions: Hashable, Sendable {
    /// Between two sites.
    package var delay: ClosedRange<Duration> = .milliseconds(1)...(.milliseconds(5))
    /// Probability that a message is lost.
    package var loss = 0.0
    /// Probability that it comes twice.
    package var duplicates = 0.0
    /// Probability that it takes seconds.
    package var longDelays = 0.0
}

/// A site in the simulation, which can be partitioned from others.
package enum Site: Hashable, Comparable, Sendable, CustomStringConvertible {
    case region(RegionID)
    /// The coordination store, as a whole.
    case store
    /// The primary name server.
    case nameServer
    /// Where customers are.
    case customers

    package var description: String {
        switch self {
        case .region(let region): region.rawValue
        case .store: "store"
        case .nameServer: "dns"
        case .customers: "customers"
        }
    }

    package static func < (left: Site, right: Site) -> Bool { left.description < right.description }
}
