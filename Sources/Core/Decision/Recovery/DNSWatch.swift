import Domain
import Runbook

// DNS between failovers: the records are compared with the committed epoch, and repaired (safety contract, 3.4).
extension Recovery {
    mutating func watchDNS() {
        for application in cluster.applicationsByPriority {
            guard let state = cluster.applications[application], isQuiet(state) else { continue }
            for group in state.plan.dns where state.adoptedDNS.contains(group.id) {
                let key = DNSWatch.Key(application: application, group: group.id)
                guard dnsWatch.isDue(key, at: now.instant), !monitoring.health.isStarved else { continue }
                emitNow(.observeDNS(state.dnsTask(for: group)))
            }
        }
    }

    /// Repair uses the committed epoch, only while no execution moves or repairs the application.
    private func isQuiet(_ state: ApplicationState) -> Bool {
        state.openProposal == nil && !cluster.isBeingRecovered(state.plan.application) && !state.plan.isWatchOnly
    }

    mutating func note(_ observation: DNSObservation, of task: DNSTask, isAfterRepair: Bool) {
        guard isLeader, let state = cluster.applications[task.application], isQuiet(state),
            state.assignment.epoch == task.token.epoch, state.builtPlan.dnsGroup(task.group.id) == task.group
        else { return }
        let subject = IncidentSubject.dns(task.group.id, task.application)
        let key = DNSWatch.Key(application: task.application, group: task.group.id)
        switch observation {
        case .asWanted:
            dnsWatch.noteAsWanted(key)
            guard cluster.openIncident(about: subject) != nil else { return }
            record(.dns(.repaired(application: task.application, group: task.group.id, epoch: task.token.epoch)))
            settle(subject, "DNS matches epoch \(task.token.epoch)")
        case .drifted(let details) where state.isHeld: noteDNSOfHeld(state, task.group.id, details)
        case .drifted(let details) where !mayBeRepaired(state):
            noteDrift(.moveUnfinished, of: task, details, advice: neverActivated(state))
        case .drifted(let details):
            if isAfterRepair || !dnsWatch.isExpected(key) {
                noteDrift(.repairing, of: task, details)
            }
            // If a repair did not help, the next attempt waits for the next check.
            if !isAfterRepair { emit(.repairDNS(task)) }
        case .otherTTL(let details): note(otherTTL: details, of: task, state, isAfterRepair: isAfterRepair)
        case .steered(let found): note(steering: found, of: task, state, isAfterRepair: isAfterRepair)
        case .untouchable(let details, let mayBeAdopted):
            noteDrift(
                .unmanaged,
                of: task,
                details,
                facts: mayBeAdopted ? [.dnsAdoptable] : [],
                advice: mayBeAdopted
                    ? ["to correct it: holdfast dns adopt \(task.application) \(task.group.id) --reason …"] : []
            )
        case .unseen where monitoring.health.isStarved: break
        case .unseen(let reason):
            // The name server may have been lost with a region, which the page should name.
            guard dnsWatch.noteLostAnswer(key), !alerting.diagnosis.isPending(for: state) else { return }
            raiseOnce(.dns(.unreadable), about: subject, title(of: .unreadable, in: task), details: [reason])
        }
    }

    /// Whether the group's records were seen to point elsewhere, and have not been seen correct since.
    func hasDrifted(_ group: DNSGroupID, of application: ApplicationID) -> Bool {
        [.repairing, .unmanaged].contains { cluster.hasReported(.dns($0), about: .dns(group, application)) }
    }

    /// Customers are served, so a repair does not page. If the server rejects the TTL, that pages, and repairs stop.
    private mutating func note(
        otherTTL details: [String],
        of task: DNSTask,
        _ state: ApplicationState,
        isAfterRepair: Bool
    ) {
        let subject = IncidentSubject.dns(task.group.id, task.application)
        if isAfterRepair {
            noteDrift(.otherTTL, of: task, details, advice: ["set a TTL in the plan that the name server accepts"])
        } else if !state.isHeld, mayBeRepaired(state), !cluster.hasReported(.dns(.otherTTL), about: subject) {
            emit(.repairDNS(task))
        }
    }

    private func title(of fault: IncidentFact.DNSFault, in task: DNSTask) -> String {
        "\(task.application): DNS \(task.group.id) \(fault.summary)"
    }

