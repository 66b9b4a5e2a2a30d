import Domain
import FoundationEssentials
import JournalFormat
import Logging
import Ports
import Synchronization

/// The coordination store of three or five controllers: a cluster of etcd.
///
/// The rules are those of ``CoordinationState``. A write decides on the known state, which a watch keeps fresh, and is one
/// transaction that succeeds only if everything it may depend on is unchanged (``WriteScope``). A refusal based on the known state
/// is checked with a linearisable read before it is returned.
///
/// Leadership is a record with a term, and a heartbeat that its leader renews. A controller that has seen no heartbeat
/// for `leaderSilence` on its own clock takes over by compare-and-set of the next term; that is safe, since every write
/// carries its term, and faster than a lease of etcd, which lasts two seconds at least and is expired by a member that
/// may itself be gone.
package final class EtcdCoordinationStore: CoordinationStore {
    struct Warm {
        var image: StateImage
        var sign: LeaderSign
        /// When etcd last responded or delivered a watch event.
        var heardAt: Instant
        var session = EtcdSession()
        /// Why all further writes are refused.
        var damage: PortError?
        /// The last revision that the watch has delivered.
        var watched: Int64 = 0
        /// The process that this store has registered.
        var process: ControllerProcess?
        /// Whether the cluster was found, or made: until then nothing is known.
        var isOpen = false
        /// When the controller last campaigned; `nil` once it has resigned.
        var campaignedAt: Instant?
        var upkeep: StoreUpkeep?
        var probe: StoreProbe?
        /// It is logged already that etcd refuses to be compacted.
        var isRefusalLogged = false
    }

    let client: EtcdClient
    let keys: KeySpace
    let time: any TimeSource
    let logger: Logger
    let leaderSilence: Duration
    let bounds: EtcdBounds
    let feed: SnapshotFeed
    let warm: Mutex<Warm>
    let votes = VoteQueue()
    let controller: ControllerID
    private let instance: String?
    let journal: FollowedJournal
    private let initialControllers: [ControllerID]

    /// How long a leader may be silent before another takes over: three of its heartbeats.
    package static let defaultLeaderSilence = Duration.milliseconds(1500)

    /// With a longer leader timeout, etcd is polled meanwhile: only that distinguishes an etcd outage from a silent
    /// leader.
    private static let maxPollInterval = Duration.seconds(2)

    /// A lost race costs one round trip, and each means that another write succeeded: so many in a row are no accident.
    private static let maxTries = 32

    /// A store that is not open yet: the first registration opens it.
    ///
    /// - Parameters:
    ///   - settings: how etcd is reached.
    ///   - cluster: the name below which everything is kept.
    ///   - controller: this controller.
    ///   - instance: its ``Publication/instance``, by which a clone is refused.
    ///   - copy: its own copy of the journal, which it follows.
    ///   - initialControllers: the controllers of a new cluster; ignored if the cluster exists.
    ///   - leaderSilence: the silence of a leader after which another takes over.
    ///   - bounds: how much is kept in etcd.
    ///   - time: measures that silence.
    ///   - logger: logs the ends of watches.
    /// - Throws: ``PortError`` `.rejected` for certificate files that cannot be used.
    package init(
        _ settings: EtcdSettings,
        cluster: String,
        controller: ControllerID,
        instance: String? = nil,
        copy: any JournalCopy,
        initialControllers: [ControllerID],
        leaderSilence: Duration = defaultLeaderSilence,
        bounds: EtcdBounds = EtcdBounds(),
        time: any TimeSource,
        logger: Logger
    ) throws(PortError) {
        client = try EtcdClient(settings)
        keys = KeySpace(cluster: cluster)
        journal = FollowedJournal(remote: EtcdJournal(client: client, keys: keys), copy: copy)
        self.controller = controller
        self.instance = instance
        self.initialControllers = initialControllers
        self.time = time
        self.logger = logger
        self.leaderSilence = leaderSilence
        self.bounds = bounds
        let (nothing, now) = (StateImage(), time.now.instant)
        feed = SnapshotFeed(nothing.state.snapshot)
        warm = Mutex(Warm(image: nothing, sign: LeaderSign(nothing, at: now), heardAt: now))
    }

    /// Finds the cluster, or creates it.
    ///
    /// - Throws: ``PortError`` `.unavailable` without a quorum of etcd, `.rejected` for wrong settings, `.damaged`
    ///   if the copy of the journal belongs to another cluster.
    package func open() async throws(PortError) {
        guard !isOpen else { return }
        let image = try await ClusterStart(client: client, keys: keys).image(of: initialControllers)
        try await journal.requireContinuation(to: image.journalEnd)
        let sign = LeaderSign(image, at: time.now.instant)
        warm.withLock { warm in
            warm.image = image
            warm.sign = sign
            warm.isOpen = true
            feed.broadcast(image.state.snapshot)
        }
    }

    var isOpen: Bool { warm.withLock { $0.isOpen } }

    /// Reads the certificate files again at once; ``run()`` does so soon after they have changed.
    ///
    /// - Throws: ``PortError`` `.rejected` for files that cannot be used; the old certificate then stays in use.
    package func reloadFiles() throws(PortError) { try client.reloadFiles() }

    /// Ends the session and the connections. No requests may be made afterwards.
    package func close() async {
        feed.end()
        await endSession()
        client.close()
    }

    package func snapshots() -> AsyncStream<CoordinationSnapshot> { feed.snapshots() }

    package var upkeep: StoreUpkeep? { warm.withLock { $0.upkeep } }

    package func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord] {
        try await journal.records(after: position, limit: limit)
    }
}

