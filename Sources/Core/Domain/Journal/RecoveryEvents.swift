/// Records about the active region of an application, and about every attempt to move it (safety contract, 3.1).
package indirect enum FailoverEvent: Hashable, Codable, Sendable {
    /// The first epoch of an application, made by the first apply of its plan.
    case epochCreated(application: ApplicationID, epoch: Epoch, region: RegionID)
    /// A verdict on a region took effect.
    /// - Parameters:
    ///   - since: when the problem was first seen; older records lack it.
    ///   - lastHealthy: when the active region was last known to serve, if it was not observed from then until `since`.
    case verdictTaken(
        application: ApplicationID,
        region: RegionID,
        verdict: Verdict,
        evidence: [String],
        since: Timestamp? = nil,
        lastHealthy: Timestamp? = nil
    )
    /// A move was proposed.
    case proposalOpened(Proposal)
    /// A proposal was abandoned.
    case proposalClosed(application: ApplicationID, number: ProposalNumber, reason: String)
    /// The epoch moved from the proposal's to the next, on these votes.
    /// - Parameter votes: the controllers that voted for it.
    case epochCommitted(Proposal, planVersion: PlanVersion, votes: [ControllerID])
    /// The region of the epoch was activated.
    case epochActivated(application: ApplicationID, epoch: Epoch)
    /// A triggered failover was denied.
    /// - Parameter denials: the gates that hold it.
    case held(application: ApplicationID, target: RegionID?, denials: [Denial])
}

extension FailoverEvent {
    package var application: ApplicationID {
        switch self {
        case .proposalOpened(let proposal), .epochCommitted(let proposal, _, _): proposal.application
        case .epochCreated(let application, _, _), .verdictTaken(let application, _, _, _, _, _),
            .proposalClosed(let application, _, _), .epochActivated(let application, _), .held(let application, _, _):
            application
        }
    }

    var summary: String {
        switch self {
        case .epochCreated(let application, let epoch, let region): "\(application) begins in \(region), epoch \(epoch)"
        case .verdictTaken(_, let region, let verdict, _, _, _): "\(region) \(verdict.predicate)"
        case .proposalOpened(let proposal):
            "proposal \(proposal.number): \(proposal.application) from \(proposal.source) to \(proposal.target), \(proposal.cause.summary)"
        case .proposalClosed(let application, let number, let reason):
            "proposal \(number) of \(application) closed: \(reason)"
        case .epochCommitted(let proposal, _, let votes):
            "epoch \(proposal.epoch.next): \(proposal.application) is active in \(proposal.target), by the votes of \(votes.map(\.rawValue).joined(separator: ", "))"
        case .epochActivated(let application, let epoch): "\(application) activated under epoch \(epoch)"
        case .held(let application, let target, let denials):
            "failover of \(application)\(target.map { " to \($0)" } ?? "") held: \(denials.map(\.description).joined(separator: "; "))"
        }
    }
}

/// A freeze of all automation, for one application or for all, and its end.
package enum FreezeEvent: Hashable, Codable, Sendable {
    /// A freeze began.
    /// - Parameter until: when it expires; `nil` if only an operator ends it.
    case frozen(application: ApplicationID?, by: OperatorName, reason: String, until: Timestamp?)
    /// A freeze ended.
    case unfrozen(application: ApplicationID?, by: OperatorName?, reason: String)
}

extension FreezeEvent {
    var application: ApplicationID? {
        switch self {
        case .frozen(let application, _, _, _), .unfrozen(let application, _, _): application
        }
    }

    var author: OperatorName? {
        switch self {
        case .frozen(_, let by, _, _): by
        case .unfrozen(_, let by, _): by
        }
    }

    var summary: String {
        let scope = application?.rawValue ?? "everything"
        return switch self {
        case .frozen(_, let by, let reason, let until):
            "\(scope) frozen by \(by)\(until.map { " until \($0)" } ?? ""): \(reason)"
        case .unfrozen(_, let by, let reason): "\(scope) unfrozen\(by.byline): \(reason)"
        }
    }
}

