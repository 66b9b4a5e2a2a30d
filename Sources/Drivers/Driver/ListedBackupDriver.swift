import AgentState
import Domain
import Host
import Ports

/// A driver that can list its backups and read each one. Its check, recovery points and restore test follow from that.
package protocol ListedBackupDriver: BackupDriver {
    /// Its name in agent.yaml.
    var name: BackupName { get }
    var inspections: BackupInspections { get }

    /// All finished backups.
    ///
    /// - Throws: ``PortError/Code/damaged`` if their storage is known to be missing. Other errors say nothing about them.
    func list(within limit: Duration) async throws(PortError) -> [RecoveryPoint]

    /// Reads a backup without restoring it. For a check it may take longer, and examine the whole repository.
    ///
    /// - Throws: ``PortError/Code/damaged`` if this backup cannot be restored, ``PortError/Code/rejected`` if the
    ///   repository has errors, and ``PortError/Code/unavailable`` if it could not find out.
    func inspect(_ point: RecoveryPoint, isForCheck: Bool) async throws(PortError) -> BackupContents
}

extension ListedBackupDriver {
    /// Beyond so many damaged backups in a row, reading older ones is unlikely to find an intact one.
    private static var maxInspected: Int { 3 }

    /// Like the check, it omits damaged backups at the end, so that `latest` is the one that was announced.
    package func recoveryPoints() async throws(PortError) -> [RecoveryPoint] {
        let points: [RecoveryPoint] = try await sortedPoints()
        for point in points.suffix(Self.maxInspected).reversed() {
            guard case .failure(let error) = await inspection(of: point), error.code == .damaged else { break }
            if point == points.first { throw PortError(.rejected, error.explanation(for: point)) }
        }
        return await inspections.intact(among: points)
    }

    /// What the backup contains.
    ///
    /// - Throws: ``PortError/Code/rejected`` if it is damaged.
    package func contents(of point: RecoveryPoint) async throws(PortError) -> BackupContents {
        do throws(PortError) { return try await inspection(of: point).get() } catch {
            throw error.code == .damaged ? PortError(.rejected, error.explanation(for: point)) : error
        }
    }

    package func judge(by limits: BackupLimits, within limit: Duration) async -> Result<BackupJudgement, BackupFault> {
        let deadline: Instant = SystemTime().instant + limit * 0.9
        let points: [RecoveryPoint]
        do throws(PortError) { points = try await sortedPoints(within: limit * 0.9) } catch {
            return .failure(BackupFault(message: error.message, isOurs: error.code != .damaged))
        }
        var problems: [String] = []
        var note: String = ""
        for point in points.suffix(Self.maxInspected).reversed() {
            let outcome = await inspections.outcome(for: point, until: deadline) { () async throws(PortError) in
                try await inspect(point, isForCheck: true)
            }
            if outcome == nil { note = "; \(point.backup) is still being verified" }
            guard case .failure(let error)? = outcome else { break }
            if error.code == .unavailable, problems.isEmpty {
                return .failure(BackupFault(message: error.message, isOurs: true))
            }
            problems.append(error.explanation(for: point))
            guard error.code == .damaged else { break }
        }
        let intact: [RecoveryPoint] = await inspections.intact(among: points)
        var judgement = BackupJudgement(of: intact, by: limits, at: SystemTime().wall)
        judgement.problems = problems + judgement.problems
        judgement.summary += note
        return .success(judgement)
    }

