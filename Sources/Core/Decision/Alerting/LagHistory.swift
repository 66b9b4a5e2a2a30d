import Domain
import OperatorAPI

/// The replication lag of the last hour. It is kept in memory only, so it begins when the controller starts.
struct LagHistory: Sendable {
    private struct Interval: Sendable {
        let start: Timestamp
        var samples: [ApplicationID: LagInterval] = [:]
    }

    /// The oldest first. All start within one hour, which bounds their number.
    private var intervals: [Interval] = []

    mutating func add(_ measured: [ExposureWatch.Sample], at time: Timestamp) {
        let start: Timestamp = time.floored(to: LagInterval.length)
        // If the clock was set back, the newest intervals lie in the future.
        intervals.removeAll { $0.start > start || start - $0.start >= .hour }
        if intervals.last?.start != start { intervals.append(Interval(start: start)) }
        for one in measured {
            intervals[intervals.count - 1].samples[one.application, default: LagInterval(start: start)].add(one.loss)
        }
    }

    func samples(of application: ApplicationID, at time: Timestamp) -> [LagInterval] {
        intervals.filter { time - $0.start < .hour }.compactMap { $0.samples[application] }
    }
}

extension LagInterval {
    fileprivate mutating func add(_ lag: Duration?) {
        if let lag { worst = max(worst ?? .zero, lag) } else { wasUnknown = true }
    }
}
