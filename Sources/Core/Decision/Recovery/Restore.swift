import Domain

// After a restore nothing is done for an application until an operator has declared where it is active (safety
// contract, 3.1 rule 8).
extension Recovery {
    /// Executions that were open in the backup are not continued: it is unknown how far they got.
    mutating func endExecutionsFromBeforeRestore() {
        guard let restoration = cluster.restoration else { return }
        for execution in cluster.openExecutions where execution.state.header.epoch < restoration.heldEpoch {
            advance(execution.id, .superseded(by: restoration.heldEpoch))
        }
    }

    // MARK: The question

    /// Asked once, after a delay in which agents can report what happened after the backup.
    mutating func ask(whereActive state: ApplicationState) {
        let application = state.plan.application
        if isPlanted(.restoreAsksNobody) {
            return declare(state, state.assignment.region, by: "nobody", "the backup says so")
        }
        let subject = IncidentSubject.restored(application)
        guard cluster.openIncident(about: subject) == nil, let since = context.leadsSince,
            since + state.plan.detection.silenceAfter <= now.instant
        else { return }
        raise(
            subject,
            "\(application): the control plane was restored; say which region is active",
            details: knownFacts(of: state)
                + (state.plan.fencing != .none
                    ? [
                        "if it was paused or had fencing: confirmed, first stop every host and database whose agent does not report"
                    ] : [])
                + [
                    "no leases and no moves until you run: holdfast declare \(application) --active REGION --reason …"
                ]
        )
    }

    private func knownFacts(of state: ApplicationState) -> [String] {
        guard let before = state.assignmentOfBackup else {
            return ["the backup does not contain it, but agents know it"]
        }
        let claims = monitoring.leases.grantors[state.plan.application]?.claims(above: before.epoch) ?? []
        let laterClaims = claims.map { "agent \($0.agent) knows of epoch \($0.epoch): it was moved after the backup" }
        return ["the backup has it in \(before.region) under epoch \(before.epoch)"] + laterClaims
    }

    /// The records in DNS help to answer; they change only after the answer.
    mutating func noteDNSOfHeld(_ state: ApplicationState, _ group: DNSGroupID, _ details: [String]) {
        let subject = IncidentSubject.restored(state.plan.application)
        let text = "DNS \(group): \(details.joined(separator: "; "))"
        let fact = IncidentFact.dnsAfterRestore(group, records: details)
        guard let incident = cluster.openIncident(about: subject), !incident.facts.contains(fact) else { return }
        record(.incident(.noted(incident.id, [text], facts: [fact])))
    }

    // MARK: The answer

    mutating func declare(
        _ application: ApplicationID,
        activeIn region: RegionID,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let state = cluster.applications[application] else {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        guard let planned = state.plan.region(region), planned.role != .witness else {
            return answer(request, .usage, "\(application) cannot be active in \(region): its plan does not allow that")
        }
        guard state.isHeld || mayFollowOperators(state, to: region) else {
            if state.plan.isWatchOnly { return answer(request, .refused, refusal(ofFollowing: state, to: region)) }
            let (active, epoch) = (state.assignment.region, state.assignment.epoch)
            let text =
                "\(application) is active in \(active) (epoch \(epoch)), so no declaration is needed: holdfast switchover moves it"
            return answer(request, .refused, text)
        }
        guard state.openProposal == nil else {
            return answer(request, .refused, "that has been declared already: see holdfast status")
        }
        let denials = denials(ofDeclaring: state)
        guard denials.isEmpty else { return answer(request, .refused, denials.joined(separator: "; ")) }
        declare(state, region, by: name, reason)
        let wait = longestWait(of: state)
        answer(
            request,
            .done,
            "\(application) will be active in \(region) when all earlier leases have ended (at most \(wait.roundedText) from now)"
        )
    }

    /// The hand-over grants issued after the backup are unknown.
    private func longestWait(of state: ApplicationState) -> Duration {
        max(context.registration.longestTerms.maxHold, state.plan.detection.handOver.maxHold)
    }

    /// The controllers vote on the answer like on a move: a vote confirms that all grants of the controller's processes
    /// from before the restore have ended (rule 6), and a majority confirms it for every lease holder.
    private mutating func declare(
        _ state: ApplicationState,
        _ region: RegionID,
        by name: OperatorName,
        _ reason: String
    ) {
        let wait = longestWait(of: state) + state.plan.detection.proposalDeadline
        let proposal = Proposal(
            number: state.lastProposal.next,
            application: state.plan.application,
            epoch: state.assignment.epoch,
            source: state.assignment.region,
            target: region,
            cause: .declaration(Attribution(by: name, reason: reason)),
            proof: .confirmationOrWait,
            deadline: now.wall + wait
        )
        record(.failover(.proposalOpened(proposal)))
    }

    /// The reasons to refuse a declaration. Verdicts and readiness do not matter, because it moves nothing.
    func denials(ofDeclaring state: ApplicationState) -> [String] {
        let application = state.plan.application
        var denials: [String] = []
        if let freeze = cluster.freeze(of: application, at: now.wall), !freeze.isPause {
            denials.append("\(freeze.summary); holdfast unfreeze first")
        }
        let claims = monitoring.leases.grantors[application]?.leaseHoldersAhead ?? []
        denials += claims.map { claim in
            "agent \(claim.agent) knows epoch \(claim.epoch), which is later than the restore: drain it if it is wrong, or "
                + "restore again on a machine whose clock is right"
        }
        return denials
    }

    mutating func noteGivenUp(declaration proposal: Proposal, _ reason: String) {
        let application = proposal.application
        raise(
            .restored(application),
            "\(application): the declaration that it is active in \(proposal.target) was not agreed; declare it again",
            details: [reason]
        )
    }

    /// There is no runbook: the declared region is activated, and DNS is checked and repaired.
    mutating func commit(declaration proposal: Proposal, by voters: [ControllerID]) {
        let application = proposal.application
        guard let state = cluster.applications[application] else { return }
        record(.failover(.epochCommitted(proposal, planVersion: state.planVersion, votes: voters)))
        record(.failover(.epochActivated(application: application, epoch: proposal.epoch.next)))
        for group in state.plan.dns {
            dnsWatch.noteDeclared(DNSWatch.Key(application: application, group: group.id))
        }
        settle(.restored(application), "\(proposal.cause.summary): active in \(proposal.target)")
    }
}
