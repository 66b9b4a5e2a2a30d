import Domain
import FoundationEssentials
import JournalFormat
import Ports

/// One write to the store: the rule that decides it, and what the rule may read.
package struct StateWrite<Answer: Sendable>: Sendable {
    /// The result of a decision.
    package struct Decision: Sendable {
        package var answer: Answer
        /// The new records of the journal.
        package var records: [JournalRecord] = []
        /// Whether the write is a heartbeat of the leader.
        package var beats = false
    }

    package var scope: WriteScope
    /// Whether what it writes is deleted when the session expires.
    let isOfSession: Bool
    /// Decides on a state, and changes it. It changes nothing when it refuses.
    package let decide: @Sendable (inout CoordinationState) throws(StoreRefusal) -> Decision
    /// The vote, if the write consists of exactly one (``ConcurrentVotes``).
    fileprivate(set) var vote: Vote?

    init(
        _ scope: WriteScope,
        isOfSession: Bool = false,
        _ decide: @escaping @Sendable (inout CoordinationState) throws(StoreRefusal) -> Decision
    ) {
        self.scope = scope
        self.isOfSession = isOfSession
        self.decide = decide
    }
}

extension StoreRefusal {
    /// An earlier attempt without a response may have succeeded, and so be the reason for this refusal.
    func error(afterLostResponse: Bool) -> PortError {
        afterLostResponse
            ? PortError(.outcomeUnknown, "etcd did not answer, and now: \(message)")
            : PortError(.conditionFailed, message)
    }
}

// MARK: - The writes of the port

extension StateWrite {
    package static func register(
        _ controller: ControllerID,
        at place: ControllerPlace
    ) -> StateWrite<ControllerProcess> {
        StateWrite<ControllerProcess>(.register(controller)) { state throws(StoreRefusal) in
            .init(answer: state.register(controller, at: place))
        }
    }

    /// Becomes the leader if there is none, or remains it. Idempotent: a retry sees an earlier attempt that succeeded.
    package static func campaign(_ process: ControllerProcess) -> StateWrite<Term?> {
        StateWrite<Term?>(.campaign) { state throws(StoreRefusal) in
            let term = try state.campaign(process)
            return .init(answer: term, beats: term != nil)
        }
    }

    /// Takes over from a leader that has missed its heartbeats for too long.
    package static func takeOver(_ process: ControllerProcess) -> StateWrite<Term?> {
        StateWrite<Term?>(.takeOver) { state throws(StoreRefusal) in
            var next = state
            next.endLeadership()
            let term = try next.campaign(process)
            state = next
            return .init(answer: term, beats: true)
        }
    }

    package static func resign(_ process: ControllerProcess, term: Term) -> StateWrite<Void> {
        StateWrite<Void>(.resign) { state throws(StoreRefusal) in
            .init(answer: state.resign(process, term: term))
        }
    }

    package static func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) -> StateWrite<[JournalRecord]> {
        StateWrite<[JournalRecord]>(.append(events)) { state throws(StoreRefusal) in
            let records = try state.append(events, by: process, term: term)
            return .init(answer: records, records: records)
        }
    }

    package static func cast(_ vote: Vote) -> StateWrite<Void> {
        var write = StateWrite<Void>(.votes(on: [vote.application])) { state throws(StoreRefusal) in
            .init(answer: try state.cast(vote))
        }
        write.vote = vote
        return write
    }

    /// Each vote is accepted or refused on its own. The answer has the refusals, in the order of the votes.
    static func cast(each votes: [Vote]) -> StateWrite<[StoreRefusal?]> {
        StateWrite<[StoreRefusal?]>(.votes(on: votes.map(\.application))) { state throws(StoreRefusal) in
            var refusals: [StoreRefusal?] = Array(repeating: nil, count: votes.count)
            for (index, vote) in votes.enumerated() {
                do throws(StoreRefusal) { try state.cast(vote) } catch { refusals[index] = error }
            }
            return .init(answer: refusals)
        }
    }

    package static func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) -> StateWrite<VoteSequence> {
        StateWrite<VoteSequence>(.votes(on: [application])) { state throws(StoreRefusal) in
            .init(answer: try state.withdraw(process, application: application, epoch: epoch))
        }
    }

    package static func raiseLeaseTerms(to terms: LeaseTerms) -> StateWrite<Void> {
        StateWrite<Void>(.raiseLeaseTerms) { state throws(StoreRefusal) in
            .init(answer: state.raiseLeaseTerms(to: terms))
        }
    }

    package static func leave(_ handOver: HandOver, by process: ControllerProcess) -> StateWrite<Void> {
        StateWrite<Void>(.leave) { state throws(StoreRefusal) in .init(answer: try state.leave(handOver, by: process)) }
    }

    package static func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess)
        -> StateWrite<Void>
    {
        StateWrite<Void>(.leave) { state throws(StoreRefusal) in
            .init(answer: try state.forget(handOver, of: owner, by: process))
        }
    }

    package static func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) -> StateWrite<Void> {
        StateWrite<Void>(.recordOldGrantsEnded) { state throws(StoreRefusal) in
            .init(answer: try state.recordOldGrantsEnded(by: process, before: version))
        }
    }

    package static func publish(_ publication: Publication, by process: ControllerProcess) -> StateWrite<Void> {
        StateWrite<Void>(
            .publish(of: process.controller),
            isOfSession: true
        ) { state throws(StoreRefusal) in
            .init(answer: try state.publish(publication, by: process))
        }
    }
}

