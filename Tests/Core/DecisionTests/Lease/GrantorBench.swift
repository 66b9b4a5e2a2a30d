import Decision
import Domain

@testable import LeaseFixtures

/// A controller's lease grantor on a bench: the test is the store and the lease holders.
struct GrantorBench {
    var grantor: LeaseGrantor
    private(set) var effects: [LeaseGrantor.Effect] = []

    /// Registers at 0 s in a store that has `stored` terms; by default there was no grant before.
    init(
        stored: LeaseTerms = LeaseTerms(ttl: .zero, fenceTimeout: .zero),
        sequence: VoteSequence = 4,
        left: [HandOver.Entry] = []
    ) {
        let registration = LeaseRegistration(
            controller: "a",
            process: 7,
            controllerSet: Sample.set(),
            longestTerms: stored,
            handOver: HandOver(left)
        )
        grantor = LeaseGrantor(
            application: Sample.application,
            registration: registration,
            snapshot: Self.snapshot(sequence: sequence),
            at: .at(0)
        )
    }

    /// One that grants the sample's terms, long after its start.
    static func granting(left: [HandOver.Entry] = []) -> GrantorBench {
        var bench = GrantorBench(left: left)
        bench.handle(.guardingChanged(.leases(Sample.terms, handOver: Sample.handOver)), at: 0)
        bench.handle(.raiseEnded(Sample.terms), at: 0)
        return bench
    }

    /// One that agrees to proposal 1 and has cast its vote for it at 20 s, having granted nothing.
    static func casting() -> GrantorBench {
        var bench = granting()
        bench.agree(at: 20)
        return bench
    }

    static func snapshot(
        epoch: Epoch = 1,
        region: RegionID = Sample.east,
        open: Proposal? = nil,
        last: ProposalNumber = 0,
        sequence: VoteSequence = 4
    ) -> ApplicationSnapshot {
        ApplicationSnapshot(
            assignment: Sample.assignment(epoch, region),
            openProposal: open,
            lastProposal: max(last, open?.number ?? 0),
            votes: [:],
            sequences: ["a": sequence]
        )
    }

    @discardableResult
    mutating func handle(_ event: LeaseGrantor.Event, at seconds: Double) -> [LeaseGrantor.Effect] {
        effects = grantor.handle(event, at: .at(seconds))
        return effects
    }

    /// A proposal is opened, and the controller agrees to it.
    @discardableResult
    mutating func agree(proof: Proposal.Proof = .confirmationOrWait, at seconds: Double) -> [LeaseGrantor.Effect] {
        handle(.snapshotChanged(Self.snapshot(open: Sample.proposal(proof: proof))), at: seconds)
        return handle(.agreed(1, true), at: seconds)
    }

    /// A lease holder reports; the answer is what it is sent.
    @discardableResult
    mutating func report(
        _ number: ReportNumber,
        by process: AgentProcess = AgentProcess(agent: "db1", process: 1),
        region: RegionID = Sample.east,
        fencedSince: ReportNumber? = nil,
        highestEpoch: Epoch = 1,
        isSound: Bool = true,
        held: ReportNumber? = nil,
        at seconds: Double
    ) -> LeaseAnswer {
        let lease = LeaseReport(
            application: Sample.application,
            highestEpoch: highestEpoch,
            fencedSince: fencedSince,
            remaining: nil,
            margin: 0,
            held: held.map { ["a": $0] } ?? [:]
        )
        let guardian = ReportingLeaseHolder(
            process: process,
            region: region,
            report: number,
            lease: lease,
            hasSoundFence: isSound
        )
        let (answer, effects) = grantor.answer(to: guardian, at: .at(seconds))
        self.effects = effects
        return answer
    }

    /// Whether a lease holder that reported now would be granted a lease.
    func isGranting(at seconds: Double) -> Bool {
        var copy = self
        return copy.report(1000, at: seconds).grant != nil
    }

    /// The vote that was cast by the last step, if any.
    var cast: Vote? {
        effects.compactMap { if case .cast(let vote) = $0 { vote } else { nil } }.first
    }

    /// When the last step asked to be woken, if it did.
    var wake: Instant? {
        effects.compactMap { if case .wake(let instant) = $0 { instant } else { nil } }.first
    }

    /// The vote of the sample's process for the sample's proposal.
    static func vote(sequence: VoteSequence = 4, proposal: ProposalNumber = 1, epoch: Epoch = 1) -> Vote {
        Vote(
            controller: "a",
            process: 7,
            sequence: sequence,
            application: Sample.application,
            epoch: epoch,
            proposal: proposal
        )
    }
}
