import Domain

extension PlantedBug {
    /// Whether it violates liveness rather than safety, and so shows only after the fault phase.
    var breaksLiveness: Bool { self == .executionsAreNotResumed || self == .proposalsAreNeverClosed }

    var needsGuarantors: Bool {
        [
            .promisesAreNeverRequested, .onePromiseIsEnough, .promisesAreNotAwaited, .promisesOutlastAttestations,
            .newGuarantorsAttestAtOnce, .promisedLeasesAreFailed, .fencedPrimariesStay, .isolatedIsFailed,
        ].contains(self)
    }

    /// How long startup events may still count as the cause.
    var rest: Duration {
        // The first set of guarantors has settled by then.
        if needsGuarantors { return .seconds(25) }
        if self == .ownSilenceCounts { return .seconds(31) }
        return self == .foreignTokensAreReplaced ? .seconds(61) : .milliseconds(500)
    }

    /// A seed with which its fault schedule exposes it.
    package var seed: UInt64 { Self.laterSeeds[self] ?? 1 }

    private static let laterSeeds: [PlantedBug: UInt64] = [
        .anybodyWritesTheJournal: 12, .executionsAreNotResumed: 2, .placesAreNotKept: 2, .renewalsAreNotRecorded: 2,
    ]

    /// The duration of its fault schedule.
    package var span: Duration {
        .seconds(self == .waitsWithoutDrift ? 64 : self == .newGuarantorsAttestAtOnce ? 130 : 100)
    }
}

extension Setting {
    /// A small cluster in which the clause matters: random choices must not mask the bug.
    package static func drawn(seed: UInt64, for bug: PlantedBug) -> Setting {
        var random = SeededRandom(seed: seed, stream: .setting)
        var setting = Setting(
            seed: seed,
            regions: regions(standbys: 1),
            controllerRegions: ["x1", "x2", "x3"],
            agentsPerRegion: 2,
            applicationCount: 1,
            detection: Detection(
                reportEvery: .milliseconds(500),
                silenceAfter: .seconds(2),
                confirm: .seconds(3),
                recover: .seconds(5),
                lease: LeaseTerms(ttl: .seconds(3), fenceTimeout: .seconds(1)),
                coolDown: .seconds(20),
                proposalDeadline: .seconds(40)
            )
        )
        setting.drift = random.pick([0, 10_000])
        setting.fence = random.pick(FenceKind.allCases)
        setting.network.delay = .milliseconds(1)...(.milliseconds(random.pick([5, 30])))
        setting.exposedBug = bug
        setting.suit(bug)
        // Promises would hide what the votes have to prove by themselves.
        setting.hasGuarantors = bug.needsGuarantors
        return setting
    }

    private static func regions(standbys: Int) -> [Region] {
        let roles = [.active] + Array(repeating: PlannedRegion.Role.standby, count: standbys) + [.witness]
        return zip("abcde", roles).map { Region(id: RegionID(String($0)), role: $1) }
    }

