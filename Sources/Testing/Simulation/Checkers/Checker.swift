import Domain

/// Checks every simulation event against one rule of the safety contract.
protocol Checker {
    /// The rule that it checks, by its number in the handbook's safety contract.
    var rule: String { get }

    /// - Returns: what breaks the rule; `nil` while it holds.
    mutating func see(_ event: WorldEvent, in world: World) -> String?
}

/// A rule that was broken.
package struct Violation: Hashable, Sendable, CustomStringConvertible {
    package var rule: String
    package var message: String
    /// Since the start of the run.
    package var at: Duration

    package var description: String { "\(rule) broken at \(at.text): \(message)" }
}

/// Every checker there is.
struct Checkers {
    private var all: [any Checker]
    private(set) var violation: Violation?

    init(_ setting: Setting) {
        all = [
            OneWriter(), EnoughVotes(), SeenFromOutside(setting), FencedActions(), NothingTwice(), NoFlapping(),
            TargetReady(setting), OnlyGrowing(), StatedLoss(setting), StoodLongEnough(setting), AskedFor(setting),
            NobodyElseSeesItUp(setting), NotFrozen(), OneExecution(), ActivatedFirst(), HeldUntilDeclared(),
            HealthierTarget(), EffectsWhileLeading(), OwnTokensOnly(), NeverSilent(), JournalTellsAll(),
            InTurn(), OnePage(), OwnSilence(setting), NotHealed(setting), SeenUpBefore(setting), AgreedByMajority(),
            DNSDone(), WellForLong(setting), UpForLong(setting), Heartbeats(), DrillsGiveWay(), ColdStandbyRules(),
            FailOpenRules(), PausedOutagePages(), SupervisionRules(), PlannedMoveRules(),
            OutagesIncludeBlockedWrites(), OverloadClosesNoFence(setting), LeasesOutliveControllers(setting),
            FencedRegionsFail(setting), ProvenLineage(), MemberRules(),
        ]
    }

    /// The first violation is kept.
    mutating func see(_ event: WorldEvent, in world: World, at time: Duration) {
        guard violation == nil else { return }
        for index in all.indices {
            guard let message = all[index].see(event, in: world) else { continue }
            violation = Violation(rule: all[index].rule, message: message, at: time)
            return
        }
    }
}

/// Tells a checker when to sample the simulated state. A fault is reported just before it takes effect, so its event
/// shows the state before it, and the next event the state after it.
struct FaultEdges {
    private var hasJustPassed = false

    /// - Returns: whether the state may have changed since the last sample.
    mutating func isNews(_ event: WorldEvent) -> Bool {
        let isNews = hasJustPassed || event.isAboutFault
        hasJustPassed = event.isAboutFault
        return isNews
    }
}

extension WorldEvent {
    fileprivate var isAboutFault: Bool {
        if case .faultBegan = self { return true }
        if case .faultEnded = self { return true }
        if case .stormEnded = self { return true }
        return false
    }
}
