import AgentFile
import BackupStorage
import Domain
import Driver
import Host
import Ports
import Synchronization

/// Tar archives in any store.
struct TarArchives: FileArchive {
    let name: BackupName
    let files: FileBackupDefinition
    /// Which files count; `nil` for those with the usual suffixes.
    let names: String?
    let archives: BackupFiles
    let ignored: IgnoredPaths

    func defect(in environment: [String: String]) -> String? {
        Command(["tar"]).defect(in: environment) ?? archives.defect(in: environment)
    }

    var location: BackupListing.Location? { archives.store.location(seenFrom: files.path.path) }

    // MARK: Listing

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let found: [BackupFacts] = try await find(within: request.limit)
        let patterns: [String: Int] = found.reduce(into: [:]) { $0[$1.name.withoutDigits, default: 0] += 1 }
        let now: Timestamp = SystemTime().wall
        let quiet: Duration = request.isForCheck ? BackupFacts.settling : Self.quietBeforeRestore
        var listing = BackupListing(
            found.map { listed in
                var backup: BackupFacts = listed
                if patterns[backup.name.withoutDigits] == 1 { backup.details[Self.strayKey] = "" }
                if backup.size ?? 0 > Self.maxSizeReadAtOnce, let modified = backup.file?.written.upperBound,
                    modified.isWithin(quiet, of: now)
                {
                    backup.condition = .unfinished("it may still be growing", settles: modified + quiet)
                }
                return backup
            }
        )
        listing.subject = files.path.path.pathSegments.last.map { String($0) }
        listing.filterSetting = namesSetting
        listing.absence +=
            ": no tar archive in \(archives.store) matches \(names ?? "*.tar*") (\(namesSetting)); files in other formats are ignored"
        return listing
    }

    /// Subdirectories without a date often belong to other jobs, so they are the last resort.
    private func find(within limit: Duration) async throws(PortError) -> [BackupFacts] {
        let deadline: Instant = SystemTime().instant + limit
        var filter = StoreFilter { path in
            let name = ArchiveName(path)
            return names.map { !name.isOther && path.matchesFilePattern($0) } ?? name.isTar
        }
        // Production and its copies may be below the directory, and their archives are users' data.
        filter.skippedFolders = ["*/*.*-*@*"]
        let (top, data): ([Substring], [Substring]) = (archives.store.prefix.pathSegments, files.path.path.pathSegments)
        if archives.store.isLocal, data.starts(with: top) {
            filter.skippedFolders.append("./" + data.dropFirst(top.count).joined(separator: "/").escapedForGlob)
        }
        var dated: StoreFilter = filter
        dated.onlyFolders = Self.datedDirectories
        let usual: [BackupFacts] = names?.contains("/") == true ? [] : try await archives.list(dated, within: limit)
        guard usual.isEmpty else { return usual }
        return try await archives.list(filter, within: max(deadline - SystemTime().instant, .zero))
    }

    // MARK: Reading

    func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        try await archives.inspect(backup) { isYoung async throws(PortError) in
            try await read(backup, mustBeTar: isYoung || ArchiveName(backup.name).isTar)
        }
    }

    private func read(_ backup: BackupFacts, mustBeTar: Bool) async throws(PortError) -> BackupFacts {
        var facts: BackupFacts = backup
        guard let archive = try await archives.decode(backup) else {
            if mustBeTar { throw PortError(.damaged, Self.notTar) }
            facts.condition = .unrecognized(Self.notTar)
            return facts
        }
        let expected: String = files.root ?? files.path.path
        let empty = TarListing(expected: expected.pathSegments, isDetected: files.root == nil, ignored: ignored)
        let listing: TarListing = try await members(of: archive, into: empty)
        guard !listing.isLaterVolume else {
            throw PortError(.damaged, "it is one volume of several (tar -M); write each backup to one file")
        }
        guard listing.isTerminated else { throw PortError(.damaged, "the archive is truncated") }
        guard listing.space > 0 else { throw PortError(.damaged, "the archive is empty") }
        guard let root = listing.root else {
            let remedy: String = "set files.root to the directory's path in the archive, or to . for all of it"
            let reason: String = "\(expected) cannot be identified in it; \(remedy)"
            facts.condition = .damaged(reason)
            // In a series, it shows that the job is broken.
            if backup.details[Self.strayKey] != nil { facts.origin = .other(reason) }
            return facts
        }
        (facts.condition, facts.space) = (.intact, listing.space)
        facts.root = Directory(path: root.path.joined(separator: "/"))
        facts.hasImplicitRoot = !root.isMember
        if listing.isConcatenated { facts.details[Self.concatenatedKey] = "" }
        if !root.hasFiles { facts.size = 0 }
        let nested: String? = await DedicatedThread.run { listing.nestedRoot(matching: files.path.path) }
        facts.doubt = nested.map { "it seems to be of a parent directory; set files.root to \($0), or else to ." }
        if let omitted = root.omitted {
            let remedy: String = "take full backups, or list what the job excludes in backups.\(name).ignore"
            (facts.size, facts.doubt) = (nil, "it is incremental, and omits files such as \(omitted); \(remedy)")
        }
        return facts
    }

    private func members(of archive: DecodedFile, into empty: TarListing) async throws(PortError) -> TarListing {
        let listing: Mutex<TarListing> = Mutex(empty)
        do throws(PortError) {
            try await archive.runTar(TarListing.options + ["--ignore-zeros"], rejection: .damaged, into: ()) {
                _,
                line in
                listing.withLock { $0.read(line) }
            }
            return listing.withLock { $0 }
        } catch {
            guard error.code == .damaged, listing.withLock({ $0.hasEnd && !$0.isConcatenated }) else { throw error }
        }
        // What follows the end may be no archive, but the job's log or a signature.
        return try await archive.runTar(TarListing.options, rejection: .damaged, into: empty) { $0.read($1) }
    }

    /// Extracts everything, because hard links may lead out of the root.
    func extract(_ request: RestoreRequest, only _: [String], into directory: Directory, _ context: StepContext)
        async throws(PortError)
    {
        guard let archive = try await archives.decode(request.backup) else { throw PortError(.rejected, Self.notTar) }
        if let root = request.backup.root, root.path != "/", request.backup.hasImplicitRoot {
            let top = Directory(path: directory.path + root.path)
            try await BackupTool.run("mkdir", "-p", "--", top.parent.path)
            try top.create(like: Directory(resolving: files.path.path))
        }
        var options: [String] = [
            "--extract", "--preserve-permissions", "--acls", "--xattrs", "--xattrs-include=*", "--no-unquote",
            "--directory=\(directory)",
        ]
        if request.backup.details[Self.concatenatedKey] != nil { options.append("--ignore-zeros") }
        // tar succeeds although it could not set an ACL or an extended attribute.
        let warnings: [String] = try await archive.runTar(options, rejection: .rejected, into: [String]()) {
            found,
            line in
            if found.count < Self.maxWarnings, line.split(separator: " ").contains("Cannot") { found.append(line) }
            return false
        }
        let remedy: String = "restore as root, on a file system that supports it"
        for warning in warnings {
            context.report(RecoveryFinding(.attributesLost, name.rawValue, warning, remedy: remedy))
        }
    }

    private var namesSetting: String { "backups.\(name).files.tar.names" }

    private static let maxWarnings: Int = 5
    private static let notTar: String = "it is not a tar archive"
    /// No other archive has a similar name.
    private static let strayKey: String = "stray"
    private static let concatenatedKey: String = "concatenated"
    private static let datedDirectories: [String] = [
        "*[0-9][0-9]*", "./hourly*", "./daily*", "./nightly*", "./weekly*", "./monthly*", "./yearly*",
    ]
    /// A larger archive is read only when it has stopped growing, or every check would read it again.
    private static let maxSizeReadAtOnce: UInt64 = 32 << 20
    private static let quietBeforeRestore: Duration = .seconds(2)
}

extension String {
    fileprivate var withoutDigits: String { String(decoding: utf8.filter { $0 < 0x30 || $0 > 0x39 }, as: UTF8.self) }
}
