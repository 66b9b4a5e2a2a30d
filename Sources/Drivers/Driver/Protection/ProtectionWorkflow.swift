import AWS
import Domain
import Host
import Ports

/// Finds out whether this host could destroy its repositories, and uses what their storage offers against that
/// (safety contract, 3.16). The caller holds the lock of ``TakeWorkflow``.
struct ProtectionWorkflow: Sendable {
    let name: BackupName
    let taker: any BackupTaker
    let records: BackupRecords
    let context: StepContext

    /// Follows a backup. Tests each repository, unless a schedule has done so today. What cannot be tested keeps its last result, which ages.
    func test(isScheduled: Bool) async {
        var record: ProtectionRecord = records.protection
        let storages: [RepositoryStorage] = await taker.storages()
        guard !storages.isEmpty else { return }
        record.repositories = record.repositories.filter { storages.map(\.name).contains($0.key) }
        for storage in storages {
            let (known, now): (Protection?, Timestamp) = (record.repositories[storage.name], SystemTime().wall)
            let interval: Duration = known?.verdict == .unknown ? .seconds(3600) : CommandLimits.day * 0.9
            if isScheduled, let known, (.zero..<interval).contains(now - known.testedAt) { continue }
            let (verdict, reason): (Protection.Verdict, String) = await test(storage, at: now)
            guard verdict != .unknown || (known?.verdict ?? .unknown) == .unknown else { continue }
            record.repositories[storage.name] = Protection(
                verdict: verdict,
                reason: reason.shortened(to: 300),
                testedAt: now,
                locks: verdict == .objectLock ? known?.locks : nil,
                filledAt: known?.filledAt
            )
        }
        if let own = storages.first { record.repositories[own.name]?.filledAt = SystemTime().wall }
        // A full disk must not fail a backup. Without the record, nothing counts as protected.
        try? records.store(record)
    }

    /// Follows a copy to all repositories.
    func noteCopies() {
        var record: ProtectionRecord = records.protection
        guard record.repositories.count > 1 else { return }
        for name in record.repositories.keys { record.repositories[name]?.filledAt = SystemTime().wall }
        try? records.store(record)
    }

    /// Locks what is new in each bucket that has passed its test.
    func lock() async throws(PortError) {
        var record: ProtectionRecord = records.protection
        guard record.dueAt != nil || record.repositories.values.contains(where: { $0.verdict == .objectLock }) else {
            return
        }
        var (failure, pause): (String?, Duration?) = (nil, nil)
        record.dueAt = SystemTime().wall + Self.continuousInterval
        try? records.store(record)
        let storages: [RepositoryStorage] = await taker.storages()
        for storage in storages {
            guard case .bucket(let bucket) = storage.kind, let known = record.repositories[storage.name],
                known.verdict == .objectLock, known.filledAt != nil
            else { continue }
            pause = min(pause ?? Self.maxInterval, bucket.isContinuous ? Self.continuousInterval : Self.maxInterval)
            do throws(AWSFailure) {
                guard let locker = try await ObjectLocker(bucket) else { throw AWSFailure("it has no Object Lock now") }
                record.repositories[storage.name]?.locks = try await locker.lock(
                    after: known.locks,
                    at: SystemTime().wall
                )
            } catch {
                failure = failure ?? "the objects of \(storage.name) cannot be locked: \(error.message)"
            }
        }
        if failure == nil, !storages.isEmpty { record.dueAt = pause.map { SystemTime().wall + $0 } }
        try? records.store(record)
        if let failure { throw PortError(.unavailable, failure) }
    }

    /// Gives `holdfast init` the result.
    func report() {
        for (name, protection) in records.protection.repositories.sorted(by: { $0.key < $1.key }) {
            context.output("protection", protection.text(for: name))
        }
    }

    private func test(_ storage: RepositoryStorage, at now: Timestamp) async -> (Protection.Verdict, reason: String) {
        switch storage.kind {
        case .files: return (.exposed, "use a bucket with Object Lock, or an append-only server")
        case .other: return (.unknown, "only S3 and restic's REST servers can be tested")
        case .restServer(let server):
            do throws(PortError) { return try await server.test(for: name) } catch { return (.unknown, error.message) }
        case .bucket(let bucket):
            do throws(AWSFailure) {
                return try await ObjectLocker(bucket)?.test(at: now) ?? (.exposed, "enable Object Lock on its bucket")
            } catch {
                return (error.code == "AccessDenied" ? .denied : .unknown, error.message)
            }
        }
    }

    /// For WAL, and for a retry.
    private static let continuousInterval: Duration = .seconds(600)
    static let maxInterval: Duration = CommandLimits.day
}

extension Protection {
    fileprivate func text(for repository: String) -> String {
        if repository.namesLoopback { return "an attacker on this host could delete \(repository): it is on this host" }
        return switch verdict {
        case .objectLock: "this host cannot destroy \(repository): Object Lock has refused a deletion"
        case .appendOnly: "this host cannot destroy \(repository): it is append-only, so run holdfast prune elsewhere"
        case .overwritable, .exposed: "an attacker on this host could delete \(repository): \(reason)"
        case .denied, .unknown: "an attacker on this host may be able to delete \(repository): \(reason)"
        }
    }
}