/// Records about an execution: a step is journalled before it starts and after it ends (rule S4).
package indirect enum ExecutionEvent: Hashable, Codable, Sendable {
    /// An execution started.
    case started(ExecutionHeader)
    /// An attempt of a step started.
    /// - Parameters:
    ///   - agent: the agent that receives the request; `nil` if the controller runs the step itself, or if no agent can.
    ///   - ledger: the ledger in which that agent will record it; `nil` if unknown.
    case stepStarted(
        execution: ExecutionID,
        step: StepID,
        attempt: Int,
        isCompensation: Bool,
        agent: AgentID?,
        ledger: HookLedgerID? = nil
    )
    /// An attempt of a step ended.
    /// - Parameter printed: the last lines that its hook printed; `nil` if there are none.
    case stepEnded(
        execution: ExecutionID,
        step: StepID,
        attempt: Int,
        isCompensation: Bool,
        result: StepResult,
        printed: [String]? = nil
    )
    /// A step did not have to run.
    case stepPassedOver(execution: ExecutionID, step: StepID, reason: String)
    /// A step was skipped.
    case stepSkipped(execution: ExecutionID, step: StepID, by: OperatorName?, reason: String)
    /// An operator retried a step.
    case stepRetried(execution: ExecutionID, step: StepID, by: OperatorName, reason: String)
    /// An abort of the execution was requested.
    case aborted(execution: ExecutionID, by: OperatorName?, reason: String)
    /// An execution ended.
    /// - Parameter clientsCommitted: whether clients have committed in the target of a move; `nil` if none was awaited.
    case ended(execution: ExecutionID, outcome: ExecutionOutcome, reason: String, clientsCommitted: Bool? = nil)
}

extension ExecutionEvent {
    package var execution: ExecutionID {
        switch self {
        case .started(let header): header.id
        case .stepStarted(let execution, _, _, _, _, _), .stepEnded(let execution, _, _, _, _, _),
            .stepPassedOver(let execution, _, _), .stepSkipped(let execution, _, _, _),
            .stepRetried(let execution, _, _, _), .aborted(let execution, _, _), .ended(let execution, _, _, _):
            execution
        }
    }

    /// Only the first event of an execution names its application.
    var application: ApplicationID? {
        switch self {
        case .started(let header): header.application
        case .stepStarted, .stepEnded, .stepPassedOver, .stepSkipped, .stepRetried, .aborted, .ended: nil
        }
    }

    var author: OperatorName? {
        switch self {
        case .stepRetried(_, _, let by, _): by
        case .stepSkipped(_, _, let by, _), .aborted(_, let by, _): by
        case .started(let header): header.operatorRequest?.by
        case .stepStarted, .stepEnded, .stepPassedOver, .ended: nil
        }
    }

    var summary: String {
        switch self {
        case .started(let header): header.beginning
        case .stepStarted(_, let step, let attempt, let isCompensation, let agent, _):
            "\(execution): \(isCompensation ? "undo of " : "")\(step) started, attempt \(attempt)\(agent.map { " on \($0)" } ?? "")"
        case .stepEnded(_, let step, _, let isCompensation, let result, _):
            "\(execution): \(isCompensation ? "undo of " : "")\(step) \(result.summary)"
        case .stepPassedOver(_, let step, let reason): "\(execution): \(step) passed over: \(reason)"
        case .stepSkipped(_, let step, let by, let reason): "\(execution): \(step) skipped\(by.byline): \(reason)"
        case .stepRetried(_, let step, let by, let reason): "\(execution): \(step) tried again by \(by): \(reason)"
        case .aborted(_, let by, let reason): "\(execution) aborted\(by.byline): \(reason)"
        case .ended(_, let outcome, let reason, _):
            "\(execution) ended, \(outcome.rawValue)\(reason.isEmpty ? "" : ": " + reason)"
        }
    }
}

extension ExecutionHeader {
    fileprivate var operatorRequest: Attribution? { order ?? preparing?.operatorRequest }

