import Domain
import Runbook

// Hook steps: choosing an agent, and finding out the outcome of a request.
extension Recovery {
    mutating func performHook(_ request: StepRequest) {
        guard let hook = hookRequest(request, purpose: .run) else {
            return refuse(request, "the step does not name all that it takes to run it")
        }
        if let denial = gates.lossDenial(of: request) {
            // A failed compensation ends its execution.
            let command: String = "holdfast executions undo \(request.key.execution) --reason …"
            let remedy: String = request.isCompensation ? "add that to \(command)" : "retry the step with that"
            return refuse(request, "denied: \(denial); \(remedy)")
        }
        guard let agent = request.agent else {
            let region = request.action.hookRegion?.rawValue ?? "its region"
            let absence =
                request.onlyAgent.map { "agent \($0) of \(region) is not connected" }
                ?? "no agent of \(region) that has the hook \(hook.hook) is connected"
            return end(request.key, .failed(reason: absence))
        }
        let sent: HookRequest = addingSecrets(to: hook)
        if !settings.isStandalone, let defect = HookValues.defect(inParameters: sent.parameters, secrets: sent.secrets)
        {
            return refuse(request, defect)
        }
        hooks.noteSent(hook, to: agent)
        send(hook, to: agent)
    }

    private mutating func send(_ hook: HookRequest, to agent: AgentID) {
        emit(.send(.hookOrder(addingSecrets(to: hook)), to: agent))
    }

    /// Only the agent that received the request knows its outcome: the journal names that agent.
    mutating func inspectHook(_ request: StepRequest) {
        guard let hook = hookRequest(request, purpose: .inspect) else {
            return refuse(request, "the step does not name all that it takes to run it")
        }
        guard let agent = request.agent else { return finish(request.key, .notDone) }
        hooks.inspections[request.key] = HookDispatcher.Inspection(
            request: request,
            agent: agent,
            deadline: now.instant + Self.inspectionGracePeriod
        )
        if monitoring.agents[agent]?.isConnected == true { send(hook, to: agent) }
    }

    /// A disconnected agent is back within this time. Shorter than an execution's own inspection timeout, so that the
    /// execution learns which agent is gone.
    private static var inspectionGracePeriod: Duration { .seconds(10) }

    mutating func hear(_ status: HookStatus, from agent: AgentID) {
        let kept = cluster.printed[status.key.execution, default: []]
        printed.add(status, after: kept)
        if let inspection = hooks.inspections[status.key], inspection.agent == agent {
            return conclude(inspection, with: status)
        }
        guard hooks.agent(of: status.key) == agent else { return }
        hooks.forget(status.key)
        end(status.key, status.state.tryResult(on: agent) { cause(ofExitCode: $0, status.key) })
    }

    /// An agent reports a hook that it was told to stop as ended by SIGTERM, and does not know why it was told.
    private func cause(ofExitCode code: Int, _ key: HookKey) -> String {
        guard code == Self.exitCodeOfSIGTERM, let timeout = cluster.executions[key.execution]?.exceededTimeout(of: key)
        else { return "exit code \(code)" }
        return "timed out after \(timeout.text)"
    }

    private static var exitCodeOfSIGTERM: Int { 143 }

    private mutating func conclude(_ inspection: HookDispatcher.Inspection, with status: HookStatus) {
        let (key, agent) = (status.key, inspection.agent)
        switch status.state {
        case .succeeded(let outputs): finish(key, .done(outputs: outputs, summary: "done by \(agent)"))
        case .failed(let code, let summary):
            finish(key, .failed(reason: "\(cause(ofExitCode: code, key)) on \(agent): \(summary)"))
        case .running:
            hooks.inspections[key] = nil
            if let hook = hookRequest(inspection.request, purpose: .run) { hooks.noteSent(hook, to: agent) }
            advance(key.execution, .inspected(key, .stillRunning))
        case .interrupted: finish(key, .unknown(reason: interruption(of: inspection)))
        case .timedOut: finish(key, .unknown(reason: "killed at its time limit on \(agent)"))
        case .refused(let refusal): finish(key, .unknown(reason: "\(agent) cannot tell: \(refusal.message)"))
        case .notStarted: finish(key, .notDone)
        }
    }

