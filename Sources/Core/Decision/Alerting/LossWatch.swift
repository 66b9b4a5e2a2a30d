import Domain
import OperatorAPI

/// The data loss that each active region's failure would cause, as this controller has measured it.
struct LossWatch: Sendable {
    /// The last hours.
    fileprivate(set) var hours = ExposureWatch()
    fileprivate(set) var lastHour = LagHistory()
    /// Since when the loss of an application's active region has cost more than the plan allows.
    fileprivate var exposedSince: [ApplicationID: Instant] = [:]
    /// Where it would cost clearly less than the plan allows.
    fileprivate(set) var clearlyWithinObjective: Set<ApplicationID> = []

    mutating func stopLeading() { (exposedSince, clearlyWithinObjective) = ([:], []) }
}

// The possible data loss of an active region is recorded. If it exceeds the objective, operators are paged while the
// region still lives.
extension Alerting {
    /// Every controller measures, so that any new leader can report a whole hour.
    mutating func watchExposure() {
        guard now.instant >= lossWatch.hours.dueAt, !monitoring.isBlind(at: now.instant) else { return }
        let measured = cluster.applications.values.filter(\.plan.measuresLoss)
        let samples = measured.filter(monitoring.isKnownHealthy).map { state in
            ExposureWatch.Sample(
                application: state.plan.application,
                loss: monitoring.losses(of: state, at: now.instant).compactMap { $0.loss?.loss }.min(),
                limit: state.plan.failoverObjectives.rpo
            )
        }
        lossWatch.hours.add(samples, at: now)
        lossWatch.lastHour.add(samples, at: now.wall)
        guard isLeader else { return }
        if !measured.isEmpty { recordExposure() }
        pageAboutExposure()
    }

    /// Hours that an earlier leader could not record are recorded by the next one.
    private mutating func recordExposure() {
        for hour in lossWatch.hours.ended where hour.start > cluster.exposedHour {
            record(cluster.event(of: hour))
        }
    }

    // MARK: Pages

    private mutating func pageAboutExposure() {
        let paged = cluster.pagedExposures
        for (application, state) in cluster.applications {
            reviewExposure(of: application, state, isPaged: paged.contains(application))
        }
    }

    private mutating func reviewExposure(of application: ApplicationID, _ state: ApplicationState, isPaged: Bool) {
        guard let limit = state.plan.failoverObjectives.rpo, state.plan.measuresLoss else {
            lossWatch.exposedSince[application] = nil
            if isPaged {
                settle(.exposure(application), "the plan no longer sets an objective, or no check measures the loss")
            }
            return
        }
        guard monitoring.isKnownHealthy(state) else {
            lossWatch.exposedSince[application] = nil
            return
        }
        let losses = monitoring.losses(of: state, at: now.instant)
        let best = losses.compactMap(\.loss).min { $0.loss < $1.loss }
        let least = best?.loss
        let isCovered = least.map { $0 <= limit * 4 / 5 } ?? false
        if isCovered {
            lossWatch.clearlyWithinObjective.insert(application)
        } else {
            lossWatch.clearlyWithinObjective.remove(application)
        }
        guard least.map({ $0 > limit }) ?? true else {
            lossWatch.exposedSince[application] = nil
            // A loss that oscillates around the objective is one incident, and so are backups that run too rarely.
            guard isPaged, let least, isCovered,
                best?.origin != .backup || !hasFailingBackups(application, at: now.instant)
            else { return }
            let reason = "it would cost \(least.roundedText) of writes now; the objective is \(limit.text)"
            return settle(.exposure(application), reason)
        }
        if isPaged { return noteDivergences(of: state) }
        let since = lossWatch.exposedSince[application] ?? now.instant
        lossWatch.exposedSince[application] = since
        let gracePeriod = least == nil ? Self.unknownLossPageDelay : Self.exposurePageDelay
        guard now.instant - since >= gracePeriod else { return }
        let cost =
            least.map { "would cost \($0.roundedText) of writes now" } ?? "would cost an unknown amount of writes"
        let title: String =
            "\(application): the loss of \(state.assignment.region) \(cost); the objective is \(limit.text)"
        guard !correlate(.exposure(application), title) else { return }
        raise(
            .exposure(application),
            title,
            details: losses.map {
                "\($0.region): \($0.loss?.summary ?? "unknown, because some checks that measure it do not report")"
            } + monitoring.divergences(of: state, at: now.instant).map(\.note)
                + ["a failover would be held"],
            facts: monitoring.divergences(of: state, at: now.instant).map(\.fact)
        )
    }

