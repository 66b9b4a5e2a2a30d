import Domain
import Runbook

// Proposals: from a move that no gate denies to the votes and the commit (safety contract, 3.1 rules 0 and 4).
extension Recovery {
    @discardableResult
    mutating func open(_ intent: Intent, to target: RegionID) -> ProposalNumber? {
        guard let state = cluster.applications[intent.application], state.openProposal == nil else {
            return nil
        }
        let wait: Duration =
            state.plan.detection.proposalDeadline + state.plan.maxFencingHookTime
            + snapshot.maxWaitForHandOver(of: intent.application)
        // An open proposal already stops writes.
        let budget: Duration? = downtimeBudget(for: intent.cause, from: state.assignment.region, state.plan)
        let proposal = Proposal(
            number: state.lastProposal.next,
            application: intent.application,
            epoch: state.assignment.epoch,
            source: state.assignment.region,
            target: target,
            cause: intent.cause,
            proof: intent.cause.proof,
            deadline: now.wall + min(wait, budget ?? wait),
            preparation: intent.preparation
        )
        endDrill(of: intent.application, because: "\(intent.cause.summary) takes over")
        votedAt[intent.application] = nil
        record(.failover(.proposalOpened(proposal)))
        return proposal.number
    }

    /// A proposal that may not be committed is closed, so that grants continue. A new leader that adopts one first waits for all
    /// reports: until then it neither commits nor closes for lack of evidence.
    mutating func review(_ proposal: Proposal) {
        guard let state = cluster.applications[proposal.application] else { return }
        if now.wall >= proposal.deadline {
            return close(proposal, "it was not committed by \(proposal.deadline)")
        }
        if redirect(proposal, state) { return }
        let denials = denials(of: proposal, state)
        if !denials.isEmpty {
            guard context.hasWaitedForReports(state.plan.detection) else { return }
            if denials.count == 1, mayLowerLossByFurtherVotes(proposal, state) { return }
            return close(proposal, denials.joined(separator: "; "))
        }
        let overdue: ExecutionState? = overdueMove(undoneBy: proposal)
        guard overdue != nil || !stopMove(preemptedBy: proposal, state) else { return }
        let voters = snapshot.voters(for: proposal)
        let isVoted = snapshot.controllerSet.isMajority(where: voters.contains)
        switch isVoted ? proof(for: proposal, state) : .pending {
        case .pending: votedAt[proposal.application] = nil
        case .failed(let reason): close(proposal, reason)
        case .given:
            votedAt[proposal.application] = votedAt[proposal.application] ?? now.instant
            if let overdue, !abandon(overdue, for: proposal, state) { return }
            if context.outcome.records.count < Self.maxRecordsBeforeCommit { commit(proposal, by: voters) }
        }
    }

    /// A review is one transaction, each commit journals a whole runbook, and etcd rejects more than 1.5 MiB by default.
    /// Further commits are left to the next review, at most a tick later.
    private static var maxRecordsBeforeCommit: Int { 200 }

    /// Replaces the proposal by one for a standby that is ahead of its target. It is the same attempt, so no one is paged (rule S5).
    ///
    /// - Returns: whether it was replaced.
    private mutating func redirect(_ proposal: Proposal, _ state: ApplicationState) -> Bool {
        guard let target = gates.betterTarget(than: proposal, state) else { return false }
        var better = proposal
        better.target = target
        guard denials(of: better, state).isEmpty else { return false }
        let reason = "the standby in \(target) is ahead of the one in \(proposal.target)"
        record(.failover(.proposalClosed(application: proposal.application, number: proposal.number, reason: reason)))
        open(Intent(application: proposal.application, cause: proposal.cause), to: target)
        return true
    }

    /// The gates are re-evaluated while a proposal is open, for the last time just before the commit.
    private func denials(of proposal: Proposal, _ state: ApplicationState) -> [String] {
        let intent = Intent(proposed: proposal)
        if isPlanted(.gatesAreNotSeenAgain) { return [] }
        if case .declaration = proposal.cause { return self.denials(ofDeclaring: state) }
        if let move = overdueMove(undoneBy: proposal) { return self.denials(ofUndoing: move, intent, state) }
        let denials = gates.bestTarget(for: intent).denials.map(\.description)
        guard case .scenario(let id, _) = proposal.cause else { return denials }
        let verdicts = state.plan.scenario(id)?.when.verdicts ?? []
        let isAgreed = snapshot.isAgreed(
            verdicts,
            on: proposal.source,
            of: proposal.application,
            under: state.planVersion
        )
        if isAgreed { return denials }
        return denials + ["a majority of the controllers no longer agrees on the verdict"]
    }

    /// The first majority may include a restarted controller, which cannot tell how long ago its grants expired.
    private func mayLowerLossByFurtherVotes(_ proposal: Proposal, _ state: ApplicationState) -> Bool {
        let scenario: Scenario? = state.plan.movingScenario(for: proposal.cause)
        guard overdueMove(undoneBy: proposal) == nil,
            let unproven = monitoring.unprovenTimeWithoutLease(of: state.plan),
            let estimate = gates.loss(in: proposal.target, state, by: scenario),
            let rpo = state.plan.objectives(of: scenario).rpo,
            estimate.loss - unproven <= max(rpo, proposal.cause.operatorRequest?.acceptedLoss ?? .zero)
        else { return false }
        return gates.bestTarget(for: Intent(proposed: proposal)).denials.map(\.gate) == [.dataLoss]
    }