    /// If the runbook never activated its target, it is unknown whether customers can be served there.
    private func mayBeRepaired(_ state: ApplicationState) -> Bool {
        state.assignment.isActivated || isPlanted(.dnsIsRepairedBeforeActivation)
    }

    /// The state after a runbook that ended before its `activate`, and the next command.
    func neverActivated(_ state: ApplicationState) -> [String] {
        let (application, assignment) = (state.plan.application, state.assignment)
        // A database that the move fenced can be promoted again only after it has rejoined as a standby.
        let elsewhere = state.plan.targets(from: assignment.region).first {
            state.verdicts[$0] == .healthy && gates.databasesWithoutSource(in: $0, state).isEmpty
        }
        let fact =
            "epoch \(assignment.epoch) in \(assignment.region) was never activated: /active answers 503, DNS is not changed"
        guard !state.isActiveRegionJudgedLost else {
            return [
                fact, "\(assignment.region) is lost: \(gates.bestRollback(of: state)?.offer ?? "see holdfast status")",
            ]
        }
        return [fact, "finish the move: \(state.finishingMove)"]
            + (elsewhere.map { ["or move it elsewhere: holdfast switchover \(application) --to \($0) --reason …"] }
                ?? [])
    }

    private mutating func noteDrift(
        _ fault: IncidentFact.DNSFault,
        of task: DNSTask,
        _ details: [String],
        facts: [IncidentFact] = [],
        advice: [String] = []
    ) {
        let subject = IncidentSubject.dns(task.group.id, task.application)
        guard !cluster.hasReported(.dns(fault), about: subject) else { return }
        record(.dns(.drifted(application: task.application, group: task.group.id, details: details)))
        raise(subject, title(of: fault, in: task), details: details + advice, facts: [.dns(fault)] + facts)
    }

    /// Resolves the incidents of DNS groups that the new plan removes. If the plan gives a group new values, the
    /// resulting drift is intended and does not page.
    mutating func forgetDNS(of older: Plan, replacedBy plan: Plan) {
        let application = plan.application
        for group in plan.dns where older.dnsGroup(group.id).map({ $0 != group }) ?? false {
            dnsWatch.noteDeclared(DNSWatch.Key(application: application, group: group.id))
        }
        for group in older.dns.map(\.id) where plan.dnsGroup(group) == nil {
            for subject in [IncidentSubject.dns(group, application), .dnsNeighbours(group, application)] {
                settle(subject, "the plan has no DNS group \(group) any more")
            }
        }
    }

    // MARK: Adoption

    mutating func adoptDNS(
        _ application: ApplicationID,
        _ group: DNSGroupID,
        override: String?,
        isFallback: Bool = false,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let state = cluster.applications[application] else {
            return answer(request, .usage, "there is no plan for \(application): holdfast plan apply FILE --reason WHY")
        }
        guard let group = state.plan.dnsGroup(group) else {
            return answer(request, .usage, "the plan of \(application) has no DNS group \(group)")
        }
        guard group.isSteered || !isFallback else {
            let remedy: String = "its records are plain once they are adopted: \(state.command(toAdopt: group.id))"
            return answer(request, .usage, "DNS \(group.id) of \(application) is not steered; \(remedy)")
        }
        // Steered records follow the activation, whatever the rest of the runbook does.
        let isFollowing: Bool = group.isSteered && state.assignment.isActivated && state.openProposal == nil
        let isAwaited = cluster.openRecovery(of: application)?.state.awaitsChange(of: group.id) ?? false
        guard isQuiet(state) || isAwaited || isFollowing else {
            let execution = cluster.openRecovery(of: application)?.state.header.id
            let move = execution.map { "; \($0) is open: wait for its end, or abort it" } ?? ""
            return answer(
                request,
                .refused,
                "\(application) is being moved; adopt the records when that has ended\(move)"
            )
        }
        if let hold = state.hold { return answer(request, .refused, hold) }
        guard mayBeRepaired(state) || isAwaited else {
            return answer(request, .refused, neverActivated(state).joined(separator: "; "))
        }
        var adoption = DNSAdoption(task: state.dnsTask(for: group), override: override, reason: reason)
        adoption.isFallback = isFallback
        emit(.adoptDNS(request, by: name, adoption))
    }

