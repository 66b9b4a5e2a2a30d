import Domain
import FoundationEssentials
import JournalFormat
import Ports

/// Finds the cluster in etcd, or creates it: only the first controller does.
struct ClusterStart: Sendable {
    let client: EtcdClient
    let keys: KeySpace

    /// The parts that every cluster has.
    private static let parts: [Part] = [.leadership, .journalEnd, .controllers, .plans]

    func image(of initialControllers: [ControllerID]) async throws(PortError) -> StateImage {
        let image = try await read()
        if !image.present.isEmpty { return try complete(image) }
        let members = Set(initialControllers).sorted()
        guard !members.isEmpty else {
            throw PortError(
                .rejected,
                "etcd has nothing below \(keys.prefix) yet: set etcd.initial_controllers"
            )
        }
        try await create(
            CoordinationState(snapshot: CoordinationSnapshot(controllerSet: .init(version: 1, members: members)))
        )
        return try complete(try await read())
    }

    func read() async throws(PortError) -> StateImage {
        let (response, _) = try await client.transact(TransactionRequest(success: StateTransaction.reads(keys)), .read)
        var image = StateImage()
        try image.take(response.stateValues(keys), completeAt: response.header?.revision?.value ?? 0)
        return image
    }

    /// Does nothing if another controller has created it meanwhile.
    private func create(_ state: CoordinationState) async throws(PortError) {
        let puts = try Self.puts(state, .empty, keys)
        _ = try await client.transact(TransactionRequest(compare: [nothing(in: keys.all)], success: puts), .write)
    }

    /// The condition that a range has no keys.
    func nothing(in range: (key: Data, end: Data)) -> CompareRequest {
        CompareRequest(key: range.key, rangeEnd: range.end, target: .created, result: .equal, createRevision: 0)
    }

    /// Writes all parts of a state without a leader.
    static func puts(_ state: CoordinationState, _ end: JournalChain, _ keys: KeySpace) throws(PortError)
        -> [TransactionAct]
    {
        var values: [(Part, Data)] = [
            (.leadership, try StateImage.encode(StoredLeadership(term: state.snapshot.term))),
            (.journalEnd, try StateImage.encode(StoredJournalEnd(end))),
            (.controllers, try StateImage.encode(StoredControllers(state))),
            (.plans, try StateImage.encode(StoredPlans(state))),
        ]
        for (id, application) in state.snapshot.applications.sorted(by: { $0.key < $1.key }) {
            values.append((.application(id), try StateImage.encode(application)))
        }
        return values.map { TransactionAct(put: PutRequest(key: keys.key($0.0), value: $0.1)) }
    }

    private func complete(_ image: StateImage) throws(PortError) -> StateImage {
        guard let missing = Self.parts.first(where: { !image.present.contains($0) }) else { return image }
        throw PortError(
            .damaged,
            "etcd has keys below \(keys.prefix) but not \(missing): another program writes there, or it was deleted"
        )
    }
}

