import Decision
import Domain
import OperatorAPI
import Ports

// Follows the snapshot and the journal, and acquires, renews and resigns leadership.
extension Controller {
    func watchSnapshots() async throws {
        for await snapshot in ports.store.snapshots() {
            if let term, !isLed(snapshot, since: term) {
                await stepDown(after: PortError(.conditionFailed, "the store says that this controller does not lead"))
            }
            handle(.snapshotChanged(snapshot))
            news.continuation.yield()
        }
    }

    /// Runs separately from snapshot handling: a read may take seconds, and must not delay a vote.
    func followJournal() async throws {
        for await _ in news.stream { _ = try await hasCaughtUp() }
    }

    /// Whether a snapshot is consistent with this controller's leadership. A snapshot from before the election is
    /// ignored.
    private func isLed(_ snapshot: CoordinationSnapshot, since term: Term) -> Bool {
        snapshot.term < term || (snapshot.term == term && snapshot.leader == settings.id)
    }

    /// Applies the records that other leaders wrote. Returns whether it has caught up: a failed read is not the end of
    /// the journal.
    ///
    /// - Throws: ``PortError`` `.damaged` when the journal itself cannot be trusted.
    private func hasCaughtUp() async throws(PortError) -> Bool {
        while term == nil, !isRefolding, let known = machine?.cluster.position {
            guard
                let records = try await unlessUnreadable({ () async throws(PortError) in
                    try await ports.store.records(after: known, limit: Self.recordsAtOnce)
                })
            else { return false }
            guard !records.isEmpty else { return true }
            handle(.followed(records))
            guard isJournalMissed else {
                if machine?.cluster.position == known { return false }
                continue
            }
            isJournalMissed = false
            logger.error("records were missed; the journal is read again", metadata: ["position": "\(known)"])
            guard let cluster = try await unlessUnreadable(foldJournal) else { return false }
            handle(.refolded(cluster))
        }
        return false
    }

    /// `nil` for a transient read failure.
    private func unlessUnreadable<Answer>(
        _ read: () async throws(PortError) -> Answer
    ) async throws(PortError) -> Answer? {
        do throws(PortError) {
            return try await read()
        } catch {
            guard error.code != .damaged else { throw error }
            return nil
        }
    }

    // MARK: Acquiring and renewing leadership

    /// Acquires leadership and keeps renewing it: the store revokes it from a leader that stops renewing.
    ///
    /// - Throws: ``PortError`` `.conditionFailed` when a newer process of this controller has registered
    ///   (safety contract, 3.1 rule 6): another one, or an earlier registration of this one whose answer was lost. Grants and
    ///   votes of this process no longer count then; the next process registers again. `.damaged` when the journal cannot be
    ///   trusted.
    func campaign() async throws {
        var triedAt: Instant = defersToOlderMember ? ports.time.now.instant : .boot
        while let process {
            if let damage { throw damage }
            if let led = term {
                try await renew(led, process)
            } else if defersToLeader || defersToOlderMember, ports.time.now.instant < triedAt + .seconds(10) {
                handle(.storeAnswered(ago: ports.store.silence))
            } else if !isRefolding, !isStopping, isMember {
                triedAt = ports.time.now.instant
                if let won = try await win(process) { try await lead(in: won, process) }
            }
            let delay: Duration = min(ports.store.campaignDelay ?? Self.campaignInterval, Self.campaignInterval)
            try await ports.time.sleep(until: ports.time.now.instant + delay)
        }
    }

    private var isMember: Bool { machine?.snapshot.controllerSet.includes(settings.id) ?? false }

    /// An older member could not read what this controller would write as leader. This one still campaigns now and
    /// then, in case that member cannot lead.
    private var defersToOlderMember: Bool { machine?.hasOlderMemberOnline ?? false }

    /// A busy controller sees heartbeats late, and would lead no better. So it rarely campaigns against a leader
    /// that still has its session.
    private var defersToLeader: Bool {
        guard isBehind, let snapshot = machine?.snapshot, let leader = snapshot.leader else {
            return false
        }
        return leader != settings.id && snapshot.publications[leader] != nil
    }

    private func win(_ process: ControllerProcess) async throws(PortError) -> Term? {
        do throws(PortError) {
            let won = try await ports.store.campaign(process)
            handle(.storeAnswered(ago: ports.store.silence))
            return won
        } catch {
            guard error.code != .conditionFailed else { throw error }
            handle(.storeFailed(error.message))
            return nil
        }
    }

    /// Takes up leadership only after reading the whole journal.
    private func lead(in won: Term, _ process: ControllerProcess) async throws(PortError) {
        guard try await hasCaughtUp(), term == nil, !isRefolding, !isStopping else {
            try? await ports.store.resign(process, term: won)
            return
        }
        term = won
        reportedUpkeep = nil
        tally.elections += 1
        logger.notice("leads", metadata: ["term": "\(won)"])
        handle(.electionWon(won))
    }

