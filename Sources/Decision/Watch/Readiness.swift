import Domain

// Readiness: any controller may lead in the next failover, so each tries regularly what it would need, and publishes failures
// beside its verdicts. The leader notifies people.
extension ControllerTurn {
    mutating func tryWhatFailoversNeed() {
        for need in machine.readiness.takeDue(in: machine.cluster, at: now.instant) {
            switch need {
            case .dns(let application, let id):
                guard let state = machine.cluster.applications[application], let group = state.plan.dnsGroup(id) else {
                    continue
                }
                orderNow(.measureDNSClock(machine.dnsTask(group, state)))
            case .channel(let application, let id):
                guard let channel = machine.channel(id, of: application) else { continue }
                orderNow(.tryChannel(application, channel))
            case .rota(let application):
                guard let communications = machine.cluster.applications[application]?.plan.communications,
                    let rota = communications.onCall
                else { continue }
                orderNow(.readRota(application, rota, communications.contacts))
            }
        }
    }

    mutating func handle(_ reading: DNSClockReading, of task: DNSTask) {
        guard machine.cluster.applications[task.application]?.plan.dnsGroup(task.group.id) == task.group else { return }
        let need = Readiness.Need.dns(task.application, task.group.id)
        machine.readiness.note(reading.finding, of: need, at: now.instant)
    }

    mutating func noteTried(_ channel: Channel, of application: ApplicationID, failure: String?) {
        guard machine.channel(channel.id, of: application) == channel else { return }
        let finding = failure.map { Readiness.Finding.fails($0) } ?? .works
        machine.readiness.note(finding, of: .channel(application, channel.id), at: now.instant)
    }

    // MARK: Telling people

    /// Pages when a controller lacks more than it did before.
    mutating func pageAboutReadiness() {
        if let failure = machine.readiness.untoldUpkeep {
            machine.readiness.untoldUpkeep = nil
            raiseOnce(.store, "the coordination store is filling up", details: [failure])
        }
        let controllers = machine.board.controllerSet.everyone
        for controller in controllers {
            guard let shortfalls = machine.board.publications[controller]?.shortfalls else { continue }
            let subject = IncidentSubject.controller(controller)
            let names = shortfalls.map(\.name)
            let known = machine.readiness.known[controller]
            machine.readiness.known[controller] = Set(names)
            if names.isEmpty {
                settle(subject, "it is ready for a failover again")
            } else if !names.allSatisfy({ known?.contains($0) ?? machine.cluster.hasTold($0, about: subject) }) {
                raise(subject, Self.title(of: controller), details: shortfalls.map(\.words))
            }
        }
        for incident in machine.cluster.openIncidents {
            guard case .controller(let controller) = incident.subject, !controllers.contains(controller) else {
                continue
            }
            settle(incident.subject, "it is no longer a controller")
        }
    }

    private static func title(of controller: ControllerID) -> String {
        "controller \(controller) is not ready for a failover"
    }

    /// If the leader cannot use a channel, any controller that can use it reports that there.
    mutating func speakForLeader() {
        guard !machine.isLeader, let leader = machine.board.leader, leader != machine.settings.id else {
            return machine.readiness.spokenFor = nil
        }
        guard let own = machine.readiness.shortfalls, let lacked = machine.board.publications[leader]?.shortfalls else {
            return
        }
        let muted = lacked.filter { shortfall in !own.contains { $0.name == shortfall.name } }
        let channels = muted.compactMap { shortfall in
            let plan = machine.cluster.applications[shortfall.application]?.plan
            return plan?.communications.staffChannels.first { $0.id == shortfall.channel }
        }.reduce(into: [Channel]()) { if !$0.contains($1) { $0.append($1) } }
        // The incidents of this leader contain what was sent for another one.
        let before = machine.readiness.spokenFor.flatMap { $0.leader == leader ? $0.channels : nil } ?? []
        guard before != channels else { return }
        machine.readiness.spokenFor = (leader, channels)
        let (title, key) = (Self.title(of: leader), IncidentSubject.controller(leader).deduplicationKey)
        let news = channels.filter { !before.contains($0) }
        let warning = "it is the leader, so other messages may not get through there either"
        let details = muted.map(\.words) + [warning, IncidentSubject.controller(leader).lastLine(of: nil)]
        notifyWithoutQuorum(.page, key, title, details, to: news)
        let old = before.filter { !channels.contains($0) }
        notifyWithoutQuorum(.resolved, key, "resolved: \(title)", ["\(leader) can send messages there again"], to: old)
    }

    mutating func noteTidied(failure: String?) {
        machine.readiness.untoldUpkeep = failure
        if failure == nil { settle(.store, "it has room again") }
    }
}

extension ControllerMachine {
    fileprivate func channel(_ id: ChannelID?, of application: ApplicationID) -> Channel? {
        cluster.applications[application]?.plan.communications.channels.first { $0.id == id }
    }
}

