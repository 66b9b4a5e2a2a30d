import Domain

/// The promotions on a lease holder's host that keep its fence closed: clients must not reach a target while it is
/// still a standby.
///
/// Controllers learn of the runbook's progress at different times, so within an epoch the set only shrinks.
struct AwaitedPromotions: Hashable, Sendable {
    private var epoch: Epoch = 0
    /// `nil` until a controller has named them.
    private var named: Set<HookName>?
    private var done: Set<HookName> = []

    func isWaiting(in epoch: Epoch) -> Bool { epoch == self.epoch && named?.isSubset(of: done) == false }

    var hooks: [HookName] { (named ?? []).subtracting(done).sorted() }

    mutating func take(_ hooks: [HookName], in epoch: Epoch) {
        guard enter(epoch) else { return }
        named = named?.intersection(hooks) ?? Set(hooks)
    }

    mutating func noteDone(_ hook: HookName, in epoch: Epoch) {
        if enter(epoch) { done.insert(hook) }
    }

    /// - Returns: whether it is the newest epoch.
    private mutating func enter(_ newer: Epoch) -> Bool {
        if newer > epoch { (epoch, named, done) = (newer, nil, []) }
        return newer == epoch
    }
}
