import Domain
import SwiftProtobuf

extension WireGuaranteeOrder: WireReadable {
    init(_ order: GuaranteeOrder) {
        self.init()
        application = order.application.rawValue
        epoch = order.epoch.rawValue
        lastProposal = order.lastProposal.rawValue
        proposalsOver = order.proposalsOver.rawValue
        if let guarantors = order.set { set = WireGuarantorSet(guarantors) }
    }

    func read() throws(FieldFault) -> GuaranteeOrder {
        var order = GuaranteeOrder(
            application: try Field.name(application, "application"),
            epoch: try Field.counter(epoch, "epoch"),
            lastProposal: try Field.counter(lastProposal, "lastProposal"),
            proposalsOver: try Field.counter(proposalsOver, "proposalsOver"),
            set: try Field.optionalMessage(hasSet ? set : nil, "set")
        )
        let ownEpoch: Epoch = order.epoch
        order.set?.version.epoch = ownEpoch
        return order
    }
}

extension WireGuarantorSet: WireReadable {
    init(_ set: GuarantorSet) {
        self.init()
        number = set.version.number
        guardians = set.guardians.map { guardian in
            .with { ($0.agent, $0.process) = (guardian.agent.rawValue, guardian.process.rawValue) }
        }
        members = set.members.map { member in
            .with {
                ($0.agent, $0.process, $0.address) = (member.agent.rawValue, member.process.rawValue, member.address)
            }
        }
        ttl = Google_Protobuf_Duration(set.terms.ttl)
        fenceTimeout = Google_Protobuf_Duration(set.terms.fenceTimeout)
    }

    /// Its epoch is that of the order.
    func read() throws(FieldFault) -> GuarantorSet {
        guard !members.isEmpty else { throw FieldFault("members", "must have at least one entry") }
        return GuarantorSet(
            version: GuarantorSetVersion(epoch: 0, number: number),
            guardians: try Field.list(guardians, "guardians", atMost: GuarantorSet.maxGuardians, key: \.agent),
            members: try Field.list(members, "members", atMost: GuarantorSet.maxGuardians, key: \.agent),
            terms: LeaseTerms(
                ttl: try Field.positiveDuration(hasTtl ? ttl : nil, "ttl"),
                fenceTimeout: try Field.requiredDuration(hasFenceTimeout ? fenceTimeout : nil, "fenceTimeout")
            )
        )
    }
}

extension WireGuarantorSet.Guardian: WireReadable {
    func read() throws(FieldFault) -> AgentProcess {
        AgentProcess(agent: try Field.name(agent, "agent"), process: try Field.counter(process, "process", atLeast: 1))
    }
}

extension WireGuarantorSet.Member: WireReadable {
    func read() throws(FieldFault) -> Guarantor {
        Guarantor(
            agent: try Field.name(agent, "agent"),
            process: try Field.counter(process, "process", atLeast: 1),
            address: try Field.text(address, "address")
        )
    }
}

extension WireGuaranteeReport: WireReadable {
    init(_ report: GuaranteeReport) {
        self.init()
        application = report.application.rawValue
        epoch = report.version.epoch.rawValue
        number = report.version.number
        settled = report.isSettled
        if let proposal = report.stoppedFor { stoppedFor = proposal.rawValue }
        if let age = report.lastPromise { lastPromise = Google_Protobuf_Duration(age) }
        unreachable = report.unreachable.map(\.rawValue)
    }

    func read() throws(FieldFault) -> GuaranteeReport {
        GuaranteeReport(
            application: try Field.name(application, "application"),
            version: GuarantorSetVersion(epoch: try Field.counter(epoch, "epoch"), number: number),
            isSettled: settled,
            stoppedFor: hasStoppedFor ? try Field.counter(stoppedFor, "stoppedFor") : nil,
            lastPromise: try Field.optionalDuration(hasLastPromise ? lastPromise : nil, "lastPromise"),
            unreachable: try Field.names(unreachable, "unreachable", atMost: GuarantorSet.maxGuardians)
        )
    }
}