// MARK: - Writes

extension EtcdCoordinationStore {
    /// A committed write.
    package struct Performed<Answer: Sendable>: Sendable {
        package var answer: Answer
        /// The revision of etcd at which it was done; that of the write before, for one that changed nothing.
        package var revision: Int64
        /// Whether it changed anything.
        package var isChange: Bool
        /// The state at that revision, if it was asked for.
        package var state: CoordinationState?
        /// Whether an earlier attempt got no response, and may have been committed too.
        var followsLostResponse: Bool = false
    }

    /// Performs a write, and returns etcd's revision with it.
    ///
    /// - Parameters:
    ///   - write: the write.
    ///   - readsBack: whether the state after the write is read in the same transaction.
    /// - Returns: its response.
    /// - Throws: the ``PortError``s of ``CoordinationStore``.
    package func perform<Answer>(
        _ write: StateWrite<Answer>,
        readsBack: Bool = false
    ) async throws(PortError) -> Performed<Answer> {
        var isFresh = write.scope.readsEveryApplication
        var image = isFresh ? try await readState() : try known()
        var isInDoubt = false
        for _ in 0..<Self.maxTries {
            switch try await attempt(write, on: image, readsBack: readsBack) {
            case .done(var performed):
                performed.followsLostResponse = isInDoubt
                return performed
            case .lost(let fresh, let mayBeDone):
                image = fresh
                isInDoubt = isInDoubt || mayBeDone
            case .refused(let refusal):
                guard !isFresh else { throw refusal.error(afterLostResponse: isInDoubt) }
                image = try await readState()
            }
            isFresh = true
        }
        let message = "other writes to etcd came first \(Self.maxTries) times"
        throw isInDoubt
            ? PortError(.outcomeUnknown, "\(message), and one answer was lost")
            : PortError(.unavailable, "\(message), and nothing was written")
    }

    /// The result of one attempt.
    enum Attempt<Answer: Sendable> {
        case done(Performed<Answer>)
        /// A condition failed. Carries the state at that time, and whether an earlier attempt of the same write may be
        /// the cause.
        case lost(StateImage, mayBeDone: Bool)
        /// The rules reject it, based on the cached state.
        case refused(StoreRefusal)
    }

