import Domain

/// The times a lease holder's fence closed without a move.
struct FenceClosingHistory: Hashable, Sendable {
    private struct Closing: Hashable {
        var cause: UnplannedClosings.Cause
        var epoch: Epoch
        var began: Instant
        var ended: Instant?
    }

    private(set) var count = 0
    private var last: Closing?

    mutating func noteClosed(by cause: UnplannedClosings.Cause, under epoch: Epoch, at time: Instant) {
        count += 1
        last = Closing(cause: cause, epoch: epoch, began: time)
    }

    mutating func noteOpen(at time: Instant) {
        if last?.ended == nil { last?.ended = time }
    }

    func report(at now: Instant) -> UnplannedClosings? {
        last.map { last in
            UnplannedClosings(
                count: count,
                cause: last.cause,
                epoch: last.epoch,
                ago: max(.zero, now - last.began),
                lasted: last.ended.map { max(.zero, $0 - last.began) }
            )
        }
    }
}
