import Cryptography
import Domain
import FoundationEssentials
import JournalFormat
import Ports

/// The records that are in etcd: each page is checked against the hash chain as it comes.
struct EtcdJournal: Sendable {
    let client: EtcdClient
    let keys: KeySpace

    /// The page size. A page that is too large for one response is halved.
    private static let recordsAtOnce = 256

    /// The entries after the end of a chain, in order, at most `limit`.
    ///
    /// - Parameters:
    ///   - end: the chain up to the last record that is not needed.
    ///   - limit: the maximum number.
    ///   - copy: the copy that continues with them.
    /// - Returns: the entries as they are stored.
    /// - Throws: ``PortError`` `.damaged` for records that do not match the chain, `.rejected` if some have been removed.
    func entries(
        after end: JournalChain,
        limit: Int,
        for copy: (any JournalCopy)?
    ) async throws(PortError) -> [StoredEntry] {
        var chain = end
        var entries: [StoredEntry] = []
        var page = Self.recordsAtOnce
        while entries.count < limit {
            let count = min(page, limit - entries.count)
            guard let read = try await read(from: chain.position.next, count: count) else {
                page = max(1, page / 2)
                continue
            }
            if let first = read.first?.position, first > chain.position.next, chain == end {
                throw Self.gone(chain.position.next, before: first, copy)
            }
            for entry in read {
                do { try chain.check(entry) } catch { throw Self.damage(error) }
            }
            entries += read
            if read.count < count { break }
        }
        return entries
    }

    /// The records that every controller had copied were removed from etcd.
    private static func gone(
        _ wanted: JournalPosition,
        before first: JournalPosition,
        _ copy: (any JournalCopy)?
    ) -> PortError {
        PortError(
            .rejected,
            "the records \(wanted) to \(first.rawValue - 1) are no longer in etcd, and the copy\(copy.map { " in \($0.place)" } ?? "") lacks them: "
                + "holdfast journal export on another controller's data directory, and here holdfast journal import"
        )
    }

    /// The oldest record that has not been trimmed.
    func first() async throws(PortError) -> JournalPosition? { try await read(from: 0, count: 1)?.first?.position }

    /// - Returns: `nil` if it is missing.
    func entry(at position: JournalPosition) async throws(PortError) -> StoredEntry? {
        try await read(from: position, count: 1)?.first { $0.position == position }
    }

    /// - Returns: `nil` if so many are too long for one response.
    private func read(from position: JournalPosition, count: Int) async throws(PortError) -> [StoredEntry]? {
        let range = keys.records(from: position)
        let request = RangeRequest(key: range.key, rangeEnd: range.end, limit: WireNumber(Int64(count)))
        let response: RangeResponse
        do throws(PortError) { response = try await client.range(request) } catch {
            if error.message == EtcdClient.tooLong, count > 1 { return nil }
            throw error
        }
        var entries: [StoredEntry] = []
        for pair in response.kvs ?? [] {
            guard case .record(let position) = keys.place(of: pair.key) else { continue }
            entries.append(try JournalValue.decode(pair.value ?? Data(), at: position))
        }
        return entries
    }

    static func damage(_ damage: JournalDamage) -> PortError {
        PortError(.damaged, "the journal in etcd is damaged: \(damage). Run holdfast control-plane restore")
    }
}

/// The value of a record's key: the hash of the chain up to it in hexadecimal digits, a space, and the bytes first encoded.
enum JournalValue {
    private static let hashDigits = 64

    static func encode(_ entry: StoredEntry) -> Data { Data(Array(Hex.encode(entry.hash).utf8) + [0x20] + entry.bytes) }

    /// - Throws: ``PortError`` `.damaged` for a malformed value.
    static func decode(_ value: Data, at position: JournalPosition) throws(PortError) -> StoredEntry {
        let bytes = Array(value)
        guard bytes.count > hashDigits + 1, bytes[hashDigits] == 0x20,
            let hash = Hex.decode(String(decoding: bytes[..<hashDigits], as: UTF8.self))
        else { throw PortError(.damaged, "record \(position) in etcd cannot be read; run holdfast journal verify") }
        return StoredEntry(position: position, bytes: Array(bytes[(hashDigits + 1)...]), hash: hash)
    }
}

/// The journal as one controller has it: its own copy, followed by the later records in etcd.
///
/// Everything read from etcd is checked by the hash chain and copied at once, so that it is read only once.
struct FollowedJournal: Sendable {
    let remote: EtcdJournal
    let copy: any JournalCopy

    /// The batch size for reading and copying.
    private static let recordsAtOnce = 1000

