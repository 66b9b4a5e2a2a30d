import Domain

/// One agent, as one controller knows it.
///
/// Reviews iterate over and copy thousands of these, so the reported data is behind a single reference.
package struct AgentView: Hashable, Sendable {
    package let id: AgentID
    package let region: RegionID
    /// A stable hash of the ID that breaks ties when observers are chosen.
    let tieBreaker: UInt64
    package internal(set) var liveness: AgentLiveness
    package var isDrained: Bool {
        get { liveness.isDrained }
        set {
            if isDrained != newValue { changeCount += 1 }
            liveness.isDrained = newValue
        }
    }
    package var isConnected = false
    /// Its hello, if any, is from an earlier connection.
    var awaitsHello: Bool = true
    /// The journal has it enrolled in this region.
    var isEnrolled = false
    var awaitsEnrolment: Bool { isConnected && !isEnrolled }
    /// Some of its checks are down, cannot be run or warn.
    private(set) var hasFault = false
    /// Whether a check reports a ``ServerFault``, which a passing one may do too.
    private(set) var hasServerFault: Bool = false
    /// Incremented by every change that may affect any verdict, other than the passage of time.
    private var changeCount: UInt64 = 0
    /// The same, for changes that affect only one application's verdicts.
    private var changeCounts: [ApplicationID: UInt64] = [:]
    /// After the start of this controller, healthy agents have connected by then.
    package internal(set) var returnsBy = Instant.boot
    /// The end of an announced absence.
    package var awayUntil: Instant? {
        get { liveness.awayUntil }
        set {
            if awayUntil != newValue { changeCount += 1 }
            liveness.awayUntil = newValue
        }
    }
    /// When its hello arrived. It can receive requests from then on, even before its first report.
    private var helloAt = Instant.boot
    @Shared private var reported = Reported()

    package var report: AgentReport? { reported.report }
    package var hello: AgentHello? { reported.hello }
    /// The databases of its region, as it reported them.
    var replication: ReplicationView { reported.replication }
    /// When the first report of its current process came.
    var processSince: Instant { reported.processSince }
    var lag: AgentLag { reported.lag }
    var failures: FailureStreaks { reported.failures }
    /// Since when checks could not be run.
    var notRunSince: [SeenCheck: Instant] { reported.notRunSince }
    /// Since when checks of its own region have been down.
    var downSince: [SeenCheck: Instant] { reported.downSince }
    /// When checks of its own region were last reported as failing. A new plan or a restart of the agent removes a check
    /// from its reports until it has run again, which is no recovery.
    var failedAt: [SeenCheck: Instant] { reported.failedAt }
    /// Since when checks that pass have warned without a break.
    var warnedSince: [SeenCheck: Instant] { reported.warnedSince }
    /// Since when standbys have received nothing from their sources.
    var stoppedSince: [SeenCheck: Instant] { reported.stoppedSince }

    private struct Reported: Hashable {
        var report: AgentReport?
        /// The positions of each application's and region's checks in the report.
        var indices: [CheckedPlace: [Int]] = [:]
        /// The position of each application's lease in the report, and of its fence in the hello.
        var leaseIndices: SortedDictionary<ApplicationID, Int> = [:]
        var fenceIndices: [ApplicationID: Int] = [:]
        var guaranteeIndices: [ApplicationID: Int] = [:]
        var hello: AgentHello?
        /// When an older process of the agent last came back after a newer one.
        var olderReturnedAt: Instant?
        /// Checks that were seen up since their plan was applied, also by earlier processes of the agent.
        var seenUp: Set<SeenCheck> = []
        /// For each application, the first assignment version that has the checks of its current plan.
        var planAssignments: [ApplicationID: UInt64] = [:]
        var replication = ReplicationView()
        var arrivals = ReportArrivals()
        /// Its last report was sent after this time, however long it was queued; `nil` until it has held a grant.
        var sentAfter: Instant?
        /// The same for the last report in which a fence was open, as of the last change to that application.
        var openAfter: [ApplicationID: Instant] = [:]
        var failures = FailureStreaks()
        var lag = AgentLag()
        /// When the first report of its current process came.
        var processSince = Instant.boot
        var notRunSince: [SeenCheck: Instant] = [:]
        var downSince: [SeenCheck: Instant] = [:]
        var failedAt: [SeenCheck: Instant] = [:]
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
        tieBreaker = id.rawValue.fingerprint
        liveness = AgentLiveness(heardAt: now)
    }

    /// By then it has run each of its checks once.
    private static let maxStartTime = Duration.seconds(60)

    /// Whether the absence of a symptom means something: a process that has just started has noticed none yet.
    func hasObservedEnough(at now: Instant) -> Bool {
        hello?.process == report?.process && now - reported.processSince >= Self.maxStartTime
    }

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
        if reported.planAssignments.values.contains(where: { $0 > whole.assignmentVersion }) {
            newer.checks.removeAll { reported.planAssignments[$0.application, default: 0] > whole.assignmentVersion }
        }
        let (home, isObserver) = (region, liveness.isObserver)
        // A non-observer probes other regions rarely, so its results for them are always stale.
        let affected = newer.affected(since: report) { (isObserver || $0.subject == home) && isFresh($0) }
        liveness.probesOtherRegions =
            newer.checks.contains { $0.subject != home }
            && newer.checks.allSatisfy { $0.subject == home || isFresh($0) }
        let sentAfter = reported.arrivals.moment(before: whole, as: controller)
        reported.arrivals.note(whole, at: now)
        if affected?.isEmpty != true { noteOpenFences(of: affected.map(Array.init) ?? leased) }
        // A lease ends before its fence counts as closed, and that alone affects no verdict.
        noteOpenFences(of: newer.leases.filter { $0.remaining == nil && $0.fencedSince == nil }.map(\.application))
        reported.sentAfter = sentAfter ?? reported.sentAfter
        reported.lag.note(whole.host.loopLag)
        if whole.process != report?.process { reported.processSince = now }
        for check in newer.checks where check.subject == region {
            reported.replication.take(check, by: whole.process, heardAt: now, sentAfter: sentAfter)
        }
        if now - reported.processSince >= Self.maxStartTime {
            reported.replication.forget(reportedBefore: whole.process)
        }
        noteFaultyChecks(of: newer, at: now)
        noteFailingChecks(of: newer, at: now)
        reported.failures.note(newer.checks, of: region, at: now)
        if !newer.guarantees.elementsEqual(report?.guarantees ?? [], by: { $0.application == $1.application }) {
            reported.guaranteeIndices = Dictionary(zip(newer.guarantees.map(\.application), 0...)) { first, _ in first }
        }
        reported.report = newer
        liveness.heardAt = now
        liveness.hasReported = true
        awayUntil = nil
        guard affected?.isEmpty != true else { return false }
        note(affected)
        return true
    }

    private mutating func noteOpenFences(of applications: [ApplicationID]) {
        for application in applications { reported.openAfter[application] = lastKnownOpen(application) }
    }

    private mutating func note(_ affected: Set<ApplicationID>?) {
        for check in report?.checks ?? [] where check.hasBeenUp || check.status == .up {
            if affected?.contains(check.application) ?? true { reported.seenUp.insert(SeenCheck(check)) }
        }
        if let affected {
            for application in affected { changeCounts[application, default: 0] += 1 }
        } else {
            changeCount += 1
            findChecks()
            reported.leaseIndices = [:]
            for (index, lease) in (report?.leases ?? []).enumerated() {
                reported.leaseIndices[lease.application] = index
            }
        }
    }

    /// Stays the same until a change to this agent may affect the application's verdicts.
    func changeCount(for application: ApplicationID) -> UInt64 {
        changeCounts.isEmpty ? changeCount : changeCount + changeCounts[application, default: 0]
    }

    private mutating func findChecks() {
        reported.indices = [:]
        for (index, check) in (report?.checks ?? []).enumerated() {
            let place = CheckedPlace(application: check.application, region: check.subject)
            reported.indices[place, default: []].append(index)
        }
    }

    private mutating func noteFaultyChecks(of report: AgentReport, at now: Instant) {
        var notRun: [SeenCheck: Instant] = [:]
        var (warned, down, stopped) = (notRun, notRun, notRun)
        // A non-observer probes other regions rarely, and keeps reporting an old result for a long time.
        for check in report.checks where liveness.isObserver || check.subject == region {
            var seen: SeenCheck { SeenCheck(check) }
            if check.latest.outcome == .notRun { notRun[seen] = notRunSince[seen] ?? now }
            if check.latest.isWarning { warned[seen] = warnedSince[seen] ?? now }
            if check.status == .down, check.subject == region { down[seen] = downSince[seen] ?? now }
            if check.latest.figure(.stopped) == 1 { stopped[seen] = stoppedSince[seen] ?? now }
        }
        reported.notRunSince = notRun
        reported.warnedSince = warned
        reported.downSince = down
        reported.stoppedSince = stopped
        hasFault = !(notRun.isEmpty && warned.isEmpty && down.isEmpty && stopped.isEmpty)
        hasServerFault = report.checks.contains { $0.latest.serverFault != nil }
    }

    private mutating func noteFailingChecks(of report: AgentReport, at now: Instant) {
        guard !failedAt.isEmpty || report.checks.contains(where: \.isFailing) else { return }
        var failed: [SeenCheck: Instant] = failedAt.filter { now - $0.value < Self.maxStartTime }
        for check in report.checks where check.subject == region {
            failed[SeenCheck(check)] = check.isFailing ? now : nil
        }
        reported.failedAt = failed
    }

    func hasRunChecks(of application: ApplicationID) -> Bool {
        reported.planAssignments[application] != nil
            || report?.checks.contains { $0.application == application } == true
    }

    /// Discards results from before a new plan, and ignores further ones until the agent has the plan's checks, which
    /// are in `assignment` and all later versions.
    package mutating func forgetChecks(of application: ApplicationID, before assignment: UInt64) {
        guard reported.planAssignments[application] != assignment else { return }
        changeCounts[application, default: 0] += 1
        reported.planAssignments[application] = assignment
        reported.seenUp = reported.seenUp.filter { $0.application != application }
        reported.report?.checks.removeAll { $0.application == application }
        reported.replication.forgetStandbys(of: application)
        reported.failures.forgetChecks(of: application)
        findChecks()
    }

    /// - Returns: whether two hosts alternate under this agent's name. On a single host the older process has exited,
    ///   so its hello can arrive late only once.
    @discardableResult
    mutating func take(_ hello: AgentHello, at now: Instant) -> Bool {
        defer { (reported.hello, helloAt, awaitsHello) = (hello, now, false) }
        reported.failures.note(hello.symptoms, at: now)
        reported.fenceIndices = Dictionary(zip(hello.fences.map(\.application), 0...)) { first, _ in first }
        guard let known = reported.hello?.process, hello.process < known else { return false }
        defer { reported.olderReturnedAt = now }
        return reported.olderReturnedAt.map { now - $0 < Self.duplicateDetectionWindow } ?? false
    }

    /// Two hosts that disconnect each other reconnect within seconds.
    private static let duplicateDetectionWindow = Duration.seconds(60)

    /// If it cannot take requests now, how long to wait for it: as long as its silence proves nothing. After that it
    /// counts as gone, even though the connection of a host that lost power stays open longer.
    func awaitedUntil(_ gracePeriod: Duration, at now: Instant) -> Instant? {
        let goneAt = max(heardAt, liveness.unreadAt, helloAt, blindUntil) + gracePeriod
        return isConnected && hello != nil && goneAt > now ? nil : goneAt
    }

    package func lease(of application: ApplicationID) -> LeaseReport? {
        reported.leaseIndices[application].flatMap { reported.report?.leases[$0] }
    }

    func guarantee(of application: ApplicationID) -> GuaranteeReport? {
        reported.guaranteeIndices[application].flatMap { reported.report?.guarantees[$0] }
    }

    func fence(of application: ApplicationID) -> FenceDescription? {
        reported.fenceIndices[application].flatMap { reported.hello?.fences[$0] }
    }

    /// The applications whose leases it reports, in order.
    var leased: [ApplicationID] { reported.leaseIndices.keys }

    /// Whether writes can pass its fence: it was open in the last report, and the lease reported then has not expired.
    func isOpen(for application: ApplicationID, at now: Instant) -> Bool {
        guard let lease = lease(of: application), lease.fencedSince == nil, lease.pending == nil else { return false }
        return lease.failsOpen || lease.remaining.map { now - heardAt < $0 } ?? true
    }

    /// The latest time at which its fence is known to have been open; `nil` if this controller knows of none.
    func lastKnownOpen(_ application: ApplicationID) -> Instant? {
        // Without a lease, a fence that does not count as closed yet is only closing.
        guard isOpen(for: application, at: heardAt), let lease = lease(of: application),
            lease.failsOpen || lease.remaining != nil
        else { return reported.openAfter[application] }
        return lease.failsOpen ? heardAt : reported.sentAfter
    }

    package func isFenced(for application: ApplicationID) -> Bool { lease(of: application)?.isClosed == true }

    /// Its timers run late, so its reports about other regions may reflect its own overload.
    package var isStarved: Bool { report?.host.isStarved ?? false }

    func reports(on application: ApplicationID, subject: RegionID) -> [CheckReport] {
        guard let report else { return [] }
        let place = CheckedPlace(application: application, region: subject)
        return reported.indices[place, default: []].map { report.checks[$0] }
    }

    func hasSeenUp(_ check: CheckReport) -> Bool {
        reported.seenUp.contains(SeenCheck(check))
    }

    /// When a check's current streak of failures began, on this controller's clock.
    func badSince(_ check: CheckReport) -> Instant? { check.badFor.map { heardAt - $0 } }
}

