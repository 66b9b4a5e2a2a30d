import AgentFile
import BackupStorage
import Domain
import Driver
import Host
import Ports

/// The snapshots of one directory in a restic repository. It takes no locks there, so read access is enough, and a
/// killed restore never blocks the backup job.
struct ResticRepository: FileArchive {
    let files: FileBackupDefinition
    let restic: ResticDefinition

    func defect(in environment: [String: String]) -> String? { Restic(restic).defect(in: environment) }

    var location: BackupListing.Location? { Restic(restic).location(seenFrom: files.path.path) }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let deadline: Instant = SystemTime().instant + request.limit
        var listed: [(snapshot: ResticSnapshot, facts: BackupFacts)] = []
        for snapshot in try await snapshots(within: request.limit) {
            listed.append((snapshot, try snapshot.facts(about: files.path.path.pathSegments)))
        }
        listed.sort { $0.facts.point.time < $1.facts.point.time }
        // Before 0.17 a snapshot does not record its end, but its file is the last that a backup writes.
        let unended: [Int] = listed.indices.filter {
            listed[$0].facts.point.ended == nil && listed[$0].snapshot.hasMeasuredTime
        }
        let written: [String: Timestamp] = unended.isEmpty ? [:] : await fileTimes(until: deadline)
        var backups: [BackupFacts] = listed.map(\.facts)
        for index in unended {
            let (snapshot, start): (ResticSnapshot, Timestamp) = (listed[index].snapshot, backups[index].point.time)
            let next: Timestamp = index + 1 < backups.count ? backups[index + 1].point.time : SystemTime().wall
            let horizon: Timestamp = min(next, start + Self.maxDuration)
            if snapshot.original == nil, let end = written[snapshot.id], start <= end, end <= horizon {
                backups[index].point.ended = end
            } else {
                backups[index].details[Self.horizonKey] = horizon.description
                backups[index].details[Self.previousKey] = index > 0 ? backups[index - 1].name : nil
            }
        }
        var listing = BackupListing(backups)
        let wanted: String = root.isEmpty ? files.path.path : files.root ?? files.path.path
        listing.absence +=
            ": no snapshot has \(wanted); check root, host and tag, and back up the directory itself, not a list of its contents"
        return listing
    }

    /// When each snapshot's file was written, if the repository is a directory.
    private func fileTimes(until deadline: Instant) async -> [String: Timestamp] {
        let rest: Duration = max(deadline - SystemTime().instant, .zero)
        guard let directory = restic.directory,
            let found = try? await DirectoryStore("\(directory)/snapshots").list(
                StoreFilter { _ in true },
                within: rest
            )
        else {
            return [:]
        }
        return found.reduce(into: [:]) { $0[$1.name] = $1.modified }
    }

    private func snapshots(within limit: Duration) async throws(PortError) -> [ResticSnapshot] {
        let snapshots: [ResticSnapshot] = try await Restic(restic).snapshots(restic.filters, within: limit).found
        let isOrphan: ([String]) -> Bool = ResticBackup.orphanTest(among: snapshots.compactMap(\.tags))
        let own: [ResticSnapshot] = snapshots.filter { hasDirectory($0) && !isOrphan($0.tags ?? []) }
        if restic.filters.isEmpty { try Restic.requireOneHost(among: own.compactMap(\.hostname), of: "this directory") }
        return own
    }

    func inspect(_ backup: BackupFacts, checksRepository: Bool) async throws(PortError) -> BackupFacts {
        var facts: BackupFacts = backup
        let top = Directory(path: root.joined(separator: "/"))
        (facts.condition, facts.root, facts.hasImplicitRoot) = (.intact, top, root.isEmpty)
        if checksRepository, restic.check ?? true { facts.problem = try await checkRepository() }
        // Listing a damaged repository may retry for minutes.
        guard facts.problem == nil else { return facts }
        var ls: Command = command(["ls", "--long", "--recursive", backup.name, top.path])
        ls.environment["TZ"] = "UTC"
        let empty = ResticListing(of: root, horizon: backup.details[Self.horizonKey])
        let listing: ResticListing = try await BackupTool(ls).reduce(into: empty) { $0.read($1) }
        guard listing.hasHeader || listing.space > 0 else {
            throw PortError(.unavailable, "restic: snapshot \(backup.name) cannot be read: \(listing.lastMessage)")
        }
        guard listing.space > 0 else {
            throw PortError(.damaged, "it has no directory \(top); set files.root to the path that restic ls shows")
        }
        (facts.size, facts.point.bytes, facts.space) = (listing.size, listing.size, listing.space)
        if let change = listing.lastChange, change > backup.point.time { facts.point.ended = change + .seconds(1) }
        return facts
    }

    func extract(_ request: RestoreRequest, only paths: [String], into directory: Directory, _ context: StepContext)
        async throws(PortError)
    {
        let backup: BackupFacts = request.backup
        let horizon: Timestamp? = backup.details[Self.horizonKey].flatMap { Timestamp(written: $0) }
        if case .time(let target) = request.target, let horizon, target < horizon {
            let risk: String = "\(backup.name) may have changes from after \(target)"
            let choice: String = backup.details[Self.previousKey].map { "; the snapshot before it is \($0)" } ?? ""
            context.print("warning: \(risk), because restic records the end of a backup only since 0.17\(choice)")
        }
        let wanted: [[Substring]] = paths.isEmpty ? [root] : paths.map { root + $0.pathSegments }
        let filter: [String] = wanted.filter { !$0.isEmpty }.map {
            "--include=/\($0.joined(separator: "/").escapedForGlob)"
        }
        let cache: [String] = Self.cacheOptions(forRestoreInto: directory, context)
        let restore: Command = command(["restore", backup.name, "--target=\(directory)"] + filter + cache)
        _ = try await BackupTool(restore, errorCodes: [1: .rejected]).output(atMost: 0)
    }

    /// This host's cache hides damaged metadata, and is lost with the host. With no cache, each tree costs a request.
    static func cacheOptions(forRestoreInto directory: Directory, _ context: StepContext) -> [String] {
        context.isTest ? ["--cache-dir=\(directory).cache"] : []
    }

    /// Finds missing and truncated pack files, without downloading them. It uses a temporary cache.
    private func checkRepository() async throws(PortError) -> String? {
        let check: Command = command(["check", "--quiet"])
        do throws(PortError) {
            _ = try await BackupTool(check, named: "restic check", errorCodes: [1: .rejected]).output(atMost: 0)
            return nil
        } catch {
            guard error.code == .rejected else { throw error }
            // The exit code is the same if the repository has become unreachable.
            do throws(PortError) { _ = try await snapshots(within: .seconds(60)) } catch {
                throw PortError(.unavailable, error.message)
            }
            return error.message
        }
    }

    private var root: [Substring] { (files.root ?? files.path.path).pathSegments }

    /// A snapshot names absolute paths, even if its tree has relative ones.
    private func hasDirectory(_ snapshot: ResticSnapshot) -> Bool {
        snapshot.paths.map(\.pathSegments).contains {
            root.starts(with: $0) || files.path.path.pathSegments.starts(with: $0)
        }
    }

    private func command(_ arguments: [String]) -> Command { Restic(restic).command(arguments) }

    /// A later time is that of a copied repository, or of a wrong clock.
    private static let maxDuration: Duration = .seconds(20 * 3600)
    /// If a snapshot's end is unknown: the latest plausible one, and the snapshot before it.
    private static let horizonKey: String = "horizon"
    private static let previousKey: String = "previous"
}