/// The parts that a write may depend on, and those that it may change. A transaction requires that every part it has
/// read is unchanged, and it may change only parts in its scope: a scope that is too small would let two conflicting
/// decisions both commit (S1), so each is declared here, beside the rule of ``CoordinationState`` that it is for.
package struct WriteScope: Hashable, Sendable {
    package var reads: Set<Part>
    package var writes: Set<Part>
    /// Every application, also those that are added meanwhile.
    package var readsEveryApplication = false
    package var writesEveryApplication = false

    package init(reads: Set<Part>, writes: Set<Part>) {
        self.reads = reads
        self.writes = writes
    }

    func mayWrite(_ part: Part) -> Bool {
        if case .application = part, writesEveryApplication { return true }
        return writes.contains(part)
    }

    // MARK: One for each write

    /// Ends the predecessor's leadership, and deletes its opinions and all its votes. Every other write depends on the
    /// processes.
    static func register(_ controller: ControllerID) -> WriteScope {
        let parts: Set<Part> = [.controllers, .leadership, .opinion(controller)]
        var scope = WriteScope(reads: parts, writes: parts)
        scope.readsEveryApplication = true
        scope.writesEveryApplication = true
        return scope
    }

    /// Reads whether it is the newest process and a member, and who leads.
    static let campaign = WriteScope(reads: [.controllers, .leadership], writes: [.leadership, .beat])

    /// Also requires that the leader is still silent: any write of its own would be a heartbeat.
    static let takeOver = WriteScope(
        reads: [.controllers, .leadership, .beat, .journalEnd],
        writes: [.leadership, .beat]
    )

    static let resign = WriteScope(reads: [.leadership], writes: [.leadership])

    /// Leadership, the end of the journal, the set and the processes (majorities, first sequences), plans and freezes,
    /// and the applications that the events move. A new controller set requires that no proposal is open anywhere.
    static func append(_ events: [DatedEvent]) -> WriteScope {
        let applications = Set(events.compactMap(\.event.movedApplication).map(Part.application))
        let areMany = applications.count > maxParts
        var scope = WriteScope(
            reads: (areMany ? [] : applications).union([.leadership, .journalEnd, .controllers, .plans]),
            writes: applications.union([.journalEnd, .controllers, .plans])
        )
        scope.readsEveryApplication = areMany
        guard events.contains(where: \.event.changesTheSet) else { return scope }
        scope.readsEveryApplication = true
        // A leader that is no longer in the set loses its leadership.
        scope.writes.insert(.leadership)
        return scope
    }

    /// Above this, one condition on all applications replaces the per-application ones: etcd counts them together with
    /// the writes of a group (``TransactionRequest/grouped``), and allows 128 by default.
    static let maxParts: Int = 50

    /// The newest process, membership; sequence, epoch and proposal are the application's.
    static func votes(on applications: [ApplicationID]) -> WriteScope {
        let parts: Set<Part> = Set(applications.map(Part.application))
        return WriteScope(reads: parts.union([.controllers]), writes: parts)
    }

    static let raiseLeaseTerms = WriteScope(reads: [.controllers], writes: [.controllers])

    /// The newest process.
    static let leave = WriteScope(reads: [.controllers], writes: [.controllers])

    /// The newest process and the set.
    static let recordOldGrantsEnded = WriteScope(reads: [.controllers], writes: [.controllers])

    static func publish(of controller: ControllerID) -> WriteScope {
        WriteScope(reads: [.controllers, .opinion(controller)], writes: [.opinion(controller)])
    }
}

extension JournalEvent {
    /// The application whose part of the snapshot the event depends on.
    fileprivate var movedApplication: ApplicationID? {
        switch self {
        case .failover(.verdictTaken), .failover(.held): nil
        case .failover: application
        case .controllers, .agent, .plan, .freeze, .execution, .question, .incident, .notification, .dns, .exposure,
            .followUp, .access:
            nil
        }
    }