    package func testRestore(
        queries: [String],
        noting directories: AgentDirectories,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) {
        // No other copy or set of backups can have a name that begins with an underscore.
        let context = RestoreContext(copy: "_test", directories: directories, print: print)
        try DurableFile.createDirectory(directories.restores)
        guard let lock = try FileLock.take("\(directories.restores)/_test.\(name).lock", .exclusive) else {
            throw PortError(.unavailable, "another process is already testing a backup of \(name)")
        }
        defer { lock.release() }
        let start: Instant = SystemTime().instant
        // From all backups: a damaged newest one must fail the test.
        let selection: RecoveryTarget.Selection = try RecoveryTarget.latest.select(from: await sortedPoints(), of: name)
        print("testing \(selection.point.backup)")
        let restoredBytes: UInt64? = try await contents(of: selection.point).bytes
        let result: Result<RestoredCopy, PortError>
        do throws(PortError) {
            let request = RestoreRequest(target: .latest, selection: selection, queries: queries)
            result = .success(try await restore(request, context))
        } catch {
            result = .failure(error)
        }
        let took: Duration = SystemTime().instant - start
        // In a task of its own, so that a cancelled test cleans up too.
        let leftover: PortError? = await Task { () async -> PortError? in
            do throws(PortError) { try await discard(try? result.get(), context) } catch { return error }
            return nil
        }.value
        _ = try result.get()
        if let leftover { throw leftover }
        context.report([
            "backup": selection.point.backup, "bytes": String(selection.point.bytes ?? restoredBytes ?? 0),
            "reaches": selection.reaches.description, "took": took.text,
        ])
    }

    private func sortedPoints(within limit: Duration = .seconds(600)) async throws(PortError) -> [RecoveryPoint] {
        try await list(within: limit).sorted { ($0.time, $0.backup) < ($1.time, $1.backup) }
    }

    private func inspection(of point: RecoveryPoint) async -> BackupInspections.Outcome {
        await inspections.outcome(for: point) { () async throws(PortError) in
            try await inspect(point, isForCheck: false)
        }
    }
}

extension RecoveryPoint {
    /// The most that a driver lists: a year of backups at five-minute intervals.
    package static let maxListed: Int = 110_000
}

extension PortError {
    fileprivate func explanation(for point: RecoveryPoint) -> String {
        code == .damaged ? "\(point.backup) cannot be restored: \(message)" : message
    }
}

extension BackupJudgement {
    /// Measures the points, the oldest first, against the limits.
    fileprivate init(of points: [RecoveryPoint], by limits: BackupLimits, at now: Timestamp) {
        self.init(problems: [], summary: "no backup", figures: ["backups": Double(points.count)], points: points)
        guard let oldest = points.first, let newest = points.last, let reaches = points.map(\.latest).max() else {
            problems = ["there is no backup"]
            return
        }
        let loss: Duration = max(now - reaches, .zero)
        let depth: Duration = max(now - oldest.time, .zero)
        summary = "\(points.count) backups; a restore would lose \(loss.rough), restores reach back \(depth.rough)"
        figures["newest_bytes"] = newest.bytes.map { Double($0) }
        figures["newest_age_seconds"] = (now - newest.time) / .seconds(1)
        figures["depth_seconds"] = depth / .seconds(1)
        if reaches - now > Self.maxClockSkew {
            problems.append("a backup has a time in the future, \(reaches); check the clock and time zone of its host")
        } else {
            figures[ReplicationFigure.restorable.rawValue] = loss / .seconds(1)
        }
        let sizes: [UInt64] = points.dropLast().suffix(Self.comparedSizes).compactMap(\.bytes).sorted()
        if let bytes = newest.bytes, let median = sizes.dropFirst(sizes.count / 2).first,
            Double(bytes) * 100 < Double(median) * Double(limits.size)
        {
            let (own, usual) = (Int64(clamping: bytes).asSize, Int64(clamping: median).asSize)
            problems.append("the newest backup, \(newest.backup), has \(own), those before it \(usual)")
        }
        // One late backup is over; two in a row show the schedule (rule C7).
        let gaps: [Duration] = zip(points, points.dropFirst()).suffix(2).map { $1.time - $0.latest }
        if let limit = limits.age, loss > limit {
            problems.append("a restore would lose \(loss.rough), the limit is \(limit.text)")
        } else if let limit = limits.age, gaps.count == 2, let gap = gaps.min(), gap >= limit {
            let moment: String = "just before the next backup is complete"
            problems.append("\(moment) a restore would lose more than \(gap.rough), the limit is \(limit.text)")
        }
        if let limit = limits.depth, depth < limit {
            problems.append("restores reach back only \(depth.rough), not \(limit.text)")
        }
    }

    private static let comparedSizes: Int = 7
    private static let maxClockSkew: Duration = .seconds(300)
}
