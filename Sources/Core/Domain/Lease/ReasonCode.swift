/// A stable code for the reason of a denial or an obstacle. Codes are added over time, and never renamed or removed.
package enum ReasonCode: String, Hashable, Codable, Sendable, CaseIterable {
    /// Holdfast was restored from a backup, and no operator has declared the active region yet.
    case restored
    /// The application, or the whole cluster, is frozen or paused.
    case frozen
    /// The plan is watch-only.
    case watchOnly = "watch-only"
    /// The application has no plan.
    case noPlan = "no-plan"
    /// The plan has no scenario for this move or verdict.
    case noScenario = "no-scenario"
    /// The plan has no other region that can become active.
    case noTarget = "no-target"
    /// The plan does not allow a move to that region.
    case invalidTarget = "invalid-target"
    /// The application is already in that region, or on its way there.
    case alreadyActive = "already-active"
    /// A drill that moves the application starts only from the home region.
    case notHome = "not-home"
    /// The scenario is a rehearsal, which only a drill runs.
    case rehearsalOnly = "rehearsal-only"
    /// The scenario needs an operator's approval.
    case approvalRequired = "approval-required"
    /// The cool-down after the last automatic failover has not ended.
    case coolDown = "cool-down"
    /// Another execution or move of the application is in progress.
    case executionOpen = "execution-open"
    /// An earlier move ended before it activated its target.
    case moveUnfinished = "move-unfinished"
    /// A restore in place has not finished, so the standby may have damaged data.
    case restoreUnfinished = "restore-unfinished"
    /// The limit of simultaneous failovers is reached.
    case tooManyFailovers = "too-many-failovers"
    /// The active region is healthy, so no scenario leaves it.
    case sourceHealthy = "source-healthy"
    /// The active region is not healthy enough for a drill or a planned move.
    case sourceUnhealthy = "source-unhealthy"
    /// The database that a planned move would fence does not accept writes.
    case sourceNotPrimary = "source-not-primary"
    /// The target is not healthy, or has no verdict yet.
    case targetUnhealthy = "target-unhealthy"
    /// Another region sees the target down.
    case targetSeenDown = "target-seen-down"
    /// No other region sees the target up.
    case targetUnseen = "target-unseen"
    /// Checks of the target are down.
    case targetChecksDown = "target-checks-down"
    /// The target's database is an old primary, or was promoted outside Holdfast.
    case targetNotStandby = "target-not-standby"
    /// The target has stopped replicating, or did not replay the test write of a planned move.
    case targetNotCatchingUp = "target-not-catching-up"
    /// A database would not start again, would refuse the application, or cannot be queried by its agent.
    case serverMisconfigured = "server-misconfigured"
    /// The host of the old primary does not report, which prevents a rollback.
    case targetHostDown = "target-host-down"
    /// No agent in the target can hold the write lease.
    case noLeaseHolder = "no-lease-holder"
    /// The data loss would exceed the RPO.
    case lossExceedsRPO = "loss-exceeds-rpo"
    /// The data loss is unknown.
    case lossUnknown = "loss-unknown"
    /// Another standby has, or may have, synchronously confirmed writes that the target lacks.
    case otherStandbyAhead = "other-standby-ahead"
    /// The final pass of file replication would fail.
    case fileSyncFailing = "file-sync-failing"
    /// A backup check fails, or no agent reports on it.
    case backupUnusable = "backup-unusable"
    /// No backup reaches the requested recovery point.
    case noRecoveryPoint = "no-recovery-point"
    /// The chosen backup is suspect.
    case backupSuspect = "backup-suspect"
    /// Sets of backups that are restored together are from different times.
    case backupsSkewed = "backups-skewed"
    /// The target of a planned move has a new backup that the active region has not listed yet.
    case backupUnconfirmed = "backup-unconfirmed"
    /// The plan has an RPO, but no check measures it.
    case rpoUnmeasured = "rpo-unmeasured"
    /// Clients can bypass a closed fence.
    case fenceGap = "fence-gap"
    /// No agent is known to fence the active region.
    case sourceUnfenced = "source-unfenced"
    /// The active region's fences fail open, and nothing can confirm that they are closed.
    case fenceUnconfirmed = "fence-unconfirmed"
    /// The region stated to be stopped is not the active one.
    case wrongStoppedRegion = "wrong-stopped-region"
    /// No agent outside the active region can run the fencing hook.
    case fencingHookUnavailable = "fencing-hook-unavailable"
    /// The target's agents were too old to open the fence inside the database. Only in stored records.
    case agentOutdated = "agent-outdated"
    /// A step needs something that the agents or controllers lack.
    case runbookWouldFail = "runbook-would-fail"
    /// No agent with a required hook reports.
    case hookUnavailable = "hook-unavailable"
    /// A hook that builds the cold target would fail, or its last rehearsal failed.
    case coldBuildWouldFail = "cold-build-would-fail"
    /// No rehearsal of the cold target has passed, or the last one missed the RTO.
    case coldBuildUnproven = "cold-build-unproven"
    /// The last run of a drill failed, or missed an objective.
    case drillFailed = "drill-failed"
    /// A finding predicts harm, or shows a gap in protection. Findings have codes of their own.
    case finding
    /// A DNS group has not been adopted.
    case dnsNotAdopted = "dns-not-adopted"
    /// An incident about a DNS group is open.
    case dnsIncident = "dns-incident"
    /// A controller cannot use something that the plan needs, such as a DNS provider.
    case dependencyUnavailable = "dependency-unavailable"
    /// An agent or controller that is needed is not connected.
    case notConnected = "not-connected"
    /// Too few other regions can tell whether the active region is up.
    case tooFewObservers = "too-few-observers"
    /// The controllers cannot make decisions now.
    case noQuorum = "no-quorum"
    /// The controllers would lose their quorum with the active region.
    case tooFewControllers = "too-few-controllers"
    /// etcd would lose its quorum with the active region.
    case tooFewEtcdMembers = "too-few-etcd-members"
    /// An etcd alarm blocks writes.
    case etcdReadOnly = "etcd-read-only"
    /// A controller reaches no etcd member outside the active region.
    case etcdUnreachable = "etcd-unreachable"
    /// A controller that may have to lead the failover reports a fault of its own.
    case controllerFaulty = "controller-faulty"
    /// A controller that the failover needs hears too few agents.
    case agentsUnheard = "agents-unheard"
    /// A lease that was extended for a controller's restart would delay the failover.
    case longLease = "long-lease"
    /// An agent knows a later epoch than the store, so no leases are granted.
    case epochAhead = "epoch-ahead"
    /// A standalone run found that a cluster or another journal may control the application.
    case ownershipUnclear = "ownership-unclear"
    /// Readiness cannot be determined yet.
    case readinessUnknown = "readiness-unknown"
    /// A reason that this release has no code for, such as one from a newer controller.
    case other

    package init(from decoder: any Decoder) throws { self = ReasonCode(rawValue: try String(from: decoder)) ?? .other }
}

extension Denial.Gate {
    /// The code of a denial that names no more specific one.
    var usualCode: ReasonCode {
        switch self {
        case .restored: .restored
        case .freeze: .frozen
        case .plan: .noScenario
        case .mode: .approvalRequired
        case .coolDown: .coolDown
        case .otherExecution: .executionOpen
        case .simultaneousFailovers: .tooManyFailovers
        case .targetHealth: .targetUnhealthy
        case .targetHealthier: .sourceHealthy
        case .dataLoss: .lossExceedsRPO
        case .readiness: .runbookWouldFail
        case .fencing: .fenceUnconfirmed
        }
    }
}