    /// Renews leadership in the store. Without a response the outcome is unknown, and nothing changes.
    ///
    /// - Throws: ``PortError`` `.conditionFailed` when this process is not its controller's newest.
    func renew(_ led: Term, _ process: ControllerProcess) async throws(PortError) {
        let requestedAt = ports.time.now.instant
        let answer: Term?
        do throws(PortError) {
            answer = try await ports.store.campaign(process)
        } catch {
            guard error.code != .conditionFailed else { throw error }
            handle(.storeFailed(error.message))
            return
        }
        handle(.storeAnswered(ago: ports.store.silence))
        guard term == led else { return }
        guard answer == led else {
            return await stepDown(
                after: PortError(.conditionFailed, "\(settings.id) is no longer the leader of term \(led)")
            )
        }
        confirmedAt = max(confirmedAt ?? requestedAt, requestedAt)
        if let upkeep = ports.store.upkeep, upkeep != reportedUpkeep {
            reportedUpkeep = upkeep
            handle(.storeTidied(failure: upkeep.failure))
        }
    }

    private static var campaignInterval: Duration { .milliseconds(500) }

    // MARK: Stepping down

    /// Resigns in the store first, so that a commit with an unknown outcome cannot land later under a still valid term;
    /// then rebuilds the state from the journal.
    func stepDown(after failure: PortError) async {
        guard let process, let old = term else { return }
        logger.error("leadership ends", metadata: ["reason": "\(failure)"])
        isRefolding = true
        term = nil
        confirmedAt = nil
        foldings += 1
        for request in requests.takeAll() {
            let answer = OperatorAnswer(
                .noQuorumOrLeader,
                "leadership was lost; check with holdfast journal tail whether it was done"
            )
            ports.gateway.answer(request, with: OperatorJSON.body(of: answer))
        }
        var (tries, showsStored) = (0, false)
        while !Task.isCancelled, damage == nil {
            let hasResigned = await hasResigned(process, old)
            tries += 1
            // A store that rejects writes is often still readable, and operators must not see decisions that were never
            // committed.
            if hasResigned || !showsStored && tries > Self.triesBeforeReading, let cluster = await foldAgain() {
                showsStored = true
                handle(.leadershipLost(cluster))
                guard !hasResigned else {
                    isRefolding = false
                    return
                }
            }
            try? await ports.time.sleep(until: ports.time.now.instant + Self.campaignInterval)
        }
    }

    /// Replaying a long journal is slow, and no other controller can lead meanwhile.
    private static var triesBeforeReading: Int { 3 }

    private func hasResigned(_ process: ControllerProcess, _ old: Term) async -> Bool {
        do throws(PortError) {
            try await ports.store.resign(process, term: old)
            return true
        } catch {
            return error.code == .conditionFailed || error.code == .rejected
        }
    }

    /// `nil` on a transient failure, or permanently if the journal is damaged.
    private func foldAgain() async -> ClusterState? {
        do throws(PortError) {
            return try await foldJournal()
        } catch {
            if error.code == .damaged { damage = error }
            return nil
        }
    }

    // MARK: The journal

    /// Off the actor, because a long journal takes seconds.
    nonisolated func foldJournal() async throws(PortError) -> ClusterState {
        var cluster = ClusterState()
        while true {
            let records = try await ports.store.records(after: cluster.position, limit: Self.recordsAtOnce)
            for record in records {
                guard record.position == cluster.position.next else {
                    let message =
                        "the journal has no record \(cluster.position.next), but \(record.position); restore it"
                    throw PortError(.damaged, message)
                }
                cluster.apply(record.event, at: record.at)
            }
            if records.count < Self.recordsAtOnce { return cluster }
        }
    }

    static var recordsAtOnce: Int { 1000 }
}

// The dead-man's switch: heartbeats to an external service, which raises the alarm when they stop (safety contract,
// 3.5).
extension Controller {
    /// Requests the configured URL while this process leads and the store confirms that; a failed commit ends the
    /// leadership. By design, the heartbeats stop when anything else does.
    func sendHeartbeats(to deadMan: DeadMan) async throws {
        let web = ports.web
        let request = WebRequest(url: deadMan.url, timeout: Self.heartbeatTimeout)
        while true {
            let sign = await whileLeading { () -> Result<Observation, PortError> in
                .success(await web.probe(request, pinnedAddress: nil))
            }
            if case .success(let seen) = sign, seen.outcome != .passed {
                logger.warning("the dead-man's switch does not answer", metadata: ["reason": "\(seen.summary)"])
            }
            try await ports.time.sleep(until: ports.time.now.instant + deadMan.every)
        }
    }

    private static var heartbeatTimeout: Duration { .seconds(5) }
}
