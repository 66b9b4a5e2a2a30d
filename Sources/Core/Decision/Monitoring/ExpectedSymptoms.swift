import Domain
import Runbook

/// Where Holdfast's own moves, restores and fences disrupt an application, so that symptoms are no news.
struct Disruptions: Sendable {
    /// When symptoms count again; never, while the disruption lasts.
    fileprivate var ends: [JudgedPair: Instant] = [:]

    var dues: [Instant] { Array(ends.values) }

    /// Clients have to reconnect, and agents report a symptom for a while after its end.
    static let aftermath: Duration = .seconds(30)
    /// A runbook that is halted, or waits for an operator, must not hide an outage for longer.
    fileprivate static let maxGap: Duration = .seconds(60)
}

extension Monitoring {
    mutating func watchDisruptions() {
        let now: Instant = now.instant
        var ends: [JudgedPair: Instant] = disruptions.ends.filter { $0.value > now }.mapValues {
            min($0, now + Disruptions.aftermath)
        }
        for (application, state) in cluster.applications {
            for region in state.plan.regions where isDisrupting(state, in: region.id) {
                ends[JudgedPair(application: application, region: region.id)] = .never
            }
        }
        disruptions.ends = ends
    }

    /// The answer to an agent's first report opens its fences, before any review has seen them closed.
    mutating func noteClosedFences(of agent: AgentView) {
        guard agent.hello?.symptoms.contains(where: { $0.impact == .outage }) == true else { return }
        for lease in agent.report?.leases ?? [] where lease.isClosed {
            disruptions.ends[JudgedPair(application: lease.application, region: agent.region)] = .never
        }
    }

    func expectsSymptoms(of state: ApplicationState, in region: RegionID) -> Bool {
        let end: Instant? = disruptions.ends[JudgedPair(application: state.plan.application, region: region)]
        return end.map { now.instant < $0 } == true || isDisrupting(state, in: region)
    }

    private func isDisrupting(_ state: ApplicationState, in region: RegionID) -> Bool {
        if state.isHeld || state.openProposal != nil || !state.assignment.isActivated { return true }
        let isActive: Bool = region == state.assignment.region
        if let run = cluster.openRecovery(of: state.plan.application), run.state.header.preparing == nil {
            // Rejoining the old primary may take hours, in which the new one has to serve.
            let isServing: Bool = isActive && MoveAllowance(for: state, in: cluster) == .none
            if run.state.header.isMove ? !isServing : run.isChangingProduction(at: now.wall) { return true }
        }
        return isActive && isBehindClosedFence(state)
    }

    /// A closed fence on another host, such as a web server, explains nothing about the database.
    private func isBehindClosedFence(_ state: ApplicationState) -> Bool {
        guard state.plan.fencing != .none, !state.plan.isWatchOnly else { return false }
        let (application, region): (ApplicationID, RegionID) = (state.plan.application, state.assignment.region)
        let troubled: [AgentView] = troubledAgents(of: state, in: region)
        func isClosed(_ agent: AgentView) -> Bool {
            agent.lease(of: application) != nil && !agent.isOpen(for: application, at: now.instant)
        }
        guard !troubled.isEmpty else { return false }
        guard !troubled.allSatisfy(isClosed) else { return true }
        return agents.all(in: region) { $0.isExpected(at: now.instant) && isClosed($0) }.contains { agent in
            databases(of: application, on: agent).contains {
                $0.takesWrites == true && agent.hello?.hooks.contains(.rejoin, for: $0.name.rawValue) == true
            }
        }
    }

    /// Whether a runbook has replaced the server, which may then stay stopped.
    func hasRetired(_ database: DatabaseName, in region: RegionID, _ state: ApplicationState) -> Bool {
        guard region == state.assignment.region else {
            return state.isDormant(region) || cluster.presentMove(of: state)?.state.header.source == region
        }
        return cluster.executions.values.contains { execution in
            let header: ExecutionHeader = execution.state.header
            return header.application == state.plan.application && header.epoch == state.assignment.epoch
                && header.source == region
                && execution.state.steps.contains {
                    $0.attempt > 0 && $0.step.action.databaseAction == .fence
                        && $0.step.action.with["database"]?.scalarText == database.rawValue
                }
        }
    }
}

extension Execution {
    /// While a step runs that may stop or replace something, and for a while between two. A copy is restored beside production.
    fileprivate func isChangingProduction(at now: Timestamp) -> Bool {
        let beside: [AgentStep] = [.backup(.test), .backup(.restore), .backup(.discard), .backupTake]
        var (lastChange, isFinished): (Timestamp?, Bool) = (nil, true)
        for progress in state.steps {
            guard let kind = progress.step.action.agentStep, !beside.contains(kind) else { continue }
            if case .running = progress.forward.stage { return true }
            if progress.attempt > 0, let since = progress.forward.since { lastChange = max(lastChange ?? since, since) }
            isFinished = isFinished && progress.isDone
        }
        guard let lastChange else { return false }
        return state.phase != .forward && halt == nil || !isFinished && now - lastChange < Disruptions.maxGap
    }
}
