import AgentCore
import Domain

/// A lease holder on a bench: the test sends its reports, answers them and works its fence.
struct LeaseHolderBench {
    var leaseHolder: LeaseHolder
    /// Whether its fence confirms at once the renewals that answers lead to.
    var takesRenewals = true
    private(set) var reportAnswered: ReportNumber = 0

    init(highestEpoch: Epoch = 0, fenceBound: Duration = .seconds(2), inherited: InheritedLease? = nil) {
        leaseHolder = LeaseHolder(
            application: Sample.application,
            region: Sample.east,
            fenceBound: fenceBound,
            highestEpoch: highestEpoch,
            inherited: inherited
        )
    }

    /// One that has started and closed its fence.
    static func fenced(highestEpoch: Epoch = 0) -> LeaseHolderBench {
        var bench = LeaseHolderBench(highestEpoch: highestEpoch)
        _ = bench.leaseHolder.start(at: .at(0))
        _ = bench.leaseHolder.handle(.fenceClosed, at: .at(0))
        return bench
    }

    /// One that `a` and `b` of three controllers have granted a lease for a report sent at 10 s, and that is open.
    static func open() -> LeaseHolderBench {
        var bench = fenced()
        bench.report(at: 10)
        bench.grant(by: "a", at: 10)
        bench.grant(by: "b", at: 10)
        _ = bench.leaseHolder.handle(.fenceOpened(until: .at(13)), at: .at(10))
        return bench
    }

    @discardableResult
    mutating func report(at seconds: Double) -> ReportNumber {
        reportAnswered = leaseHolder.nextReport
        _ = leaseHolder.handle(.reportSent, at: .at(seconds))
        return reportAnswered
    }

    /// Answers a report, by default the last one, with a grant.
    @discardableResult
    mutating func grant(
        by controller: ControllerID,
        for report: ReportNumber? = nil,
        epoch: Epoch = 1,
        terms: LeaseTerms = Sample.terms,
        set: ControllerSetDescription = Sample.set(),
        over: ProposalNumber = 0,
        at seconds: Double
    ) -> [LeaseHolder.Effect] {
        let grant = Grant(epoch: epoch, terms: terms, controllerSet: set, proposalsOver: over)
        let answer = LeaseAnswer(
            application: Sample.application,
            assignment: Sample.assignment(epoch),
            openProposal: nil,
            grant: grant
        )
        return self.answer(answer, by: controller, for: report, at: seconds)
    }

    @discardableResult
    mutating func answer(
        _ answer: LeaseAnswer,
        by controller: ControllerID,
        for report: ReportNumber? = nil,
        at seconds: Double
    ) -> [LeaseHolder.Effect] {
        let effects = leaseHolder.handle(
            .answered(controller: controller, report: report ?? reportAnswered, answer),
            at: .at(seconds)
        )
        for case .extend(let deadline) in effects where takesRenewals {
            _ = leaseHolder.handle(.fenceOpened(until: deadline), at: .at(seconds))
        }
        return effects
    }

    /// A controller says that a proposal is open.
    @discardableResult
    mutating func hear(
        ofProposal number: ProposalNumber,
        by controller: ControllerID = "c",
        at seconds: Double
    ) -> [LeaseHolder.Effect] {
        let reported = LeaseAnswer(
            application: Sample.application,
            assignment: Sample.assignment(),
            openProposal: number
        )
        return answer(reported, by: controller, at: seconds)
    }

    /// Closes the fence that was ordered, and forgets what closed it.
    mutating func finishFence(at seconds: Double) { _ = leaseHolder.handle(.fenceClosed, at: .at(seconds)) }
}

extension [LeaseHolder.Effect] {
    /// The fence commands, excluding persistence and wake-ups.
    var actions: [LeaseHolder.Effect] {
        filter {
            switch $0 {
            case .close, .open, .extend, .release: true
            case .remember, .saveLeaseForSuccessor, .wake: false
            }
        }
    }
}
