import Domain
import FoundationEssentials
import Ports

extension EtcdCoordinationStore {
    /// Watches etcd, keeps the session alive, copies the journal and, as leader, keeps etcd small, until it is cancelled.
    /// Without it the store sees only what it writes itself. It begins when the store was opened.
    ///
    /// - Throws: ``PortError`` `.damaged` when the state in etcd cannot be trusted.
    package func run() async throws {
        while !isOpen { try await time.sleep(until: time.now.instant + Self.pause) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.follow() }
            group.addTask { try await self.keepSession() }
            group.addTask { try await self.copyJournal() }
            group.addTask { try await self.trimAndCompact() }
            group.addTask { try await self.preferNearestMember() }
            group.addTask { try await self.renewCertificate() }
            _ = try await group.next()
            group.cancelAll()
        }
    }

    /// The pause between two watches, so that an unreachable member is not retried in a tight loop.
    private static var pause: Duration { .milliseconds(200) }
    private static var fileCheckInterval: Duration { .seconds(5) }
    private static var preferredMemberInterval: Duration { .seconds(10) }
    /// If a watch has not delivered a write for so long after its response or its effect was seen, it is dead.
    private static var maxLag: Duration { .seconds(2) }

    /// Switches to renewed certificate files before etcd rejects the old ones.
    private func renewCertificate() async throws {
        var lastLogged: PortError?
        while true {
            try await time.sleep(until: time.now.instant + Self.fileCheckInterval)
            guard client.hasNewerFiles else { continue }
            do throws(PortError) {
                try client.reloadFiles()
                lastLogged = nil
                logger.notice("certificate files for etcd reloaded")
            } catch {
                // Files that are still being written will be complete at the next check.
                if lastLogged != error {
                    logger.warning("old certificate for etcd still in use", metadata: ["reason": "\(error)"])
                }
                lastLogged = error
            }
        }
    }

    private func preferNearestMember() async throws {
        let all = keys.all
        let question = RangeRequest(key: all.key, rangeEnd: all.end, limit: WireNumber(1), keysOnly: true)
        while true {
            try await time.sleep(until: time.now.instant + Self.preferredMemberInterval)
            await client.returnToFirst(question)
        }
    }

    private func follow() async throws {
        while true {
            do throws(PortError) {
                try await watchOnce()
            } catch {
                guard error.code != .damaged, !Task.isCancelled else { throw error }
                logger.warning("watching etcd again", metadata: ["reason": "\(error)"])
                let isLost = warm.withLock { $0.damage != nil }
                try await time.sleep(until: time.now.instant + (isLost ? Self.preferredMemberInterval : Self.pause))
            }
        }
    }

    /// Watches one member from the last known revision, until the stream ends or lags behind what is known from other
    /// responses.
    private func watchOnce() async throws(PortError) {
        let start = try known().complete + 1
        warm.withLock { $0.watched = start - 1 }
        let result = await withTaskGroup(of: Result<Void, PortError>.self) { group in
            group.addTask { await Self.result { () async throws(PortError) in try await self.watch(from: start) } }
            group.addTask { await Self.result { () async throws(PortError) in try await self.detectLag() } }
            let first = await group.next() ?? .success(())
            group.cancelAll()
            return first
        }
        try result.get()
    }

    private static func result(_ body: () async throws(PortError) -> Void) async -> Result<Void, PortError> {
        do throws(PortError) {
            try await body()
            return .success(())
        } catch {
            return .failure(error)
        }
    }

    private func watch(from start: Int64) async throws(PortError) {
        let range = keys.all
        let create = WatchRequest.Create(key: range.key, rangeEnd: range.end, startRevision: WireNumber(start))
        var pieces: [WatchResponse.Event] = []
        try await client.watch(create) { response throws(PortError) in
            guard response.canceled != true else { return try await self.readAnew(after: response) }
            pieces += response.events ?? []
            // A revision is applied atomically, but the fragments of a response may split it.
            guard response.fragment != true else {
                guard pieces.count <= Self.maxPieces else {
                    _ = try await self.readState()
                    throw PortError(.unavailable, "etcd reports too many changes at once: the state is read again")
                }
                return
            }
            try self.take(pieces)
            pieces = []
        }
    }

    /// Events of one response: etcd puts at most a thousand revisions into one, of which few have more than a hundred.
    private static var maxPieces: Int { 200_000 }

    /// The revision at which the watch began was compacted: the state is read instead, and the next watch begins after
    /// it.
    private func readAnew(after response: WatchResponse) async throws(PortError) {
        if (response.compactRevision?.value ?? 0) > 0 {
            _ = try await readState()
            throw PortError(.unavailable, "etcd has compacted the revision at which the watch should begin")
        }
        throw PortError(.unavailable, "etcd has ended the watch: \(response.cancelReason ?? "no reason")")
    }

    private func take(_ events: [WatchResponse.Event]) throws(PortError) {
        // A member without a quorum still confirms a new watch.
        guard let newest = events.compactMap({ $0.kv?.modRevision?.value }).max() else { return }
        try update { image throws(PortError) in
            for event in events {
                guard let pair = event.kv, case .part(let part) = keys.place(of: pair.key) else { continue }
                let value = event.type == "DELETE" ? nil : pair.value ?? Data()
                try image.take(part, value, at: pair.modRevision?.value ?? 0)
            }
            image.complete(to: newest)
        }
        warm.withLock { $0.watched = max($0.watched, newest) }
    }

    /// A partitioned member or connection leaves a watch open but silent. Revisions seen in other responses reveal the
    /// lag.
    private func detectLag() async throws(PortError) {
        while true {
            let newest = warm.withLock { $0.image.newest }
            do { try await time.sleep(until: time.now.instant + client.extended(Self.maxLag)) } catch {
                throw PortError(.unavailable, "the store is stopping")
            }
            guard warm.withLock({ $0.watched }) >= newest else {
                throw PortError(.unavailable, "the watch is behind the state of etcd: trying another member")
            }
        }
    }
}

