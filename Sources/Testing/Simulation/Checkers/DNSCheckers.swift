import Domain

/// 3.4: a record is changed only if our own token is beside it, and no later one; an operator may adopt other records.
struct OwnTokensOnly: Checker {
    let rule = "3.4"
    /// When an operator last requested adoption of each application's records.
    private var askedAt: [ApplicationID: Instant] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .asked(_, .adoptDNS(let application, _, _, _)):
            askedAt[application] = world.scheduler.now
            return nil
        case .dnsWritten(let changes, let controller):
            return changes.compactMap { judge($0, by: controller, at: world.scheduler.now) }.first
        default: return nil
        }
    }

    private func judge(_ change: DNSChange, by controller: ControllerID, at now: Instant) -> String? {
        let ours = change.token
        if let current = change.expected.token.flatMap({ DNSToken($0) }), current.application == ours.application,
            current.epoch <= ours.epoch
        {
            return nil
        }
        if let asked = askedAt[ours.application], now - asked < Self.maxAdoption { return nil }
        let current = change.expected.token ?? "nothing"
        return "\(controller) writes \(ours) over \(current), which was not ordered"
    }

    /// Requests, reads and writes may each be slow.
    private static var maxAdoption: Duration { .seconds(60) }
}

/// 3.4: a change of DNS is done only when every name server that can be reached answers it.
struct DNSDone: Checker {
    let rule = "3.4"
    private var headers: [ExecutionID: ExecutionHeader] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .journalled(let record) = event, case .execution(let event) = record.event else { return nil }
        switch event {
        case .started(let header): headers[header.id] = header
        case .stepEnded(let id, let step, _, false, .succeeded, _):
            guard let header = headers[id], header.changesDNS(in: step) else { return nil }
            return judge(header, world)
        case .stepStarted, .stepEnded, .stepPassedOver, .stepSkipped, .stepRetried, .aborted, .ended: break
        }
        return nil
    }

    private func judge(_ header: ExecutionHeader, _ world: World) -> String? {
        let record = world.setting.record(of: header.application)
        let epoch = world.names.secondary.token(beside: record.name).flatMap { DNSToken($0) }?.epoch ?? 0
        // If DNS was right before, there is no change to see.
        guard epoch < header.epoch,
            world.names.secondary.values(of: record) != world.names.primary.values(of: record)
        else { return nil }
        return
            "\(header.id) reports that it changed DNS, but the secondary answers epoch \(epoch) of \(header.application)"
    }
}

extension ExecutionHeader {
    fileprivate func changesDNS(in step: StepID) -> Bool {
        runbook.contains { $0.id == step && $0.action.uses == "dns.failover" }
    }
}
