import Domain

/// This controller's own health and that of the store, beyond what its agents and grantors report.
struct OwnHealth: Sendable {
    /// The newest probe of the store's members; `nil` where it has none.
    fileprivate(set) var probe: StoreProbe?
    /// The member that each controller asks first, as it last published that: it is remembered while the controller is offline.
    fileprivate(set) var preferredMembers: [ControllerID: String] = [:]
    /// The controllers that were busy at their last publication. Overload can end a running controller's session.
    fileprivate(set) var lastSeenBusy: Set<ControllerID> = []
    /// The position at which journal replay has stalled, and since when, while the store has later records.
    fileprivate var stall: (position: JournalPosition, since: Instant)?
    fileprivate var expiring: [ExpiringCertificate]?
    var load: ControllerLoad = .normal
    /// Periodic DNS probes would time out, and blame the name server.
    var isStarved: Bool = false

    mutating func note(_ probe: StoreProbe) { self.probe = probe }

    mutating func note(expiring certificates: [ExpiringCertificate]) {
        expiring = certificates.isEmpty ? nil : certificates
    }

    mutating func note(_ snapshot: CoordinationSnapshot) {
        for (controller, publication) in snapshot.publications {
            if publication.health?.isBusy == true {
                lastSeenBusy.insert(controller)
            } else {
                lastSeenBusy.remove(controller)
            }
            guard let member = publication.health?.storeMembers.first(where: \.isPreferred) else { continue }
            preferredMembers[controller] = member.id
        }
    }

    /// A follower reads new records within a round trip or two.
    fileprivate static let maxStall = Duration.seconds(20)
    /// Two clocks within this of etcd's differ by less than the default `proposal_deadline`, after which a controller does not vote.
    fileprivate static let tolerableSkew = Duration.seconds(20)
}

// Any controller may be needed for the next failover, so each publishes what would keep it from taking part.
extension Monitoring {
    mutating func noteProgressOfJournal() {
        guard snapshot.position > cluster.position, !isStoreSilent(at: now) else { return health.stall = nil }
        if health.stall?.position != cluster.position { health.stall = (cluster.position, now.instant) }
    }

    var healthToPublish: ControllerHealth {
        ControllerHealth(
            storeMembers: health.probe?.members ?? [],
            unheard: unheardAgents,
            awaitedGrants: leases.grantors.values.compactMap { $0.awaitedGrant(at: now.instant) },
            defects: [stalledJournal, fullDisk, wrongClock, overloadDefect].compactMap(\.self),
            configurationDefect: settings.configurationDefect,
            expiring: health.expiring,
            isBusy: health.load == .normal ? nil : true
        )
    }

    /// The health that a controller publishes; `nil` if it is offline.
    func health(of controller: ControllerID) -> ControllerHealth? {
        (controller == settings.id ? verdicts.published : snapshot.publications[controller])?.health
    }

    /// When time alone may change what it publishes, besides the silence of an agent.
    var healthDues: [Instant] {
        [context.startedAt + unheardAfter, health.stall.map { $0.since + OwnHealth.maxStall }].compactMap(\.self)
    }

    /// A restarted agent is back by then, and the verdict on a lost region is not queued behind this update.
    var unheardAfter: Duration {
        let detections = cluster.applications.values.map(\.plan.detection)
        return (detections.map(\.silenceAfter).max() ?? Detection().silenceAfter) + AgentHello.maxReconnectTime * 2
    }

    /// `nil` for a single controller, which has no peers to inform.
    private var unheardAgents: [UnheardAgents]? {
        let (silence, now) = (unheardAfter, now.instant)
        guard snapshot.controllerSet.everyone != [settings.id], now >= context.startedAt + silence else { return nil }
        let unheard = agents.all { $0.liveness.isUnheard(for: silence, at: now) && !$0.isDrained }
        return Dictionary(grouping: unheard, by: \.region).sorted { $0.key < $1.key }.map { region, unheard in
            let expected = agents.all(in: region) { $0.liveness.isExpected(at: now) }.count
            return UnheardAgents(
                region: region,
                agents: unheard.prefix(UnheardAgents.maxListed).map(\.id),
                hearsMajority: expected - unheard.count { $0.isExpected(at: now) } > expected / 2
            )
        }
    }

    private var stalledJournal: ControllerDefect? {
        guard let stall = health.stall, now.instant >= stall.since + OwnHealth.maxStall else { return nil }
        return ControllerDefect(
            part: "its journal",
            reason:
                "it is stuck at record \(stall.position), so it could not lead: journalctl -u holdfast-controller on its host says why"
        )
    }

    private var fullDisk: ControllerDefect? {
        health.probe?.fullDirectory.map {
            ControllerDefect(
                part: "its disk",
                reason: "no space is left for its copy of the journal: free space on the disk of \($0)"
            )
        }
    }

    /// One member may share this host's clock, or have a wrong one itself.
    private var wrongClock: ControllerDefect? {
        guard let probe = health.probe else { return nil }
        let ahead = probe.clockOffsets.count { $0 > OwnHealth.tolerableSkew }
        let behind = probe.clockOffsets.count { $0 < .zero - OwnHealth.tolerableSkew }
        guard max(ahead, behind) > probe.members.count / 2 else { return nil }
        let side = ahead > behind ? "ahead of" : "behind"
        return ControllerDefect(
            part: "its clock",
            reason: """
                it is more than \(OwnHealth.tolerableSkew.text) \(side) that of most etcd members, and controllers vote only before a \
                proposal's deadline: synchronise the clocks
                """
        )
    }
}

extension ControllerDefect {
    var displayText: String { "\(part): \(reason)" }
}