/// Puts a restored journal and its state into an etcd that has lost them (safety contract, 3.1 rule 8).
///
/// The state is written last and at once, so that a controller that starts in between finds no state to continue from.
package struct EtcdRestore: Sendable {
    let client: EtcdClient
    let keys: KeySpace
    private let bounds = EtcdBounds()

    package init(_ settings: EtcdSettings, cluster: String) throws(PortError) {
        client = try EtcdClient(settings, timeLimit: Self.timeout)
        keys = KeySpace(cluster: cluster)
    }

    /// Only an operator waits for this, and a slow etcd must not be mistaken for a lost one.
    private static let timeout = Duration.seconds(10)

    /// No requests may be made afterwards.
    package func close() {
        client.close()
    }

    /// The state of etcd before the restore.
    package enum Found: Sendable {
        case nothing
        /// The record after the backup's last one: that of the same restore, if another controller has begun it, or
        /// a record from after the backup. `nil` if etcd ends before, or cannot be read.
        case cluster(following: StoredEntry?)
    }

    /// Inspects the current state of etcd.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` while a controller is running.
    package func inspect(behind end: JournalChain) async throws(PortError) -> Found {
        let any = try await client.range(
            RangeRequest(key: keys.all.key, rangeEnd: keys.all.end, limit: 1, keysOnly: true)
        )
        guard any.kvs?.isEmpty == false else { return .nothing }
        let following: StoredEntry?
        do throws(PortError) {
            _ = try await ClusterStart(client: client, keys: keys).image(of: [])
            following = try await EtcdJournal(client: client, keys: keys).entry(at: end.position.next)
        } catch {
            guard error.code == .damaged else { throw error }
            following = nil
        }
        return .cluster(following: following)
    }

    /// Opinions are deleted with the session of their controller.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` while a controller is running.
    package func requireNobody() async throws(PortError) {
        let range = keys.opinions
        let found = try await client.range(RangeRequest(key: range.key, rangeEnd: range.end, limit: 1, keysOnly: true))
        guard let key = found.kvs?.first?.key, case .part(let part) = keys.place(of: key) else { return }
        throw PortError(.conditionFailed, "a controller is running (\(part) is in etcd): stop every controller first")
    }

    /// Writes all of it.
    ///
    /// - Parameters:
    ///   - journal: with the record of its restore.
    ///   - replacing: whether to replace an existing cluster; otherwise there must be none.
    /// - Throws: ``PortError/Code/conditionFailed`` if there is one.
    package func write(_ journal: RestoredJournal, replacing: Bool) async throws(PortError) {
        guard let last = journal.entry else { throw PortError(.rejected, "\(journal.path) was not restored") }
        if replacing {
            let all = TransactionAct(delete: DeleteRangeRequest(key: keys.all.key, rangeEnd: keys.all.end))
            _ = try await client.transact(TransactionRequest(success: [all]), .write)
        }
        var entries: [StoredEntry] = []
        try journal.forEach(after: first(of: last.position)) { entries.append($0) }
        for batch in Self.batches(of: entries) { _ = try await writeWithoutState(puts(of: batch)) }
        let end = JournalChain(position: last.position, hash: last.hash)
        guard try await writeWithoutState(try ClusterStart.puts(journal.state, end, keys)) else {
            throw PortError(.conditionFailed, "this cluster was started in etcd meanwhile: find out by whom")
        }
    }

    /// Older records are in the controllers' own directories only.
    private func first(of last: JournalPosition) -> JournalPosition {
        JournalPosition(last.rawValue > bounds.recordsKept ? last.rawValue - bounds.recordsKept : 0)
    }

    /// Splits the entries into batches within etcd's limits on operations and bytes.
    static func batches(of entries: [StoredEntry]) -> [[StoredEntry]] {
        var batches: [[StoredEntry]] = []
        var batch: [StoredEntry] = []
        var length = 0
        for entry in entries {
            if batch.count == 100 || length + entry.bytes.count > 500_000, !batch.isEmpty {
                batches.append(batch)
                (batch, length) = ([], 0)
            }
            batch.append(entry)
            length += entry.bytes.count
        }
        return batches + [batch]
    }

    func puts(of entries: [StoredEntry]) -> [TransactionAct] {
        entries.map { TransactionAct(put: PutRequest(key: keys.key($0.position), value: JournalValue.encode($0))) }
    }

    /// Writes only while etcd has no state of this cluster, so that a running one is never written over.
    ///
    /// - Returns: `false` if nothing was written.
    func writeWithoutState(_ acts: [TransactionAct]) async throws(PortError) -> Bool {
        let start = ClusterStart(client: client, keys: keys)
        let request = TransactionRequest(compare: keys.state.map { start.nothing(in: $0) }, success: acts)
        let (response, isDoubtful) = try await client.transact(request, .write)
        return response.succeeded == true || isDoubtful
    }
}
