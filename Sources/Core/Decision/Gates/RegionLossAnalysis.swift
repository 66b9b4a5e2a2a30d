import Domain
import OperatorAPI
import Runbook

/// Whether the controllers and the members of etcd that outlive the active region could fail an application over.
///
/// The controller that is asked may be lost with the region. So the analysis uses what each controller publishes of
/// itself (``ControllerHealth``).
struct RegionLossAnalysis {
    private let monitoring: Monitoring
    private let state: ApplicationState
    private let members: StoreMembers
    /// Those that are online outside of the active region.
    private let controllers: [ControllerID]

    private var snapshot: CoordinationSnapshot { monitoring.snapshot }
    private var active: RegionID { state.assignment.region }

    init(of state: ApplicationState, in monitoring: Monitoring) {
        (self.monitoring, self.state) = (monitoring, state)
        members = monitoring.storeMembers(at: monitoring.now)
        controllers = monitoring.snapshot.controllerSet.everyone.filter {
            monitoring.context.isOnline($0) && monitoring.snapshot.places[$0]?.region != state.assignment.region
        }
    }

    /// - Parameters:
    ///   - target: where the application would go.
    ///   - hooks: those that the runbook needs there.
    /// - Returns: all that would stop the failover, or delay it by minutes.
    func obstacles(to target: RegionID?, needing hooks: [HookName]) -> [FoundObstacle] {
        // What the others have published may be out of date.
        guard monitoring.undecided(at: monitoring.now) == nil else { return missingControllers }
        guard missingControllers.isEmpty else { return missingControllers + obstaclesInStore }
        return obstaclesInStore + missingVotes + controllers.flatMap(defects)
            + (target.map { unheard(in: $0, needing: hooks) } ?? [])
    }

    private func found(
        _ kind: FoundObstacle.Kind,
        _ reason: String,
        code: ReasonCode,
        remedy: Remedy? = nil,
        in regions: [RegionID] = []
    )
        -> [FoundObstacle]
    {
        [FoundObstacle(kind, .init(reason, code: code, remedy: remedy), regions: regions)]
    }

    // MARK: A quorum of controllers, and of etcd

    private var missingControllers: [FoundObstacle] {
        let set = snapshot.controllerSet
        guard !set.isMajority(where: controllers.contains) else { return [] }
        let reason =
            "\(controllers.count) of \(set.everyone.count) controllers are online outside of \(active); needed: \(set.majority)"
        let offline = set.everyone.filter { !monitoring.context.isOnline($0) }
        let names = offline.isEmpty ? "" : " (offline: \(offline.map(snapshot.title).joined(separator: ", ")))"
        return found(
            .controllers,
            reason + names,
            code: .tooFewControllers,
            remedy: .inspect("holdfast controllers"),
            in: offline.compactMap { snapshot.places[$0]?.region }
        )
    }

    private var obstaclesInStore: [FoundObstacle] {
        let full = members.faults.filter(\.stopsWrites).flatMap {
            found(.store, $0.summary, code: .etcdReadOnly, remedy: .inspect("holdfast controllers"))
        }
        let left = members.quorumLeft(afterLosing: active)
        guard !members.all.isEmpty, left < members.majority else { return full }
        let faults = members.faults.filter { !$0.stopsWrites && $0.region != active }.map(\.summary)
        let causes = faults.isEmpty ? "" : " (\(faults.joined(separator: "; ")))"
        let reason =
            "\(left) of \(members.all.count) etcd members would be left without \(active); needed: \(members.majority)\(causes)"
        // Members that work but are badly placed cause no other page.
        return full
            + found(
                faults.isEmpty ? .controllers : .store,
                reason,
                code: .tooFewEtcdMembers,
                remedy: .inspect("holdfast controllers")
            )
    }

    // MARK: Votes

    /// Only as far as no majority can do without them.
    private var missingVotes: [FoundObstacle] {
        let found = controllers.map {
            (controller: $0, obstacles: withoutStore($0) + withoutEvidence($0) + lastGrant(of: $0))
        }
        let voters = found.filter(\.obstacles.isEmpty).map(\.controller)
        return snapshot.controllerSet.isMajority(where: voters.contains) ? [] : found.flatMap(\.obstacles)
    }

    private func withoutStore(_ controller: ControllerID) -> [FoundObstacle] {
        let left = members.survivors(ofLosing: active)
        guard !left.isEmpty, left.allSatisfy({ $0.unreachedBy.contains(controller) }) else { return [] }
        let urls = left.map(\.probed.url).joined(separator: ", ")
        return found(
            .controllers,
            "controller \(snapshot.title(of: controller)) reaches no etcd member outside of \(active)",
            code: .etcdUnreachable,
            remedy: .manual(
                "check that its etcd.endpoints has \(urls), and run holdfast-controller --check on its host"
            )
        )
    }