    /// Decides on an image and commits, provided that nothing the decision depends on has changed.
    func attempt<Answer>(
        _ write: StateWrite<Answer>,
        on image: StateImage,
        readsBack: Bool = false
    ) async throws(PortError) -> Attempt<Answer> {
        var state = image.state
        let decision: StateWrite<Answer>.Decision
        do throws(StoreRefusal) { decision = try write.decide(&state) } catch { return .refused(error) }
        let transaction = try StateTransaction(
            write,
            decision,
            on: image,
            state: state,
            lease: write.isOfSession ? try await session() : nil,
            keys: keys
        )
        var request = transaction.request
        if readsBack { request.success += StateTransaction.reads(keys) }
        let (response, isInDoubt) = try await client.transact(request, .write)
        let revision = try revision(of: response, since: image)
        guard response.succeeded == true else {
            let fresh = try take(stateIn: response, at: revision, since: image)
            if response.hasFallbackSucceeded {
                return .done(Performed(answer: decision.answer, revision: revision, isChange: true, state: fresh.state))
            }
            guard isInDoubt, let last = transaction.entries.last else { return .lost(fresh, mayBeDone: isInDoubt) }
            guard try await isInJournal(last, of: fresh) else { return .lost(fresh, mayBeDone: false) }
            let revision = fresh.revision(of: .journalEnd)
            return .done(Performed(answer: decision.answer, revision: revision, isChange: true))
        }
        try update { image throws(PortError) in
            for (part, value) in transaction.changes { try image.take(part, value, at: revision) }
        }
        let after = readsBack ? try take(stateIn: response, at: revision, since: image).state : nil
        let isChange = !transaction.changes.isEmpty
        return .done(Performed(answer: decision.answer, revision: revision, isChange: isChange, state: after))
    }

    /// Whether a record whose write got no response was committed. If not, it never will be: its conditions no longer
    /// hold.
    private func isInJournal(_ entry: StoredEntry, of image: StateImage) async throws(PortError) -> Bool {
        guard image.journalEnd.position >= entry.position else { return false }
        if image.journalEnd.position == entry.position { return image.journalEnd.hash == entry.hash }
        do throws(PortError) {
            return try await journal.remote.entry(at: entry.position)?.hash == entry.hash
        } catch {
            throw PortError(
                .outcomeUnknown,
                "etcd did not answer, and record \(entry.position) cannot be read: \(error)"
            )
        }
    }

    /// Reads the current state, bypassing the cache.
    func readState() async throws(PortError) -> StateImage {
        let known = try known()
        let (response, _) = try await client.transact(TransactionRequest(success: StateTransaction.reads(keys)), .read)
        return try take(stateIn: response, at: try revision(of: response, since: known), since: known)
    }

    private func revision(of response: TransactionResponse, since known: StateImage) throws(PortError) -> Int64 {
        let journalEnd = response.stateValues(keys).first { $0.0 == .journalEnd }?.2
        try requireNoRollback(from: known, to: response.header, journalEnd: journalEnd)
        return response.header?.revision?.value ?? 0
    }

    /// Linearisable responses of one cluster never go back, unless its data did (safety contract, 3.1 rule 8). From
    /// then on this store is unavailable permanently, but not damaged: the controller runs on, so that leases are
    /// renewed and operators are paged.
    ///
    /// - Parameters:
    ///   - known: what was known before the request was sent.
    ///   - header: that of the response.
    ///   - journalEnd: the revision of the journal's end, if the response has it. A restore may raise etcd's own
    ///     revision, but not that.
    /// - Throws: ``PortError`` `.unavailable`.
    func requireNoRollback(from known: StateImage, to header: ResponseHeader?, journalEnd: Int64?) throws(PortError) {
        let hasLostRecords = journalEnd.map { $0 < known.revision(of: .journalEnd) } ?? false
        guard hasLostRecords || header?.revision?.value ?? 0 < known.complete else { return }
        let setBack = PortError(
            .unavailable,
            "etcd is older than what the controllers know, as after a restore of its own snapshot: \(EtcdClient.rollbackRemedy)"
        )
        try update { _ throws(PortError) in throw setBack }
    }

