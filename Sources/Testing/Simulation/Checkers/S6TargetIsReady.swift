import Domain

/// S6: an application goes to a region that serves, is ready, and is not too far behind, unless an operator overrides
/// that.
struct TargetReady: Checker {
    let rule = "S6"
    private let setting: Setting
    /// Since when each place has really not served, or not been ready.
    private var badSince: [Place: Instant] = [:]
    private var edges = FaultEdges()

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if edges.isNews(event) { sample(world) }
        guard case .journalled(let record) = event else { return nil }
        // A proposal already fences, so a move that will be held must not even be proposed. An operator's declaration
        // is accepted as it is.
        guard let proposal = record.event.proposal, !proposal.isDeclaration else { return nil }
        return judge(proposal, world)
    }

    private mutating func sample(_ world: World) {
        for application in setting.applications {
            for region in setting.databaseRegions where !setting.isCold(region) {
                let place = Place(application: application, region: region)
                let isGood =
                    world.services.serves(application, in: region) && world.services.isReady(application, in: region)
                badSince[place] = isGood ? nil : badSince[place] ?? world.scheduler.now
            }
        }
    }

    private func judge(_ proposal: Proposal, _ world: World) -> String? {
        let place = Place(application: proposal.application, region: proposal.target)
        let request = proposal.cause.operatorRequest
        let hasGateOverride = request?.overrides.contains { $0 != .unknownLoss } ?? false
        if !hasGateOverride, let since = badSince[place], world.scheduler.now - since > noticedWithin {
            return "\(proposal.application) went to \(proposal.target), bad for \((world.scheduler.now - since).text)"
        }
        let lag = world.customers(of: proposal.application)?.lag(in: proposal.target) ?? .zero
        guard request?.maxAcceptedLoss == nil, lag > setting.rpo + noticedWithin else { return nil }
        return "\(proposal.application) went to \(proposal.target), which was \(lag.text) behind"
    }

    /// A fault that has lasted this long must have been seen, reported and judged; messages may take 8 s, and votes
    /// wait.
    private var noticedWithin: Duration {
        setting.detection.silenceAfter + setting.detection.reportEvery * 6 + .seconds(10)
    }
}

extension JournalEvent {
    /// The proposal that is opened or committed.
    fileprivate var proposal: Proposal? {
        if case .failover(.proposalOpened(let proposal)) = self { return proposal }
        if case .failover(.epochCommitted(let proposal, _, _)) = self { return proposal }
        return nil
    }
}

/// S6: customers are routed to a region only when its runbook has activated it, unless an operator skipped that step.
struct ActivatedFirst: Checker {
    let rule = "S6"
    private var activated: [ApplicationID: Set<Epoch>] = [:]
    private var headers: [ExecutionID: ExecutionHeader] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .journalled(let record): note(record.event)
        case .dnsWritten(let changes, _): return changes.compactMap { judge($0.token) }.first
        case .hookSucceeded(let request, _): return judgeActive(request.application, world)
        default: break
        }
        return nil
    }

    private mutating func note(_ event: JournalEvent) {
        switch event {
        case .failover(.epochCreated(let application, let epoch, _)),
            .failover(.epochActivated(let application, let epoch)):
            activated[application, default: []].insert(epoch)
        case .execution(.started(let header)): headers[header.id] = header
        case .execution(.stepSkipped(let id, let step, _, _)):
            guard let header = headers[id],
                header.runbook.contains(where: { $0.id == step && $0.action.uses == "activate" })
            else { return }
            activated[header.application, default: []].insert(header.epoch)
        default: break
        }
    }

    /// `/active` directs load balancers as DNS directs resolvers.
    private func judgeActive(_ application: ApplicationID, _ world: World) -> String? {
        for agent in world.agents {
            guard let holder = agent.status?.leaseHolders.first(where: { $0.application == application }),
                holder.activeUntil != nil, activated[application]?.contains(holder.epoch) != true
            else { continue }
            return "\(agent.id) says active under epoch \(holder.epoch) of \(application), which was never activated"
        }
        return nil
    }

    private func judge(_ token: DNSToken) -> String? {
        guard activated[token.application]?.contains(token.epoch) != true else { return nil }
        return
            "DNS leads to \(token.region) under epoch \(token.epoch) of \(token.application), which was never activated"
    }
}

/// No move loses more acknowledged writes than the plan's objective, or than the operator who requested it accepted.
struct StatedLoss: Checker {
    let rule = "S6"
    private let setting: Setting
    /// The loss that the last request accepted.
    private var accepted: [ApplicationID: Duration] = [:]

    init(_ setting: Setting) { self.setting = setting }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if case .journalled(let record) = event, case .failover(.epochCommitted(let proposal, _, _)) = record.event {
            accepted[proposal.application] = proposal.cause.operatorRequest?.maxAcceptedLoss
        }
        guard case .writesLost(let application, let region, let count, let span) = event,
            span > max(setting.rpo, accepted[application] ?? .zero)
        else { return nil }
        return "\(application) lost \(count) acknowledged writes of \(span.text) when \(region) took over"
    }
}

extension Attribution {
    /// The largest loss that is accepted; `nil` if the request does not name one.
    var maxAcceptedLoss: Duration? { overrides.contains(.unknownLoss) ? .seconds(Int64.max) : acceptedLoss }
}
