import Client
import Domain
import OperatorAPI
import Runbook

/// The evidence that a cluster, or another journal, is in charge of an application (safety contract, 3.8).
struct Ownership {
    private var guards: [String] = []
    private var guardRemedy: String = "send the command to that cluster instead"
    private var otherMoves: [String] = []
    private var doubts: [String] = []
    /// What would make `dns.failover` fail. As in a cluster, a failover reports that, and proceeds as far as it can.
    private(set) var dnsObstacles: [String] = []
    private(set) var dnsWarnings: [String] = []
    /// Where a standalone run has last pointed each group, if its records are unchanged since.
    private(set) var dnsTargets: [DNSGroupID: RegionID] = [:]

    init(_ state: StandaloneState, _ engine: any StandaloneEngine) async {
        let application: ApplicationID = state.plan.application
        let move: ExecutionHeader? = state.openExecution?.state.header ?? state.unfinishedMove
        if engine.isGuardedOnThisHost == nil {
            doubts.append("an agent runs on this host, and only root can see whether it fences \(application)")
        }
        if engine.isGuardedOnThisHost == true {
            guards.append("a cluster guards \(application): an agent fences it on this host")
        }
        if let (region, note, directory) = state.forgottenMove {
            otherMoves.append(
                "\(application) was last moved to \(region), but this journal is new, and has \(state.active) active; use the journal of that move, or make \(region) the plan's active region and delete \(directory); if \(state.active) serves again, delete \(note)"
            )
        }
        for group in state.plan.dns {
            var region: RegionID?
            switch await engine.ownership(of: group) {
            case .guarded(let evidence) where group.isSteered:
                guards.append("DNS \(group.id) needs a cluster: \(evidence)")
                guardRemedy = "send the command to a cluster, or use plain records without steered: true"
            case .guarded(let evidence): guards.append("a cluster guards \(application): \(evidence)")
            case .unusable(let reason, let found):
                region = found
                doubts.append("DNS \(group.id): \(reason)")
            case .available(let found, let obstacles, let warnings):
                region = found
                dnsObstacles += obstacles
                dnsWarnings += warnings
                if warnings.isEmpty { dnsTargets[group.id] = found }
            }
            guard let region, region != state.active, region != move?.source else { continue }
            otherMoves.append(
                "DNS \(group.id) was last moved to \(region), but this journal has \(state.active) active; use the journal of that move"
            )
        }
    }

    var obstacles: [ReadinessView.Obstacle] {
        (guards + otherMoves + doubts).map { ReadinessView.Obstacle($0, code: .ownershipUnclear) }
            + dnsObstacles.map { ReadinessView.Obstacle($0, code: .dependencyUnavailable) }
    }

    /// Refuses a runbook that may change production.
    ///
    /// - Parameters:
    ///   - isInPlace: whether it stays in the active region. It is then not held up by missing evidence.
    ///   - isOverridden: whether the operator has overridden `readiness`. That never passes a cluster.
    /// - Throws: every reason against it.
    func requireOwn(isInPlace: Bool, isOverridden: Bool) throws(CommandFailure) {
        guard guards.isEmpty else {
            throw CommandFailure(
                .refused,
                "\(guards.joined(separator: "; ")); \(guardRemedy)"
            )
        }
        let reasons: [String] = otherMoves + (isInPlace ? [] : doubts)
        guard reasons.isEmpty || isOverridden else {
            let remedy: String =
                "if you are certain that nothing else is in charge, add --override readiness"
            throw CommandFailure(.refused, "\(reasons.joined(separator: "; ")) (\(remedy))")
        }
    }
}

extension StandaloneSession {
    /// Each clone of a checkout has its own journal, so one that knows of no move proves nothing. It asks once.
    func confirmActiveRegion(of state: StandaloneState, as named: RegionID?) async throws(CommandFailure) {
        let isKnown: Bool = TextFile.exists(paths.lastMove) || TextFile.exists(paths.activeConfirmation)
        let mustAsk: Bool = paths.externalState != nil && !state.plan.isSingleSite && !isKnown
        var answer: RegionID? = named
        if answer == nil, mustAsk, let prompts = Prompts(self) {
            answer = RegionID(try await prompts.line("Which region serves \(plan.application) now?"))
        }
        guard let answer else {
            guard mustAsk else { return }
            throw CommandFailure(
                .refused,
                "this journal knows of no move, but another clone may have moved \(plan.application); find out which region serves now, and add --active REGION"
            )
        }
        guard answer == state.active else {
            let remedy: String =
                "use the journal of the last move, or make \(answer) the plan's active region and delete \(paths.state)"
            throw CommandFailure(.refused, "this journal has \(state.active) active, not \(answer); \(remedy)")
        }
        try? TextFile.replace(paths.activeConfirmation, with: "", .ownerOnly)
    }
}
