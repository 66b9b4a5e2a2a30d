import Domain

// Any controller may lead the next failover, so each regularly probes the services that it would need, and publishes
// failures with its verdicts.
extension Monitoring {
    mutating func probeDependencies() {
        for need in needs.takeDue(in: cluster, at: now.instant) {
            switch need {
            case .dns where health.isStarved: postpone(need)
            case .dns(let application, let id):
                guard let state = cluster.applications[application], let group = state.plan.dnsGroup(id) else {
                    continue
                }
                emitNow(.measureDNSClock(state.dnsTask(for: group)))
            case .channel(let application, let id):
                guard let channel = channel(id, of: application) else { continue }
                emitNow(.tryChannel(application, channel))
            case .rota(let application):
                guard let communications = cluster.applications[application]?.plan.communications,
                    let rota = communications.onCall
                else { continue }
                emitNow(.readRota(application, rota, communications.contacts))
            }
        }
    }

    private mutating func postpone(_ need: DependencyProbes.Need) {
        needs.reschedule(need, to: now.instant + .seconds(10))
    }

    mutating func noteClock(_ reading: DNSClockReading, of task: DNSTask) {
        guard cluster.applications[task.application]?.builtPlan.dnsGroup(task.group.id) == task.group else { return }
        let need = DependencyProbes.Need.dns(task.application, task.group.id)
        guard !health.isStarved || task.isBeforeMove || reading != .unseen else { return postpone(need) }
        // A controller that is cut off from the store too learns nothing about the name server.
        guard reading != .unseen || !isStoreSilent(at: now) else {
            return needs.reschedule(need, to: now.instant + DependencyProbes.intervalWhileFailing)
        }
        needs.note(reading.finding, of: need, at: now.instant)
        if task.isBeforeMove { needs.keep(reading, of: need, at: now.instant) }
        if let findings = reading.findings { needs.note(findings, of: need, at: now.instant) }
    }

    mutating func noteRead(_ turn: Turn?, by rota: Rota, of application: ApplicationID, failure: DeliveryFailure?) {
        guard let communications = cluster.applications[application]?.plan.communications,
            communications.onCall == rota
        else { return }
        let need = DependencyProbes.Need.rota(application)
        let unreachable = turn?.contacts.first { communications.channel(to: $0.rawValue) == nil }
        let finding: DependencyProbes.Finding =
            if let failure { failure.mayRetry ? .silent(failure.reason) : .fails(failure.reason) } else {
                unreachable.map { .fails("\($0) is on call and cannot be paged: add email or channel to the contact") }
                    ?? .works
            }
        needs.note(finding, of: need, at: now.instant)
        if let end = turn?.until { needs.reschedule(need, to: now.instant + max(end - now.wall, .zero)) }
    }

    mutating func noteTried(_ channel: Channel, of application: ApplicationID, failure: String?) {
        guard self.channel(channel.id, of: application) == channel else { return }
        let finding = failure.map { DependencyProbes.Finding.fails($0) } ?? .works
        needs.note(finding, of: .channel(application, channel.id), at: now.instant)
    }

    fileprivate func channel(_ id: ChannelID?, of application: ApplicationID) -> Channel? {
        cluster.applications[application]?.plan.communications.channels.first { $0.id == id }
    }
}

extension DNSClockReading {
    var findings: DNSFindings? { if case .ahead(_, let findings) = self { findings } else { nil } }

    /// Why the key cannot be relied on; `nil` if it can.
    var problem: String? {
        switch finding {
        case .works: nil
        case .fails(let reason), .silent(let reason): reason
        }
    }

    fileprivate var finding: DependencyProbes.Finding {
        switch self {
        case .refused(let reason): return .fails(reason)
        case .unseen: return .silent("the name server does not answer this controller")
        case .ahead(let skew, _):
            let distance = max(skew, .zero - skew)
            guard distance > Self.tolerableSkew else { return .works }
            let side = skew < .zero ? "behind" : "ahead of"
            return .fails(
                "the name server's clock is \(distance.roundedText) \(side) this controller's: synchronise both, or it refuses the key"
            )
        }
    }

