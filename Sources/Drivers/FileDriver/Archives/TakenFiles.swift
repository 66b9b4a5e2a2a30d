import AgentFile
import Domain
import Driver
import Host
import Ports
import Synchronization

/// The backups of a directory that Holdfast takes into restic. Their manifests replace all guesses about them.
struct TakenFiles: FileArchive, ResticSource {
    let name: BackupName
    let files: FileBackupDefinition
    let restic: ResticDefinition
    let ignored: IgnoredPaths

    var origin: String { files.path.path }

    func defect(in environment: [String: String]) -> String? { Restic(restic).defect(in: environment) }

    /// The taker knows the copies too.
    var location: BackupListing.Location? { nil }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let backups: [ResticBackup] = try await Restic(restic).backups(of: name, within: request.limit)
        var ownerFindings: [String: [RecoveryFinding]] = [:]
        for owners in Set(backups.compactMap { $0[Self.ownersKey] }) {
            ownerFindings[owners] = findings(aboutOwners: owners)
        }
        return BackupListing(
            backups.compactMap { (backup: ResticBackup) -> BackupFacts? in
                let copies: [String] = SQLiteCopies.places(in: backup).map(\.path)
                let isOwn: (String) -> Bool = { !copies.contains($0) }
                guard var facts = backup.facts(for: self, condition: .unread),
                    let part = backup.parts.first(where: { $0.paths.contains(where: isOwn) })
                else { return nil }
                facts.root = part.paths.first(where: isOwn).map { Directory(path: $0) }
                facts.details[Self.snapshotKey] = part.id
                facts.details[Self.lateKey] = backup.parts.first { !$0.paths.contains(where: isOwn) }?.id
                facts.details[Self.copiesKey] = copies.isEmpty ? nil : copies.joined(separator: Self.separator)
                facts.details[Self.copiesSizeKey] = SQLiteCopies.space(in: backup).map { "\($0)" }
                facts.findings += backup[Self.ownersKey].flatMap { ownerFindings[$0] } ?? []
                SQLiteCopies.review(&facts, of: backup)
                ExpectedMounts.review(&facts, of: backup)
                return facts
            }
        )
    }

    /// The taker checks the repository, under a lock.
    func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        let (repository, snapshot): (ResticRepository, BackupFacts) = snapshot(of: backup)
        var facts: BackupFacts = try await repository.inspect(snapshot, checksRepository: false)
        (facts.point, facts.size, facts.findings) = (backup.point, backup.size, backup.findings)
        facts.doubt = backup.doubt ?? facts.doubt
        facts.space?.add(backup.details[Self.copiesSizeKey].flatMap { UInt64($0) } ?? 0)
        return facts
    }

    /// Reports how the copy differs from what the backup has recorded.
    func extract(_ request: RestoreRequest, only paths: [String], into directory: Directory, _ context: StepContext)
        async throws(PortError)
    {
        let details: [String: String] = request.backup.details
        guard let snapshot = details[Self.snapshotKey], let root = request.backup.root else { return }
        let cache: [String] = ResticRepository.cacheOptions(forRestoreInto: directory, context)
        let copies: [String] = (details[Self.copiesKey] ?? "").split(separator: Self.separator).map { String($0) }
        let wanted: [String] = paths.flatMap { path in ([""] + copies).map { $0 + root.appending(path).path } }
        let filter: [String] = wanted.map { "--include=\($0.escapedForGlob)" }
        var findings: [RecoveryFinding] = []
        for id in [snapshot, details[Self.lateKey]].compactMap(\.self) {
            findings += try await restore(id, of: root, into: directory, options: cache + filter)
        }
        let places: [Directory] = copies.map(directory.appending)
        guard paths.isEmpty else {
            for finding in findings { context.report(finding) }
            for place in places where place.exists { try await SQLiteCopies.apply(place, to: directory) }
            return
        }
        // It would be an entry that the first snapshot lacks, if the agent's state is in the directory.
        let late: Directory? = details[Self.lateKey] == nil ? nil : places.last
        let aside = Directory(path: "\(directory).late")
        try await late?.move(to: aside)
        findings += try await TreeComparison.findings(
            about: directory.appending(root.path),
            listedBy: Restic(restic).command(["find", "--json", "--snapshot=\(snapshot)"] + cache + ["*"]),
            at: root,
            labelled: name.rawValue,
            ignoring: ignored
        )
        for finding in findings { context.report(finding) }
        for place in places { try await SQLiteCopies.apply(place == late ? aside : place, to: directory) }
    }

    /// restic reads each restored file back, and compares it with the hashes in the snapshot.
    private func restore(_ snapshot: String, of root: Directory, into directory: Directory, options: [String])
        async throws(PortError) -> [RecoveryFinding]
    {
        let command: Command = Restic(restic).command(
            ["restore", snapshot, "--verify", "--target=\(directory)"] + options
        )
        let report = Mutex(VerificationReport(of: root, in: directory, labelled: name.rawValue, ignoring: ignored))
        do throws(PortError) {
            try await BackupTool(command, errorCodes: [1: .rejected]).reduce(into: ()) { _, line in
                report.withLock { $0.read(line) }
            }
        } catch {
            guard error.code == .rejected, report.withLock({ $0.explainsFailure }) else { throw error }
        }
        return report.withLock { $0.tally.findings }
    }

    func isStandby() -> Bool { false }

    func content() async throws(PortError) -> ResticContent {
        let directory = Directory(resolving: files.path.path)
        // This fails for a dangling link too.
        guard directory.identity != nil else {
            throw PortError(.rejected, "backups.\(name).files.path: \(directory) is missing, or is not a directory")
        }
        var facts: [String: String] = try await ExpectedMounts(of: [directory]).facts(for: name, in: Restic(restic))
        facts[Self.ownersKey] = await Self.owners(in: directory)
        return ResticContent { [facts] (writer, context) async throws(PortError) in
            let depth: Int = directory.path.pathSegments.count
            let databases = SQLiteCopies(for: name, of: [directory], beside: directory, or: context.directories) {
                ignored.covers(Array($0.path.pathSegments.dropFirst(depth)))
            }
            let added: [String: String] = try await databases.saving(to: writer, context) {
                (copies: Directory?) async throws(PortError) in
                try await writer.save(.paths([directory, copies].compactMap { $0?.path }, excluding: []))
            }
            return facts.merging(added) { own, _ in own }
        }
    }

    /// Up to ten named owners of its top two levels, as `UID:NAME`.
    private static func owners(in directory: Directory) async -> String? {
        let script: String =
            #"find "$0" -maxdepth 2 ! -uid 0 -printf '%U:%u\n' 2>/dev/null | grep -v ':[0-9]*$' | sort -u | head"#
        let lines: [String] =
            await Command(["sh", "-c", script, directory.path]).outputLines(within: .seconds(10)) ?? []
        let owners: [String] = lines.filter { !$0.isEmpty }
        return owners.isEmpty ? nil : owners.joined(separator: separator)
    }

    /// restic restores owners by number.
    private func findings(aboutOwners owners: String) -> [RecoveryFinding] {
        owners.split(separator: Self.separator).compactMap { (owner: Substring) -> RecoveryFinding? in
            let (id, user): (Substring, Substring) = (owner.prefix { $0 != ":" }, owner.drop { $0 != ":" }.dropFirst())
            guard Account(name: String(user)).map({ String($0.id) }) != String(id) else { return nil }
            return RecoveryFinding(
                .attributesLost,
                "\(name).\(user)",
                "the files of \(user) are restored with UID \(id), which is not \(user) on this host",
                remedy: "give the user that UID, or chown them after the restore"
            )
        }
    }

    /// The directory may have had another path on the host that took the backup.
    private func snapshot(of backup: BackupFacts) -> (ResticRepository, BackupFacts) {
        var (files, facts): (FileBackupDefinition, BackupFacts) = (files, backup)
        (files.root, facts.point.backup) = (backup.root?.path, backup.details[Self.snapshotKey] ?? backup.name)
        return (ResticRepository(files: files, restic: restic), facts)
    }

    private static let snapshotKey: String = "snapshot"
    /// The snapshot of the SQLite databases that came into use during the backup.
    private static let lateKey: String = "late"
    private static let copiesKey: String = "copies"
    private static let copiesSizeKey: String = "copiesSize"
    private static let ownersKey: String = "owners"
    private static let separator: String = "//"
}