    /// Applies the state in a response, and returns only that state: the rest of the cache may be from other revisions.
    /// Parts that are unchanged since `known`, an image from before the request, are not decoded again.
    private func take(
        stateIn response: TransactionResponse,
        at revision: Int64,
        since known: StateImage
    ) throws(PortError) -> StateImage {
        let values = response.stateValues(keys)
        try update { image throws(PortError) in try image.take(values, completeAt: revision) }
        let isSuccessor: Bool = values.allSatisfy { part, _, changed in changed >= known.revisions[part, default: 0] }
        var fresh: StateImage = isSuccessor ? known : StateImage()
        try fresh.take(values, completeAt: revision)
        return fresh
    }
}

// MARK: - Cached state

extension EtcdCoordinationStore {
    /// - Throws: any corruption that was ever detected.
    func known() throws(PortError) -> StateImage {
        let (image, damage) = warm.withLock { ($0.image, $0.damage) }
        if let damage { throw damage }
        return image
    }

    /// Applies an update, and notifies all watchers.
    func update(_ change: (inout StateImage) throws(PortError) -> Void) throws(PortError) {
        let now = time.now.instant
        let damage: PortError? = warm.withLock { warm in
            if let damage = warm.damage { return damage }
            do throws(PortError) {
                try change(&warm.image)
                warm.sign.observe(at: warm.image, now)
                warm.heardAt = max(warm.heardAt, now)
                feed.broadcast(warm.image.state.snapshot)
            } catch {
                warm.damage = error
            }
            return warm.damage
        }
        if let damage { throw damage }
    }
}

extension EtcdCoordinationStore {
    package func register(
        _ controller: ControllerID,
        at place: ControllerPlace
    ) async throws(PortError) -> Registration {
        try await open()
        try await refuseClone(of: controller)
        let done = try await perform(.register(controller, at: place), readsBack: true)
        guard let state = done.state else { throw PortError(.outcomeUnknown, "etcd did not show what it stored") }
        warm.withLock { $0.process = done.answer }
        return Registration(
            process: done.answer,
            snapshot: state.snapshot,
            longestTerms: state.longestTerms
        )
    }

    /// Two hosts with one controller's files would replace each other's process forever. The one that is online stays;
    /// the session of one that has exited, on another host or before a reboot, expires within seconds.
    private func refuseClone(of controller: ControllerID) async throws(PortError) {
        guard let instance else { return }
        let end = time.now.instant + .seconds(EtcdSession.seconds * 3)
        while true {
            let snapshot = try await readState().state.snapshot
            guard let online = snapshot.publications[controller]?.instance, online != instance else { return }
            guard time.now.instant < end else {
                let place = snapshot.places[controller]?.address.map { " at \($0)" } ?? ""
                throw PortError(
                    .rejected,
                    "two hosts run as controller \(controller), and the other one\(place) is online: stop and disable holdfast-controller "
                        + "on the copy, or give the copy its own name and certificate"
                )
            }
            do { try await time.sleep(until: time.now.instant + .milliseconds(250)) } catch {
                throw PortError(.unavailable, "the store is stopping")
            }
        }
    }

    package func campaign(_ process: ControllerProcess) async throws(PortError) -> Term? {
        _ = try known()
        warm.withLock { $0.campaignedAt = time.now.instant }
        let (image, sign) = warm.withLock { ($0.image, $0.sign) }
        guard isAnotherLeading(process, image.state) else { return try await perform(.campaign(process)).answer }
        // A starved process sees heartbeats late, but a leader that has lost its session is gone.
        let snapshot: CoordinationSnapshot = image.state.snapshot
        let hasSession: Bool = snapshot.leader.flatMap { snapshot.publications[$0] } != nil
        let limit: Duration = hasSession ? client.extended(leaderSilence) : leaderSilence
        if sign.seen.duration(to: time.now.instant) >= limit { return try await takeOver(process, on: image) }
        if silence >= client.extended(Self.maxPollInterval) { _ = try await readState() }
        return nil
    }

