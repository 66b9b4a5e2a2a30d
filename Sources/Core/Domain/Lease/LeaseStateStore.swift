/// The state that an agent keeps on disk for one application, across reboots.
package struct HighestSeen: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var epoch: Epoch
    /// The highest term that sent a request for it.
    package var term: Term

    package init(application: ApplicationID, epoch: Epoch = 0, term: Term = 0) {
        self.application = application
        self.epoch = epoch
        self.term = term
    }
}

/// A lease that a process leaves to its successor on the same boot: absolute deadlines, by controller.
package struct InheritedLease: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var epoch: Epoch
    package var controllerSet: ControllerSetDescription
    package var deadlines: [ControllerID: Instant]
    /// The promotions that the fence was kept closed for; `nil` where it was open.
    package var awaitedPromotions: [HookName]?
    /// With a permit, the fence stays open after the deadlines.
    package var permit: Permit?
    /// An operator on the host has issued the permit, and no controller has confirmed it.
    package var isEmergency: Bool?
    /// The set under which it may ask for promises.
    package var guarantors: GuarantorSet?
    /// Until then it has promises from all of them.
    package var promisedUntil: Instant?

    /// When both the grants of a majority and the promises have expired, regardless of a permit.
    package var end: Instant { max(controllerSet.end(of: deadlines) ?? .boot, promisedUntil ?? .boot) }

    package init(
        application: ApplicationID,
        epoch: Epoch,
        controllerSet: ControllerSetDescription?,
        deadlines: [ControllerID: Instant],
        awaitedPromotions: [HookName]? = nil,
        permit: Permit? = nil,
        isEmergency: Bool = false
    ) {
        self.application = application
        self.epoch = epoch
        // An emergency permit may come before any grant.
        self.controllerSet = controllerSet ?? ControllerSetDescription(version: 0, members: [])
        self.deadlines = deadlines
        self.awaitedPromotions = awaitedPromotions
        self.permit = permit
        self.isEmergency = isEmergency ? true : nil
    }
}

/// The state that an agent loads at startup.
package struct SavedLeaseState: Hashable, Sendable {
    /// The number of this process: higher than its predecessors', and not one that was ever used.
    package var process: ProcessNumber
    package var seen: [HighestSeen]
    /// Empty after a reboot.
    package var inherited: [InheritedLease]

    package init(process: ProcessNumber, seen: [HighestSeen] = [], inherited: [InheritedLease] = []) {
        self.process = process
        self.seen = seen
        self.inherited = inherited
    }
}

extension ProcessNumber {
    /// The lowest number of an agent's process that begins then.
    ///
    /// An agent whose disk was lost, or restored from a backup, must never reuse the number of an earlier process: a
    /// controller would mistake what it knows about that process for a statement by this one (safety contract, 3.1 rule
    /// 3).
    package static func first(at time: Timestamp) -> ProcessNumber {
        ProcessNumber(UInt64(max(0, time.milliseconds / 1000)))
    }
}

/// The result of closing a closed fence again.
package enum ClosedAgain: Hashable, Sendable {
    /// It was still closed, or the fence cannot tell.
    case wasClosed
    /// Writes were possible; now they are not.
    case wasOpen
    /// It could not be closed: writes may be possible.
    case failed
}
