import Driver
import Domain
import Ports
import PostgreSQL

/// Makes this host's server a standby of the one that was promoted in its place, and prints its results as hook output.
/// Diverged transactions are replaced only with an operator's confirmation, and are kept beside the data.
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

    private let operation: ServerOperation
    private let files: ServerFiles
    private var context: StepContext { operation.context }
    private let answer: String?

    /// - Parameters:
    ///   - operation: the server, and on whose behalf it rejoins.
    ///   - answer: the number of diverged transactions, as an operator has read it in a refusal; `nil` for a first attempt.
    /// - Throws: ``PortError/Code/rejected`` when the agent's file does not say where the other server is.
    package init(_ operation: ServerOperation, keeping answer: String? = nil) throws(PortError) {
        self.operation = operation
        self.answer = answer
        _ = try operation.others()
        files = operation.files()
    }

    /// - Returns: why an operator has to decide first; `nil` when it follows the other server.
    /// - Throws: why it is not a standby of the other server, and will not be.
    package func run() async throws(PortError) -> RejoinRefusal? {
        // A server that must not be replaced need not wait for the other one.
        try await requireInactive()
        var primary = try await operation.primary(isSettled: true)
        if await operation.isFollowing(primary) {
            operation.reportFollowing(primary)
            try await finishKept()
            return nil
        }
        try await files.requireMovable()
        var diverged = try await divergedTransactions(beside: primary)
        report(diverged)
        if let refusal = refusal(toReplace: diverged) { return refusal }
        try await requireStart(after: primary)
        let slots = (try? operation.probe())?.slots ?? []
        let handover: SynchronousHandover? = await SynchronousHandover(operation)
        primary = try await operation.admitted(to: primary)
        let lock = try await files.lock()
        let method: Method
        do throws(PortError) {
            try await requireInactive()
            try await files.removeRemains()
            try await files.requireDiskSpace(forDataOf: primary, replacing: diverged)
            if try await endWrites(diverged) {
                // More may have come until then.
                diverged = try await divergedTransactions(beside: primary)
                if let refusal = refusal(toReplace: diverged) {
                    report(diverged)
                    try await files.start()
                    await files.unlock(lock)
                    return refusal
                }
            }
            method = try await remakeAndFollow(primary, replacing: diverged)
        } catch {
            lock.release()
            throw error
        }
        await files.unlock(lock)
        context.output("method", method.rawValue)
        operation.reportFollowing(primary)
        reportMissing(slots, at: primary)
        try await handover?.complete(to: primary)
        try await finishKept()
        return nil
    }

    /// Exports the rows that only the old data has, once the standby is running: nothing has to wait for that.
    private func finishKept() async throws(PortError) {
        // A failback runbook does not wait for a rejoin that an operator has started.
        guard operation.isManual || answer != nil, try !files.unfinished().isEmpty else { return }
        let lock = try await files.lock()
        defer { lock.release() }
        try await files.exportKeptRows()
    }

    private func refusal(toReplace diverged: DivergedTransactions) -> RejoinRefusal? {
        guard let needed = diverged.answer, needed != answer else { return nil }
        let status = answer.map { " (not \($0))" } ?? ""
        return RejoinRefusal(reason: diverged.summary + status, answer: needed)
    }

    /// Stops a server that is to be replaced. If it is started from now on, it accepts no writes.
    ///
    /// - Returns: whether it may have got more until now.
    private func endWrites(_ diverged: DivergedTransactions) async throws(PortError) -> Bool {
        guard diverged != .none else { return false }
        let (wasRunning, mayWrite) = (try await files.isRunning(), try await files.mayWrite)
        try await context.mutate { () async throws(PortError) in
            if mayWrite { try await files.fence(because: operation.reason) }
            try await files.stop()
        }
        return wasRunning || mayWrite
    }

    /// A new primary has no logical slots but those that PostgreSQL 17 has copied, and their readers find nothing there.
    private func reportMissing(_ slots: [ReplicationState.Slot], at primary: ReplicationSource) {
        let present = (try? ReplicationState(of: primary.place.text, within: ServerOperation.timeLimit))?.slots.map(
            \.name
        )
        let missing = slots.filter { $0.isLogical && present?.contains($0.name) == false }.map(\.name)
        guard !missing.isEmpty else { return }
        let status = "the new primary has no logical slot \(missing.joined(separator: ", "))"
        context.summarize("\(status): create it there, and start its reader from a new copy")
    }

    private func remakeAndFollow(
        _ primary: ReplicationSource,
        replacing diverged: DivergedTransactions
    ) async throws(PortError) -> Method {
        var method = try await remake(after: primary, replacing: diverged)
        while try await !follows(primary) {
            guard method != .copy else {
                let message =
                    "the source removes its WAL before the copy is complete: raise its wal_keep_size, or use a replication slot"
                throw PortError(.rejected, message)
            }
            context.print("the source no longer has the WAL that this server needs: copying everything instead")
            try await files.saveOwnFiles()
            method = try await copy(primary)
        }
        return method
    }

    /// Whether it is done; `nil` if that is unknown. It prints what only this server has.
    package func isDone() async -> Bool? {
        await operation.inspectFollowing { if operation.isManual { await reportDivergence(from: $0) } }
    }

    // MARK: Steps

    private func follows(_ primary: ReplicationSource) async throws(PortError) -> Bool {
        // A running server that was fenced ignores new settings about its source.
        if try files.isFenced { try await files.stop() }
        guard try await files.hasFirstWAL(with: primary) else { return false }
        try await files.restoreSettingsOfHost()
        try await removeSlots(leftBy: primary)
        try await files.follow(primary.place)
        if try await files.dropRecoveryTargets() { try await files.stop() }
        // It replays its own WAL first, and then the source's.
        let own: [String: Int] = (try? await files.control().minSettings) ?? [:]
        let least: [String: Int] = own.merging((try? primary.minSettings()) ?? [:]) { max($0, $1) }
        if try await !files.raiseSettings(to: least).isEmpty { try await files.stop() }
        try await files.start()
        return try await operation.waitUntilFollowing(primary)
    }

    /// Removes the slot that the primary used as a standby, and the failover slots that it has taken over. They would
    /// retain WAL, and keep this server from synchronising slots of the same names.
    private func removeSlots(leftBy primary: ReplicationSource) async throws(PortError) {
        guard try await !files.isRunning() else { return }
        let (place, limit): (String, Duration) = (primary.place.text, ServerOperation.timeLimit)
        let own: String? = try? ServerState.answer(to: "current_setting('primary_slot_name')", by: place, within: limit)
        let copied: [String] =
            (try? ReplicationState(of: place, within: limit))?.slots.filter(\.isCopied).map(\.name) ?? []
        // PostgreSQL allows no other characters in a slot's name.
        for name in copied + [own ?? ""]
        where !name.isEmpty && name.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" }) {
            try await files.programs.run(["rm", "-rf", "\(files.data)/pg_replslot/\(name)"])
        }
    }

    private func remake(
        after primary: ReplicationSource,
        replacing diverged: DivergedTransactions
    ) async throws(PortError) -> Method {
        switch try await files.condition {
        case .missing: return try await copy(primary)
        case .halfDone:
            try await files.stop()
            return try await copy(primary)
        case .whole(let control):
            // pg_rewind takes equal timeline numbers for equal histories.
            let isRewindable = try files.hasPast(of: primary, on: control.timeline, control)
            guard isRewindable, control.timeline < primary.timeline || diverged == .none else {
                context.print("this server's history is not the source's: copying everything instead")
                try await files.saveOwnFiles()
                return try await copy(primary, replacing: diverged)
            }
            return control.timeline < primary.timeline ? try await takeBack(diverged, from: primary) : .none
        }
    }

    private func takeBack(_ diverged: DivergedTransactions, from primary: ReplicationSource) async throws(PortError)
        -> Method
    {
        try await files.saveOwnFiles()
        try await requireInactive()
        do throws(PortError) {
            try await recover()
            try await files.requireRewindable(to: primary.place)
            if diverged.answer != nil, try await files.makesTablespaces(try await files.control()) {
                throw PortError(.rejected, "a copy of the old data would use the same tablespaces")
            }
        } catch {
            if let interruption = context.interruption { throw interruption }
            context.print("\(error.message): copying everything instead")
            return try await copy(primary, replacing: diverged)
        }
        if diverged.answer != nil { try await files.keepWhole(diverged) }
        do throws(PortError) {
            // Once begun, only its end leaves data from which a server can start.
            try await context.mutate { () async throws(PortError) in
                try await files.rewind(to: primary.place) { () throws(PortError) in try requireSame(primary) }
            }
            return .rewind
        } catch {
            if let interruption = context.interruption { throw interruption }
            context.print("\(error.message): copying everything instead")
            return try await copy(primary)
        }
    }

    /// Only a server that was shut down cleanly can be rewound. After a crash it starts once more, and accepts no writes.
    private func recover() async throws(PortError) {
        guard try await !files.control().isClean else { return }
        context.print("the server had not shut down cleanly: starting it to recover")
        try await files.start()
        try await context.wait(.server) { () async throws(PortError) -> String? in
            if try await files.control().isStandby { return nil }
            guard try await files.isRunning() else { throw PortError(.rejected, "the server does not recover") }
            return "waiting for the server to recover"
        }
        try await files.stop()
    }

    private func copy(
        _ primary: ReplicationSource,
        replacing diverged: DivergedTransactions = .none
    ) async throws(PortError) -> Method {
        try await files.requireDiskSpace(toCopy: primary)
        try await files.copy(from: primary.place, tablespaces: primary.tablespaces, replacing: diverged) {
            () async throws(PortError) in
            try requireSame(primary)
            try await requireInactive()
        }
        return .copy
    }

    // MARK: What only this server has

    private func divergedTransactions(beside primary: ReplicationSource) async throws(PortError) -> DivergedTransactions
    {
        guard case .whole(let control) = try await files.condition else { return .none }
        guard control.system == primary.system else {
            let systems: String = "\(primary.system), this server to \(control.system)"
            throw PortError(.rejected, "the source belongs to another cluster (\(systems))")
        }
        let hasPast = try files.hasPast(of: primary, on: control.timeline, control)
        if hasPast, control.timeline < primary.timeline {
            // What was committed here since the other server left this one's timeline.
            let fork: LogPosition = try await operation.fork(of: primary, from: control.timeline)
            let commits: DivergedCommits? = try await files.divergedCommits(after: fork, control)
            return commits.map { .known($0, after: fork) } ?? .unknown("this server's WAL after \(fork) is gone")
        }
        let isSameHistory = hasPast && control.timeline == primary.timeline
        switch (try files.isStandby(control), isSameHistory) {
        case (false, false): return try await writesSincePromotion(control, beside: primary)
        case (false, true):
            try await requireOtherServer(than: primary)
            return .unknown("both take writes on timeline \(primary.timeline); \(DivergedTransactions.precaution)")
        case (true, false): return .unknown(Self.otherPast)
        case (true, true):
            let lost = DivergedTransactions.unknown("the source lacks writes that this server has")
            if await operation.isOvertaken(by: primary) { return lost }
            // A source sends only what is on its disk. If it has less, it was restored since.
            guard let end = await furthestPosition(control), end > primary.end,
                let source = try? ReplicationSource(at: primary.place, within: ServerOperation.timeLimit),
                end > source.end
            else { return .none }
            return lost
        }
    }

    /// A standby that reconnects streams its last segment again, so a restored source may have overwritten the end of its WAL files.
    private func furthestPosition(_ control: ControlData) async -> LogPosition? {
        let replayed: LogPosition? =
            if case .standby(let standby)? = try? operation.probe() { standby.replayed } else { nil }
        let written: LogPosition? = await files.walEnd(control)
        return [written, replayed, control.start, control.recoveredTo].compactMap { $0 }.max()
    }

    /// What was committed here since a promotion by hand, or by a move that was rolled back.
    private func writesSincePromotion(
        _ control: ControlData,
        beside primary: ReplicationSource
    ) async throws(PortError) -> DivergedTransactions {
        guard let theirs = try? primary.history(),
            let fork = files.history(of: control.timeline)?
                .fork(from: theirs, on: primary.timeline, endingAt: primary.end),
            let commits = try await files.divergedCommits(after: fork, control)
        else { return .unknown("\(Self.otherPast); \(DivergedTransactions.precaution)") }
        return .promoted(commits, after: fork)
    }

    private func report(_ diverged: DivergedTransactions) {
        guard let (commits, fork) = diverged.counted else { return }
        context.output("fork", fork)
        context.output("lone_commits", commits.count)
        if let end = commits.position { context.output("lone_bytes", fork.gap(to: end)) }
    }

    private func reportDivergence(from primary: ReplicationSource) async {
        do throws(PortError) {
            guard case .whole = try await files.condition else {
                context.print("this server's data are missing, or only partly replaced")
                return
            }
            let diverged = try await divergedTransactions(beside: primary)
            report(diverged)
            context.print(diverged.summary)
        } catch {
            context.print(error.message)
        }
    }

    private static let otherPast = "this server, or the one that it followed, was promoted independently of the source"

    // MARK: Conditions

    /// A standby does not start with programs of another version, or with lower settings than its source that an
    /// operator has to raise.
    private func requireStart(after primary: ReplicationSource) async throws(PortError) {
        if let own = await files.programs.version(in: files.definition.programs.path), own != primary.version {
            let remedy = "correct programs, data, stop and start in databases.\(operation.name).server"
            throw PortError(
                .rejected,
                "the source runs PostgreSQL \(primary.version), and \(files.definition.programs) has the programs of \(own): \(remedy)"
            )
        }
        guard let settings = try? primary.minSettings() else { return }
        try await files.requireRaisable(settings)
    }

    /// A server that may write under the lease is not replaced (rule S1). Where this server accepts no writes, another
    /// one of its region does, under the same lease.
    private func requireInactive() async throws(PortError) {
        if try operation.holdsLease(), try await files.mayWrite {
            let application = operation.definition.application
            let message = "this host holds the write lease of \(application): other servers follow this one"
            throw PortError(.rejected, message)
        }
    }

    /// A primary that does not answer may be the source under another name, unless it does not run.
    private func requireOtherServer(than primary: ReplicationSource) async throws(PortError) {
        guard try await files.isRunning() else { return }
        let starts = [operation.place, primary.place.text].compactMap {
            try? ServerState.start(of: $0, within: ServerOperation.timeLimit)
        }
        guard Set(starts).count < 2 else { return }
        let key = "databases.\(operation.name).server.\(operation.definition.sourceKey)"
        throw PortError(
            .rejected,
            "both take writes on timeline \(primary.timeline), and the source seems to be this very server: correct \(key)"
        )
    }

    /// The connection string may lead to another server than before. One that does not answer now is waited for later.
    private func requireSame(_ primary: ReplicationSource) throws(PortError) {
        guard let now = try? operation.newestSource() else { return }
        guard now.system == primary.system, now.timeline >= primary.timeline else {
            throw PortError(
                .rejected,
                "the source was meanwhile replaced by an older server or by one of another cluster"
            )
        }
    }
}