    /// A region that was replaced may come back when operators have been paged already.
    private mutating func noteDivergences(of state: ApplicationState) {
        guard let incident = cluster.openIncident(about: .exposure(state.plan.application)) else { return }
        for divergence in monitoring.divergences(of: state, at: now.instant)
        where !cluster.hasReported(divergence.fact, about: incident.subject) {
            record(.incident(.noted(incident.id, [divergence.note], facts: [divergence.fact])))
        }
    }

    private static var exposurePageDelay: Duration { .seconds(15) }
    /// A new leader, or an agent that has just started, has the numbers by then.
    private static var unknownLossPageDelay: Duration { .seconds(60) }
}

extension DivergenceView {
    fileprivate var fact: IncidentFact { .divergence(region, remedy: remedy.text) }
}

extension ClusterState {
    /// The applications whose exposure is already paged.
    fileprivate var pagedExposures: Set<ApplicationID> {
        Set(openIncidents.compactMap { if case .exposure(let application) = $0.subject { application } else { nil } })
    }

    /// The record of an hour that is over.
    func event(of hour: ExposureWatch.Hour) -> JournalEvent {
        let exposures = applications.compactMap { application, state -> HourlyExposure? in
            guard state.plan.measuresLoss else { return nil }
            let seen = hour.exposures[application] ?? HourlyExposure(application: application)
            return state.exposure.notable(seen, inHourFrom: hour.start)
        }
        return .exposure(.hourEnded(start: hour.start, exposures: exposures))
    }
}

/// The data loss that failures of active regions would have caused, hour by hour, as one controller has seen it.
///
/// Every controller measures, and the leader records each hour when it is over: so a new leader needs nothing from the
/// last one. Time before a controller's start does not count.
struct ExposureWatch: Sendable {
    /// One sample of an application's possible loss.
    struct Sample: Sendable {
        var application: ApplicationID
        /// `nil` if unknown.
        var loss: Duration?
        /// The objective of the plan, if it has one.
        var limit: Duration?
    }

    struct Hour: Sendable {
        let start: Timestamp
        fileprivate(set) var exposures: [ApplicationID: HourlyExposure] = [:]
    }

    private var sampledAt: Instant?
    /// The last one is still running.
    private(set) var hours: [Hour] = []

    var ended: ArraySlice<Hour> { hours.dropLast() }
    var dueAt: Instant { sampledAt.map { $0 + Self.sampleInterval } ?? .boot }

    /// The current value counts for the time since the last sample, up to two intervals.
    mutating func add(_ samples: [Sample], at now: Moment) {
        let span = sampledAt.map { min(now.instant - $0, Self.sampleInterval * 2) } ?? .zero
        sampledAt = now.instant
        let start = now.wall.floored(to: .hour)
        if hours.last?.start != start { hours.append(Hour(start: start)) }
        hours.removeFirst(max(0, hours.count - Self.maxHours))
        for sample in samples {
            hours[hours.count - 1].exposures[
                sample.application,
                default: HourlyExposure(application: sample.application)
            ]
            .add(sample, for: span)
        }
    }

    /// A peak that is shorter may be missed.
    private static var sampleInterval: Duration { .seconds(5) }
    /// A cluster that has no leader for longer has bigger problems.
    private static var maxHours: Int { 24 }
}

extension HourlyExposure {
    fileprivate mutating func add(_ sample: ExposureWatch.Sample, for span: Duration) {
        watched += span
        guard let loss = sample.loss else { return unknown += span }
        // Rounding up to whole seconds yields fewer new maxima to journal, and is precise enough.
        worst = max(worst ?? .zero, .seconds((loss + .milliseconds(999)).components.seconds))
        if let limit = sample.limit, loss > limit { exceeded += span }
    }
}
