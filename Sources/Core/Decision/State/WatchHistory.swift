import Domain
import OperatorAPI

/// What a watch-only plan would have done.
struct WatchHistory: Hashable, Sendable {
    /// The oldest first.
    private(set) var latest: [WatchedDecisionView] = []
    /// Those since the active region was last healthy.
    private(set) var ofOutage: [WatchedDecision] = []

    /// Every status carries them; the journal has all.
    private static let maxLatest: Int = 20

    mutating func add(_ decision: WatchedDecision, at time: Timestamp) {
        latest = latest.suffix(Self.maxLatest - 1) + [WatchedDecisionView(decision, at: time)]
        ofOutage.append(decision)
    }

    mutating func endOutage() { ofOutage = [] }

    /// Whether this outage has a decision on the scenario with exactly these gates closed.
    func has(_ scenario: ScenarioID, heldBy denials: [Denial]) -> Bool {
        ofOutage.contains { $0.scenario == scenario && $0.heldBy.map(\.gate) == denials.map(\.gate) }
    }
}
