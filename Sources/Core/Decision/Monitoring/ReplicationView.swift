import Domain

/// The last report of one agent on the databases of its region, check by check. A failing check makes it older, not unknown
/// (failure F8).
struct ReplicationView: Hashable, Sendable {
    /// Identifies a database. The same check samples both its primary and its standbys.
    struct Gauge: Hashable, Sendable {
        var application: ApplicationID
        var check: CheckID
    }

    struct Listing: Hashable, Sendable {
        let list: RecoveryPointList
        let takenAt: Instant
    }

    /// The last recovery points that each check of backups has found.
    private(set) var listings: [Gauge: Listing] = [:]
    /// The lag as standbys measure it themselves.
    private(set) var lags: [Gauge: LagSample] = [:]
    /// The loss if the database were restored from backups.
    private(set) var restorable: [Gauge: LagSample] = [:]
    /// The WAL positions that standbys have received from their source.
    private(set) var received: [Gauge: ReceivedLog] = [:]
    /// The lineage of the WAL that standbys follow.
    private(set) var followed: [Gauge: WALLineage] = [:]
    /// The known WAL end positions of servers that take writes.
    private(set) var sources: [Gauge: SourceSamples] = [:]
    /// When the first of those was heard, on the current timeline.
    private(set) var sourcesSince: [Gauge: Instant] = [:]
    /// The WAL positions of databases that were not standbys when last seen.
    private(set) var primaries: [Gauge: PrimaryLog] = [:]

    /// The primaries that were seen halted, and have not answered since.
    private(set) var halts: [Gauge: HaltedPrimary] = [:]
    /// How servers were set up when they last took writes.
    private(set) var writers: [Gauge: WriterSettings] = [:]

    /// The agent process that reported each gauge last.
    private var reporters: [Gauge: ProcessNumber] = [:]

    /// Records one check of a report, with its arrival time and, if known, a lower bound on its send time.
    mutating func take(_ check: CheckReport, by process: ProcessNumber, heardAt: Instant, sentAfter: Instant?) {
        let gauge = Gauge(application: check.application, check: check.check)
        if let halt = HaltedPrimary(check, heardAt: heardAt, after: halts[gauge]) { return halts[gauge] = halt }
        if check.latest.outcome == .passed { halts[gauge] = nil } else { halts[gauge]?.isLatest = false }
        // A new process may be configured with another database. A probe that reached none proves nothing about either.
        let hasSampled: Bool =
            check.latest.outcome != .failed || !check.latest.figures.isEmpty && check.latest.figure(.standby) == nil
        let isNew = hasSampled && reporters.updateValue(process, forKey: gauge) != process
        if isNew { (lags[gauge], restorable[gauge], received[gauge], followed[gauge]) = (nil, nil, nil, nil) }
        let (latest, timeline) = (check.latest, check.latest.figure(.timeline).map { Int($0) })
        if let lag = LagSample(latest, .lag, takenAt: heardAt - check.age) { lags[gauge] = lag }
        if let loss = LagSample(latest, .restorable, takenAt: heardAt - check.age) { restorable[gauge] = loss }
        if let list = latest.recoveryPoints, !list.points.isEmpty {
            listings[gauge] = Listing(list: list, takenAt: heardAt - check.age)
        }
        if let position = latest.logPosition(.received) {
            (primaries[gauge], followed[gauge]) = (nil, WALLineage(latest))
            received[gauge] = ReceivedLog(position, on: timeline, takenAt: heardAt - check.age, after: received[gauge])
        }
        guard let end = latest.logPosition(.end) else {
            if isNew { primaries[gauge] = nil }
            return
        }
        let isFenced = latest.figure(.fenced) == 1
        primaries[gauge] = PrimaryLog(
            end: end,
            timeline: timeline,
            fork: latest.logPosition(.fork),
            isFenced: isFenced,
            after: primaries[gauge]
        )
        if !isFenced { writers[gauge] = WriterSettings(latest, seenAt: heardAt - check.age) }
        if let sentAfter, !isFenced {
            if sources[gauge] == nil || sources[gauge]?.timeline != timeline { sourcesSince[gauge] = heardAt }
            // The server may have answered at any moment since it was asked.
            sources[gauge, default: SourceSamples()]
                .note(end: end, at: sentAfter - check.age - latest.took, timeline: timeline, counts: .init(latest))
        }
    }

    /// All gauges that it has reported. Backups beside a standby do not count for a failover.
    func gauges(of application: ApplicationID) -> Set<Gauge> {
        Set(lags.keys).union(received.keys).filter { $0.application == application }
    }

    /// Whether it has ever reported a standby there.
    func hasReportedStandby(of gauge: Gauge) -> Bool {
        lags[gauge] != nil || received[gauge] != nil || restorable[gauge] != nil
    }

    /// Removes results that only an earlier process of the agent had. Sources are kept.
    mutating func forget(reportedBefore process: ProcessNumber) {
        for (gauge, reporter) in reporters where reporter != process {
            (lags[gauge], restorable[gauge], received[gauge], primaries[gauge]) = (nil, nil, nil, nil)
            followed[gauge] = nil
        }
    }

