import Domain

/// What the leader has found wrong with the coordination store while it still works.
struct StoreWatch: Sendable {
    fileprivate struct StandingFault {
        var since: Instant
        /// When it ended; `nil` while it lasts.
        var endedAt: Instant?
        var isPaged = false
    }

    /// The faults of etcd's members, by their summaries.
    fileprivate var faults: [String: StandingFault] = [:]
    /// Whether store maintenance succeeds; `nil` until this leader has a result.
    fileprivate var isCompacted: Bool?
    /// Why maintenance failed, until operators are paged.
    fileprivate var unpagedMaintenanceFailure: String?

    mutating func noteTidied(failure: String?) { (isCompacted, unpagedMaintenanceFailure) = (failure == nil, failure) }

    /// A member that fails again within this time has not recovered: it crashes in a loop, or its link flaps.
    fileprivate static let relapse = Duration.seconds(10)
}

// One incident covers the store: members of etcd that do not work, and a store that fills up.
extension Alerting {
    mutating func pageAboutStore() {
        if let failure = store.unpagedMaintenanceFailure {
            store.unpagedMaintenanceFailure = nil
            raiseOnce(.storeFillingUp, about: .store, "the coordination store is filling up", details: [failure])
        }
        // Without a quorum nothing can be journalled, and every controller pages by itself.
        guard !monitoring.isStoreSilent(at: now) else { return }
        let members = monitoring.storeMembers(at: now)
        pageAbout(members.faults)
        guard store.faults.isEmpty, members.faults.isEmpty, store.isCompacted ?? hasLedForLong else { return }
        settle(
            .store,
            members.all.isEmpty ? "it has free space again" : "every etcd member is healthy, and has free space"
        )
    }

    private mutating func pageAbout(_ faults: [StoreMembers.Fault]) {
        let now = now.instant
        for (summary, standing) in store.faults where !faults.contains(where: { $0.summary == summary }) {
            let end = standing.endedAt ?? now
            store.faults[summary]?.endedAt = end
            if now >= end + StoreWatch.relapse { store.faults[summary] = nil }
        }
        var unpaged: [StoreMembers.Fault] = []
        for fault in faults {
            // An earlier leader may have paged.
            let isKnown = !hasLedForLong && cluster.hasReported(fault.fact, about: .store)
            var standing = store.faults[fault.summary] ?? StoreWatch.StandingFault(since: now, isPaged: isKnown)
            standing.endedAt = nil
            if !standing.isPaged, now >= standing.since + QuorumWatch.gracePeriod,
                !correlate(.store, fault.summary, symptoms: [fault.node])
            {
                standing.isPaged = true
                unpaged.append(fault)
            }
            store.faults[fault.summary] = standing
        }
        guard let first = unpaged.first else { return }
        let more = unpaged.count == 1 ? "" : ", and \(unpaged.count - 1) more"
        raise(
            .store,
            first.summary + more,
            details: unpaged.map(\.displayText) + consequences,
            facts: unpaged.map(\.fact)
        )
    }

    private var consequences: [String] {
        let members = monitoring.storeMembers(at: now)
        let active = Set(cluster.applications.values.map(\.assignment.region)).sorted()
        let fatal = active.filter { members.quorumLeft(afterLosing: $0) < members.majority }
        return fatal.map { "until then, the loss of \($0) would end etcd's quorum, and nothing could fail over" }
    }

    /// By then a new leader has probed the members and run store maintenance.
    private var hasLedForLong: Bool { context.leadsSince.map { now.instant >= $0 + QuorumWatch.gracePeriod } ?? false }

    var storeDues: [Instant?] {
        store.faults.values.flatMap {
            [$0.since + QuorumWatch.gracePeriod, $0.endedAt.map { $0 + StoreWatch.relapse }]
        }
            + [context.leadsSince.map { $0 + QuorumWatch.gracePeriod }]
    }
}