    private func interruption(of inspection: HookDispatcher.Inspection) -> String {
        let (agent, ledger) = (inspection.agent, inspection.request.ledger)
        guard let ledger, monitoring.agents[agent]?.hello?.ledger != ledger else { return "interrupted on \(agent)" }
        return "\(agent) has lost its record of hooks since it received the request, so the outcome is unknown"
    }

    /// Asks a reconnected agent again about its hook requests. Like the requests, the queries wait for the commit: an
    /// agent that has not received a request yet would answer that nothing was done.
    mutating func askAgainAboutHooks(of agent: AgentID) {
        guard isLeader else { return }
        for request in hooks.requests(of: agent) {
            send(request.asInspection, to: agent)
        }
        for (key, inspection) in hooks.inspections.sorted(by: { $0.key < $1.key })
        where inspection.agent == agent {
            guard let request = hookRequest(inspection.request, purpose: .inspect) else { continue }
            send(request, to: agent)
            let deadline = now.instant + Self.inspectionGracePeriod
            hooks.inspections[key]?.deadline = deadline
        }
    }

    mutating func watchHooks() {
        handOverPromotions()
        for (key, inspection) in hooks.inspections.sorted(by: { $0.key < $1.key })
        where inspection.deadline <= now.instant {
            let isConnected = monitoring.agents[inspection.agent]?.isConnected == true
            let silence = isConnected ? "does not answer" : "is not connected"
            let reason = "agent \(inspection.agent), which received the hook, \(silence): only it knows the outcome"
            finish(key, .unreachable(reason: reason))
        }
    }

    /// Any member of a managed cluster can finish its promotion, and repeating that is safe. So an agent that is lost
    /// during one leaves no step in doubt.
    private mutating func handOverPromotions() {
        let open: [HookKey: AgentID] = hooks.performing.mapValues(\.agent)
            .merging(hooks.inspections.mapValues(\.agent)) { $1 }
        for (key, agent) in open.sorted(by: { $0.key < $1.key }) {
            guard let move = cluster.executions[key.execution]?.state,
                let plan = cluster.applications[move.header.application]?.plan,
                let database = move.progress(of: key.step)?.step.action.promotedDatabase
            else { continue }
            let members: [ObservedMember] = monitoring.members(of: database, in: move.header.target, plan)
            let gracePeriod: Duration = plan.detection.silenceAfter + plan.detection.confirm
            guard let own = members.first(where: { $0.agent.id == agent && $0.member.isManaged }), !own.isHeard,
                members.contains(where: \.isHeard)
            else { continue }
            guard own.agent.isMissing(after: gracePeriod, at: now.instant) else {
                scheduleReview()
                continue
            }
            hooks.forget(key)
            end(key, .throttled(reason: "agent \(agent) is lost, so another member goes on", retryAfter: .zero))
        }
    }

    /// What the gates have seen of the standby that a move promotes, if that is one of several members.
    private func memberParameters(for request: StepRequest) -> [String: String] {
        guard let database = request.action.promotedDatabase, let state = cluster.applications[request.application],
            let move = cluster.executions[request.key.execution]?.state.header,
            let log = monitoring.judgedLog(of: database, for: move, state), let timeline = log.timeline
        else { return [:] }
        return [DatabaseMember.judgedPosition: log.position.description, DatabaseMember.judgedTimeline: "\(timeline)"]
    }

    private mutating func finish(_ key: HookKey, _ inspection: Execution.Inspection) {
        hooks.forget(key)
        advance(key.execution, .inspected(key, inspection))
    }

    private mutating func end(_ key: HookKey, _ result: Execution.TryResult) {
        advance(key.execution, .ended(key, result))
    }

    private mutating func refuse(_ request: StepRequest, _ reason: String) {
        end(request.key, .refused(reason: reason))
    }

    private func hookRequest(_ request: StepRequest, purpose: HookRequest.Purpose) -> HookRequest? {
        guard let hook = request.action.hook, request.action.hookRegion != nil, let term = context.term else {
            return nil
        }
        return HookRequest(
            key: request.key,
            purpose: purpose,
            term: term,
            application: request.application,
            epoch: request.epoch,
            hook: hook,
            parameters: request.hookEnvironment(
                startedAt: cluster.executions[request.key.execution]?.state.startedAt
            ).merging(gates.promotionLimit(of: request)?.hookParameters ?? findingParameters(for: request)) { $1 }
                .merging(memberParameters(for: request)) { $1 },
            timeout: request.timeout,
            ledger: request.ledger
        )
    }

