import Domain

/// The state of pages about lease holders.
struct LeaseHolderWatch: Sendable {
    /// Since when some lease holder has been one lost grant away from fencing.
    fileprivate(set) var underreplicatedSince: Instant?
    /// The claims of later epochs that operators have been paged about.
    fileprivate var pagedClaims: [ApplicationID: [EpochClaim]] = [:]
}

extension Alerting {
    /// Two hosts with one certificate keep disconnecting each other, so only one reports at a time.
    mutating func pageAboutDuplicate(of agent: AgentID) {
        for application in (monitoring.agents[agent]?.hello?.fences ?? []).map(\.application)
        where cluster.applications[application] != nil {
            raiseOnce(
                .duplicateAgent(agent),
                about: .fence(agent, application),
                "\(application): two hosts work as agent \(agent)",
                details: [
                    "both have its certificate: stop the agent on the wrong host, and give that host its own certificate "
                        + "(holdfast add-host); then run holdfast incidents resolve INCIDENT --reason …"
                ]
            )
        }
    }

    /// A lease holder that knows a later epoch than the store shows that the store was rolled back (safety contract,
    /// 3.1 rule 8).
    mutating func pageAboutLaterEpochs() {
        for application in monitoring.leases.grantors.keys {
            let claims: [EpochClaim] = monitoring.unknownEpochs(of: application)
            guard let assignment = cluster.applications[application]?.assignment,
                leaseHolders.pagedClaims[application, default: []] != claims
            else { continue }
            leaseHolders.pagedClaims[application] = claims
            guard !claims.isEmpty else { continue }
            raise(
                about: assignment.region,
                of: application,
                "an agent knows a later epoch than the store; no leases are granted",
                details: claims.map { claim in
                    "agent \(claim.agent) knows epoch \(claim.epoch), the store has \(assignment.epoch)"
                } + [
                    "if the store was set back to an older state: stop the controllers and run holdfast control-plane restore with the last backup",
                    "if an agent is wrong: holdfast agents drain \(claims[0].agent) --reason …",
                ]
            )
        }
    }
}

// Lease holders that are lost while the application stays healthy. In the active region their fences have closed, so
// writes that reach their hosts are refused. In a standby region, nothing can fail over without them.
extension Alerting {
    /// One page covers all lease holders that are lost together, as with a rack.
    mutating func pageAboutLostLeaseHolders() {
        for (region, leaseHolders) in lostLeaseHolders(at: now.instant).sorted(by: { $0.key < $1.key }) {
            let subject = IncidentSubject.guardians(region)
            let known = cluster.openIncident(about: subject)
            let newlyLost = leaseHolders.filter { known?.reportsLost($0.agent) != true }
            guard !newlyLost.isEmpty else { continue }
            let names = newlyLost.map(\.agent.rawValue).joined(separator: ", ")
            let title: String =
                newlyLost.allSatisfy { $0.effect != .fenceClosed }
                ? "\(region): no reports from \(names)" : "\(region): fences closed after the loss of \(names)"
            // The graph has only the first few agents.
            let isDiagnosed: Bool = newlyLost.count < DependencyGraph.maxSimilar
            if isDiagnosed, correlate(subject, title) { continue }
            raise(
                subject,
                title,
                details: newlyLost.map(\.displayText),
                facts: newlyLost.map { .agentSilent($0.agent) }
            )
        }
        for incident in cluster.openIncidents {
            if case .guardians(let region) = incident.subject { review(incident, about: region) }
        }
    }

    /// The incident ends when all agents that it names are back, however long that takes.
    private mutating func review(_ incident: Incident, about region: RegionID) {
        let reportedLost = monitoring.agents.all(in: region) { !$0.isDrained && incident.reportsLost($0.id) }
        let back = reportedLost.filter { $0.isHeard(within: Detection.gracePeriod, at: now.instant) }
        if back.count == reportedLost.count || !cluster.applications.values.contains(where: { needs(region, $0) }) {
            return settle(incident.subject, "no agent of \(region) is missing, or nothing is active there")
        }
        for agent in back {
            record(.incident(.noted(incident.id, ["agent \(agent.id) is heard again"], facts: [.agentBack(agent.id)])))
        }
    }
}

// Leases that expired because no controller was up to renew them. Customers noticed, so operators should know why.
extension Alerting {
    /// To be called with the first report that this process gets from an agent.
    mutating func noteFirstReport(of id: AgentID) {
        guard !lapses.isDecided, let agent = monitoring.agents[id] else { return }
        for lease in agent.report?.leases ?? [] {
            guard let state = cluster.applications[lease.application], state.assignment.region == agent.region,
                state.assignment.epoch == lease.highestEpoch, !agent.isDrained, agent.hasSoundFence(for: state.plan)
            else { continue }
            if lease.fencedSince == nil {
                lapses.held.insert(lease.application)
            } else {
                lapses.lapsed.insert(lease.application)
            }
        }
    }

