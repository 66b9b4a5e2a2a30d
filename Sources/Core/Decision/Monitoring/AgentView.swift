import Domain

/// One agent, as one controller knows it.
///
/// Reviews iterate over and copy thousands of these, so the reported data is behind a single reference.
package struct AgentView: Hashable, Sendable {
    package let id: AgentID
    package let region: RegionID
    /// A stable hash of the ID that breaks ties when observers are chosen.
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
    /// The journal has it enrolled in this region.
    var isEnrolled = false
    var isNewcomer: Bool { isConnected && !isEnrolled }
    /// Some of its checks are down, cannot be run or warn.
    private(set) var isTroubled = false
    /// Incremented by every change that may affect any verdict, other than the passage of time.
    private var significance: UInt64 = 0
    /// The same, for changes that affect only one application's verdicts.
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
    /// When its hello arrived. It can receive requests from then on, even before its first report.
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
    /// Since when standbys have received nothing from their sources.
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
        /// For each application, the first assignment version that has the checks of its current plan.
        var planAssignments: [ApplicationID: UInt64] = [:]
        var replication = ReplicationView()
        var arrivals = ReportArrivals()
        /// When the first report of its current process came.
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

    /// Records a report. Results under a superseded plan are dropped, because its checks may have differed.
    ///
    /// - Returns: whether it differs from the previous report in a way that may affect a verdict.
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
        // A non-observer probes other regions rarely, so its results for them are always stale.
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

    /// Stays the same until a change to this agent may affect the application's verdicts.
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
            // A non-observer probes other regions rarely, and keeps reporting an old result for a long time.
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

    /// Discards results from before a new plan, and ignores further ones until the agent has the plan's checks, which
    /// are in `assignment` and all later versions.
    package mutating func forgetChecks(of application: ApplicationID, before assignment: UInt64) {
        guard told.planAssignments[application] != assignment else { return }
        significances[application, default: 0] += 1
        told.planAssignments[application] = assignment
        told.seenUp = told.seenUp.filter { $0.application != application }
        told.report?.checks.removeAll { $0.application == application }
        told.replication.forgetStandbys(of: application)
        findChecks()
    }

    /// - Returns: whether two hosts alternate under this agent's name. On a single host the older process has exited,
    ///   so its hello can arrive late only once.
    @discardableResult
    mutating func take(_ hello: AgentHello, at now: Instant) -> Bool {
        defer { (told.hello, greetedAt) = (hello, now) }
        guard let known = told.hello?.process, hello.process < known else { return false }
        defer { told.olderReturnedAt = now }
        return told.olderReturnedAt.map { now - $0 < Self.longestTurn } ?? false
    }

    /// Two hosts that disconnect each other reconnect within seconds.
    private static let longestTurn = Duration.seconds(60)

    /// If it cannot take requests now, how long to wait for it: as long as its silence proves nothing. After that it
    /// counts as gone, even though the connection of a host that lost power stays open longer.
    func awaitedUntil(_ patience: Duration, at now: Instant) -> Instant? {
        let goneAt = max(heardAt, greetedAt, deafUntil) + patience
        return isConnected && hello != nil && goneAt > now ? nil : goneAt
    }

    package func lease(of application: ApplicationID) -> LeaseReport? {
        report?.leases.first { $0.application == application }
    }

    /// Whether writes can pass its fence: it was open in the last report, and the lease reported then has not expired.
    func isOpen(for application: ApplicationID, at now: Instant) -> Bool {
        guard let lease = lease(of: application), lease.fencedSince == nil, lease.pending == nil else { return false }
        return lease.remaining.map { now - heardAt < $0 } ?? true
    }

    package func isFenced(for application: ApplicationID) -> Bool { lease(of: application)?.isClosed == true }

    /// Its timers run late, so its reports about other regions may reflect its own overload.
    package var isStarved: Bool { report?.host.isStarved ?? false }

    func reports(on application: ApplicationID, subject: RegionID) -> [CheckReport] {
        guard let report else { return [] }
        let place = CheckedPlace(application: application, region: subject)
        return told.indices[place, default: []].map { report.checks[$0] }
    }

    func hasSeenUp(_ check: CheckReport) -> Bool {
        told.seenUp.contains(SeenCheck(check))
    }

    /// When a check's current streak of failures began, on this controller's clock.
    func badSince(_ check: CheckReport) -> Instant? { check.badFor.map { heardAt - $0 } }
}

extension [AgentView] {
    /// The positions of a region's expected agents.
    func expected(in region: RegionID, at now: Instant) -> [Int] {
        indices.filter { self[$0].pulse.isExpected(at: now) && self[$0].region == region }
    }
}

extension AgentReport {
    /// The applications whose verdicts may be affected by the changes since the older report; `nil` for all. Figures
    /// and times are ignored: the start of a condition matters only in the review that first sees it.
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

    /// Beyond this lag, check timeouts become unreliable.
    private static let tolerableLag = Duration.seconds(1)
}