extension [AgentView] {
    /// The positions of a region's expected agents.
    func expected(in region: RegionID, at now: Instant) -> [Int] {
        indices.filter { self[$0].liveness.isExpected(at: now) && self[$0].region == region }
    }
}

extension AgentReport {
    /// The applications whose verdicts may be affected by the changes since the older report; `nil` for all. Figures
    /// and times are ignored: the start of a condition matters only in the review that first sees it.
    fileprivate func affected(since older: AgentReport?, _ isFresh: (CheckReport) -> Bool) -> Set<ApplicationID>? {
        guard let older, assignmentVersion == older.assignmentVersion, checks.count == older.checks.count,
            leases.count == older.leases.count, host.isStarved == older.host.isStarved
        else { return nil }
        var affected: Set<ApplicationID> = []
        for (check, old) in zip(checks, older.checks) {
            guard check.isSameCheck(as: old) else { return nil }
            if !check.hasSameResult(as: old) || isFresh(check) != isFresh(old) { affected.insert(check.application) }
        }
        for (lease, old) in zip(leases, older.leases) {
            guard lease.application == old.application else { return nil }
            if lease.fencedSince != old.fencedSince || lease.pending != old.pending {
                affected.insert(lease.application)
            }
        }
        return affected
    }
}

extension CheckReport {
    /// It is down, or has only failed since it was started.
    fileprivate var isFailing: Bool { status == .down || status == .unknown && latest.outcome == .failed }

    fileprivate func isSameCheck(as older: CheckReport) -> Bool {
        check == older.check && subject == older.subject && application == older.application
    }

    fileprivate func hasSameResult(as older: CheckReport) -> Bool {
        status == older.status && hasBeenUp == older.hasBeenUp && (badFor == nil) == (older.badFor == nil)
            && (status != .down || latest.summary == older.latest.summary) && latest.isWarning == older.latest.isWarning
            && latest.figure(.stopped) == older.latest.figure(.stopped)
            && latest.serverFault == older.latest.serverFault
    }
}

extension HostReport {
    fileprivate var isStarved: Bool { loopLag > Self.tolerableLag }

    /// Beyond this lag, check timeouts become unreliable.
    private static let tolerableLag = Duration.seconds(1)
}
