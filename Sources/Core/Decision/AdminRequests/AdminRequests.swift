import Domain
import OperatorAPI

/// The layer that handles operators' queries and commands. Every change is journalled with its author and reason.
///
/// A command about an incident or a recovery is passed to the layer that owns it.
struct AdminRequests: Layer {
    enum Event {
        case asked(RequestNumber, by: OperatorName, OperatorCommand, key: IdempotencyKey?)
        case planOffered(RequestNumber, by: OperatorName, PlanOffer, key: IdempotencyKey?)
    }

    @Shared private(set) var recovery: Recovery
    /// The idempotency keys of commands that have no response yet.
    var keysInFlight: [RequestNumber: IdempotencyKey] = [:]

    var alerting: Alerting { _read { yield recovery.alerting } }
    var monitoring: Monitoring { _read { yield recovery.monitoring } }
    var context: ControllerContext {
        _read { yield recovery.context }
        _modify { yield &recovery.context }
    }

    init(_ context: ControllerContext) { recovery = Recovery(context) }

    @discardableResult
    mutating func dispatch(monitoring event: Monitoring.Event) -> [Monitoring.Finding] {
        recovery.dispatch(monitoring: event)
    }
    mutating func dispatch(alerting event: Alerting.Event) { recovery.dispatch(alerting: event) }
    mutating func dispatch(recovery event: Recovery.Event) { recovery.handle(event) }

    mutating func handle(_ event: Event) {
        switch event {
        case .asked(let request, let name, let command, let key):
            if isNew(key, for: request) { carryOut(command, for: request, by: name) }
        case .planOffered(let request, let name, let offer, let key):
            if isNew(key, for: request) { consider(offer, for: request, by: name) }
        }
    }

    private mutating func carryOut(_ command: OperatorCommand, for request: RequestNumber, by name: OperatorName) {
        if let view = view(for: command, at: now) { return show(view, for: request) }
        // Without the store a leader can journal nothing, and may have been replaced.
        guard isLeader, !monitoring.isStoreSilent(at: now) else { return pointToLeader(request) }
        if let refusal = recovery.refusalWhileWatching(command) { return answer(request, .refused, refusal) }
        switch command {
        case .status, .explain, .ready, .objectives, .objectivesHistory, .map, .showPlan, .incidents,
            .incident,
            .executions, .execution, .drills, .testChannel, .journal, .controllers, .backup, .followUps, .someAgents,
            .census, .planHistory, .pastPlan, .tokens, .recoveryPoints:
            answer(request, .usage, "not found; run the command without a name to list what exists")
        case .applyPlan: answer(request, .failed, "the plan was not read")
        case .removePlan(let application, let reason): removePlan(of: application, reason, for: request, by: name)
        case .promise(let text, let owner, let due, let incident, let application):
            promise(text, owner, due, incident, application, for: request, by: name)
        case .finishAction(let id, let reason): finish(id, reason, for: request, by: name)
        case .reviewPlan(let application, let reason): review(application, reason, for: request, by: name)
        case .acknowledge, .note, .resolve, .handOver: dispatch(alerting: .ordered(command, request, by: name))
        case .abort, .retry, .skip: recovery.control(command, for: request, by: name)
        case .answer(let question, let isApproved, let reason, let inputs):
            recovery.decide(question, isApproved: isApproved, reason: reason, inputs: inputs, for: request, by: name)
        case .drill(let drill, let application, let reason, let accepted):
            recovery.drill(drill, of: application, reason: reason, accepting: accepted ?? [], for: request, by: name)
        case .runWithOptions(let run): recovery.run(run, for: request, by: name)
        case .upkeep(let upkeep, let application, let reason):
            recovery.run(upkeep, of: application, order: Attribution(by: name, reason: reason), for: request)
        case .undo(let execution, let reason, let dryRun, let loss):
            let order = Attribution(by: name, reason: reason, acceptedLoss: loss)
            recovery.undo(execution, order: order, dryRun: dryRun, for: request)
        case .move(let operatorRequest): recovery.move(operatorRequest, for: request, by: name)
        case .freeze(let application, let reason, let duration):
            freeze(application, reason: reason, duration: duration, for: request, by: name)
        case .unfreeze(let application, let reason):
            unfreeze(application, reason: reason, for: request, by: name)
        case .pause(let application, let reason, let duration):
            pause(application, reason: reason, duration: duration, for: request, by: name)
        case .resume(let application, let reason): resume(application, reason: reason, for: request, by: name)
        case .confirmStopped(let agent, let reason): confirmStopped(agent, reason: reason, for: request, by: name)
        case .drain(let agent, let reason): drain(agent, isDrained: true, reason: reason, for: request, by: name)
        case .undrain(let agent, let hasRejoined, let reason):
            if !hasRejoined, let danger = recovery.danger(ofUndraining: agent) {
                return answer(request, .refused, danger)
            }
            drain(agent, isDrained: false, reason: reason, for: request, by: name)
        case .declare(let application, let region, let reason):
            recovery.declare(application, activeIn: region, reason: reason, for: request, by: name)
        case .fallBackDNS(let application, let group, let override, let reason):
            recovery.adoptDNS(
                application,
                group,
                override: override,
                isFallback: true,
                reason: reason,
                for: request,
                by: name
            )
        case .adoptDNS(let application, let group, let override, let reason):
            recovery.adoptDNS(application, group, override: override, reason: reason, for: request, by: name)
        case .addToken(let token, let digest, let role, let lasts, let reason):
            addToken(token, digest: digest, may: role, lasts: lasts, reason: reason, for: request, by: name)
        case .removeToken(let token, let reason): removeToken(token, reason: reason, for: request, by: name)
        case .changeControllers(let operatorRequest, let reason):
            change(operatorRequest, reason: reason, for: request, by: name)
        }
    }

    /// Only the leader accepts changes; the answer of another controller names it.
    mutating func pointToLeader(_ request: RequestNumber) { emit(.answer(request, pointerToLeader(at: now))) }

    func pointerToLeader(at now: Moment) -> OperatorAnswer {
        let leader = monitoring.knownLeader(at: now)
        let advice = leader.map { "ask \($0), which leads" } ?? monitoring.adviceWithoutLeader(at: now)
        return OperatorAnswer(
            .noQuorumOrLeader,
            "\(settings.id) does not lead; \(advice)",
            leader: leader.flatMap { snapshot.places[$0]?.address }
        )
    }

    private mutating func show(_ view: OperatorView, for request: RequestNumber) {
        let lacksLeader = reportsNoLeader(view)
        let message = lacksLeader ? "\(settings.id) knows no leader: \(monitoring.adviceWithoutLeader(at: now))" : ""
        emitNow(.answer(request, OperatorAnswer(lacksLeader ? .noQuorumOrLeader : .done, message, body: view)))
    }

    /// These two views name the leader. Without one, the client asks the next controller.
    private func reportsNoLeader(_ view: OperatorView) -> Bool {
        switch view {
        case .status(let view): view.leader == nil
        case .controllers(let view): view.leader == nil
        case .explanation, .agents, .plan, .planChange, .incidents, .incident, .executions, .execution, .move, .run,
            .journal,
            .objectives, .objectivesHistory, .map, .drills, .readiness, .backup, .followUps, .census, .planHistory,
            .tokens,
            .recoveryPoints:
            false
        }
    }
}