    package var silence: Duration { warm.withLock { $0.heardAt }.duration(to: time.now.instant) }

    package func setStarved(_ isStarved: Bool) { client.state.withLock { $0.isStarved = isStarved } }

    package func resign(_ process: ControllerProcess, term: Term) async throws(PortError) {
        warm.withLock { $0.campaignedAt = nil }
        _ = try await perform(.resign(process, term: term))
    }

    package func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) async throws(PortError) -> [JournalRecord] {
        try await perform(.append(events, by: process, term: term)).answer
    }

    package func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) async throws(PortError) -> VoteSequence {
        try await perform(.withdraw(process, application: application, epoch: epoch)).answer
    }

    package func raiseLeaseTerms(to terms: LeaseTerms) async throws(PortError) {
        _ = try await perform(.raiseLeaseTerms(to: terms))
    }

    package func leave(_ handOver: HandOver, by process: ControllerProcess) async throws(PortError) {
        _ = try await perform(.leave(handOver, by: process))
    }

    package func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess)
        async throws(PortError)
    {
        _ = try await perform(.forget(handOver, of: owner, by: process))
    }

    package func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) async throws(PortError) {
        _ = try await perform(.recordOldGrantsEnded(by: process, before: version))
    }

    package func publish(_ publication: Publication, by process: ControllerProcess) async throws(PortError) {
        try await inSession { () async throws(PortError) in _ = try await perform(.publish(publication, by: process)) }
        warm.withLock { $0.session.published(publication, by: process) }
    }
}

// MARK: - Election

extension EtcdCoordinationStore {
    /// Whether another controller is known to lead, and this process may wait for its turn. Whatever would disqualify
    /// it is decided on the stored state.
    private func isAnotherLeading(_ process: ControllerProcess, _ state: CoordinationState) -> Bool {
        guard let leader = state.snapshot.leader, leader != process.controller else { return false }
        return state.processes[process.controller] == process.process
            && state.snapshot.controllerSet.includes(process.controller)
    }

    /// One attempt with the cached state: if another controller wrote meanwhile, it is alive, or leads. The new state
    /// then decides.
    private func takeOver(_ process: ControllerProcess, on image: StateImage) async throws(PortError) -> Term? {
        if case .done(let won) = try await attempt(.takeOver(process), on: image) {
            logger.notice("leadership taken over", metadata: ["silence": "\(leaderSilence.text)"])
            return won.answer
        }
        return try await perform(.campaign(process)).answer
    }
}

extension EtcdCoordinationStore: BackupSource {
    /// The state as etcd has it now; the records come from this controller's own copy, which has caught up.
    package func backup(after position: JournalPosition, at time: Timestamp) async throws(PortError) -> BackupPage {
        let image = try await readState()
        if try await journal.copy.end().position < image.journalEnd.position { try await journal.catchUp() }
        let wanted = image.journalEnd.position.rawValue - min(position.rawValue, image.journalEnd.position.rawValue)
        let limit = Int(min(wanted, UInt64(BackupPage.maxRecords)))
        let entries = try await journal.copy.entries(after: position, limit: limit)
        return BackupPage(BackupHead(image.state, image.journalEnd, of: controller, at: time), entries)
    }
}

extension TransactionResponse {
    /// The parts of the state that it contains.
    func stateValues(_ keys: KeySpace) -> [(Part, Data, Int64)] {
        let pairs = (responses ?? []).compactMap(\.range).flatMap { $0.kvs ?? [] }
        return pairs.compactMap { pair in
            guard case .part(let part) = keys.place(of: pair.key) else { return nil }
            return (part, pair.value ?? Data(), pair.modRevision?.value ?? 0)
        }
    }
}