    /// A fifth of what a name server tolerates (the fudge of 300 s, RFC 8945): enough time left to set the clock right.
    private static var tolerableSkew: Duration { .seconds(60) }
}

/// The external services that this controller, leader or not, may need for a failover, and their probe results.
struct DependencyProbes: Sendable {
    enum Need: Hashable, Comparable, Sendable {
        case dns(ApplicationID, DNSGroupID)
        case channel(ApplicationID, ChannelID)
        /// Who is on call.
        case rota(ApplicationID)
    }

    enum Finding: Hashable, Sendable {
        case works
        case fails(String)
        /// No response. A single lost response proves nothing.
        case silent(String)
    }

    private struct Probe {
        /// What it was scheduled for. A cold region's DNS records change without a new plan.
        var planPosition: JournalPosition?
        var dns: [DNSGroup] = []
        var due = Instant.boot
        var silentSince: Instant?
        var isDecided = false
        var passedAt: Instant?
        var shortfall: Shortfall?
        /// Of a group of DNS records.
        var neighbours: [DNSNeighbour] = []
        var findings = DNSFindings()
        var lastReading: (value: DNSClockReading, at: Instant)?
        /// Since when every preflight has found an obstacle.
        var obstructedSince: Instant?
        /// The obstacles, once they have lasted.
        var obstruction: Shortfall?
    }

    private var probes: SortedDictionary<Need, Probe> = [:]
    private var rateLimit: ProbeRateLimit<Need> = ProbeRateLimit()
    /// The journal position of the last change to any plan, at which the probes were listed.
    private var plansPosition: JournalPosition?

    /// Often enough to find a lost key days before it matters. Failures are retried sooner, so that a fix shows quickly.
    private static let interval = Duration.seconds(300)
    fileprivate static let intervalWhileFailing = Duration.seconds(30)
    /// A name server that was restarted is back by then.
    private static let gracePeriod = Duration.seconds(60)
    /// A healthy secondary has a change by then.
    private static let transferTime: Duration = .seconds(30)
    private static let intervalWhileObstructed: Duration = .seconds(10)

    /// All failures found; `nil` until every dependency has been probed.
    var shortfalls: [Shortfall]? {
        guard plansPosition != nil, probes.values.allSatisfy(\.isDecided) else { return nil }
        return shortfallsSoFar
    }

    var shortfallsSoFar: [Shortfall] { probes.values.compactMap { $0.shortfall ?? $0.obstruction } }

    var dues: [Instant] { probes.values.map(\.due) }

    /// When the last probe ended, if it passed.
    func passedAt(_ need: Need) -> Instant? { probes[need]?.passedAt }

    /// Returns the probes that are due: all at startup, a plan's when it is applied, then each on its own schedule.
    mutating func takeDue(in cluster: ClusterState, at now: Instant) -> [Need] {
        if plansPosition != cluster.plansPosition { begin(with: cluster) }
        let due = zip(probes.keys, probes.values).filter { $0.1.due <= now }.map(\.0)
        return due.filter { need in
            // Channels and rotas never wait: a page must reach whoever is on call now.
            let later: Instant? = if case .dns = need { rateLimit.postpone(need, at: now) } else { nil }
            probes.change(need) { $0.due = later ?? now + Self.interval }
            return later == nil
        }
    }

    private mutating func begin(with cluster: ClusterState) {
        plansPosition = cluster.plansPosition
        let before = probes
        probes = [:]
        for state in cluster.applications.values {
            let (plan, dns): (Plan, [DNSGroup]) = (state.plan, state.builtPlan.dns)
            // Probing a DNS key sends an update.
            let needs =
                (plan.isWatchOnly ? [] : plan.dns).map { Need.dns(plan.application, $0.id) }
                + plan.communications.channels.map { Need.channel(plan.application, $0.id) }
                + (plan.communications.onCall == nil ? [] : [.rota(plan.application)])
            for need in needs {
                var probe: Probe = before[need] ?? Probe()
                if probe.planPosition != state.planPosition || probe.dns != dns {
                    (probe.planPosition, probe.dns, probe.due) = (state.planPosition, dns, .boot)
                }
                probes[need] = probe
            }
        }
    }

