/// A clause of the safety contract that can be disabled on purpose, to prove that the simulator notices.
///
/// Each rule has one, or a few: clauses that matter when processes, clocks and late messages come together in the wrong
/// way. Only a build with the trait `PlantedBugs` can disable one. `deploy/dev/simulate.d/planted.txt` says which rule
/// breaks then.
@usableFromInline
package enum PlantedBug: String, CaseIterable, Sendable {
    // MARK: 3.1, write leases (S1)

    /// Rule 0: a proposal that cannot be committed is left open.
    case proposalsAreNeverClosed
    /// Rule 1: the lease is counted from the receipt of the grant.
    case leaseFromReceipt
    /// Rule 2: grants count that answer reports sent while the fence was closing.
    case grantsCountWhileClosing
    /// Rule 3: a vote waits without allowing for clock drift.
    case waitsWithoutDrift
    /// Rule 3: a confirmation counts from the latest report that shows a closed fence.
    case confirmsByTheLatestReport
    /// Rule 4: the commit does not check that the votes are still valid.
    case commitsOnVotesItSaw
    /// Rule 5: grants continue as soon as the withdrawal is sent.
    case grantsBeforeItIsWithdrawn
    /// Rule 5: a vote is stored that was withdrawn while it was in flight.
    case lateVotesCount
    /// Rule 6: a new process counts as having granted nothing.
    case strangersAreNotWaitedFor
    /// Rule 6: handover grants are sent to lease holders before they are stored.
    case handsOverBeforeItIsStored
    /// Rule 6: the handover grants of an offline controller are removed from the store before they have expired.
    case lastGrantsAreForgottenEarly
    /// Rule 7: a controller records at once that its grants under the old set alone have expired.
    case oldGrantsEndAtOnce
    /// Rule 8: grants continue although a lease holder knows a later epoch than the store.
    case laterEpochsAreIgnored
    /// Rule 8: after a restore the leader declares the region of the backup, without asking.
    case restoreAsksNobody

    // MARK: S2 and 3.3, verdicts

    /// A leader proposes on its own verdict alone.
    case oneVerdictIsEnough
    /// A region whose agents are silent has failed, though others see it up.
    case isolatedIsFailed
    /// A check that has never been up counts as down.
    case neverSeenUpCounts
    /// A verdict takes effect before it has persisted for `confirm`.
    case verdictBeforeConfirm
    /// A region counts as healthy again as soon as it looks so, not after `recover`.
    case recoversAtOnce
    /// Silence counts against a region although the controller receives no reports from other regions either.
    case ownSilenceCounts
    /// A region is moved on a verdict that is still in effect, although its evidence is gone.
    case healedRegionsAreMoved
    /// An active region whose fences stay closed does not count as failed.
    case fencedPrimariesStay
    /// A silent guardian counts as fenced, although it gets promises.
    case promisedLeasesAreFailed

    // MARK: S3, fenced actions

    /// The journal accepts records from a controller that does not lead any more.
    case anybodyWritesTheJournal
    /// Agents carry out requests from an older term.
    case staleTermsAreObeyed
    /// Effects that no other system would refuse if late are carried out without a check of the leadership.
    case effectWindowIsIgnored

    // MARK: S4 and L1, steps

    /// An effect is carried out before its record is stored.
    case effectsBeforeRecords
    /// The store confirms a record that it has lost.
    case acknowledgedRecordsAreLost
    /// Steps that were in progress at a crash are repeated without an inspection.
    case interruptedStepsAreNotInspected
    /// A new leader does not continue executions.
    case executionsAreNotResumed

    // MARK: S5, S6 and 3.2, the gates

    /// The gates are not re-evaluated while a proposal is open.
    case gatesAreNotSeenAgain
    /// The cool-down is not checked.
    case coolDownIsIgnored
    /// The data loss of the move is not checked.
    case lossIsIgnored
    /// The lag of a standby counts, whichever primary it follows.
    case anyLineageCounts
    /// The target is not compared with the source.
    case sourceHealthIsIgnored
    /// The application that has its verdict first is moved first, not the one with the highest priority.
    case placesAreNotKept
    /// A failover takes over from a planned move while one of its hooks still runs on a connected agent.
    case takeOverWaitsForNobody

    // MARK: 3.4, DNS

    /// A change has no precondition, so a deposed leader's late change takes effect.
    case dnsChangesAreUnconditional
    /// A record is changed although another program's token is beside it.
    case foreignTokensAreReplaced
    /// A change counts as done when the primary has accepted it.
    case dnsIsDoneUnasked
    /// DNS is repaired to point at a region whose runbook never activated it.
    case dnsIsRepairedBeforeActivation

    // MARK: 3.5, loss of quorum

    /// Operators are not paged when no decisions are possible.
    case nobodyIsToldWithoutQuorum

    // MARK: 3.6, cold standbys

    /// The loss of a move to a cold region is that of the newest backups, not the oldest.
    case newestBackupCounts
    /// A move to a cold region begins although no agent can build it.
    case coldHooksAreNotChecked
    /// A move to a cold region begins although its last rehearsal failed.
    case failedRehearsalIsIgnored
    /// A move succeeds although the built region fails its checks.
    case builtRegionIsNotChecked
    /// The application leaves a built region that nothing fences.
    case unfencedRegionIsLeft
    /// A rehearsal builds and tears down the region that serves customers.
    case activeRegionIsRehearsed

    // MARK: 3.9, fail-open fences

    /// Votes alone commit an epoch while permits are outstanding.
    case permitsTimeOut
    /// A change back to leases forgets the permits that are not released.
    case resumeForgetsPermits
    /// The leader passes on a permit that is not stored yet.
    case permitsAreSentUnstored
    /// A lease holder takes a permit again after releasing it.
    case releasedPermitsAreTaken
    /// A process takes a permit that was issued to its predecessor.
    case anyProcessTakesPermits
    /// A fencing hook that failed counts as proof.
    case failedFencingHookCounts
    /// A pause also mutes the pages about an outage.
    case pausesMuteOutages

    // MARK: 3.11, supervised databases

    /// A server that is recovering, or was shut down, counts as lost.
    case everyServerFaultIsALoss
    /// A lost server does not make its region `failed`.
    case lostServersAreIgnored
    /// Agents restart servers during a freeze.
    case freezesAllowRestarts
    /// A primary that was once seen halted counts as halted, although its agent has fallen silent.
    case haltsNeverEnd

    // MARK: 3.12, planned moves

    /// A planned move fences its source without seeing a fresh write reach the target.
    case sampledLagIsProof
    /// A planned move that does not promote its target is never rolled back.
    case downtimeIsUnlimited
    /// A move is rolled back although its target may have been promoted.
    case silentTargetsAreRolledBack

    // MARK: 3.13, claims

    /// An outage starts with its first symptom, even if no controller was watching before that.
    case unobservedStartsCount

    // MARK: 3.15, overload

    /// Every grant waits for the controller's other work.
    case grantsWaitInLine
    /// Grants that were renewed ahead of that work do not reach the ledger.
    case renewalsAreNotRecorded

    // MARK: 3.18, promises

    /// A guardian without a majority does not turn to its guarantors.
    case promisesAreNeverRequested
    /// The promise of any one guarantor keeps a lease.
    case onePromiseIsEnough
    /// A commit does not wait for an attestation.
    case promisesAreNotAwaited
    /// A guarantor keeps giving promises after it has attested that it has stopped.
    case promisesOutlastAttestations
    /// A new guarantor may attest while a guardian still uses the set without it.
    case newGuarantorsAttestAtOnce

    // MARK: 3.21, members

    /// A stopped replica of the target holds a failover.
    case worstMemberDecides
    /// A region is given up while its cluster manager elects another member.
    case localRepairIsNotAwaited
    /// An election that never ends holds the failover for ever.
    case localRepairNeverEnds
}

extension PlantedBug {
    #if PlantedBugs
        /// The bug whose clause is disabled; set once, before anything runs.
        nonisolated(unsafe) private(set) static var planted: PlantedBug?
    #endif

    /// Disables its clause.
    ///
    /// - Returns: whether this build supports planted bugs.
    package func plant() -> Bool {
        #if PlantedBugs
            Self.planted = self
            return true
        #else
            return false
        #endif
    }
}

#if PlantedBugs
    /// Whether the clause is disabled.
    package func isPlanted(_ bug: PlantedBug) -> Bool { PlantedBug.planted == bug }
#else
    /// Whether the clause is disabled: never in this build, so no trace of it remains in the code or the program's
    /// symbols.
    @_alwaysEmitIntoClient @inline(__always)
    package func isPlanted(_ bug: PlantedBug) -> Bool { false }
#endif