// Following the journal, and keeping etcd small: records that every controller has copied are removed from it, and the
// history of keys is compacted.
extension EtcdCoordinationStore {
    /// Copies what is new, until it is cancelled.
    ///
    /// - Throws: ``PortError`` `.damaged` when the journal cannot be trusted.
    private func copyJournal() async throws {
        for await snapshot in snapshots() {
            while try await !hasCopied(snapshot.position) {
                try await time.sleep(until: time.now.instant + .seconds(1))
            }
        }
    }

    private func hasCopied(_ position: JournalPosition) async throws(PortError) -> Bool {
        do throws(PortError) {
            var copied = try await journal.copy.end().position
            if copied < position { copied = try await journal.catchUp().position }
            try await publishCopyPosition(copied)
            return true
        } catch {
            guard error.code != .damaged else { throw error }
            logger.warning("the journal was not copied", metadata: ["reason": "\(error)"])
            return false
        }
    }

    /// Publishes how far the copy goes: once at start, then infrequently.
    private func publishCopyPosition(_ position: JournalPosition) async throws(PortError) {
        let published = try known().copies[controller]
        guard position.rawValue >= (published?.rawValue ?? 0) + bounds.recordsAtOnce || published == nil else { return }
        let part = Part.copy(controller)
        let value = try StateImage.encode(StoredCopy(position: position))
        let put = TransactionAct(put: PutRequest(key: keys.key(part), value: value))
        let (response, _) = try await client.transact(TransactionRequest(success: [put]), .write)
        guard let revision = response.header?.revision?.value else { return }
        try update { image throws(PortError) in try image.take(part, value, at: revision) }
    }

    /// Trims and compacts etcd while this controller leads, until it is cancelled.
    private func trimAndCompact() async throws {
        var trimmed: UInt64 = 0
        var compacted: Int64 = 0
        try await time.sleep(until: time.now.instant + bounds.firstTidyAfter)
        while true {
            try await time.sleep(until: time.now.instant + bounds.compactionInterval)
            do throws(PortError) {
                let image = try known()
                guard isLed(by: image.state) else { continue }
                trimmed = try await trim(image, from: trimmed)
                compacted = try await compact(image, from: compacted)
            } catch {
                guard error.code != .damaged else { throw error }
                logger.warning("old records were not removed from etcd", metadata: ["reason": "\(error)"])
            }
        }
    }

