import Domain
import OperatorAPI

/// A question to the controllers, with the type of its answer.
struct OperatorQuestion<Answer: Sendable>: Sendable {
    let command: OperatorCommand

    private init(_ command: OperatorCommand) { self.command = command }

    static var status: OperatorQuestion<StatusView> { .init(.status) }
    static var controllers: OperatorQuestion<ControllersView> { .init(.controllers) }
    static var agents: OperatorQuestion<[AgentStateView]> { .init(.agents) }
    static var objectives: OperatorQuestion<[ObjectivesView]> { .init(.objectives) }
    static var ready: OperatorQuestion<[ReadinessView]> { .init(.ready) }
    static var executions: OperatorQuestion<[ExecutionView]> { .init(.executions) }
    static var drills: OperatorQuestion<[DrillView]> { .init(.drills) }

    static func explain(_ region: RegionID) -> OperatorQuestion<ExplanationView> { .init(.explain(region: region)) }

    static func objectivesHistory(_ application: ApplicationID) -> OperatorQuestion<ObjectivesHistoryView> {
        .init(.objectivesHistory(application))
    }

    static func plan(of application: ApplicationID, version: PlanVersion? = nil) -> OperatorQuestion<PlanView> {
        .init(.showPlan(application: application, version: version))
    }

    static func incidents(includeResolved: Bool) -> OperatorQuestion<[IncidentView]> {
        .init(.incidents(includeResolved: includeResolved))
    }

    static func followUps(includeDone: Bool) -> OperatorQuestion<FollowUpsView> {
        .init(.followUps(includeDone: includeDone))
    }

    static func incident(_ id: IncidentID) -> OperatorQuestion<IncidentView> { .init(.incident(id)) }

    static func execution(_ id: ExecutionID, outputFrom: Int) -> OperatorQuestion<ExecutionProgress> {
        .init(.execution(id, outputFrom: outputFrom))
    }

    static func journal(after position: JournalPosition, limit: Int) -> OperatorQuestion<[JournalRecord]> {
        .init(.journal(after: position, limit: limit, kinds: JournalKinds.newest))
    }

    static func backup(after position: JournalPosition) -> OperatorQuestion<BackupPage> {
        .init(.backup(after: position))
    }
}

extension Cluster {
    /// Asks, and throws unless the question was answered.
    func ask<Answer>(_ question: OperatorQuestion<Answer>) async throws(CommandFailure) -> Answer {
        try await send(question.command).view()
    }

    /// The answer, and the failure to throw after it was shown; `nil` if all is well. A cluster without a leader answers too.
    func answerAndFailure<Answer>(
        to question: OperatorQuestion<Answer>
    ) async throws(CommandFailure) -> (view: Answer, failure: CommandFailure?) {
        let answer = try await answer(to: question.command)
        guard answer.outcome != .done else { return (try answer.view(), nil) }
        var failure = CommandFailure(answer.outcome, answer.message)
        guard answer.body != nil else { throw failure }
        failure.isShown = true
        return (try answer.view(), failure)
    }
}

extension OperatorAnswer {
    /// The view that was asked for. Another one can only come from another version.
    fileprivate func view<View>() throws(CommandFailure) -> View {
        guard let view = body?.content as? View else { throw .otherVersion }
        return view
    }
}

extension CommandFailure {
    static let otherVersion = CommandFailure(
        .failed,
        "the controller gave an unexpected answer: use the holdfast command of its version"
    )
}