    fileprivate var changesTheSet: Bool {
        switch self {
        case .controllers(.setChanged): true
        case .controllers, .agent, .plan, .freeze, .failover, .execution, .question, .incident, .notification, .dns,
            .exposure, .followUp, .access:
            false
        }
    }
}

/// One decision as one transaction of etcd: conditional on every part that the decision may depend on being as it was, it
/// writes what changed and the new records; where a condition fails it reads the state, so that a lost race costs one
/// round trip.
///
/// A decision that changes nothing is sent too: its conditions are then checked at etcd's present revision. (Such a
/// transaction is linearisable because the reads of the other branch are; one without any would be answered from a member
/// that may be behind.)
struct StateTransaction: Sendable {
    let request: TransactionRequest
    /// The written values, for the cached image; `nil` for a removed part.
    let changes: [Part: Data?]
    let entries: [StoredEntry]

    /// - Parameters:
    ///   - write: whose scope bounds what is read and changed.
    ///   - decision: what was decided.
    ///   - image: what was decided on.
    ///   - state: what the decision has made of it.
    ///   - lease: the session that what is published is attached to.
    ///   - keys: those of the cluster.
    /// - Throws: ``PortError`` `.rejected` for a change outside of the scope, and for what cannot be written.
    init<Answer>(
        _ write: StateWrite<Answer>,
        _ decision: StateWrite<Answer>.Decision,
        on image: StateImage,
        state: CoordinationState,
        lease: WireNumber?,
        keys: KeySpace
    ) throws(PortError) {
        var chain = image.journalEnd
        var entries: [StoredEntry] = []
        for record in decision.records { entries.append(chain.append(try Self.encode(record))) }
        var changes = try image.changes(to: state, adding: entries)
        if decision.beats { changes[.beat] = try StateImage.encode(StoredHeartbeat(term: state.snapshot.term)) }
        if let outside = changes.keys.filter({ !write.scope.mayWrite($0) }).map(\.key).min() {
            throw PortError(.rejected, "a write to etcd would change \(outside), which is outside its scope")
        }
        self.entries = entries
        self.changes = changes
        let conditions: [CompareRequest] = Self.conditions(of: write.scope, image, entries, keys)
        var fallback: [TransactionAct] = []
        if let vote = write.vote, !changes.isEmpty {
            fallback = try ConcurrentVotes.fallback(for: vote, on: image.state, conditions, keys)
        }
        request = TransactionRequest(
            compare: conditions,
            success: Self.acts(changes, entries, lease, keys),
            failure: fallback + Self.reads(keys)
        )
    }

    /// Reads the state at one revision.
    static func reads(_ keys: KeySpace) -> [TransactionAct] {
        keys.state.map { TransactionAct(range: RangeRequest(key: $0.key, rangeEnd: $0.end)) }
    }

    private static func conditions(
        of scope: WriteScope,
        _ image: StateImage,
        _ entries: [StoredEntry],
        _ keys: KeySpace
    ) -> [CompareRequest] {
        var conditions = scope.reads.sorted { $0.key < $1.key }.map { part in
            CompareRequest(
                key: keys.key(part),
                target: .modified,
                result: .equal,
                modRevision: WireNumber(image.revision(of: part))
            )
        }
        if scope.readsEveryApplication {
            // One condition on the whole range also covers an application that is added meanwhile.
            conditions.append(
                CompareRequest(
                    key: keys.applications.key,
                    rangeEnd: keys.applications.end,
                    target: .modified,
                    result: .less,
                    modRevision: WireNumber(image.complete + 1)
                )
            )
        }
        if let first = entries.first?.position.rawValue, let last = entries.last?.position.rawValue {
            let range = keys.records(first..<last + 1)
            conditions.append(
                CompareRequest(
                    key: range.key,
                    rangeEnd: range.end,
                    target: .created,
                    result: .equal,
                    createRevision: 0
                )
            )
        }
        return conditions
    }

    private static func acts(
        _ changes: [Part: Data?],
        _ entries: [StoredEntry],
        _ lease: WireNumber?,
        _ keys: KeySpace
    ) -> [TransactionAct] {
        let parts = changes.sorted { $0.key.key < $1.key.key }.map { part, value in
            guard let value else { return TransactionAct(delete: DeleteRangeRequest(key: keys.key(part))) }
            let session = part.mayVanish ? lease : nil
            return TransactionAct(put: PutRequest(key: keys.key(part), value: value, lease: session))
        }
        return parts
            + entries.map { entry in
                TransactionAct(put: PutRequest(key: keys.key(entry.position), value: JournalValue.encode(entry)))
            }
    }

    private static func encode(_ record: JournalRecord) throws(PortError) -> [UInt8] {
        do { return try JournalCodec.encode(record) } catch { throw PortError(.rejected, error.message) }
    }
}
