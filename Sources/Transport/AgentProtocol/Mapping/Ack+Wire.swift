import Domain
import SwiftProtobuf

extension WireAck: WireReadable {
    init(_ ack: ReportAck) {
        self.init()
        process = ack.process.rawValue
        number = ack.number.rawValue
        reportEvery = Google_Protobuf_Duration(ack.reportEvery)
        leases = ack.leases.map(WireLeaseAnswer.init)
        guarantees = ack.guarantees.map(WireGuaranteeOrder.init)
        if ack.outsideTurns > 1 { outsideTurns = UInt32(clamping: ack.outsideTurns) }
    }

    func read() throws(FieldFault) -> ReportAck {
        ReportAck(
            process: try Field.counter(process, "process", atLeast: 1),
            number: try Field.counter(number, "number", atLeast: 1),
            reportEvery: try Field.positiveDuration(hasReportEvery ? reportEvery : nil, "reportEvery"),
            leases: try Field.list(leases, "leases", atMost: ProtocolLimits.maxNames, key: \.application),
            guarantees: try Field.list(
                guarantees,
                "guarantees",
                atMost: ProtocolLimits.maxGuarantees,
                key: \.application
            ),
            outsideTurns: max(1, Int(outsideTurns))
        )
    }
}

extension WireLeaseAnswer: WireReadable {
    init(_ answer: LeaseAnswer) {
        self.init()
        application = answer.application.rawValue
        active = WireActiveRegion(answer.assignment)
        if let proposal = answer.openProposal { openProposal = proposal.rawValue }
        if let permission = answer.grant { grant = WireGrant(permission) }
        awaitedPromotions = answer.awaitedPromotions.map(\.rawValue)
        if let order = answer.permit { permit = WirePermitOrder(order) }
        grantDenied = answer.isGrantDenied
    }

    func read() throws(FieldFault) -> LeaseAnswer {
        LeaseAnswer(
            application: try Field.name(application, "application"),
            assignment: try Field.message(hasActive ? active : nil, "active"),
            openProposal: hasOpenProposal ? try Field.counter(openProposal, "openProposal") : nil,
            grant: try Field.optionalMessage(hasGrant ? grant : nil, "grant"),
            awaitedPromotions: try Field.names(awaitedPromotions, "awaitedPromotions", atMost: ProtocolLimits.maxNames),
            permit: try Field.optionalMessage(hasPermit ? permit : nil, "permit"),
            isGrantDenied: grantDenied
        )
    }
}

extension WireActiveRegion: WireReadable {
    init(_ assignment: Assignment) {
        self.init()
        epoch = assignment.epoch.rawValue
        region = assignment.region.rawValue
        activatedEpoch = assignment.activatedEpoch.rawValue
    }

    func read() throws(FieldFault) -> Assignment {
        Assignment(
            epoch: try Field.counter(epoch, "epoch"),
            region: try Field.name(region, "region"),
            activatedEpoch: try Field.counter(activatedEpoch, "activatedEpoch")
        )
    }
}

extension WireGrant: WireReadable {
    init(_ grant: Grant) {
        self.init()
        epoch = grant.epoch.rawValue
        ttl = Google_Protobuf_Duration(grant.terms.ttl)
        fenceTimeout = Google_Protobuf_Duration(grant.terms.fenceTimeout)
        controllerSet = WireControllerSet(grant.controllerSet)
        proposalsOver = grant.proposalsOver.rawValue
    }

    func read() throws(FieldFault) -> Grant {
        Grant(
            epoch: try Field.counter(epoch, "epoch"),
            terms: LeaseTerms(
                ttl: try Field.positiveDuration(hasTtl ? ttl : nil, "ttl"),
                fenceTimeout: try Field.requiredDuration(hasFenceTimeout ? fenceTimeout : nil, "fenceTimeout")
            ),
            controllerSet: try Field.message(hasControllerSet ? controllerSet : nil, "controllerSet"),
            proposalsOver: try Field.counter(proposalsOver, "proposalsOver")
        )
    }
}

extension WireControllerSet: WireReadable {
    init(_ set: ControllerSetDescription) {
        self.init()
        version = set.version.rawValue
        members = set.members.map(\.rawValue)
        outgoing = (set.outgoing ?? []).map(\.rawValue)
    }

    func read() throws(FieldFault) -> ControllerSetDescription {
        let names: [ControllerID] = try Field.names(members, "members", atMost: ProtocolLimits.maxControllers)
        guard !names.isEmpty, names == names.sorted() else {
            throw FieldFault("members", "must have at least one name, in ascending order")
        }
        let old: [ControllerID] = try Field.names(outgoing, "outgoing", atMost: ProtocolLimits.maxControllers)
        guard old == old.sorted() else { throw FieldFault("outgoing", "must be sorted") }
        return ControllerSetDescription(
            version: try Field.counter(version, "version"),
            members: names,
            outgoing: old.isEmpty ? nil : old
        )
    }
}