    private mutating func suit(_ bug: PlantedBug) {
        switch bug {
        case .waitsWithoutDrift:
            // Long enough for clock drift to exceed the message latency.
            detection.lease = LeaseTerms(ttl: .seconds(30), fenceTimeout: .seconds(20))
            detection.reportEvery = .milliseconds(200)
            detection.proposalDeadline = .seconds(90)
            network.delay = .milliseconds(1)...(.milliseconds(5))
            (drift, fence, rpo) = (10_000, .command, .seconds(600))
            hidesProposals = true
        case .grantsCountWhileClosing:
            detection.lease = LeaseTerms(ttl: .seconds(4), fenceTimeout: .seconds(4))
            fence = .command
        case .confirmsByTheLatestReport, .leaseFromReceipt: hidesProposals = true
        case .lateVotesCount, .renewalsAreNotRecorded: (hidesProposals, fence) = (true, .kernel)
        case .commitsOnVotesItSaw: controllerRegions = ["x1"]
        case .grantsBeforeItIsWithdrawn:
            detection.lease.ttl = .seconds(12)
            (controllerRegions, hidesProposals) = (["x1"], true)
        case .handsOverBeforeItIsStored:
            detection.leaseHandOver = .seconds(40)
            (controllerRegions, fence) = (["x1"], .kernel)
        case .lastGrantsAreForgottenEarly:
            (detection.leaseHandOver, fence, hidesProposals) = (.seconds(40), .kernel, true)
        case .oldGrantsEndAtOnce:
            detection.lease.ttl = .seconds(12)
            (controllerRegions, spareRegions) = (["x1"], ["x2", "x3"])
        case .strangersAreNotWaitedFor, .laterEpochsAreIgnored, .proposalsAreNeverClosed:
            // A lease expires long after its holder last reported.
            detection.lease.ttl = .seconds(12)
        case .healedRegionsAreMoved: detection.recover = .seconds(15)
        case .anybodyWritesTheJournal:
            store = StoreConditions(
                delay: .milliseconds(5)...(.milliseconds(300)),
                leaderSilence: .seconds(5),
                slow: 0.4
            )
        case .effectsBeforeRecords: store.delay = .milliseconds(20)...(.milliseconds(60))
        case .coolDownIsIgnored: detection.coolDown = .seconds(300)
        case .gatesAreNotSeenAgain:
            detection.lease.ttl = .seconds(30)
            (regions, rpo) = (Self.regions(standbys: 3), .seconds(600))
        // A vantage region counts only while it sees some other region up.
        case .sourceHealthIsIgnored: regions = Self.regions(standbys: 3)
        case .isolatedIsFailed: regions = Self.regions(standbys: 2)
        case .onePromiseIsEnough, .newGuarantorsAttestAtOnce:
            (regions, rpo) = (Self.regions(standbys: 2), .seconds(600))
        case .lossIsIgnored: rpo = .seconds(10)
        case .newestBackupCounts, .coldHooksAreNotChecked, .builtRegionIsNotChecked, .failedRehearsalIsIgnored,
            .activeRegionIsRehearsed, .unfencedRegionIsLeft:
            regions[1].isCold = true
            regions[1].hasAgents = bug != .unfencedRegionIsLeft
            regions.append(Region(id: "d", role: .witness))
            if bug == .newestBackupCounts { rpo = .seconds(10) }
            if bug == .failedRehearsalIsIgnored || bug == .activeRegionIsRehearsed { drillsEvery = .seconds(20) }
        case .everyServerFaultIsALoss, .lostServersAreIgnored, .freezesAllowRestarts, .haltsNeverEnd,
            .sampledLagIsProof, .downtimeIsUnlimited, .silentTargetsAreRolledBack, .anyLineageCounts:
            let seed: UInt64 = seed
            self = .ofNodeFailures
            (self.seed, exposedBug, supervisesDatabase) = (seed, bug, true)
        case .worstMemberDecides, .localRepairIsNotAwaited, .localRepairNeverEnds:
            let seed: UInt64 = seed
            self = .ofNodeFailures
            (self.seed, exposedBug, hasMembers, rpo) = (seed, bug, true, .seconds(120))
        case .permitsTimeOut: fencing = .confirmed
        case .failedFencingHookCounts: (fencing, hasFencingHook, hookFailures) = (.confirmed, true, 1)
        case .resumeForgetsPermits, .permitsAreSentUnstored, .releasedPermitsAreTaken, .anyProcessTakesPermits,
            .pausesMuteOutages:
            fence = .kernel
        case .placesAreNotKept: (applicationCount, drift) = (7, 0)
        case .takeOverWaitsForNobody: (hookTakes, smokeTestAttempts) = (.milliseconds(9500), 1)
        case .restoreAsksNobody, .oneVerdictIsEnough, .neverSeenUpCounts,
            .verdictBeforeConfirm, .recoversAtOnce, .ownSilenceCounts, .staleTermsAreObeyed, .effectWindowIsIgnored,
            .acknowledgedRecordsAreLost, .interruptedStepsAreNotInspected, .executionsAreNotResumed,
            .dnsChangesAreUnconditional, .foreignTokensAreReplaced, .dnsIsDoneUnasked, .dnsIsRepairedBeforeActivation,
            .nobodyIsToldWithoutQuorum, .unobservedStartsCount, .grantsWaitInLine, .promisesAreNeverRequested,
            .promisesAreNotAwaited, .promisesOutlastAttestations, .fencedPrimariesStay, .promisedLeasesAreFailed:
            break
        }
    }
}