/// The output of `restic restore --verify`.
private struct VerificationReport {
    private(set) var tally = FindingTally()
    private let prefix: String
    private let label: String
    private let ignored: IgnoredPaths
    private var isVerifying: Bool = false
    private var differences: Int = 0
    private var errors: Int?

    init(of root: Directory, in target: Directory, labelled label: String, ignoring ignored: IgnoredPaths) {
        (prefix, self.label, self.ignored) = ("ignoring error for \(target.appending(root.path))/", label, ignored)
    }

    /// Whether all errors are differences of the directory's files.
    var explainsFailure: Bool { errors == differences }

    /// Returns `false`, because any line may explain a failure.
    mutating func read(_ line: String) -> Bool {
        if line.hasPrefix("verifying files in ") { isVerifying = true }
        if let count = line.firstMatch(of: #/^Fatal: There were (\d+) errors/#) { errors = Int(count.output.1) }
        guard isVerifying, line.utf8.starts(with: prefix.utf8) else { return false }
        let rest = String(decoding: line.utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
        let end: String.Index? = rest.firstRange(of: #/: (Unexpected content|Invalid file size|open|read) /#)?
            .lowerBound
        let path = String(rest[..<(end ?? rest.endIndex)])
        differences += 1
        if !ignored.covers(path.pathSegments) {
            tally.add(
                .difference(.valuesAltered, at: path, in: label, "is not restored with the content of the backup")
            )
        }
        return false
    }
}
