import Domain
import Host
import Ports
import PostgreSQL

/// Makes the server of this host a standby of the one that was promoted in its place, and prints its results as hooks
/// do. What exists only here is replaced only when a person has said so, and is kept beside the data.
///
/// It can be interrupted at any moment and run again.
package struct DatabaseRejoin {
    /// How the server got the other one's history.
    private enum Method: String {
        /// It already had it.
        case none
        case rewind
        case copy
    }

    private let order: ServerOrder
    private let files: ServerFiles
    private let answer: String?

    /// - Parameters:
    ///   - order: the server, and on whose behalf.
    ///   - answer: how much exists only here, as a person has read it in a refusal; `nil` for a first try.
    /// - Throws: ``PortError/Code/rejected`` when the agent's file does not say where the other server is.
    package init(_ order: ServerOrder, keeping answer: String? = nil) throws(PortError) {
        self.order = order
        self.answer = answer
        _ = try order.others()
        files = order.files()
    }

    /// - Returns: why a person has to decide first; `nil` when it follows the other server.
    /// - Throws: why it is not a standby of the other server, and will not be.
    package func run() async throws(PortError) -> RejoinRefusal? {
        // A server that must not be replaced need not wait for the other one.
        try await requireInactive()
        var leader = try await order.leader(isSettled: true)
        if await order.isFollowing(leader) {
            order.tellFollowing(leader)
            try await finishKept()
            return nil
        }
        try await files.requireMovable()
        var lone = try await loneWrites(beside: leader)
        tell(lone)
        if let refusal = refusal(toReplace: lone) { return refusal }
        try await requireStart(after: leader)
        let slots = (try? order.look())?.slots ?? []
        leader = try await order.admitted(to: leader)
        let lock = try await files.lock()
        let method: Method
        do throws(PortError) {
            try await requireInactive()
            try await files.removeRemains()
            try await files.requireRoom(forDataOf: leader, replacing: lone)
            if try await endWrites(lone) {
                // More may have come until then.
                lone = try await loneWrites(beside: leader)
                if let refusal = refusal(toReplace: lone) {
                    tell(lone)
                    try await files.start()
                    await files.unlock(lock)
                    return refusal
                }
            }
            method = try await remakeAndFollow(leader, replacing: lone)
        } catch {
            lock.release()
            throw error
        }
        await files.unlock(lock)
        order.print("::output method=\(method.rawValue)")
        order.tellFollowing(leader)
        tellMissing(slots, at: leader)
        try await finishKept()
        return nil
    }

    /// Writes down what only the old data have, when the standby is there already: nobody has to wait for that.
    private func finishKept() async throws(PortError) {
        // A runbook that moves an application back does not wait for what a person has begun.
        guard order.isByHand || answer != nil, try !files.unfinished().isEmpty else { return }
        let lock = try await files.lock()
        defer { lock.release() }
        for kept in try files.unfinished() {
            order.print("::output kept=\(kept.place)")
            do throws(PortError) { try await KeptRows(of: kept, beside: files).write() } catch {
                throw PortError(
                    error.code,
                    "it follows the source, and the old data are whole in \(kept.place), but their rows could not be written: "
                        + "\(error.message); to try again, run this again"
                )
            }
            for line in files.reading(of: kept) { order.print(line) }
        }
    }

    private func refusal(toReplace lone: LoneWrites) -> RejoinRefusal? {
        guard let needed = lone.answer, needed != answer else { return nil }
        let news = answer.map { " (not \($0))" } ?? ""
        return RejoinRefusal(reason: lone.summary + news, answer: needed)
    }

    /// Stops a server that is to be replaced. If it is started from now on, it takes no writes.
    ///
    /// - Returns: whether it may have got more until now.
    private func endWrites(_ lone: LoneWrites) async throws(PortError) -> Bool {
        guard lone != .none else { return false }
        let (wasRunning, mayWrite) = (try await files.isRunning(), try await files.mayWrite)
        if mayWrite { try await files.fence(because: order.reason) }
        try await files.stop()
        return wasRunning || mayWrite
    }

    /// A new primary has no logical slots but those that PostgreSQL 17 has copied, and their readers find nothing there.
    private func tellMissing(_ slots: [ReplicationState.Slot], at leader: ReplicationSource) {
        let present = (try? ReplicationState(of: leader.place.text, within: ServerOrder.patience))?.slots.map(\.name)
        let missing = slots.filter { $0.isLogical && present?.contains($0.name) == false }.map(\.name)
        guard !missing.isEmpty else { return }
        let news = "the new primary has no logical slot \(missing.joined(separator: ", "))"
        order.print("::output summary=\(news): create it there, and start its reader from a new copy")
    }

    private func remakeAndFollow(
        _ leader: ReplicationSource,
        replacing lone: LoneWrites
    ) async throws(PortError) -> Method {
        var method = try await remake(after: leader, replacing: lone)
        while try await !follows(leader) {
            guard method != .copy else {
                let message =
                    "the source removes its log before the copy is complete: raise its wal_keep_size, or use a replication slot"
                throw PortError(.rejected, message)
            }
            order.print("the source no longer has the log that this server needs: copying everything instead")
            try await files.saveOwnFiles()
            method = try await copy(leader)
        }
        return method
    }

    /// Whether it is done; `nil` where that is unknown. It prints what only this server has.
    package func isDone() async -> Bool? {
        do throws(PostgresFailure) {
            let leader = try order.newestSource()
            guard await order.isFollowing(leader) else {
                order.tellNotDone()
                if order.isByHand { await tellDivergence(from: leader) }
                return false
            }
            order.tellFollowing(leader)
            return true
        } catch {
            order.print("the source: \(error.message)")
            return nil
        }
    }

    // MARK: Steps

    private func follows(_ leader: ReplicationSource) async throws(PortError) -> Bool {
        // A running server that was fenced ignores new settings about its source.
        if try files.isFenced { try await files.stop() }
        guard try await files.hasFirstLog(with: leader) else { return false }
        try await files.restoreSettingsOfHost()
        try await files.follow(leader.place)
        if try await files.dropRecoveryTargets() { try await files.stop() }
        if let settings = try? await files.control().leastSettings { try await files.raiseSettings(to: settings) }
        try await files.start()
        return try await order.waitUntilFollowing(leader)
    }

    private func remake(
        after leader: ReplicationSource,
        replacing lone: LoneWrites
    ) async throws(PortError) -> Method {
        switch try await files.condition {
        case .missing: return try await copy(leader)
        case .halfDone:
            try await files.stop()
            return try await copy(leader)
        case .whole(let control):
            // pg_rewind takes equal timeline numbers for equal histories.
            let isRewindable = try files.hasPast(of: leader, on: control.timeline, control)
            guard isRewindable, control.timeline < leader.timeline || lone == .none else {
                order.print("this server's history is not the source's: copying everything instead")
                try await files.saveOwnFiles()
                return try await copy(leader, replacing: lone)
            }
            return control.timeline < leader.timeline ? try await takeBack(lone, from: leader) : .none
        }
    }

    private func takeBack(_ lone: LoneWrites, from leader: ReplicationSource) async throws(PortError) -> Method {
        try await files.saveOwnFiles()
        try await requireInactive()
        do throws(PortError) {
            try await recover()
            try await files.requireRewindable(to: leader.place)
            if lone.answer != nil, try await files.makesTablespaces(try await files.control()) {
                throw PortError(.rejected, "a copy of the old data would use the same tablespaces")
            }
        } catch {
            order.print("\(error.message): copying everything instead")
            return try await copy(leader, replacing: lone)
        }
        if lone.answer != nil { try await files.keepWhole(lone) }
        do throws(PortError) {
            try await files.rewind(to: leader.place) { () throws(PortError) in try requireSame(leader) }
            return .rewind
        } catch {
            order.print("\(error.message): copying everything instead")
            return try await copy(leader)
        }
    }

    /// Only a server that was shut down cleanly can be rewound. After a crash it starts once more, and takes no writes.
    private func recover() async throws(PortError) {
        guard try await !files.control().isClean else { return }
        order.print("the server had not shut down cleanly: starting it to recover")
        try await files.start()
        var pace = Pace()
        while try await !files.control().isStandby {
            guard try await files.isRunning() else { throw PortError(.rejected, "the server does not recover") }
            if pace.isDue { order.print("waiting for the server to recover") }
            await pace.pause()
        }
        try await files.stop()
    }

    private func copy(
        _ leader: ReplicationSource,
        replacing lone: LoneWrites = .none
    ) async throws(PortError) -> Method {
        try await files.requireRoom(toCopy: leader)
        try await files.copy(from: leader.place, tablespaces: leader.tablespaces, replacing: lone) {
            () async throws(PortError) in
            try requireSame(leader)
            try await requireInactive()
        }
        return .copy
    }

    // MARK: What only this server has

    private func loneWrites(beside leader: ReplicationSource) async throws(PortError) -> LoneWrites {
        guard case .whole(let control) = try await files.condition else { return .none }
        try require(control, toFollow: leader)
        let hasPast = try files.hasPast(of: leader, on: control.timeline, control)
        if hasPast, control.timeline < leader.timeline { return try await loneWrites(of: control, beside: leader) }
        let isSameHistory = hasPast && control.timeline == leader.timeline
        switch (try files.isStandby(control), isSameHistory) {
        case (false, false): return try await writesSincePromotion(control, beside: leader)
        case (false, true):
            try await requireOtherServer(than: leader)
            return .unknown("both take writes on timeline \(leader.timeline); \(LoneWrites.caution)")
        case (true, false): return .unknown(Self.otherPast)
        case (true, true):
            // A source sends only what is on its disk. If it has less, it was restored since.
            guard let end = await furthestPosition(control), end > leader.end,
                let source = try? ReplicationSource(at: leader.place, within: ServerOrder.patience), end > source.end
            else { return .none }
            return .unknown("the source lacks writes that this server has")
        }
    }

    /// A standby that reconnects streams its last segment again, so a restored source may have overwritten the end of its WAL files.
    private func furthestPosition(_ control: ControlData) async -> LogPosition? {
        let replayed: LogPosition? =
            if case .standby(let standby)? = try? order.look() { standby.replayed } else { nil }
        let written: LogPosition? = await files.logEnd(control)
        return [written, replayed, control.start, control.recoveredTo].compactMap { $0 }.max()
    }

    /// What was committed here since a promotion by hand, or by a move that was rolled back.
    private func writesSincePromotion(
        _ control: ControlData,
        beside leader: ReplicationSource
    ) async throws(PortError) -> LoneWrites {
        guard let theirs = try? leader.history(within: ServerOrder.patience),
            let fork = files.history(of: control.timeline)?
                .fork(from: theirs, on: leader.timeline, endingAt: leader.end),
            let commits = try await files.loneCommits(after: fork, control)
        else { return .unknown("\(Self.otherPast); \(LoneWrites.caution)") }
        return .promoted(commits, after: fork)
    }

    /// What was committed here since the other server left this one's timeline.
    private func loneWrites(
        of control: ControlData,
        beside leader: ReplicationSource
    ) async throws(PortError) -> LoneWrites {
        let fork = try await leader.fork(from: control.timeline)
        guard let commits = try await files.loneCommits(after: fork, control) else {
            return .unknown("this server's log after \(fork) is gone")
        }
        return .known(commits, after: fork)
    }

    private func tell(_ lone: LoneWrites) {
        guard let (commits, fork) = lone.counted else { return }
        order.print("::output fork=\(fork)")
        order.print("::output lone_commits=\(commits.count)")
        if let end = commits.position { order.print("::output lone_bytes=\(fork.gap(to: end))") }
    }

    private func tellDivergence(from leader: ReplicationSource) async {
        do throws(PortError) {
            guard case .whole = try await files.condition else {
                order.print("this server's data are missing, or only partly replaced")
                return
            }
            let lone = try await loneWrites(beside: leader)
            tell(lone)
            order.print(lone.summary)
        } catch {
            order.print(error.message)
        }
    }

    private static let otherPast = "this server, or the one that it followed, was promoted independently of the source"

    // MARK: Conditions

    /// A standby does not start with programs of another version, or with lower settings than its source that a person has to raise.
    private func requireStart(after leader: ReplicationSource) async throws(PortError) {
        if let own = await files.version, own != leader.version {
            let remedy = "correct programs, data, stop and start in databases.\(order.name).server"
            throw PortError(
                .rejected,
                "the source runs PostgreSQL \(leader.version), and \(files.definition.programs) has the programs of \(own): \(remedy)"
            )
        }
        guard let settings = try? leader.leastSettings(within: ServerOrder.patience) else { return }
        try await files.requireRaisable(settings)
    }

    /// A server that may write under the lease is not replaced, and nothing is replaced under an epoch that has ended
    /// (rules S1, S3). Where this server takes no writes, another one of its region does, under the same lease.
    private func requireInactive() async throws(PortError) {
        if try order.holdsLease(), try await files.mayWrite {
            let application = order.definition.application
            let message = "this host holds the write lease of \(application): other servers follow this one"
            throw PortError(.rejected, message)
        }
        try order.requireCurrentEpoch()
    }

    private func require(_ control: ControlData, toFollow leader: ReplicationSource) throws(PortError) {
        guard control.system == leader.system else {
            throw PortError(
                .rejected,
                "the source belongs to another cluster (\(leader.system), this server to \(control.system))"
            )
        }
    }

    /// A primary that does not answer may be the source under another name, unless it does not run.
    private func requireOtherServer(than leader: ReplicationSource) async throws(PortError) {
        guard try await files.isRunning() else { return }
        let starts = [order.place, leader.place.text].compactMap {
            try? ServerState.start(of: $0, within: ServerOrder.patience)
        }
        guard Set(starts).count < 2 else { return }
        let key = "databases.\(order.name).server.\(order.definition.sourceKey)"
        throw PortError(
            .rejected,
            "both take writes on timeline \(leader.timeline), and the source seems to be this very server: correct \(key)"
        )
    }

    /// The connection string may lead to another server than before. One that does not answer now is waited for later.
    private func requireSame(_ leader: ReplicationSource) throws(PortError) {
        guard let now = try? order.newestSource() else { return }
        guard now.system == leader.system, now.timeline >= leader.timeline else {
            throw PortError(
                .rejected,
                "the source was meanwhile replaced by an older server or by one of another cluster"
            )
        }
    }
}

extension ReplicationSource {
    /// Where the source left that timeline. A source that does not answer for a moment, as when its fence closes, is asked
    /// again.
    ///
    /// - Throws: ``PortError/Code/rejected`` where it was never on it.
    func fork(from timeline: Int) async throws(PortError) -> LogPosition {
        let start = SystemTime().instant
        var fork: LogPosition?
        while true {
            do throws(PostgresFailure) {
                fork = try history(within: ServerOrder.patience).end(of: timeline)
                break
            } catch {
                guard error.mayPass, SystemTime().instant - start < Self.longestSilence else {
                    throw PortError(.rejected, "the source: \(error.message)")
                }
            }
            await Pace().pause()
        }
        guard let fork else {
            let message = "the source was never on this server's timeline \(timeline): copy the source's data by hand"
            throw PortError(.rejected, message)
        }
        return fork
    }

    private static var longestSilence: Duration { .seconds(30) }
}
