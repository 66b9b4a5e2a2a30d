import Domain

/// The permit that keeps one lease holder's fence open without a lease, and its release (safety contract, 3.9).
struct HeldPermit: Hashable, Sendable {
    private(set) var current: Permit?
    /// No controller has confirmed it, and an older one never will.
    private(set) var isEmergency: Bool = false
    /// The latest permit that is gone from both the disk and the fence.
    private(set) var released: Permit?
    /// The latest permit that this process has given up, or heard revoked.
    private var revoked: Permit?
    /// When the fence may next be asked to confirm a release; never while it is being asked.
    private var releaseDue: Instant = .boot

    mutating func take(_ permit: Permit, isEmergency: Bool = false) {
        guard revoked.map({ $0 < permit }) ?? true || isPlanted(.releasedPermitsAreTaken) else { return }
        if current.map({ $0 <= permit }) ?? true { (current, self.isEmergency) = (permit, isEmergency) }
    }

    mutating func obey(_ order: PermitOrder, hasLease: Bool) {
        switch order.action {
        case .hold: if hasLease || current != nil { take(order.permit) }
        case .returnToLease: if hasLease || current == nil { revoke(through: order.permit) }
        case .revoke: revoke(through: order.permit)
        }
    }

    mutating func giveUp() { if let current { revoke(through: current) } }

    private mutating func revoke(through permit: Permit) {
        revoked = max(revoked ?? permit, permit)
        if let held = current, held <= permit { (current, isEmergency) = (nil, false) }
    }

    /// - Returns: the permit whose release the fence is to confirm now, if any.
    mutating func beginRelease(at now: Instant) -> Permit? {
        guard current == nil, revoked != released, releaseDue <= now else { return nil }
        releaseDue = .never
        return revoked
    }

    mutating func endRelease(of permit: Permit, isConfirmed: Bool, at now: Instant) {
        if isConfirmed { released = permit }
        releaseDue = isConfirmed ? now : now + Self.interval
    }

    /// How often a fail-open fence is restored, as after a restart of its database, and how soon a failure is retried.
    static let interval: Duration = .seconds(1)
}