    mutating func finish(
        _ adoption: DNSAdoption,
        for request: RequestNumber,
        by name: OperatorName,
        failure: String?
    ) {
        if let failure { return answer(request, .refused, failure) }
        guard isLeader else {
            return answer(
                request,
                .noQuorumOrLeader,
                "the records carry the token, but leadership was lost: \(adoption.isFallback ? "repeat the command" : "adopt again")"
            )
        }
        let task = adoption.task
        record(
            .dns(
                .adopted(
                    application: task.application,
                    group: task.group.id,
                    override: adoption.override,
                    by: name,
                    reason: adoption.isFallback ? "fallback to plain records: \(adoption.reason)" : adoption.reason
                )
            )
        )
        let open = cluster.openRecovery(of: task.application)?.state
        let step = open?.stepAwaitingChange(of: task.group.id)
        let next = open.flatMap { open in
            step.map { "; next: holdfast executions retry \(open.header.id) \($0) --reason …" }
        }
        let result: String = adoption.isFallback ? "has plain records for \(task.token.region)" : "is adopted"
        let message = "DNS \(task.group.id) of \(task.application) \(result) under epoch \(task.token.epoch)"
        let staying = cluster.applications[task.application].map(monitoring.recordsThatStay) ?? []
        answer(request, .done, ([message + (next ?? "")] + staying).joined(separator: "\n"))
    }
}

extension ExecutionState {
    /// The step that should have changed the group and has failed or awaits a retry. An adoption writes the same
    /// records.
    fileprivate func stepAwaitingChange(of group: DNSGroupID) -> StepID? {
        guard phase == .forward else { return nil }
        return steps.first { progress in
            guard progress.step.action.changes(group) else { return false }
            return switch progress.forward.stage {
            case .failed, .inDoubt, .betweenTries: true
            case .waiting, .running, .succeeded, .passedOver, .skipped: false
            }
        }?.step.id
    }

    fileprivate func awaitsChange(of group: DNSGroupID) -> Bool { stepAwaitingChange(of: group) != nil }
}

extension Action {
    func changes(_ group: DNSGroupID) -> Bool {
        uses.kind == .controller(.dnsFailover) && with["record"]?.scalarText == group.rawValue
    }
}

/// When each DNS group is next checked, and which checks got no response.
struct DNSWatch: Sendable {
    struct Key: Hashable, Comparable {
        var application: ApplicationID
        var group: DNSGroupID

        static func < (left: Key, right: Key) -> Bool {
            (left.application, left.group) < (right.application, right.group)
        }
    }

    /// The epoch under which each steered group was last found intact.
    var steered: [Key: (epoch: Epoch, warnings: [String])] = [:]
    private var due: [Key: Instant] = [:]
    private var rateLimit: ProbeRateLimit<Key> = ProbeRateLimit()
    /// Groups with an unanswered query since their records were last correct.
    private var unanswered: Set<Key> = []
    /// Groups whose records are about to change because of an operator's command.
    private var declared: Set<Key> = []

    /// Returns whether a query had already gone unanswered since the records were last correct: a single one does not
    /// page.
    mutating func noteLostAnswer(_ key: Key) -> Bool { !unanswered.insert(key).inserted }

    mutating func noteAsWanted(_ key: Key) {
        unanswered.remove(key)
        declared.remove(key)
    }

    mutating func noteDeclared(_ key: Key) { declared.insert(key) }

    /// Whether a difference needs no page, because an operator has caused it.
    func isExpected(_ key: Key) -> Bool { declared.contains(key) }

    /// When each group is next due for a check.
    var dues: [Instant] { Array(due.values) }

    mutating func isDue(_ key: Key, at now: Instant) -> Bool {
        guard due[key] ?? .boot <= now else { return false }
        let later: Instant? = rateLimit.postpone(key, at: now)
        due[key] = later ?? now + Self.interval
        return later == nil
    }

    /// Often enough to catch a stray edit before most caches do, and negligible load for the name server.
    private static let interval = Duration.seconds(10)
}

/// How a group of records compares with the committed epoch.
package enum DNSObservation: Hashable, Sendable {
    case asWanted
    /// They differ, and may be repaired under the committed epoch.
    case drifted([String])
    /// They are correct except for the TTL.
    case otherTTL([String])
    /// The plan steers them, and they have not drifted.
    case steered(SteeringObservation)
    /// It may not be touched: a token is missing, foreign or not older.
    case untouchable([String], mayBeAdopted: Bool)
    /// The primary could not be queried.
    case unseen(String)
}
