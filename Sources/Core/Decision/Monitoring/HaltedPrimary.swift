import Domain

/// A period in which a primary has provably taken no writes, as the agent on its host reports it (safety contract, 3.2).
struct HaltedPrimary: Hashable, Sendable {
    /// Its last write was before then.
    let since: Instant
    /// When the last probe began that found it so.
    let seenAt: Instant
    /// Whether that probe is the agent's latest.
    var isLatest: Bool = true
    /// The end of its WAL, once the agent has read that.
    private let end: LogPosition?
    private let timeline: Int?
    private let mark: Double

    /// `nil` unless the report shows a halt.
    init?(_ report: CheckReport, heardAt: Instant, after older: HaltedPrimary?) {
        guard let mark = report.latest.figure(.halted) else { return nil }
        self.mark = mark
        since = older.flatMap { $0.mark == mark ? $0.since : nil } ?? heardAt - report.age
        seenAt = heardAt - report.age - report.latest.took
        end = report.latest.logPosition(.finalEnd)
        timeline = report.latest.figure(.timeline).map { Int($0) }
    }

    func isCurrent(at now: Instant) -> Bool {
        isLatest && now - seenAt <= Self.maxAge || isPlanted(.haltsNeverEnd)
    }

    /// A standby with more WAL than its source shows that the source's is damaged, and may have been longer still.
    func isFullyReceived(by standby: ReceivedLog) -> Bool {
        standby.position == end && standby.timeline == timeline
    }

    /// After this long without a report, the server may be running again.
    private static let maxAge: Duration = .seconds(10)
}

extension Monitoring {
    /// Whether the loss estimate rests on a halt that was last seen before that time: the server may have written in between.
    func awaitsHaltSample(of state: ApplicationState, after time: Instant) -> Bool {
        agents.all(in: [state.assignment.region]).contains { agent in
            agent.replication.halts.contains { gauge, halt in
                gauge.application == state.plan.application && halt.isCurrent(at: now.instant)
                    && (halt.seenAt < time || agent.isOpen(for: gauge.application, at: now.instant))
                    && !isPlanted(.haltsNeverEnd)
            }
        }
    }
}
