import Domain
import OperatorAPI

/// The data loss that a failure of one application's active region would have caused in recent days.
package struct ExposureHistory: Hashable, Sendable {
    /// The oldest first.
    package private(set) var days: [ExposureDay] = []

    /// Adds one hour, which must be later than all earlier ones.
    mutating func note(_ exposure: HourlyExposure, inHourFrom start: Timestamp) {
        let day = start.floored(to: .day)
        if days.last?.start != day { days.append(ExposureDay(start: day)) }
        days.removeFirst(max(0, days.count - Self.maxDays))
        days[days.count - 1].add(exposure, inHour: Int((start - day).components.seconds / 3600))
    }

    /// The hour's exposure if it is worth journalling, otherwise `nil`. This way 200 applications take about 25 KB a
    /// day if they meet their objectives, and 450 KB if they never do.
    func notable(_ exposure: HourlyExposure, inHourFrom start: Timestamp) -> HourlyExposure? {
        let before = days.last.flatMap { $0.start == start.floored(to: .day) ? $0.worst : nil }
        guard exposure.isWhole, exposure.isKept, let worst = exposure.worst, let before, worst <= before else {
            return exposure
        }
        return nil
    }

    private static var maxDays: Int { 14 }
}

extension HourlyExposure {
    /// An hour that has no record in the journal.
    static func quiet(_ application: ApplicationID) -> HourlyExposure {
        HourlyExposure(application: application, watched: .hour)
    }

    fileprivate var isWhole: Bool { watched >= .hour - Self.negligible }
    fileprivate var isKept: Bool { exceeded == .zero && unknown < Self.negligible }

    fileprivate var sign: ExposureDay.Hour {
        if exceeded > .zero { return .exceeded }
        if !isKept { return .unknown }
        return watched > .zero ? .kept : .unwatched
    }

    /// Agents and controllers that have just started do not know everything yet.
    private static var negligible: Duration { .seconds(60) }
}

extension ExposureDay {
    fileprivate mutating func add(_ exposure: HourlyExposure, inHour index: Int) {
        hours[index] = exposure.sign
        worst = [worst, exposure.worst].compactMap { $0 }.max()
        exceeded += exposure.exceeded
        unknown += exposure.unknown
        watched += exposure.watched
    }
}

extension Duration {
    static var hour: Duration { .seconds(3600) }
    static var day: Duration { .hour * 24 }
}

// The exposure that the journal records.
extension ClusterState {
    mutating func apply(_ event: ExposureEvent) {
        switch event {
        case .hourEnded(let start, let exposures):
            // If the clock was set back, an hour would be recorded twice.
            guard start > exposedHour else { return }
            exposedHour = start
            let reported = Dictionary(exposures.map { ($0.application, $0) }) { first, _ in first }
            for application in applications.keys where applications[application]?.plan.measuresLoss ?? false {
                let exposure = reported[application] ?? .quiet(application)
                applications[application]?.exposure.note(exposure, inHourFrom: start)
            }
        }
    }
}

extension Plan {
    /// Whether any check measures the data loss of a region failure.
    var measuresLoss: Bool { !gauges(of: .replicationLag).isEmpty }
}

/// The beginnings of one application's recoveries, and the times when regions that were repaired in place were healthy again.
package struct RecoveryTimes: Hashable, Sendable {
    /// Since when the active region has not been healthy.
    private var unhealthySince: Timestamp?
    /// When the last move was proposed.
    private(set) var requestedAt: Timestamp?
    private var starts: [ExecutionID: Timestamp] = [:]
    /// The last execution that repairs the active region in place; earlier ones have not succeeded.
    private var recovering: ExecutionID?
    private var healthyAt: [ExecutionID: Timestamp] = [:]

    /// A change of verdict with no healthy period in between is the same outage.
    mutating func note(unhealthySince time: Timestamp) { unhealthySince = unhealthySince ?? time }

    mutating func noteHealthy(at time: Timestamp) {
        if let recovering { healthyAt[recovering] = time }
        (unhealthySince, recovering) = (nil, nil)
    }

    mutating func noteRequest(at time: Timestamp) { requestedAt = time }

    /// The application has moved, so faults in its former region no longer matter.
    mutating func begin(_ execution: ExecutionID) {
        starts[execution] = unhealthySince ?? requestedAt
        (unhealthySince, recovering) = (nil, nil)
    }

    mutating func beginInPlace(_ execution: ExecutionID) {
        starts[execution] = unhealthySince
        recovering = execution
    }

    /// From the first symptom, or the move request, until the runbook had ended and the then active region was healthy;
    /// `nil` if that is unknown or has not happened yet.
    func span(of execution: ExecutionHeader, endedAt end: Timestamp) -> (began: Timestamp, took: Duration)? {
        let healthy = execution.source == execution.target ? healthyAt[execution.id] : end
        guard let began = starts[execution.id], let healthy else { return nil }
        return (began, max(max(end, healthy) - began, .zero))
    }
}