    func isLed(by state: CoordinationState) -> Bool {
        guard let process = warm.withLock({ $0.process }) else { return false }
        return state.snapshot.leader == process.controller && state.leadingProcess == process.process
    }

    /// Deletes the records that every controller of the set has copied.
    ///
    /// - Returns: the last record deleted.
    private func trim(_ image: StateImage, from trimmed: UInt64) async throws(PortError) -> UInt64 {
        let members = image.state.snapshot.controllerSet.everyone
        let held = members.map { image.copies[$0]?.rawValue ?? 0 }.min() ?? 0
        let end = image.journalEnd.position.rawValue
        let last = min(held, end > bounds.recordsKept ? end - bounds.recordsKept : 0)
        guard last >= trimmed + bounds.recordsAtOnce else { return trimmed }
        let range = keys.records(0..<last + 1)
        let leads = CompareRequest(
            key: keys.key(.leadership),
            target: .modified,
            result: .equal,
            modRevision: WireNumber(image.revision(of: .leadership))
        )
        let delete = TransactionAct(delete: DeleteRangeRequest(key: range.key, rangeEnd: range.end))
        _ = try await client.transact(TransactionRequest(compare: [leads], success: [delete]), .write)
        logger.info("records that every controller has were removed from etcd", metadata: ["position": "\(last)"])
        return last
    }

    /// - Returns: the revision that was compacted to.
    private func compact(_ image: StateImage, from compacted: Int64) async throws(PortError) -> Int64 {
        let target = image.complete - bounds.revisionsKept
        guard target >= compacted + bounds.revisionsKept else { return compacted }
        do throws(PortError) {
            try await client.compact(to: target)
        } catch {
            switch error.code {
            // etcd's operators may have compacted it already.
            case .conditionFailed: break
            case .rejected:
                try await noteRefusal(at: image.complete)
                return compacted
            case .unavailable, .outcomeUnknown, .damaged: throw error
            }
        }
        warm.withLock { $0.upkeep = StoreUpkeep(failure: nil) }
        return target
    }

    /// Since 3.4.42, 3.5.28 and 3.6.9 etcd with users lets only root compact. That is no problem as long as etcd does it itself.
    private func noteRefusal(at revision: Int64) async throws(PortError) {
        let isLogged = warm.withLock { warm in
            defer { warm.isRefusalLogged = true }
            return warm.isRefusalLogged
        }
        if !isLogged { logger.warning("etcd does not let Holdfast compact it: \(Self.ownCompaction)") }
        let isKept = try await holds(revision - bounds.maxRevisions)
        let failure = "etcd keeps all old values and refuses to compact them for Holdfast: \(Self.ownCompaction)"
        warm.withLock { $0.upkeep = StoreUpkeep(failure: isKept ? failure : nil) }
    }

    private static var ownCompaction: String { "start each of its members with --auto-compaction-retention=1h" }

    /// Whether etcd still has the history of a revision.
    private func holds(_ revision: Int64) async throws(PortError) -> Bool {
        guard revision > 0 else { return false }
        do throws(PortError) {
            let key = keys.key(.leadership)
            _ = try await client.range(RangeRequest(key: key, revision: WireNumber(revision), keysOnly: true))
            return true
        } catch {
            guard error.code == .conditionFailed else { throw error }
            return false
        }
    }
}

/// The last heartbeat of a leader, and when it was first seen on this machine's clock.
struct LeaderSign: Sendable {
    /// The revisions of what only a leader writes.
    private var revisions: [Int64]
    private(set) var seen: Instant

    init(_ image: StateImage, at now: Instant) {
        revisions = Self.revisions(in: image)
        seen = now
    }

    /// A change is a heartbeat.
    mutating func observe(at image: StateImage, _ now: Instant) {
        let present = Self.revisions(in: image)
        guard present != revisions else { return }
        revisions = present
        seen = now
    }

    private static func revisions(in image: StateImage) -> [Int64] {
        [Part.leadership, .beat, .journalEnd].map { image.revision(of: $0) }
    }
}
