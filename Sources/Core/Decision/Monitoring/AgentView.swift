import Domain

/// One agent, as one controller knows it.
///
/// Many looks go through thousands of these, and copy each: what it has told is behind one reference.
package struct AgentView: Hashable, Sendable {
    package let id: AgentID
    package let region: RegionID
    /// Its place in line for a part that only some agents have.
    let lot: UInt64
    package internal(set) var pulse: AgentLiveness
    package var isDrained: Bool {
        get { pulse.isDrained }
        set {
            if isDrained != newValue { significance += 1 }
            pulse.isDrained = newValue
        }
    }
    package var isConnected = false
    /// The journal has it, in this region.
    var isEnrolled = false
    var isNewcomer: Bool { isConnected && !isEnrolled }
    /// Some of its checks are down, cannot be run or warn.
    private(set) var isTroubled = false
    /// Grows with everything that may change what any judgement makes of this agent, but for the passing of time.
    private var significance: UInt64 = 0
    /// Grows likewise, with what concerns judgements for one application only.
    private var significances: [ApplicationID: UInt64] = [:]
    /// After the start of this controller, healthy agents have connected by then.
    package internal(set) var returnsBy = Instant.boot
    /// The end of an announced absence.
    package var awayUntil: Instant? {
        get { pulse.awayUntil }
        set {
            if awayUntil != newValue { significance += 1 }
            pulse.awayUntil = newValue
        }
    }
    /// When it connected. It can be given orders from then on, though it has reported nothing yet.
    private var greetedAt = Instant.boot
    @Shared private var told = Told()

    package var report: AgentReport? { told.report }
    package var hello: AgentHello? { told.hello }
    /// The databases of its region, as it reported them.
    var replication: ReplicationView { told.replication }
    /// Since when checks could not be run.
    var notRunSince: [SeenCheck: Instant] { told.notRunSince }
    /// Since when checks of its own region have been down.
    var downSince: [SeenCheck: Instant] { told.downSince }
    /// Since when checks that pass have warned without a break.
    var warnedSince: [SeenCheck: Instant] { told.warnedSince }
    /// Since when standbys have got nothing from their sources.
    var stoppedSince: [SeenCheck: Instant] { told.stoppedSince }

    private struct Told: Hashable {
        var report: AgentReport?
        /// The positions of each application's and region's checks in the report.
        var indices: [CheckedPlace: [Int]] = [:]
        var hello: AgentHello?
        /// When an older process of the agent last came back after a newer one.
        var olderReturnedAt: Instant?
        /// Checks that were seen up since their plan was applied, also by earlier processes of the agent.
        var seenUp: Set<SeenCheck> = []
        /// The assignment from which on an agent runs the checks of an application's present plan.
        var planAssignments: [ApplicationID: UInt64] = [:]
        var replication = ReplicationView()
        var arrivals = ReportArrivals()
        /// When the first report of its present process came.
        var processSince = Instant.boot
        var notRunSince: [SeenCheck: Instant] = [:]
        var downSince: [SeenCheck: Instant] = [:]
        var warnedSince: [SeenCheck: Instant] = [:]
        var stoppedSince: [SeenCheck: Instant] = [:]
    }

    package struct SeenCheck: Hashable, Sendable {
        var application: ApplicationID
        var check: CheckID
        var subject: RegionID

        init(_ report: CheckReport) {
            (application, check, subject) = (report.application, report.check, report.subject)
        }
    }

    private struct CheckedPlace: Hashable {
        var application: ApplicationID
        var region: RegionID
    }

    package init(id: AgentID, region: RegionID, waitingSince now: Instant) {
        self.id = id
        self.region = region
        lot = id.rawValue.fingerprint
        pulse = AgentLiveness(heardAt: now)
    }

    /// By then it has run each of its checks once.
    private static let longestStart = Duration.seconds(60)

    /// Takes what it reports to a controller. Results of a plan that is over are left out: the checks may have been others.
    ///
    /// - Returns: whether a judgement may make something else of it than of the report before.
    @discardableResult
    package mutating func take(
        _ whole: AgentReport,
        as controller: ControllerID,
        at now: Instant,
        isFresh: (CheckReport) -> Bool
    ) -> Bool {
        var newer = whole
        if told.planAssignments.values.contains(where: { $0 > whole.assignmentVersion }) {
            newer.checks.removeAll { told.planAssignments[$0.application, default: 0] > whole.assignmentVersion }
        }
        let (home, isObserver) = (region, pulse.isObserver)
        // Who looks at others only now and then always has old results of them.
        let news = newer.news(since: report) { (isObserver || $0.subject == home) && isFresh($0) }
        let outside = newer.checks.filter { $0.subject != home }
        pulse.looksOutside = !outside.isEmpty && outside.allSatisfy(isFresh)
        let sentAfter = told.arrivals.moment(before: whole, as: controller)
        told.arrivals.note(whole, at: now)
        if whole.process != report?.process { told.processSince = now }
        for check in newer.checks where check.subject == region {
            told.replication.take(check, by: whole.process, heardAt: now, sentAfter: sentAfter)
        }
        if now - told.processSince >= Self.longestStart { told.replication.forget(toldBefore: whole.process) }
        noteTroubledChecks(of: newer, at: now)
        told.report = newer
        pulse.heardAt = now
        pulse.hasReported = true
        awayUntil = nil
        guard news != [] else { return false }
        note(news)
        return true
    }

    private mutating func note(_ news: Set<ApplicationID>?) {
        for check in report?.checks ?? [] where check.hasBeenUp || check.status == .up {
            if news?.contains(check.application) ?? true { told.seenUp.insert(SeenCheck(check)) }
        }
        if let news {
            for application in news { significances[application, default: 0] += 1 }
        } else {
            significance += 1
            findChecks()
        }
    }

    /// Is the same as long as no judgement for the application can make something else of this agent.
    func significance(for application: ApplicationID) -> UInt64 {
        significances.isEmpty ? significance : significance + significances[application, default: 0]
    }

    private mutating func findChecks() {
        told.indices = [:]
        for (index, check) in (report?.checks ?? []).enumerated() {
            let place = CheckedPlace(application: check.application, region: check.subject)
            told.indices[place, default: []].append(index)
        }
    }

    private mutating func noteTroubledChecks(of report: AgentReport, at now: Instant) {
        func moments(of troubled: (CheckReport) -> Bool, since older: [SeenCheck: Instant]) -> [SeenCheck: Instant] {
            // Who looks at others only now and then tells an old result for long.
            let telling = report.checks.filter { pulse.isObserver || $0.subject == region }
            let checks = telling.filter(troubled).map(SeenCheck.init)
            return Dictionary(checks.map { ($0, older[$0] ?? now) }, uniquingKeysWith: { first, _ in first })
        }
        told.notRunSince = moments(of: { $0.latest.outcome == .notRun }, since: notRunSince)
        told.warnedSince = moments(of: \.latest.isWarning, since: warnedSince)
        told.downSince = moments(of: { $0.status == .down && $0.subject == region }, since: downSince)
        told.stoppedSince = moments(of: { $0.latest.figure(.stopped) == 1 }, since: stoppedSince)
        isTroubled = !(notRunSince.isEmpty && warnedSince.isEmpty && downSince.isEmpty && stoppedSince.isEmpty)
    }

    func hasRunChecks(of application: ApplicationID) -> Bool {
        told.planAssignments[application] != nil || report?.checks.contains { $0.application == application } == true
    }

    /// With another plan, what was seen before proves nothing, and neither does what an agent reports that does not have the
    /// plan's checks yet: they are in this assignment and in all later ones.
    package mutating func forgetChecks(of application: ApplicationID, before assignment: UInt64) {
        guard told.planAssignments[application] != assignment else { return }
        significances[application, default: 0] += 1
        told.planAssignments[application] = assignment
        told.seenUp = told.seenUp.filter { $0.application != application }
        told.report?.checks.removeAll { $0.application == application }
        told.replication.forgetStandbys(of: application)
        findChecks()
    }

    /// - Returns: whether two hosts take turns under its name. On one host the older process has ended, and its last words may arrive late
    ///   only once.
    @discardableResult
    mutating func take(_ hello: AgentHello, at now: Instant) -> Bool {
        defer { (told.hello, greetedAt) = (hello, now) }
        guard let known = told.hello?.process, hello.process < known else { return false }
        defer { told.olderReturnedAt = now }
        return told.olderReturnedAt.map { now - $0 < Self.longestTurn } ?? false
    }

    /// Two hosts that throw each other out connect again within seconds.
    private static let longestTurn = Duration.seconds(60)

    /// Until when it may be on its way back, if it cannot be given orders now: for as long as silence proves nothing. After that
    /// it is gone, though the connection of a host that has lost its power lasts longer.
    func awaitedUntil(_ patience: Duration, at now: Instant) -> Instant? {
        let goneAt = max(heardAt, greetedAt, deafUntil) + patience
        return isConnected && hello != nil && goneAt > now ? nil : goneAt
    }

    package func lease(of application: ApplicationID) -> LeaseReport? {
        report?.leases.first { $0.application == application }
    }

    /// Whether writes can pass its fence: it was open when last heard of, and the lease that it had then has not ended.
    func isOpen(for application: ApplicationID, at now: Instant) -> Bool {
        guard let lease = lease(of: application), lease.fencedSince == nil, lease.pending == nil else { return false }
        return lease.remaining.map { now - heardAt < $0 } ?? true
    }

    package func isFenced(for application: ApplicationID) -> Bool { lease(of: application)?.isClosed == true }

    /// Its timers run late: its reports about others may reflect its own trouble.
    package var isStarved: Bool { report?.host.isStarved ?? false }

    func reports(on application: ApplicationID, subject: RegionID) -> [CheckReport] {
        guard let report else { return [] }
        let place = CheckedPlace(application: application, region: subject)
        return told.indices[place, default: []].map { report.checks[$0] }
    }

    func hasSeenUp(_ check: CheckReport) -> Bool {
        told.seenUp.contains(SeenCheck(check))
    }

    /// When the unbroken bad run of a check began, on this controller's clock.
    func badSince(_ check: CheckReport) -> Instant? { check.badFor.map { heardAt - $0 } }
}

