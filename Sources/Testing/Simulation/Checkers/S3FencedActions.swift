import Domain

/// S3: no external system is changed under an epoch that is not committed, or under one that is older than the current
/// one there; and the journal is never written under an old term.
struct FencedActions: Checker {
    let rule = "S3"
    private var committed: [ApplicationID: [Epoch: RegionID]] = [:]
    private var dnsEpochs: [DNSRecordKey: Epoch] = [:]
    private var highestSeen: [Place: HighestSeen] = [:]

    private struct Place: Hashable {
        var agent: AgentID
        var application: ApplicationID
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .journalled(let record): note(record)
        case .dnsWritten(let changes, _): judge(changes, world)
        case .hookStarted(let request, let agent): judge(request, on: agent, world)
        default: nil
        }
    }

    private mutating func note(_ record: JournalRecord) -> String? {
        switch record.event {
        case .failover(.epochCreated(let application, let epoch, let region)):
            committed[application, default: [:]][epoch] = region
        case .failover(.epochCommitted(let proposal, _, _)):
            committed[proposal.application, default: [:]][proposal.epoch.next] = proposal.target
        default: break
        }
        return nil
    }

    private mutating func judge(_ changes: [DNSChange], _ world: World) -> String? {
        for change in changes {
            if let message = judge(change, world) { return message }
        }
        return nil
    }

    private mutating func judge(_ change: DNSChange, _ world: World) -> String? {
        let token = change.token
        guard committed[token.application]?[token.epoch] == token.region else {
            return "DNS says \(token), which was never committed"
        }
        guard !world.names.primary.values(of: change.expected.key).isEmpty else {
            return "\(change.expected.key) was made empty"
        }
        if let old = dnsEpochs[change.expected.key], old > token.epoch {
            return "\(change.expected.key) went back from epoch \(old) to \(token.epoch)"
        }
        dnsEpochs[change.expected.key] = token.epoch
        return nil
    }

    private mutating func judge(_ request: HookRequest, on agent: AgentID, _ world: World) -> String? {
        let place = Place(agent: agent, application: request.application)
        let known = highestSeen[place] ?? HighestSeen(application: request.application)
        guard request.term >= known.term, request.epoch >= known.epoch else {
            return
                "\(agent) ran \(request.hook) of term \(request.term), epoch \(request.epoch) after \(known.term), \(known.epoch)"
        }
        highestSeen[place] = HighestSeen(application: request.application, epoch: request.epoch, term: request.term)
        let holder = world.agent(agent)?.status?.leaseHolders.first { $0.application == request.application }
        if let epoch = holder?.epoch, epoch > request.epoch {
            return "\(agent) ran \(request.hook) of epoch \(request.epoch), and knew of epoch \(epoch)"
        }
        guard committed[request.application]?[request.epoch] != nil else {
            return "\(agent) ran \(request.hook) for epoch \(request.epoch), which was never committed"
        }
        return nil
    }
}

/// S3: effects that no external system would reject when late are sent only by the leader, or by a controller that led
/// a moment ago.
struct EffectsWhileLeading: Checker {
    let rule = "S3"
    private var log = LeadershipLog()

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        log.note(world)
        guard case .notified(let notification, let controller, let since) = event,
            notification.deduplicationKey != IncidentSubject.quorum.deduplicationKey,
            !isOnBehalfOfLeader(notification, world),
            let overrun = log.overrun(of: controller, since: since, in: world)
        else { return nil }
        return
            "\(controller) says \"\(notification.title)\", but could not be sure of its leadership for \(overrun.text)"
    }

    /// Followers report that the leader cannot use a channel.
    private func isOnBehalfOfLeader(_ notification: Notification, _ world: World) -> Bool {
        notification.incident == nil
            && world.controllers.contains {
                notification.deduplicationKey == IncidentSubject.controller($0.id).deduplicationKey
            }
    }
}

/// Epochs, terms and positions only grow, and every hold has a human-readable reason.
///
/// After a restore, or after the store was set back by hand, events may be reported again, once.
struct OnlyGrowing: Checker {
    let rule = "S3"
    private var term: Term = 0
    private var position: JournalPosition = 0
    private var epochs: [ApplicationID: Epoch] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if case .storeWentBack = event { goBack(to: world.store.state.snapshot) }
        guard case .journalled(let record) = event else { return nil }
        guard record.term >= term else { return "the journal went back from term \(term) to \(record.term)" }
        // The records after the backup are lost, and only those may be.
        if case .controllers(.restored) = record.event {
            position = min(position, JournalPosition(record.position.rawValue - 1))
        }
        guard record.position > position else { return "the journal has position \(record.position) twice" }
        term = record.term
        position = record.position
        switch record.event {
        case .failover(.epochCreated(let application, let epoch, _)): return grow(application, to: epoch)
        case .failover(.epochCommitted(let proposal, _, _)): return grow(proposal.application, to: proposal.epoch.next)
        case .failover(.held(let application, _, let denials)):
            return denials.contains { !$0.description.isEmpty } ? nil : "\(application) is held without a reason"
        default: return nil
        }
    }

    private mutating func goBack(to snapshot: CoordinationSnapshot) {
        term = min(term, snapshot.term)
        position = min(position, snapshot.position)
        for (application, epoch) in epochs {
            epochs[application] = min(epoch, snapshot.applications[application]?.assignment.epoch ?? 0)
        }
    }

    private mutating func grow(_ application: ApplicationID, to epoch: Epoch) -> String? {
        let old = epochs[application] ?? 0
        epochs[application] = epoch
        return epoch > old ? nil : "\(application) went from epoch \(old) to \(epoch)"
    }
}

/// Until when each controller could be sure of its leadership: while the store is down, none can.
struct LeadershipLog {
    private var leader: ControllerID?
    private var seenLeading = Instant.boot
    private var ledUntil: [ControllerID: Instant] = [:]

    mutating func note(_ world: World) {
        if let leader { ledUntil[leader] = max(ledUntil[leader] ?? .boot, seenLeading) }
        leader = world.store.outages == 0 ? world.store.state.snapshot.leader : nil
        if leader != nil { seenLeading = world.scheduler.now }
    }

    /// How long before starting an effect it had stopped leading, if that exceeds the window in which it may still act.
    func overrun(of controller: ControllerID, since: Instant, in world: World) -> Duration? {
        let led = leader == controller ? world.scheduler.now : ledUntil[controller] ?? .boot
        return since - led > Self.window ? since - led : nil
    }

    /// `effect_window` plus the allowed clock error.
    private static var window: Duration { .milliseconds(10_500) }
}
