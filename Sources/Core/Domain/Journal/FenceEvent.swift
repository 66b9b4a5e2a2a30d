/// What an agent has found out about one of its fences.
package enum FenceEvent: Hashable, Codable, Sendable {
    /// It closed in the active region, although no move required it.
    case closed(RecordedClosings)
    /// Clients can bypass it, as the text describes; `nil` when they no longer can.
    case gapChanged(String?)
    /// A database committed writes although it was closed.
    case breached(FenceBreach)

    /// Completes a sentence that begins with "the fence".
    var summary: String {
        switch self {
        case .closed(let closings): closings.summary
        case .gapChanged(let gap?): "has a gap: \(gap)"
        case .gapChanged(nil): "has no gap any more"
        case .breached(let breach): "did not hold at database \(breach.database): \(breach.summary)"
        }
    }
}

/// Unplanned closings of one fence since its last such record, with the facts of the latest.
package struct RecordedClosings: Hashable, Codable, Sendable {
    /// The agent's process.
    package var process: ProcessNumber
    /// How many closings that process has counted in all.
    package var count: Int
    /// How many of them are new: more than one where no leader received the reports between them.
    package var times: Int
    package var cause: UnplannedClosings.Cause
    /// When it closed.
    package var at: Timestamp
    /// How long it stayed closed; `nil` where it was still closed.
    package var lasted: Duration?

    package init(
        process: ProcessNumber,
        count: Int,
        times: Int,
        cause: UnplannedClosings.Cause,
        at time: Timestamp,
        lasted: Duration?
    ) {
        self.process = process
        self.count = count
        self.times = times
        self.cause = cause
        at = time
        self.lasted = lasted
    }

    /// Completes a sentence that begins with "the fence".
    package var summary: String {
        let length = lasted.map { " for \($0.roundedText)" } ?? ""
        return
            "closed unplanned \(times == 1 ? "" : "\(times) times, last ")at \(at)\(length), because \(cause.summary)"
    }
}