    /// Runs once, when all agents and a leader have had time to return. If no agent held a lease, all controllers had
    /// been down.
    mutating func noteLapsedLeases() {
        guard !lapses.isDecided, now.instant >= lapses.dueAt(after: context.startedAt) else { return }
        lapses.isDecided = true
        let lapsed = cluster.applicationsByPriority.filter { application in
            guard let state = cluster.applications[application] else { return false }
            return lapses.lapsed.contains(application) && !lapses.held.contains(application)
                && !state.isHeld && state.openProposal == nil && state.plan.fencing != .none
        }
        guard isLeader, !lapsed.isEmpty else { return }
        let id = cluster.nextIncident
        let title = lapsed.headline("writes were refused while no controller renewed the leases")
        let reason = "controller \(settings.id) grants leases again"
        record(.incident(.opened(id, about: .quorum, title)))
        record(.incident(.resolved(id: id, by: nil, reason: reason)))
        notify(.note, .quorum, id, title, [reason], to: channels(for: lapsed))
    }
}

/// The leases that agents held when they first reported to this process.
struct LapseWatch: Sendable {
    fileprivate var held: Set<ApplicationID> = []
    fileprivate var lapsed: Set<ApplicationID> = []
    fileprivate(set) var isDecided = false

    func dueAt(after start: Instant) -> Instant { start + AgentHello.maxReconnectTime * 3 }
}

/// An agent that has fallen silent, and what it guarded.
private struct LostLeaseHolder {
    enum Effect {
        case fenceClosed
        case fenceStaysOpen
        case onPromises
        case standbyUnusable
    }

    var agent: AgentID
    var applications: [ApplicationID]
    var effect: Effect

    var displayText: String {
        switch effect {
        case .onPromises:
            """
            agent \(agent) does not reach the controllers, and keeps \(applications.names) writable on its guarantors' promises: \
            on its host, run holdfast-agent --check
            """
        case .fenceStaysOpen:
            "agent \(agent) is silent, so it cannot close its fence for a move of \(applications.names): start it"
        case .fenceClosed:
            """
            agent \(agent) is silent, so its fence has closed for \(applications.map(\.rawValue).joined(separator: ", ")): start it, \
            or, only if customers can do without its host: holdfast agents drain \(agent) --reason …
            """
        case .standbyUnusable:
            """
            agent \(agent) is silent, so \(applications.names) cannot fail over to its host: start it; if it is running, \
            run holdfast-agent --check on its host
            """
        }
    }
}

extension Incident {
    /// Whether its last entry about that agent is the loss.
    fileprivate func reportsLost(_ agent: AgentID) -> Bool {
        facts.position(of: .agentSilent(agent)) ?? -1 > facts.position(of: .agentBack(agent)) ?? -1
    }
}

extension Alerting {
    /// By region, if the active one is still healthy: otherwise operators are paged about that. An open recovery mutes nothing: it may be
    /// waiting for that very agent.
    fileprivate func lostLeaseHolders(at now: Instant) -> [RegionID: [LostLeaseHolder]] {
        let silent = monitoring.agents.all {
            $0.liveness.isUnheard(for: Detection.gracePeriod, at: now) && $0.liveness.isExpected(at: now)
                && $0.report?.leases.isEmpty == false
        }
        guard !silent.isEmpty else { return [:] }
        let healthy: [ApplicationState] = cluster.applications.values.filter {
            monitoring.standingVerdict(on: $0.assignment.region, of: $0.plan.application) == .healthy
        }
        var lost: [RegionID: [LostLeaseHolder]] = [:]
        for agent in silent {
            let held: [ApplicationState] = healthy.filter { agent.lease(of: $0.plan.application) != nil }
            let active: [ApplicationState] = held.filter { $0.assignment.region == agent.region }
            let guarded: [ApplicationState] = active.isEmpty ? held.filter { isNeededAsStandby(agent, by: $0) } : active
            let silence: Duration? = guarded.map(\.plan.detection.toleratedLeaseHolderSilence).min()
            guard let silence, agent.isMissing(after: silence, at: now) else { continue }
            let leaseHolder = LostLeaseHolder(
                agent: agent.id,
                applications: guarded.map(\.plan.application),
                effect: active.isEmpty ? .standbyUnusable : effect(ofLosing: agent, on: active)
            )
            lost[agent.region, default: []].append(leaseHolder)
        }
        return lost
    }

    private func effect(ofLosing agent: AgentView, on active: [ApplicationState]) -> LostLeaseHolder.Effect {
        if active.allSatisfy(monitoring.isOnPromises) { return .onPromises }
        return active.allSatisfy { agent.lease(of: $0.plan.application)?.failsOpen == true }
            ? .fenceStaysOpen : .fenceClosed
    }