extension DNSClockReading {
    fileprivate var finding: Readiness.Finding {
        switch self {
        case .refused(let reason): return .fails(reason)
        case .unseen: return .silent("the name server does not answer this controller")
        case .ahead(let skew):
            let distance = max(skew, .zero - skew)
            guard distance > Self.tolerableSkew else { return .works }
            let side = skew < .zero ? "behind" : "ahead of"
            return .fails(
                "the name server's clock is \(distance.text) \(side) this controller's: synchronise both, or it refuses the key"
            )
        }
    }

    /// A fifth of what a name server tolerates (the fudge of 300 s, RFC 8945): enough time left to set the clock right.
    private static var tolerableSkew: Duration { .seconds(60) }
}

/// The services that a failover may need of this controller, leader or not, and the results of trying them.
struct Readiness: Sendable {
    enum Need: Hashable, Comparable, Sendable {
        case dns(ApplicationID, DNSGroupID)
        case channel(ApplicationID, ChannelID)
        /// Who is on call.
        case rota(ApplicationID)
    }

    enum Finding: Hashable, Sendable {
        case works
        case fails(String)
        /// There was no answer: one that is lost means nothing.
        case silent(String)
    }

    private struct Trial {
        var due = Instant.boot
        var silentSince: Instant?
        var isDecided = false
        var shortfall: Shortfall?
        /// Of a group of DNS records.
        var neighbours: [DNSNeighbour] = []
    }

    private var trials: SortedDictionary<Need, Trial> = [:]
    /// The journal's position at the last plan, when everything was last begun again.
    private var plansPosition: JournalPosition?
    /// The leader that cannot use these channels: this controller has reported that there.
    fileprivate(set) var spokenFor: (leader: ControllerID, channels: [Channel])?
    /// The last known problems of each controller, as the leader knows them.
    fileprivate var known: [ControllerID: Set<String>] = [:]
    /// Why the coordination store is not kept small, where people were not told yet.
    fileprivate var untoldUpkeep: String?

    /// Often enough to find a lost key days before it matters. Failures are retried sooner, so that a fix shows quickly.
    private static let interval = Duration.seconds(300)
    private static let intervalWhileWrong = Duration.seconds(30)
    /// A name server that was restarted is back by then.
    private static let patience = Duration.seconds(60)

    /// All that was found wanting; `nil` until everything was tried.
    var shortfalls: [Shortfall]? {
        guard plansPosition != nil, trials.values.allSatisfy(\.isDecided) else { return nil }
        return trials.values.compactMap(\.shortfall)
    }

    mutating func stopLeading() { (known, untoldUpkeep) = ([:], nil) }

    var dues: [Instant] { trials.values.map(\.due) }

    /// Takes what is to be tried now: all at the start and after a new plan, then each by its own time.
    mutating func takeDue(in cluster: ClusterState, at now: Instant) -> [Need] {
        if plansPosition != cluster.plansPosition { begin(with: cluster) }
        let due = zip(trials.keys, trials.values).filter { $0.1.due <= now }.map(\.0)
        for need in due { trials.change(need) { $0.due = now + Self.interval } }
        return due
    }

    private mutating func begin(with cluster: ClusterState) {
        plansPosition = cluster.plansPosition
        let before = trials
        trials = [:]
        for plan in cluster.applications.values.map(\.plan) {
            let needs =
                plan.dns.map { Need.dns(plan.application, $0.id) }
                + plan.communications.channels.map { Need.channel(plan.application, $0.id) }
                + (plan.communications.onCall == nil ? [] : [.rota(plan.application)])
            for need in needs {
                trials[need] = before[need] ?? Trial()
                trials[need]?.due = .boot
            }
        }
    }

    /// Has something tried earlier, because it is known to change.
    mutating func hasten(_ need: Need, to instant: Instant) {
        trials.change(need) { $0.due = min($0.due, instant) }
    }

    /// What was last seen beside the records of a group.
    func neighbours(of group: DNSGroupID, _ application: ApplicationID) -> [DNSNeighbour] {
        trials[.dns(application, group)]?.neighbours ?? []
    }

    mutating func note(_ neighbours: [DNSNeighbour], of need: Need, at now: Instant) {
        trials.change(need) { trial in
            trial.neighbours = neighbours
            if !neighbours.isEmpty { trial.due = min(trial.due, now + Self.intervalWhileWrong) }
        }
    }

    mutating func note(_ finding: Finding, of need: Need, at now: Instant) {
        trials.change(need) { trial in
            switch finding {
            case .works: (trial.silentSince, trial.shortfall, trial.isDecided) = (nil, nil, true)
            case .fails(let reason):
                (trial.silentSince, trial.shortfall, trial.isDecided) = (nil, Shortfall(need, reason), true)
            case .silent(let reason):
                let since = trial.silentSince ?? now
                trial.silentSince = since
                if since + Self.patience <= now { (trial.shortfall, trial.isDecided) = (Shortfall(need, reason), true) }
            }
            if finding != .works { trial.due = now + Self.intervalWhileWrong }
        }
    }
}

extension Shortfall {
    /// Names the part, without the reason.
    var name: String { "\(application): \(part)" }
    var words: String { "\(name): \(reason)" }

    fileprivate init(_ need: Readiness.Need, _ reason: String) {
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