extension [AgentView] {
    /// The positions of a region's expected agents.
    func expected(in region: RegionID, at now: Instant) -> [Int] {
        indices.filter { self[$0].pulse.isExpected(at: now) && self[$0].region == region }
    }
}

extension AgentReport {
    /// The applications for which a judgement may make something else of this than of the older one; `nil` for all of them.
    /// Figures and times may differ: when something began counts once only, at the look that finds it begun.
    fileprivate func news(since older: AgentReport?, _ isFresh: (CheckReport) -> Bool) -> Set<ApplicationID>? {
        guard let older, assignmentVersion == older.assignmentVersion, checks.count == older.checks.count,
            leases.count == older.leases.count, host.isStarved == older.host.isStarved
        else { return nil }
        var news: Set<ApplicationID> = []
        for (check, old) in zip(checks, older.checks) {
            guard check.isAboutTheSame(as: old) else { return nil }
            if !check.saysTheSame(as: old) || isFresh(check) != isFresh(old) { news.insert(check.application) }
        }
        for (lease, old) in zip(leases, older.leases) {
            guard lease.application == old.application else { return nil }
            if lease.fencedSince != old.fencedSince || lease.pending != old.pending { news.insert(lease.application) }
        }
        return news
    }
}

extension CheckReport {
    fileprivate func isAboutTheSame(as older: CheckReport) -> Bool {
        check == older.check && subject == older.subject && application == older.application
    }

    fileprivate func saysTheSame(as older: CheckReport) -> Bool {
        status == older.status && hasBeenUp == older.hasBeenUp && (badFor == nil) == (older.badFor == nil)
            && (status != .down || latest.summary == older.latest.summary) && latest.isWarning == older.latest.isWarning
            && latest.figure(.stopped) == older.latest.figure(.stopped)
    }
}

extension HostReport {
    fileprivate var isStarved: Bool { loopLag > Self.tolerableLag }

    /// More than this and time-outs of checks begin to lie.
    private static let tolerableLag = Duration.seconds(1)
}
