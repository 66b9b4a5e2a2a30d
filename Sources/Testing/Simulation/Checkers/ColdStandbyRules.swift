import Domain

/// 3.6: a move goes only to a cold standby that can be built, succeeds only if that serves, and no rehearsal runs in production.
struct ColdStandbyRules: Checker {
    let rule: String = "3.6"
    private var headers: [ExecutionID: ExecutionHeader] = [:]
    private var failedRehearsals: Set<ApplicationID> = []
    /// When an agent that can build the standby last ran.
    private var builderSeenAt: Instant = .boot
    /// When each application last served in the standby.
    private var servedAt: [ApplicationID: Instant] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard let standby = world.setting.coldStandby else { return nil }
        let now: Instant = world.scheduler.now
        if world.agents.contains(where: { $0.region == world.setting.builder && $0.isUp }) { builderSeenAt = now }
        for application in world.setting.applications where world.services.serves(application, in: standby) {
            servedAt[application] = now
        }
        guard case .journalled(let record) = event else { return nil }
        if case .failover(.proposalOpened(let proposal)) = record.event, proposal.target == standby {
            return judge(proposal, at: now)
        }
        guard case .execution(let event) = record.event else { return nil }
        if case .started(let header) = event, header.target == standby {
            headers[header.id] = header
            guard header.kind == .drill, world.activeRegion(of: header.application) == standby else { return nil }
            return "\(header.id) rehearses \(standby), which is active"
        }
        guard case .ended(let id, let outcome, _, _) = event, let header = headers[id] else { return nil }
        return judge(header, endedAs: outcome, at: now)
    }

    private func judge(_ proposal: Proposal, at now: Instant) -> String? {
        guard !proposal.isDeclaration, proposal.cause.operatorRequest?.overrides.contains(.readiness) != true else {
            return nil
        }
        let move: String = "\(proposal.application) goes to \(proposal.target)"
        if failedRehearsals.contains(proposal.application) { return "\(move), whose last rehearsal failed" }
        return now - builderSeenAt > Self.noticedWithin ? "\(move), which no agent can build" : nil
    }

    private mutating func judge(_ header: ExecutionHeader, endedAs outcome: ExecutionOutcome, at now: Instant)
        -> String?
    {
        if header.kind == .drill {
            if outcome == .failed { failedRehearsals.insert(header.application) }
            if outcome == .succeeded { failedRehearsals.remove(header.application) }
            return nil
        }
        guard outcome == .succeeded, servedAt[header.application].map({ now - $0 > Self.noticedWithin }) ?? true else {
            return nil
        }
        return "\(header.id) succeeded, but \(header.target) does not serve"
    }

    /// A fault that has lasted this long must have been reported.
    private static let noticedWithin: Duration = .seconds(20)
}