    /// Records after a position, in order, at most `limit`. Linearisable: where the copy alone could be too short, etcd
    /// is queried for what follows it.
    func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord] {
        guard limit > 0 else { return [] }
        // First, because the watch appends to the copy concurrently: `held` must reach at least this far.
        let before = try await copy.end().position
        let held = try await copy.records(after: position, limit: limit)
        if held.count == limit { return held }
        guard try await catchUp().position > before else { return held }
        return try await copy.records(after: position, limit: limit)
    }

    /// Copies all records that the copy lacks from etcd.
    ///
    /// - Returns: the end of the copy.
    /// - Throws: ``PortError`` `.rejected` if etcd no longer has what follows the copy, `.damaged` if what it has does
    ///   not follow.
    @discardableResult
    func catchUp() async throws(PortError) -> JournalChain {
        while true {
            let end = try await copy.end()
            let entries = try await remote.entries(after: end, limit: Self.recordsAtOnce, for: copy)
            try await copy.append(entries)
            if entries.count < Self.recordsAtOnce { return try await copy.end() }
        }
    }

    /// Refuses a copy that cannot be one of this journal.
    func requireContinuation(to end: JournalChain) async throws(PortError) {
        let copied = try await copy.end()
        guard copied.position < end.position || copied == end else {
            throw PortError(
                .damaged,
                "the copy of the journal in \(copy.place) ends with record \(copied.position), and etcd with record "
                    + "\(end.position) of another chain: etcd was set back to an older state, or the copy belongs to another cluster. "
                    + "If etcd was set back: \(EtcdClient.rollbackRemedy)"
            )
        }
    }
}

/// Checks that the journal in etcd continues where a controller's copy ends.
package enum EtcdJournalCheck {
    /// - Parameters:
    ///   - settings: how etcd is reached.
    ///   - cluster: the name of the cluster.
    ///   - chain: the copy's chain at a position; `nil` beyond its end.
    /// - Returns: the last record in etcd.
    /// - Throws: ``PortError`` `.damaged` with the first record that does not follow, `.rejected` if some are missing
    ///   between the copy and etcd, `.unavailable` without a quorum.
    package static func verify(
        _ settings: EtcdSettings,
        cluster: String,
        chain: (JournalPosition) throws(PortError) -> JournalChain?
    ) async throws(PortError) -> JournalPosition {
        let client = try EtcdClient(settings)
        let result: Result<JournalPosition, PortError>
        do throws(PortError) {
            result = .success(try await verify(client, KeySpace(cluster: cluster), chain))
        } catch {
            result = .failure(error)
        }
        client.close()
        return try result.get()
    }

    private static let recordsAtOnce = 1000

    private static func verify(
        _ client: EtcdClient,
        _ keys: KeySpace,
        _ chain: (JournalPosition) throws(PortError) -> JournalChain?
    ) async throws(PortError) -> JournalPosition {
        let end = try await ClusterStart(client: client, keys: keys).image(of: []).journalEnd
        let journal = EtcdJournal(client: client, keys: keys)
        guard let first = try await journal.first() else { return try last(of: end, chain: chain(end.position)) }
        let before = JournalPosition(first.rawValue - 1)
        guard var known = try chain(before) else {
            throw PortError(
                .rejected,
                "etcd begins with record \(first), and the copy ends before: holdfast journal import another controller's export"
            )
        }
        while known.position < end.position {
            let entries = try await journal.entries(after: known, limit: recordsAtOnce, for: nil)
            guard let last = entries.last else { break }
            known = JournalChain(position: last.position, hash: last.hash)
            if let copied = try chain(known.position) { _ = try Self.last(of: known, chain: copied) }
        }
        return try last(of: end, chain: known)
    }

    private static func last(of end: JournalChain, chain: JournalChain?) throws(PortError) -> JournalPosition {
        guard chain == end else {
            throw PortError(.damaged, "record \(end.position) in etcd is not the one that the copy leads to")
        }
        return end.position
    }
}

/// etcd retention limits, and how often the leader enforces them.
package struct EtcdBounds: Sendable {
    /// Records that stay in etcd although every controller has them, so that a controller that was away can catch up. At a
    /// kilobyte each they are 10 MB, while etcd holds 2 GB by default.
    package var recordsKept: UInt64 = 10_000
    /// How many records are removed at once, and after how many a controller publishes the end of its copy: every publication is
    /// a write, and every removed record is an event for each watch.
    package var recordsAtOnce: UInt64 = 1000
    /// Revisions to retain: more than an hour of heartbeats. A watch that was disconnected for longer starts with a
    /// full read.
    package var revisionsKept: Int64 = 10_000
    /// Beyond this many revisions, etcd is not being compacted. If it denies compaction to Holdfast, its
    /// auto-compaction removes them earlier, provided that it retains at most half a day.
    package var maxRevisions: Int64 = 200_000
    /// How often to check whether records can be removed.
    package var compactionInterval = Duration.seconds(10)
    /// How long after start-up a controller begins trimming.
    package var firstTidyAfter = Duration.zero

    package init() {}
}