    fileprivate var beginning: String {
        let occasion = drill.map { "drill \($0)" } ?? kind.rawValue
        let request = operatorRequest.map { " by \($0.by): \($0.reason)" } ?? ""
        let time = preparing == nil ? "" : " before \(source) is fenced"
        return
            "\(id): runbook \(scenario) begins\(time) (\(occasion), \(source) to \(target), epoch \(epoch))\(request)"
    }
}

/// Records about a group of DNS records (safety contract, 3.4).
package enum DNSEvent: Hashable, Codable, Sendable {
    /// Holdfast took over the records.
    /// - Parameter override: the fingerprint of the records that the operator agreed to take over.
    case adopted(application: ApplicationID, group: DNSGroupID, override: String?, by: OperatorName, reason: String)
    /// The records differ from the plan.
    /// - Parameter details: the differences.
    case drifted(application: ApplicationID, group: DNSGroupID, details: [String])
    /// The records were corrected.
    case repaired(application: ApplicationID, group: DNSGroupID, epoch: Epoch)
}

extension DNSEvent {
    var application: ApplicationID {
        switch self {
        case .adopted(let application, _, _, _, _), .drifted(let application, _, _), .repaired(let application, _, _):
            application
        }
    }

    var author: OperatorName? {
        switch self {
        case .adopted(_, _, _, let by, _): by
        case .drifted, .repaired: nil
        }
    }

    var summary: String {
        switch self {
        case .adopted(let application, let group, _, let by, let reason):
            "DNS \(group) of \(application) adopted by \(by): \(reason)"
        case .drifted(let application, let group, let details):
            "DNS \(group) of \(application) drifted: \(details.joined(separator: "; "))"
        case .repaired(let application, let group, let epoch):
            "DNS \(group) of \(application) repaired under epoch \(epoch)"
        }
    }
}

/// Records about the possible data loss of active regions.
package enum ExposureEvent: Hashable, Codable, Sendable {
    /// A UTC hour has ended. To keep the journal small, an application that measures its loss is omitted if it was
    /// monitored throughout, met its objective, and was never worse than earlier that day.
    /// - Parameter start: when the hour began.
    /// - Parameter exposures: the exposure of each application.
    case hourEnded(start: Timestamp, exposures: [HourlyExposure])
}

extension ExposureEvent {
    var summary: String {
        switch self {
        case .hourEnded(let start, let exposures):
            let notable = exposures.filter { $0.exceeded > .zero || $0.unknown > .zero }
            let more = notable.count > Self.maxListed ? ["\(notable.count - Self.maxListed) more"] : []
            let texts = notable.prefix(Self.maxListed).map(\.summary) + more
            return
                "possible data loss in the hour from \(start): \(texts.isEmpty ? "within the objective" : texts.joined(separator: "; "))"
        }
    }

    /// Keeps the summary line readable.
    private static var maxListed: Int { 3 }
}

/// The data loss that a failure of one application's active region would have caused in one hour.
package struct HourlyExposure: Hashable, Codable, Sendable {
    package var application: ApplicationID
    /// How long it was monitored. This excludes time in which the region itself was unhealthy or no controller ran.
    package var watched: Duration
    /// The largest possible loss of writes, in time, rounded up to seconds; `nil` if it was never known.
    package var worst: Duration?
    /// How long it was more than the plan allows.
    package var exceeded: Duration
    /// For how long the loss was unknown.
    package var unknown: Duration

    package init(
        application: ApplicationID,
        watched: Duration = .zero,
        worst: Duration? = nil,
        exceeded: Duration = .zero,
        unknown: Duration = .zero
    ) {
        self.application = application
        self.watched = watched
        self.worst = worst
        self.exceeded = exceeded
        self.unknown = unknown
    }

    fileprivate var summary: String {
        let parts = [
            worst.map { "up to \($0.roundedText)" },
            exceeded > .zero ? "above the objective for \(exceeded.roundedText)" : nil,
            unknown > .zero ? "unknown for \(unknown.roundedText)" : nil,
        ]
        return "\(application) \(parts.compactMap { $0 }.joined(separator: ", "))"
    }
}
