import Decision
import Domain

/// Last grants: leaving them, and forgetting those of others (rule 6).
extension ModelController {
    /// Stores its last grants, gives them, and stays away for a while.
    func stopByPlan(for pause: TrueTime) {
        guard let process, let entries = beginHandOver() else { return }
        ask { state throws(StoreRefusal) in
            try state.leave(HandOver(entries), by: process)
        } answer: { [self] outcome in
            if case .done = outcome { giveHandOver() }
            crash(for: pause)
        }
    }

    /// Reads the store often, and has it forget what has expired by this controller's clock.
    func forgetExpiredLastGrants(_ start: Int, known: LastGrantExpiry = LastGrantExpiry()) {
        guard start == self.start, let process else { return }
        ask { state throws(StoreRefusal) in
            state.snapshot.handOvers
        } answer: { [self] outcome in
            var expiry = known
            if case .done(let handOvers) = outcome { expiry.observe(handOvers, at: instant) }
            for (owner, handOver) in expiry.expired(at: instant) {
                ask { state throws(StoreRefusal) in
                    try state.forget(handOver, of: owner, by: process)
                } answer: { [self] outcome in
                    if case .done = outcome { world.statistics.expiredHandOvers += 1 }
                }
            }
            world.after(.seconds(0.2)) { [self, expiry] in forgetExpiredLastGrants(start, known: expiry) }
        }
    }
}
