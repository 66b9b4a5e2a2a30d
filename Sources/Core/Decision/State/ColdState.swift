import Domain
import OperatorAPI
import Runbook

/// What the journal says about an application's cold regions (safety contract, 3.6).
struct ColdState: Hashable, Sendable {
    /// The outputs of the move that built each region.
    fileprivate(set) var outputs: [RegionID: StepOutputs] = [:]
    /// The last rehearsal of each region that was not aborted.
    fileprivate(set) var rehearsals: [RegionID: RehearsalResult] = [:]
    /// The regions that the application has left since their last rehearsal. They may hold writes that no backup has.
    fileprivate(set) var vacated: Set<RegionID> = []
    /// When the application left each region that has not been activated since.
    fileprivate(set) var deposedAt: [RegionID: Timestamp] = [:]
}

/// How a rehearsal went, apart from its teardown.
struct RehearsalResult: Hashable, Sendable {
    let execution: ExecutionID
    /// Whether it built the region. Only this holds a failover: a failure that the plan tolerates would not stop one.
    let hasPassed: Bool
    /// Its recovery time; `nil` if that was not measured.
    let took: Duration?

    fileprivate init(_ rehearsal: Execution) {
        (execution, hasPassed, took) = (rehearsal.id, rehearsal.state.hasDoneItsWork, rehearsal.judgement?.rto.measured)
    }
}

extension ApplicationState {
    /// The plan with the addresses that its cold regions have now.
    var builtPlan: Plan { plan.built(with: cold.outputs) }

    /// Whether the region is cold, and the application is not activated there.
    func isDormant(_ region: RegionID) -> Bool {
        plan.region(region)?.isCold == true && !(assignment.region == region && assignment.isActivated)
    }

    /// The endpoints for an execution's header. Those of a region that it builds are filled in as its steps end.
    func endpoints(from source: RegionID, to target: RegionID) -> [RegionID: [String: String]] {
        var endpoints: [RegionID: [String: String]] = [:]
        endpoints[target] = plan.region(target)?.endpoints
        endpoints[source] = builtPlan.region(source)?.endpoints
        return endpoints
    }

    /// Why the plan cannot replace this one: the active region would lose an address.
    func lostAddress(under new: Plan) -> String? {
        let region: RegionID = assignment.region
        guard assignment.isActivated,
            let address = new.unknownAddresses(of: region, given: cold.outputs[region] ?? [:]).first
        else { return nil }
        return "\(region) is active now, and the move there gave no output for \(address); write the value instead"
    }
}

extension ClusterState {
    /// The plan with the addresses that apply to a step. A rehearsal has its own.
    package func plan(for request: StepRequest) -> Plan? {
        guard let state = applications[request.application] else { return nil }
        var outputs: [RegionID: StepOutputs] = state.cold.outputs
        if request.source != request.target {
            outputs[request.target] = executions[request.key.execution]?.state.outputs
        }
        return state.plan.built(with: outputs)
    }

    /// Agents get other checks when a cold region is activated or left.
    mutating func followColdRegions(_ event: FailoverEvent, at time: Timestamp) {
        // A later plan may make the source cold.
        if case .epochCommitted(let proposal, _, _) = event {
            applications[event.application]?.cold.vacated.insert(proposal.source)
            if proposal.source != proposal.target {
                applications[event.application]?.cold.deposedAt.merge([proposal.source: time]) { earlier, _ in earlier }
            }
        }
        if case .epochActivated = event, let region = applications[event.application]?.assignment.region {
            applications[event.application]?.cold.deposedAt[region] = nil
        }
        guard let state = applications[event.application], state.plan.hasColdStandby else { return }
        switch event {
        case .epochActivated:
            applications[event.application]?.cold.outputs = state.cold.outputs.filter {
                $0.key == state.assignment.region
            }
            plansPosition = position
        case .epochCommitted, .epochCreated: plansPosition = position
        case .verdictTaken, .proposalOpened, .proposalClosed, .held: break
        }
    }

    /// Keeps the outputs of moves to cold regions, and the results of rehearsals.
    mutating func followColdRegions(_ event: ExecutionEvent) {
        guard let execution = executions[event.execution] else { return }
        let header: ExecutionHeader = execution.state.header
        guard applications[header.application]?.plan.region(header.target)?.isCold == true else { return }
        switch event {
        case .started where header.isRehearsal: applications[header.application]?.cold.vacated.remove(header.target)
        case .started where header.isMove:
            applications[header.application]?.cold.outputs[header.target] = Execution(header).state.outputs
        case .stepEnded(_, let step, _, false, .succeeded(let outputs, _), _) where header.isMove && !outputs.isEmpty:
            applications[header.application]?.cold.outputs[header.target, default: [:]][step] = outputs
            if applications[header.application]?.assignment.isActivated == true { plansPosition = position }
        case .ended(_, let outcome, _, _) where header.isRehearsal && outcome != .aborted:
            applications[header.application]?.cold.rehearsals[header.target] = RehearsalResult(execution)
        case .started, .stepStarted, .stepEnded, .stepPassedOver, .stepSkipped, .stepRetried, .aborted, .ended: break
        }
    }
}
