import Domain

/// The beginnings of one application's recoveries, and the times when regions that were repaired in place were healthy again.
package struct RecoveryTimes: Hashable, Sendable {
    /// Since when the active region has not been healthy.
    private var troubleSince: Timestamp?
    private var orderedAt: Timestamp?
    private var starts: [ExecutionID: Timestamp] = [:]
    /// The last execution that repairs the active region in place; earlier ones have not succeeded.
    private var recovering: ExecutionID?
    private var healthyAt: [ExecutionID: Timestamp] = [:]

    /// Trouble that changes its kind without a healthy time in between is one trouble.
    mutating func note(troubleSince time: Timestamp) { troubleSince = troubleSince ?? time }

    mutating func noteHealthy(at time: Timestamp) {
        if let recovering { healthyAt[recovering] = time }
        (troubleSince, recovering) = (nil, nil)
    }

    mutating func order(at time: Timestamp) { orderedAt = time }

    /// The application has moved: trouble of its former region no longer matters.
    mutating func begin(_ execution: ExecutionID) {
        starts[execution] = troubleSince ?? orderedAt
        (troubleSince, recovering) = (nil, nil)
    }

    mutating func beginInPlace(_ execution: ExecutionID) {
        starts[execution] = troubleSince
        recovering = execution
    }

    /// From the first bad sign, or the order, until the runbook had ended and the region that was active then was healthy; `nil` if
    /// that is unknown or has not happened yet.
    func span(of execution: ExecutionHeader, endedAt end: Timestamp) -> (began: Timestamp, took: Duration)? {
        let healthy = execution.source == execution.target ? healthyAt[execution.id] : end
        guard let began = starts[execution.id], let healthy else { return nil }
        return (began, max(max(end, healthy) - began, .zero))
    }
}