    /// The agent judges a restored copy. The current plan counts, so that a retry sees what an operator has added.
    private func findingParameters(for request: StepRequest) -> [String: String] {
        guard request.action.backupAction == .test || request.action.backupAction == .restore,
            let header = cluster.executions[request.key.execution]?.state.header
        else { return [:] }
        let overrides: [GateOverride] = (header.order ?? header.preparing?.operatorRequest)?.overrides ?? []
        let patterns: [FindingPattern] =
            (cluster.applications[request.application]?.plan.accepted ?? []) + overrides.acceptedFindings
        var parameters: [String: String] = [:]
        if !patterns.isEmpty {
            parameters[BackupAction.acceptedFindings] = patterns.map(\.rawValue).joined(separator: ",")
        }
        if header.preparing?.isPlanned == true { parameters[BackupAction.preparesMove] = "true" }
        return parameters
    }
}

extension Action {
    fileprivate var promotedDatabase: DatabaseName? {
        databaseAction == .promote ? with["database"]?.scalarText.map { DatabaseName($0) } : nil
    }
}

extension StepRequest {
    /// The part of the command's environment that the agent does not know by itself.
    fileprivate func hookEnvironment(startedAt: Timestamp?) -> [String: String] {
        var environment = ["source": source.rawValue, "target": target.rawValue, "kind": kind.rawValue]
        environment["started_at"] = startedAt?.description
        if isCompensation { environment["undoing"] = "true" }
        // Variable names are upper-cased, so a parameter overrides a name that differs only in case.
        let own = action.hookParameters
        let taken = Set(own.keys.map { $0.lowercased() })
        return environment.filter { !taken.contains($0.key) }.merging(own) { $1 }
    }
}

extension HookRequest {
    fileprivate var asInspection: HookRequest {
        var request = self
        request.purpose = .inspect
        return request
    }
}

extension HookStatus.State {
    /// The result of an attempt, as this status shows it.
    fileprivate func tryResult(on agent: AgentID, cause: (_ exitCode: Int) -> String) -> Execution.TryResult {
        switch self {
        // The agent was asked after a hello, which may be that of a new process. If a hook outlives its agent, its end is never reported.
        case .running: .outcomeUnknown(reason: "it was still running on \(agent)")
        case .notStarted: .outcomeUnknown(reason: "\(agent) does not know this request")
        case .succeeded(let outputs): .succeeded(outputs: outputs, summary: outputs["summary"] ?? "")
        case .failed(let code, let summary): .failed(reason: "\(cause(code)) on \(agent): \(summary)")
        case .timedOut: .outcomeUnknown(reason: "killed at its time limit on \(agent)")
        case .refused(let refusal): .refused(reason: "\(refusal.message) (agent \(agent))")
        case .interrupted: .outcomeUnknown(reason: "\(agent) was restarted before the hook ended")
        }
    }
}

/// Which agent received which hook request, and the inspections that await agents' answers.
struct HookDispatcher: Sendable {
    /// A query to an agent about the outcome of a request.
    struct Inspection: Sendable {
        var request: StepRequest
        var agent: AgentID
        /// When the agent counts as gone.
        var deadline: Instant
    }

    private(set) var performing: [HookKey: (agent: AgentID, request: HookRequest)] = [:]
    fileprivate(set) var inspections: [HookKey: Inspection] = [:]

    mutating func noteSent(_ request: HookRequest, to agent: AgentID) { performing[request.key] = (agent, request) }
    mutating func forget(_ key: HookKey) {
        performing[key] = nil
        inspections[key] = nil
    }

    /// Forgets the hooks of this execution: their results no longer matter.
    mutating func forget(_ execution: ExecutionID) {
        performing = performing.filter { $0.key.execution != execution }
        inspections = inspections.filter { $0.key.execution != execution }
    }

    func agent(of key: HookKey) -> AgentID? { performing[key]?.agent }

    func requests(of agent: AgentID) -> [HookRequest] {
        performing.values.filter { $0.agent == agent }.map(\.request).sorted { $0.key < $1.key }
    }
}

extension HookKey: Comparable {
    package static func < (left: HookKey, right: HookKey) -> Bool {
        (left.execution, left.step, left.attempt) < (right.execution, right.step, right.attempt)
    }
}