    /// Where this controller lacks the evidence too, that is reported already.
    private func withoutEvidence(_ controller: ControllerID) -> [FoundObstacle] {
        guard state.plan.failsOverByVerdict, let health = monitoring.health(of: controller) else { return [] }
        let votes = monitoring.assessment(of: active, for: state.plan.application)?.votes ?? []
        let seeing = votes.filter { $0.vote != .abstains }.map(\.region)
        let (unheard, needed) = (seeing.filter(health.lacksMajority), votes.count / 2 + 1)
        guard seeing.count >= needed, seeing.count - unheard.count < needed else { return [] }
        let regions = unheard.map(\.rawValue).joined(separator: ", ")
        return found(
            .votes,
            "controller \(snapshot.title(of: controller)) hears too few agents of \(regions) to agree that \(active) has failed",
            code: .agentsUnheard,
            remedy: .manual(snapshot.connecting(to: controller))
        )
    }

    private func lastGrant(of controller: ControllerID) -> [FoundObstacle] {
        let application = state.plan.application
        let awaited: [AwaitedGrant] = monitoring.health(of: controller)?.awaitedGrants ?? []
        guard let grant = awaited.first(where: { $0.application == application }) else { return [] }
        return found(
            .lastGrant,
            """
            a failover may wait up to \(grant.ttl.text): controller \(controller) left agent \(grant.agent) a lease that long for its restart, \
            and that agent has not reconnected to it, or was restarted too; the lease ends by itself
            """,
            code: .longLease
        )
    }

    // MARK: Any of them may lead

    private func defects(of controller: ControllerID) -> [FoundObstacle] {
        (monitoring.health(of: controller)?.defects ?? []).flatMap {
            found(.shortfall, "controller \(controller): \($0.displayText)", code: .controllerFaulty)
        }
    }

    private func unheard(in target: RegionID, needing hooks: [HookName]) -> [FoundObstacle] {
        let listed = snapshot.controllerSet.everyone.flatMap { monitoring.health(of: $0)?.unheard ?? [] }.filter {
            $0.region == target
        }
        // An agent that no controller hears is down: the gates and the runbook's own obstacles say whether that matters.
        let partlyHeard = Set(listed.flatMap(\.agents)).sorted().compactMap { monitoring.agents[$0] }.filter { agent in
            snapshot.controllerSet.everyone.contains { monitoring.health(of: $0)?.hears(agent.id, in: target) == true }
        }
        guard !partlyHeard.isEmpty else { return [] }
        return withoutLease(partlyHeard) + controllers.flatMap { unfitToLead($0, to: target, needing: hooks) }
    }

    private func hears(_ controller: ControllerID, _ agent: AgentView) -> Bool {
        monitoring.health(of: controller)?.hears(agent.id, in: agent.region) != false
    }

    /// An agent that has never sent this controller a hello may be a lease holder.
    private func withoutLease(_ agents: [AgentView]) -> [FoundObstacle] {
        guard state.plan.fencing != .none else { return [] }
        let lacking = agents.filter { agent in
            agent.hello?.fences.contains { $0.application == state.plan.application } ?? true
                && !snapshot.controllerSet.isMajority { controllers.contains($0) && hears($0, agent) }
        }
        guard let agent = lacking.first, let controller = controllers.first(where: { !hears($0, agent) }) else {
            return []
        }
        let more = lacking.count == 1 ? "" : " (and \(lacking.count - 1) more)"
        return found(
            .votes,
            "agent \(agent.id)\(more) in \(agent.region) would get no lease: controller \(snapshot.title(of: controller)) does not hear it",
            code: .agentsUnheard,
            remedy: .manual(snapshot.connecting(to: controller))
        )
    }

    /// The leader judges the target by itself, and sends the hooks over its own connections.
    private func unfitToLead(_ controller: ControllerID, to target: RegionID, needing hooks: [HookName])
        -> [FoundObstacle]
    {
        guard controller != monitoring.settings.id, let health = monitoring.health(of: controller) else { return [] }
        let lostHook = hooks.first { hook in
            let owners = monitoring.agents.all(in: target) {
                $0.isConnected && !$0.isDrained && $0.hello?.hooks.contains(hook) == true
            }
            return !owners.isEmpty && !owners.contains { hears(controller, $0) }
        }
        let lack =
            health.lacksMajority(in: target)
            ? "too few agents of \(target)" : lostHook.map { "no agent in \(target) with the hook \($0)" }
        guard let lack else { return [] }
        let reason = "controller \(snapshot.title(of: controller)) may have to lead the failover, and hears \(lack)"
        return found(
            .votes,
            reason,
            code: .agentsUnheard,
            remedy: .manual(snapshot.connecting(to: controller)),
            in: [target]
        )
    }
}

extension Plan {
    /// Whether a verdict starts a move, with or without an approval.
    var failsOverByVerdict: Bool { scenarios.contains { $0.movesRegion && !$0.when.verdicts.isEmpty } }
}
