import Domain

extension WirePermit: WireReadable {
    init(_ permit: Permit) {
        self.init()
        process = permit.process.rawValue
        report = permit.report.rawValue
    }

    func read() throws(FieldFault) -> Permit {
        Permit(process: try Field.counter(process, "process", atLeast: 1), report: try Field.counter(report, "report"))
    }
}

extension WireFailOpenReport: WireReadable {
    init(_ report: FailOpenReport) {
        self.init()
        if let permit = report.held { held = WirePermit(permit) }
        inEffect = report.isInEffect
        if let permit = report.released { released = WirePermit(permit) }
    }

    func read() throws(FieldFault) -> FailOpenReport {
        FailOpenReport(
            held: try Field.optionalMessage(hasHeld ? held : nil, "held"),
            isInEffect: inEffect,
            released: try Field.optionalMessage(hasReleased ? released : nil, "released")
        )
    }
}

extension WirePermitOrder: WireReadable {
    init(_ order: PermitOrder) {
        self.init()
        permit = WirePermit(order.permit)
        action =
            switch order.action {
            case .hold: .hold
            case .returnToLease: .returnToLease
            case .revoke: .revoke
            }
    }

    func read() throws(FieldFault) -> PermitOrder {
        PermitOrder(
            action == .hold ? .hold : action == .revoke ? .revoke : .returnToLease,
            try Field.message(hasPermit ? permit : nil, "permit")
        )
    }
}
