import Domain

/// The part of an application's stored state that its guardians act on.
struct LeasePhase: Equatable {
    private let assignment: Assignment
    private let openProposal: ProposalNumber?

    init(_ grantor: LeaseGrantor) {
        assignment = grantor.snapshot.assignment
        openProposal = grantor.snapshot.openProposal?.number
    }
}

// Clients wait from the first fence that closes to the last that opens, so guardians learn of a proposal, its end, a new epoch
// and its activation without waiting for their next report.
extension Monitoring {
    /// Answers the latest report of each guardian and guarantor of these applications again, in one message per agent.
    ///
    /// A grant in it is as safe as one for a report that arrived late: the guardian counts from when it sent the report, and this
    /// controller from now (safety contract, 3.1 rules 1 and 3).
    mutating func notifyGuardians(of applications: Set<ApplicationID>) {
        guard !applications.isEmpty else { return }
        let interval: Duration = reportEvery
        for agent in agents.all(where: {
            $0.isConnected && $0.report.map { !$0.leases.isEmpty || !$0.guarantees.isEmpty } == true
        }) {
            guard let report = agent.report, report.process == agent.hello?.process else { continue }
            // A grant for an overdue report could expire before its renewal, and a vote might have to wait for it.
            let isRecent: Bool = agent.isHeard(within: interval * 1.25, at: now.instant)
            let guarded: [ApplicationID] = applications.intersection(report.leases.map(\.application)).sorted()
            let answers: [LeaseAnswer] = guarded.compactMap { application in
                let mayGrant: Bool = isRecent && leases.grantors[application]?.snapshot.openProposal == nil
                return answer(report, of: agent, for: application, mayGrant: mayGrant)
            }
            let orders: [GuaranteeOrder] = applications.sorted().compactMap { guaranteeOrder(for: agent, of: $0) }
            guard !answers.isEmpty || !orders.isEmpty else { continue }
            let ack = ReportAck(
                process: report.process,
                number: report.number,
                reportEvery: interval,
                leases: answers,
                guarantees: orders,
                outsideTurns: agents.outsideTurns(of: agent)
            )
            emitNow(.send(.ack(ack), to: agent.id))
        }
    }
}