    /// Brings a probe forward, because its result is known to change then.
    mutating func reschedule(_ need: Need, to instant: Instant) {
        probes.change(need) { $0.due = min($0.due, instant) }
    }

    fileprivate mutating func keep(_ reading: DNSClockReading, of need: Need, at now: Instant) {
        probes.change(need) { $0.lastReading = (reading, now) }
    }

    /// What a group's last preflight before a move found wrong, however briefly; `nil` if none has ended since then.
    func problems(of group: DNSGroupID, _ application: ApplicationID, since: Instant) -> [String]? {
        guard let (reading, at) = probes[.dns(application, group)]?.lastReading, at >= since else { return nil }
        return [reading.problem].compactMap(\.self) + (reading.findings?.obstacles ?? [])
    }

    /// The other records last seen at a group's names.
    func neighbours(of group: DNSGroupID, _ application: ApplicationID) -> [DNSNeighbour] {
        probes[.dns(application, group)]?.neighbours ?? []
    }

    mutating func note(_ neighbours: [DNSNeighbour], of need: Need, at now: Instant) {
        probes.change(need) { probe in
            probe.neighbours = neighbours
            if !neighbours.isEmpty { probe.due = min(probe.due, now + Self.intervalWhileFailing) }
        }
    }

    /// The findings of a group's last preflight that are not a shortfall, or not yet.
    func warnings(of group: DNSGroupID, _ application: ApplicationID) -> [String] {
        guard let probe = probes[.dns(application, group)] else { return [] }
        return (probe.obstruction == nil ? probe.findings.obstacles : []) + probe.findings.warnings
    }

    mutating func note(_ findings: DNSFindings, of need: Need, at now: Instant) {
        probes.change(need) { probe in
            probe.findings = findings
            if findings != DNSFindings() { probe.due = min(probe.due, now + Self.intervalWhileFailing) }
            guard !findings.obstacles.isEmpty else { return (probe.obstructedSince, probe.obstruction) = (nil, nil) }
            let since: Instant = probe.obstructedSince ?? now
            (probe.obstructedSince, probe.due) = (since, min(probe.due, now + Self.intervalWhileObstructed))
            if since + Self.transferTime <= now {
                probe.obstruction = Shortfall(need, findings.obstacles.joined(separator: "; "))
            }
        }
    }

    mutating func note(_ finding: Finding, of need: Need, at now: Instant) {
        probes.change(need) { probe in
            switch finding {
            case .works: (probe.silentSince, probe.shortfall, probe.isDecided) = (nil, nil, true)
            case .fails(let reason):
                (probe.silentSince, probe.shortfall, probe.isDecided) = (nil, Shortfall(need, reason), true)
            case .silent(let reason):
                let since = probe.silentSince ?? now
                probe.silentSince = since
                if since + Self.gracePeriod <= now {
                    (probe.shortfall, probe.isDecided) = (Shortfall(need, reason), true)
                }
            }
            probe.passedAt = finding == .works ? now : nil
            if finding != .works { probe.due = now + Self.intervalWhileFailing }
        }
    }
}

extension Shortfall {
    /// Names the part, without the reason.
    var name: String { "\(application): \(part)" }
    var displayText: String { "\(name): \(reason)" }

    fileprivate init(_ need: DependencyProbes.Need, _ reason: String) {
        switch need {
        case .dns(let application, let group):
            self.init(application: application, dns: group, part: "DNS \(group)", reason: reason)
        case .channel(let application, let channel):
            self.init(application: application, channel: channel, part: "channel \(channel)", reason: reason)
        case .rota(let application):
            self.init(application: application, part: "the rota of who is on call", reason: reason)
        }
    }
}

/// The clock of a group's name server, as this controller measured it.
package enum DNSClockReading: Hashable, Sendable {
    /// How far it is ahead of this machine's. It accepts the key, so the rest of the preflight could run.
    case ahead(Duration, findings: DNSFindings? = nil)
    /// The server does not accept the key at all.
    case refused(String)
    /// The server did not respond.
    case unseen
}
