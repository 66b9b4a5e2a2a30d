import Client
import Domain
import OperatorAPI
import Runbook

/// The audit trail of one execution: what the journal knows about it beyond its view.
struct ExecutionTrail: Sendable {
    /// An answer to a question, a retry, a skip or an abort.
    struct Decision: Encodable, Sendable {
        enum Action: String, Encodable, Sendable {
            case approved, rejected, retried, skipped, aborted
        }

        let at: Timestamp
        /// `nil` if Holdfast decided.
        let by: OperatorName?
        let action: Action
        let reason: String
        /// `nil` if it is about the whole execution.
        var step: StepID?
        var question: String?
    }

    private let execution: ExecutionView
    private(set) var header: ExecutionHeader?
    /// The version of the plan that ran.
    private(set) var applied: (plan: Plan, by: OperatorName, at: Timestamp)?
    /// The proposal that led to its epoch, and when it was opened.
    private(set) var move: (proposal: Proposal, at: Timestamp)?
    /// Since when its source had been unhealthy at the start.
    private var outage: OutageStart?
    private(set) var decisions: [Decision] = []
    /// When each step was first attempted.
    private(set) var starts: [StepID: Timestamp] = [:]
    /// The last lines of each step's last finished attempt.
    private(set) var printed: [StepID: [String]] = [:]
    private var openQuestions: [QuestionID: Question] = [:]
    /// An approval to start, which belongs to the next execution.
    private var pendingApproval: Decision?
    /// The preceding execution, if it prepared a move.
    private var preparation: ExecutionID?
    private var replayed: Execution?
    private var hasEnded: Bool = false

    /// Reads the journal from its beginning, because an outage or an approval may precede the start by any time.
    init(of execution: ExecutionView, from cluster: Cluster) async throws(CommandFailure) {
        self.execution = execution
        var position: JournalPosition = 0
        while !hasEnded {
            let records: [JournalRecord] = try await cluster.ask(.journal(after: position, limit: Self.pageSize))
            guard let last = records.last else { return }
            for record in records where !hasEnded { apply(record.event, at: record.at) }
            position = last.position
        }
    }

    /// For a view without a judgement, such as that of an open execution.
    func judgement(of header: ExecutionHeader, under plan: Plan) -> Judgement {
        let basis = JudgementBasis(header, plan: plan, outage: outage, requestedAt: move?.at)
        return (replayed ?? Execution(header)).state.judgement(on: basis)
    }

    private static let pageSize: Int = 500

    private mutating func apply(_ event: JournalEvent, at time: Timestamp) {
        guard event.application ?? execution.application == execution.application else { return }
        switch event {
        case .plan(.applied(let version, let plan, _, let by, _)):
            if header == nil, version == execution.planVersion { applied = (plan, by, time) }
        case .plan(.removed), .plan(.watched): break
        case .failover(let event): if header == nil { apply(event, at: time) }
        case .question(let event): apply(event, at: time)
        case .execution(let event): apply(event, at: time)
        case .controllers, .agent, .freeze, .incident, .notification, .dns, .exposure, .followUp, .access: break
        }
    }

    private mutating func apply(_ event: FailoverEvent, at time: Timestamp) {
        switch event {
        case .verdictTaken(_, let region, let verdict, _, let since, let lastHealthy):
            guard region == execution.source else { return }
            let start = OutageStart(firstSymptom: since ?? time, lastHealthy: lastHealthy)
            outage = verdict == .healthy ? nil : start.continuing(outage)
        case .proposalOpened(let proposal):
            if proposal.epoch.next == execution.epoch { move = (proposal, time) }
        case .epochCommitted(let proposal, _, _):
            // A standby's problems were no outage.
            if proposal.target == execution.source { outage = nil }
        case .epochCreated, .proposalClosed, .epochActivated, .held: break
        }
    }

    private mutating func apply(_ event: QuestionEvent, at time: Timestamp) {
        switch event {
        case .asked(let question): openQuestions[question.id] = question
        case .withdrawn(let id, _): openQuestions[id] = nil
        case .answered(let id, let isApproved, let by, let reason, _):
            guard let question = openQuestions.removeValue(forKey: id) else { return }
            var decision = Decision(at: time, by: by, action: isApproved ? .approved : .rejected, reason: reason)
            decision.question = question.text
            switch question.subject {
            case .step(let id, let step):
                decision.step = step
                if id == execution.id || id == preparation { decisions.append(decision) }
            case .scenario(let id, _):
                if header == nil, id == execution.scenario { pendingApproval = isApproved ? decision : nil }
            case .drill(let id):
                if header == nil, id == execution.drill { pendingApproval = isApproved ? decision : nil }
            case .announcement: break
            }
        }
    }

    private mutating func apply(_ event: ExecutionEvent, at time: Timestamp) {
        if case .started(let started) = event, header == nil { begin(started) }
        replayed?.apply(.execution(event), at: time)
        guard event.execution == execution.id || event.execution == preparation else { return }
        switch event {
        case .stepStarted(_, let step, _, let isCompensation, _, _):
            if !isCompensation { (starts[step], printed[step]) = (starts[step] ?? time, nil) }
        case .stepEnded(_, let step, _, let isCompensation, _, let lines):
            if !isCompensation { printed[step] = lines }
        case .stepSkipped(_, let step, let by, let reason):
            decisions.append(Decision(at: time, by: by, action: .skipped, reason: reason, step: step))
        case .stepRetried(_, let step, let by, let reason):
            decisions.append(Decision(at: time, by: by, action: .retried, reason: reason, step: step))
        case .aborted(_, let by, let reason):
            decisions.append(Decision(at: time, by: by, action: .aborted, reason: reason))
        case .ended(let id, _, _, _): hasEnded = id == execution.id
        case .started, .stepPassedOver: break
        }
    }

    /// Drops what belongs to earlier executions. A move inherits the trail of its preparation.
    private mutating func begin(_ started: ExecutionHeader) {
        if started.id == execution.id {
            (header, replayed) = (started, Execution(started))
            if !started.isMove { move = nil }
        }
        if header == nil || preparation == nil || preparation != move?.proposal.preparation {
            (decisions, starts, printed) = (pendingApproval.map { [$0] } ?? [], [:], [:])
        }
        (pendingApproval, preparation) = (nil, started.preparing == nil ? nil : started.id)
    }
}
