import Domain

/// The active region's database takes no writes, and its cluster manager may yet restore them with another member; or it
/// just has, and the application is reconnecting. Meanwhile the region is not given up (safety contract, 3.21).
package struct LocalRepair: Hashable, Sendable {
    let database: DatabaseName
    let since: Instant
    let endsAt: Instant
}

/// Follows one outage of the active region's database, from its start until writes have been back for a while.
struct RepairWatch: Sendable {
    fileprivate let epoch: Epoch
    fileprivate let database: DatabaseName
    fileprivate let since: Instant
    /// The most that a survivor has asked for. One member's wait may end in the election of another.
    fileprivate var allowed: Duration = .zero
    fileprivate var servedSince: Instant?
    /// As of the last review.
    fileprivate(set) var repair: LocalRepair?

    /// After less service than this, the next outage is the same one. So a crash loop does not extend the wait.
    fileprivate static let minService: Duration = .seconds(10)
}

extension Monitoring {
    mutating func reviewLocalRepair(of state: ApplicationState) -> LocalRepair? {
        let application: ApplicationID = state.plan.application
        let known: RepairWatch? = verdicts.repairs[application].flatMap {
            $0.epoch == state.assignment.epoch ? $0 : nil
        }
        let isWatched: Bool =
            state.assignment.isActivated && state.openProposal == nil && !isPlanted(.localRepairIsNotAwaited)
        let watch: RepairWatch? = isWatched ? advance(known, state) : nil
        verdicts.repairs[application] = watch
        return watch?.repair
    }

    private func advance(_ known: RepairWatch?, _ state: ApplicationState) -> RepairWatch? {
        let (plan, instant): (Plan, Instant) = (state.plan, now.instant)
        for database in plan.checkedDatabases {
            let all: [ObservedMember] = members(of: database, in: state.assignment.region, plan)
            // A member behind a closed fence would serve no one.
            let usable: [ObservedMember] = all.filter { $0.isHeard && !$0.agent.isFenced(for: plan.application) }
            guard !all.isEmpty, !usable.contains(where: \.takesWrites) else { continue }
            let isSameOutage: Bool = instant - (known?.servedSince ?? instant) < RepairWatch.minService
            var watch: RepairWatch =
                (isSameOutage ? known : nil)
                ?? RepairWatch(epoch: state.assignment.epoch, database: database, since: instant)
            let times: [Duration] = usable.compactMap { $0.repairTime(of: database, plan) }
            watch.allowed = max(watch.allowed, times.max() ?? .zero)
            let end: Instant = isPlanted(.localRepairNeverEnds) ? .never : watch.since + watch.allowed
            watch.servedSince = nil
            watch.repair =
                times.isEmpty || end <= instant ? nil : LocalRepair(database: database, since: watch.since, endsAt: end)
            return watch
        }
        guard var watch = known else { return nil }
        let served: Instant = watch.servedSince ?? instant
        let end: Instant = served + ReconnectionGrace.duration
        watch.servedSince = served
        watch.repair = LocalRepair(database: watch.database, since: watch.since, endsAt: end)
        return instant < end ? watch : nil
    }
}

extension ObservedMember {
    /// If the agent does not run the server itself, an unknown manager may promote it. That gets the plan's restart grace.
    fileprivate func repairTime(of database: DatabaseName, _ plan: Plan) -> Duration? {
        guard !member.isManaged else { return member.repairTime }
        guard member.isUp, agent.hello?.hooks.contains(.unfence, for: database.rawValue) != true else { return nil }
        return plan.scenarios.filter(\.movesRegion).compactMap(\.when.restartGrace).max()
    }
}