    /// Standbys are sampled again shortly. A lost source is not, and its WAL positions are the same under any plan.
    mutating func forgetStandbys(of application: ApplicationID) {
        lags = lags.filter { $0.key.application != application }
        received = received.filter { $0.key.application != application }
        followed = followed.filter { $0.key.application != application }
        restorable = restorable.filter { $0.key.application != application }
    }
}

/// How far a standby was behind at one moment.
struct LagSample: Hashable, Sendable {
    var lag: Duration
    var gapBytes: Double?
    var takenAt: Instant

    /// `nil` where the check does not say.
    fileprivate init?(_ observation: Observation, _ figure: ReplicationFigure, takenAt: Instant) {
        guard let seconds = observation.figure(figure), seconds < Self.maxSeconds else { return nil }
        lag = .milliseconds(Int64(seconds * 1000))
        gapBytes = observation.figure(.gap)
        self.takenAt = takenAt
    }

    /// In seconds; a larger value means nothing.
    private static let maxSeconds = 1e9
}

/// The last seen WAL position of a database that is not a standby.
struct PrimaryLog: Hashable, Sendable {
    var end: LogPosition
    var timeline: Int?
    /// Where it left the timeline before its own, if it was promoted.
    var fork: LogPosition?
    /// Whether it is kept from taking writes.
    var isFenced: Bool

    /// A restarted server no longer knows where it was promoted.
    fileprivate init(
        end: LogPosition,
        timeline: Int?,
        fork: LogPosition?,
        isFenced: Bool,
        after older: PrimaryLog?
    ) {
        self.end = end
        self.timeline = timeline
        self.isFenced = isFenced
        self.fork = fork ?? older.flatMap { $0.timeline == timeline ? $0.fork : nil }
    }
}

/// How much of its source's WAL a standby had at one moment.
struct ReceivedLog: Hashable, Sendable {
    var position: LogPosition
    var timeline: Int?
    var takenAt: Instant
    /// Its latest positions with the times when each was first seen, the current one last. Standbys are sampled at
    /// different moments, so their latest positions alone do not tell which one has more.
    private var history: [Mark]

    private struct Mark: Hashable, Sendable {
        var position: LogPosition
        var since: Instant
    }

    fileprivate init(_ position: LogPosition, on timeline: Int?, takenAt: Instant, after older: ReceivedLog?) {
        (self.position, self.timeline, self.takenAt) = (position, timeline, takenAt)
        history = older.flatMap { $0.timeline == timeline && $0.position <= position ? $0.history : nil } ?? []
        if history.last?.position != position { history.append(Mark(position: position, since: takenAt)) }
        if history.count > Self.maxMarks { history.removeFirst() }
    }

    /// A position that it had reached by then; `nil` if none is known.
    func reached(by moment: Instant) -> LogPosition? { history.last { $0.since <= moment }?.position }

    /// The most that it can have had then; `nil` if it was not sampled since.
    func most(at moment: Instant) -> LogPosition? {
        takenAt < moment ? nil : history.first { $0.since >= moment }?.position ?? position
    }

    /// Several seconds of a busy source, at the shortest usual period of a check.
    private static let maxMarks = 16
}

/// The settings of a server that takes writes.
struct WriterSettings: Hashable, Sendable {
    var isSynchronous: Bool
    var takesTestWrites: Bool
    var archiving: WALArchiving?
    var lineage: WALLineage?
    var seenAt: Instant

    fileprivate init(_ observation: Observation, seenAt: Instant) {
        isSynchronous = observation.figure(.synchronous) == 1
        takesTestWrites = observation.figure(.testWrites) != nil
        archiving = observation.archiving
        lineage = WALLineage(observation)
        self.seenAt = seenAt
    }
}

extension AgentView {
    /// Its latest report of a check of its own region.
    func report(of gauge: ReplicationView.Gauge) -> CheckReport? {
        reports(on: gauge.application, subject: region).first { $0.check == gauge.check }
    }
}

/// A standby that receives no WAL from the active region.
struct StoppedStandby {
    var region: RegionID
    var check: CheckID
    var since: Instant
    /// The cause that its agent reports.
    var cause: String
}

extension Monitoring {
    func stoppedStandbys(of state: ApplicationState, at now: Instant) -> [StoppedStandby] {
        let agents = agents(of: state.plan).filter {
            $0.hasFault && !$0.stoppedSince.isEmpty && $0.region != state.assignment.region && $0.isExpected(at: now)
                && $0.isHeard(within: state.plan.detection.silenceAfter, at: now)
        }
        return agents.flatMap { agent in
            let ignored: Bystanders = bystanders(in: agent.region, state.plan)
            let reports: [CheckReport] = agent.reports(on: state.plan.application, subject: agent.region)
            return reports.filter { !ignored.contains(agent.id, for: $0.check) }.compactMap { report in
                agent.stoppedSince[AgentView.SeenCheck(report)].map { since in
                    let cause = "agent \(agent.id): \(report.latest.warningText ?? report.latest.summary)"
                    return StoppedStandby(region: agent.region, check: report.check, since: since, cause: cause)
                }
            }
        }
    }
}
