import Domain

/// The last period in which this process did not run, beginning with the time before its start.
struct LastStall: Sendable {
    private var period: Range<Instant> = .boot ..< .boot

    /// Stalls in quick succession count as one.
    mutating func note(gapFrom start: Instant, to end: Instant, longerThan silence: Duration) {
        guard end - start > silence else { return }
        period = (isInDoubt(start, silence: silence) ? period.lowerBound : start)..<end
    }

    /// The latest time that evidence which was current at `time` can vouch for; `nil` if it vouches for none.
    func discounting(_ time: Instant, silence: Duration) -> Instant? {
        guard isInDoubt(time, silence: silence) else { return time }
        return period.lowerBound == .boot ? nil : period.lowerBound
    }

    /// Reports that were queued during a stall are read afterwards, and then look current for `silence`.
    private func isInDoubt(_ time: Instant, silence: Duration) -> Bool {
        period.lowerBound <= time && time < period.upperBound + silence * 2
    }
}