    private mutating func close(_ proposal: Proposal, _ reason: String) {
        if isPlanted(.proposalsAreNeverClosed) { return }
        record(.failover(.proposalClosed(application: proposal.application, number: proposal.number, reason: reason)))
        if case .declaration = proposal.cause { return noteGivenUp(declaration: proposal, reason) }
        let title = "move from \(proposal.source) to \(proposal.target) given up"
        guard let drill = proposal.cause.drill else {
            return raise(about: proposal.source, of: proposal.application, title, details: [reason])
        }
        raise(
            .drill(drill, proposal.application),
            "\(Notification.drillMark)\(proposal.application): \(title)",
            details: [reason]
        )
    }

    /// The epoch and the execution that follows from it are one transaction.
    private mutating func commit(_ proposal: Proposal, by voters: [ControllerID]) {
        if case .declaration = proposal.cause { return commit(declaration: proposal, by: voters) }
        guard let state = cluster.applications[proposal.application],
            var scenario = state.plan.movingScenario(for: proposal.cause)
        else { return close(proposal, "the plan has no runbook for it any more") }
        guard !gates.awaitsStandbySamples(for: proposal, state),
            !monitoring.awaitsHaltSample(of: state, after: votedAt[proposal.application] ?? now.instant)
        else { return }
        let isLossless: Bool = overdueMove(undoneBy: proposal) != nil
        let loss = gates.loss(in: proposal.target, state, by: scenario)
        let overrides: [GateOverride] = proposal.cause.operatorRequest?.overrides ?? []
        let findings: [RecoveryFinding] =
            isLossless ? [] : gates.findings(ofMoveTo: proposal.target, state, overrides: overrides)
        var passedOver: [PreparedStep]?
        if isLossless || proposal.cause.permitsRollback && gates.rollback(to: proposal.target, state) != nil {
            (scenario, passedOver) = scenario.rollingBack(from: proposal.source, isLossless: isLossless, at: now.wall)
        }
        if let verdict = monitoring.backdatedVerdict(on: state) { record(.failover(verdict)) }
        let lastHealthy: Timestamp? = monitoring.lastHealthy(before: proposal, state)
        record(.failover(.epochCommitted(proposal, planVersion: state.planVersion, votes: voters)))
        if proposal.cause.operatorRequest == nil, loss != nil || state.plan.mayLoseWrites {
            notifyOfLoss(loss, by: proposal)
        }
        if proposal.cause.operatorRequest == nil { pageAboutSkew(of: proposal, by: scenario, state) }
        notifyOfEndedTrip(of: state, because: proposal.cause.summary)
        endPreemptedExecution(in: proposal.application, to: proposal.epoch.next)
        let preparation = proposal.preparation.flatMap { cluster.executions[$0]?.state }
        if let preparation { scenario.runbook = scenario.runbook.takingOver(preparation) }
        start(
            scenario,
            for: proposal.application,
            from: proposal.source,
            to: proposal.target,
            epoch: proposal.epoch.next,
            kind: proposal.cause.operatorRequest == nil || isLossless ? .automatic : .manual,
            drill: proposal.cause.drill,
            prepared: preparation?.preparedSteps ?? passedOver,
            inputs: proposal.cause.operatorRequest?.inputs,
            lossBound: isLossless ? .zero : loss?.loss,
            lastHealthy: lastHealthy,
            overrides: overrides,
            findings: findings
        )
    }

    /// An automatic move proceeds with what there is.
    private mutating func pageAboutSkew(of proposal: Proposal, by scenario: Scenario, _ state: ApplicationState) {
        let restores: [AnnouncedRestore] = gates.announceRestores(ofMove: proposal.cause, to: proposal.target, state)
        guard let skew = BackupSkew(of: restores, in: scenario) else { return }
        let details: [String] = [skew.summary, "check the application for records whose files are missing"]
        raise(about: proposal.source, of: proposal.application, "the restored backups do not match", details: details)
    }

    /// For automatic moves only: an operator who requested a move saw the loss beforehand.
    private mutating func notifyOfLoss(_ loss: LossEstimate?, by proposal: Proposal) {
        let subject = IncidentSubject.region(proposal.source, proposal.application)
        guard let incident = cluster.openIncident(about: subject) else { return }
        let cost = loss.map { "loses at most \($0.summary)" } ?? "how much it loses is unknown"
        let text = "\(proposal.application) moves to \(proposal.target), and \(cost)"
        let fact = IncidentFact.loss(proposal.application, target: proposal.target, clause: cost)
        record(.incident(.noted(incident.id, [text], facts: [fact])))
        let (application, channels) = (proposal.application, alerting.channels(for: proposal.application))
        notify(.note, subject, incident.id, text, [], application: application, to: channels)
    }
}

extension Intent {
    fileprivate init(proposed proposal: Proposal) {
        self.init(application: proposal.application, cause: proposal.cause, target: proposal.target, isProposed: true)
    }
}

extension FailoverCause {
    /// A region whose agents are heard has to confirm its fence: waiting proves nothing that an answer could not.
    var proof: Proposal.Proof {
        if case .scenario(_, .unreachable) = self { return .confirmationOnly }
        return .confirmationOrWait
    }
}