    /// Whether the agent has the standby's database, in a region that is not lost as a whole.
    private func isNeededAsStandby(_ agent: AgentView, by state: ApplicationState) -> Bool {
        let verdict: Verdict? = monitoring.standingVerdict(on: agent.region, of: state.plan.application)
        return !AgentNoun.database.names(in: agent.hello?.hooks ?? []).isEmpty && needs(agent.region, state)
            && verdict != .failed && verdict != .unreachable
    }

    /// Whether the application is active in the region, or could move there. A region that it has just left after a
    /// failure has an incident of its own.
    fileprivate func needs(_ region: RegionID, _ state: ApplicationState) -> Bool {
        state.assignment.region == region
            || state.plan.targets(from: state.assignment.region).contains(region) && !state.isDormant(region)
                && cluster.openIncident(about: .region(region, state.plan.application)) == nil
    }
}

// Lease holders that hold their leases with a bare majority: the loss of one more controller would fence their regions
// (safety contract, 3.1 "Availability of leases").
extension Alerting {
    /// Only with more than one controller: with a single one, no lease holder ever has a grant to spare, and plan lint
    /// says so.
    ///
    /// If a controller dies, the leases of all lease holders lose a grant at once: one page covers all.
    mutating func pageAboutUnderreplicatedLeases() {
        guard snapshot.controllerSet.everyone.count > 1 else { return }
        let thin = underreplicatedLeases
        guard !thin.isEmpty else {
            leaseHolders.underreplicatedSince = nil
            return settle(.leases, "every lease has a grant to spare again, or has ended")
        }
        let since = leaseHolders.underreplicatedSince ?? now.instant
        leaseHolders.underreplicatedSince = since
        guard now.instant - since >= Self.underreplicationPageDelay, cluster.openIncident(about: .leases) == nil else {
            return
        }
        let lines = thin.sorted { $0.key < $1.key }.map { Self.displayText(of: $0.key, leaseHolders: $0.value) }
        let regions = Set(thin.keys.map(\.region)).sorted().map(\.rawValue).joined(separator: ", ")
        let missing = snapshot.controllerSet.everyone.filter { controller in
            thin.keys.contains { !$0.granting.contains(controller) }
        }
        let isGuaranteed: Bool = thin.keys.allSatisfy { lease in
            cluster.applications[lease.application].map { monitoring.missingGuarantee(of: $0) == nil } ?? false
        }
        let title: String =
            isGuaranteed
            ? "losing one more controller leaves \(regions) without failover"
            : "losing one more controller fences \(regions)"
        let unreached: [String] = missing.filter(context.isOnline).map {
            "controller \(snapshot.title(of: $0)) is online, but these agents get no grants from it: \(snapshot.connecting(to: $0))"
        }
        guard !correlate(.leases, title) else { return }
        raise(.leases, title, details: lines + unreached)
    }

    private static func displayText(of lease: UnderreplicatedLease, leaseHolders: Int) -> String {
        let names = lease.granting.map(\.rawValue).joined(separator: ", ")
        let who = leaseHolders == 1 ? "1 agent holds" : "\(leaseHolders) agents hold"
        return "\(lease.application) in \(lease.region): \(who) grants of \(names) only, and all of them are needed"
    }

    /// A crashed controller is back by then, and one that shut down gracefully has left its hand-over grants.
    private static var underreplicationPageDelay: Duration { .seconds(15) }
}

/// The only grants that some lease holders hold.
private struct UnderreplicatedLease: Hashable, Comparable {
    var application: ApplicationID
    var region: RegionID
    var granting: [ControllerID]

    static func < (left: UnderreplicatedLease, right: UnderreplicatedLease) -> Bool {
        (left.application, left.region, left.granting.map(\.rawValue).joined())
            < (right.application, right.region, right.granting.map(\.rawValue).joined())
    }
}

extension Alerting {
    /// Leases without a grant to spare, and how many lease holders hold each.
    fileprivate var underreplicatedLeases: [UnderreplicatedLease: Int] {
        var thin: [UnderreplicatedLease: Int] = [:]
        for agent in monitoring.agents.values where agent.isConnected && !agent.isDrained {
            for lease in agent.report?.leases ?? [] {
                guard lease.remaining != nil, lease.fencedSince == nil, lease.margin == 0, !lease.failsOpen,
                    snapshot.applications[lease.application]?.assignment.region == agent.region
                else { continue }
                let key = UnderreplicatedLease(
                    application: lease.application,
                    region: agent.region,
                    granting: lease.held.keys.sorted()
                )
                thin[key, default: 0] += 1
            }
        }
        return thin
    }
}
