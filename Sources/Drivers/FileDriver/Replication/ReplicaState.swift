import Domain

/// What an agent knows about its host's part in an application.
package struct HostRole: Hashable, Sendable {
    package enum Phase: Hashable, Sendable {
        /// The fence is closed, and another region is known to be active.
        case standby
        /// The fence is closed, and this region is active or the agent has not heard which one is.
        case fenced
        /// The fence is open, but the runbook has not activated the region yet.
        case open
        case active
        /// The fence is opening, closing, or withheld for a promotion.
        case changing
    }

    package var phase: Phase
    /// The highest that it has seen.
    package var epoch: Epoch

    package init(_ phase: Phase, in epoch: Epoch) { (self.phase, self.epoch) = (phase, epoch) }
}

/// What a standby asks of a source.
struct PassRequest: Sendable, Codable {
    var application: ApplicationID
    var directory: DirectoryName
    /// For a final pass: the epoch in which the requester takes over.
    var takesOverIn: Epoch?
    /// The requester's patterns, which decide what is copied.
    var exclude: [String]
}

/// What a source says about its copy before it sends any file.
struct SourceOffer: Sendable, Codable {
    var lineage: UInt64
    var epoch: Epoch
    var predecessor: Epoch?
    var hasFiles: Bool
    /// The name of the directory's owner, or its number if it has none.
    var owner: String
    var formerEpoch: Epoch?
    /// Whether it is promoted behind a fence that is not open, so that its move may still be rolled back.
    var isTentative: Bool?
    var omissions: Omissions?
}

enum PassResponse: Sendable, Codable {
    case offer(SourceOffer)
    case refusal(String)
}

/// The durable record of one host's copy, and the rules for the direction of replication (safety contract, 3.10).
struct ReplicaState: Hashable, Sendable, Codable {
    /// When a pass began. Every earlier change is in the copy.
    struct PassStart: Hashable, Sendable, Codable {
        var boot: String
        var instant: Instant
    }

    /// What a standby that has files does about a source that has none.
    enum EmptySource: String, Sendable, Codable {
        /// Goes to `halted` if the source had files before.
        case refused
        /// Nothing is copied, even if new files appear. An operator makes it `accepted`.
        case halted
        /// Goes to `refused` after one pass.
        case accepted
    }

    /// Shared by all copies that descend from one directory; `nil` until this one is promoted or has a source.
    var lineage: UInt64?
    var isPrimary: Bool = false
    /// The epoch in which it was promoted, or else that of its source.
    var epoch: Epoch = 0
    /// The epoch of the primary whose final pass it had when it was promoted.
    var predecessor: Epoch?
    /// The last epoch before ``epoch`` in which it was the primary. It has seen every file of that epoch.
    var formerEpoch: Epoch?
    /// Whether it may have files that its source has never seen.
    var mayHaveDiverged: Bool = true
    var emptySource: EmptySource = .refused
    /// The mount points that have been seen inside it.
    var mounts: Set<String> = []
    /// Of the last complete pass.
    var lastPass: PassStart?
    /// The regular files that it left.
    var fileCount: Int?
    /// Why the last attempt failed.
    var problem: String?
    /// What its source had, but could not send.
    var omitted: Omissions.Report?

    func isPromoted(in epoch: Epoch) -> Bool { isPrimary && self.epoch >= epoch }

    /// A known standby needs no controller to go on. Any other copy may be the only good one.
    func pulls(as role: HostRole) -> Bool {
        switch role.phase {
        // The role may predate a promotion that held the lock meanwhile.
        case .standby: !isPrimary || role.epoch >= epoch
        case .fenced: !isPrimary && lineage != nil
        case .open, .active, .changing: false
        }
    }

    /// Why this copy is no source for the request; `nil` if it is one.
    func refusal(of request: PassRequest, as role: HostRole) -> String? {
        guard isPrimary else { return "its copy is not promoted" }
        guard let next = request.takesOverIn else {
            return role.phase != .standby && role.epoch <= epoch ? nil : "it is not the active region"
        }
        return role == HostRole(.standby, in: next) && epoch < next
            ? nil : "it has not closed its fence and stopped its jobs for epoch \(next)"
    }

    /// Why this copy must not follow that source; `nil` if it may.
    func refusal(of offer: SourceOffer, knowing known: Epoch) -> String? {
        let newest: Epoch = max(epoch, known)
        if offer.epoch < newest { return "it was active in epoch \(offer.epoch), and epoch \(newest) has begun" }
        return isPrimary && offer.isTentative == true ? "it has not opened its fence yet" : nil
    }

    /// For a primary: when that source had all of its files; `nil` if it never had.
    func milestone(sharedWith offer: SourceOffer) -> ReplicaTree.Milestone? {
        guard isPrimary else { return nil }
        if offer.predecessor == epoch { return .servedFinalPass }
        return predecessor != nil && predecessor == offer.formerEpoch ? .receivedFinalPass : nil
    }

    /// - Parameters:
    ///   - offer: the source.
    ///   - isUnchanged: for a primary, whether they share a milestone, and nothing was written since.
    mutating func follow(_ offer: SourceOffer, isUnchanged: Bool) {
        if isPrimary {
            (mayHaveDiverged, formerEpoch) = (!isUnchanged, epoch)
        } else if offer.epoch != epoch, offer.predecessor != epoch, offer.formerEpoch != epoch {
            mayHaveDiverged = true
        }
        (lineage, isPrimary, epoch, predecessor) = (offer.lineage, false, offer.epoch, nil)
    }

    mutating func promote(in next: Epoch, afterFinalPass: Bool) {
        if isPrimary { formerEpoch = epoch }
        (predecessor, omitted) = (afterFinalPass ? epoch : nil, nil)
        (isPrimary, epoch, emptySource, lastPass, fileCount, problem) = (true, next, .refused, nil, nil, nil)
    }
}
