import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports
import Synchronization

/// A directory of tar archives, which may be compressed and encrypted.
struct TarArchives: FileArchive {
    let name: BackupName
    let files: FileBackupDefinition
    let tar: FileBackupDefinition.Tar
    let decrypt: [String]?
    let ignored: IgnoredPaths

    func defect(in environment: [String: String]) -> String? {
        Command(["tar"]).defect(in: environment)
            ?? decrypt.flatMap { Command($0).defect(in: environment) }.map { "decrypt: \($0)" }
    }

    var location: BackupListing.Location? { BackupListing.Location(of: tar.directory.path, seenFrom: files.path.path) }

    // MARK: Listing

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let found: [StoredFile] = try await find(within: request.limit)
        let paths: Set<String> = Set(found.map(\.path))
        // Beside a readable archive, these are its signature or its copy for another site.
        let archives: [StoredFile] = found.filter { file in
            !ArchiveName.encrypted.contains { file.path.hasSuffix(".\($0)") && paths.contains(file.path.stem) }
        }
        let patterns: [String: Int] = archives.reduce(into: [:]) { $0[$1.path.withoutDigits, default: 0] += 1 }
        let now: Timestamp = SystemTime().wall
        let quiet: Duration = request.isForCheck ? BackupFacts.settling : Self.quietBeforeRestore
        var listing = BackupListing(
            archives.map { file in
                var backup = BackupFacts(
                    file: file.path,
                    created: file.created,
                    modified: file.modified,
                    bytes: file.bytes
                )
                if patterns[file.path.withoutDigits] == 1 { backup.details[Self.strayKey] = "" }
                if file.bytes > Self.maxSizeReadAtOnce, file.modified.isWithin(quiet, of: now) {
                    backup.condition = .unfinished("it may still be growing", settles: file.modified + quiet)
                }
                return backup
            }
        )
        listing.subject = files.path.path.pathSegments.last.map { String($0) }
        listing.filterSetting = namesSetting
        listing.absence +=
            ": no tar archive in \(tar.directory) matches \(tar.names ?? "*.tar*") (\(namesSetting)); files in other formats are ignored"
        return listing
    }

    /// Subdirectories without a date often belong to other jobs, so they are the last resort.
    private func find(within limit: Duration) async throws(PortError) -> [StoredFile] {
        let deadline: Instant = SystemTime().instant + limit
        // Production and its copies may be below the directory, and their archives are users' data.
        let (top, data): ([Substring], [Substring]) = (tar.directory.path.pathSegments, files.path.path.pathSegments)
        let below: String = "./" + data.dropFirst(top.count).joined(separator: "/").escapedForGlob
        let own: [String] = ["-name", "*.*-*@*"] + (data.starts(with: top) ? ["-o", "-path", below] : [])
        let undated: [String] = ["-o"] + Self.datedDirectories.flatMap { ["!", "-ipath", $0] }
        func candidates(pruning pruned: [String]) async throws(PortError) -> [StoredFile] {
            let rest: Duration = max(deadline - SystemTime().instant, .zero)
            return try await StoredFile.list(in: tar.directory.path, pruning: pruned, within: rest) { isCandidate($0) }
        }
        let usual: [StoredFile] = tar.names?.contains("/") == true ? [] : try await candidates(pruning: own + undated)
        return usual.isEmpty ? try await candidates(pruning: own) : usual
    }

    private func isCandidate(_ path: String) -> Bool {
        let segments: [Substring] = path.pathSegments
        if segments.contains(where: { BackupDefinition.unfinishedSuffixes.contains(where: $0.hasSuffix) }) {
            return false
        }
        guard let pattern = tar.names else { return ArchiveName(path).isTar }
        let base: String = segments.last.map { String($0) } ?? path
        return !ArchiveName(path).isSidecar && (fnmatch(pattern, path, 0) == 0 || fnmatch(pattern, base, 0) == 0)
    }

    // MARK: Reading

    /// A young file counts as soon as its content proves that it is complete.
    func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        let modified: Timestamp = backup.file?.written.upperBound ?? backup.point.time
        let settles: Timestamp = modified + BackupFacts.settling
        let isYoung: Bool = modified.isWithin(BackupFacts.settling, of: SystemTime().wall)
        do throws(PortError) {
            return try await read(backup, mustBeTar: isYoung || ArchiveName(backup.name).isTar)
        } catch {
            guard isYoung, error.code != .rejected else {
                throw error.code == .damaged ? error : PortError(error.code, "\(backup.name): \(error.message)")
            }
            var facts: BackupFacts = backup
            facts.condition = .unfinished("it may still be growing (\(error.message))", settles: settles)
            return facts
        }
    }

    private func read(_ backup: BackupFacts, mustBeTar: Bool) async throws(PortError) -> BackupFacts {
        var facts: BackupFacts = backup
        guard let stream = try await stream(of: backup) else {
            if mustBeTar { throw PortError(.damaged, Self.notTar) }
            facts.condition = .unrecognized(Self.notTar)
            return facts
        }
        let expected: String = files.root ?? files.path.path
        let empty = TarListing(expected: expected.pathSegments, isDetected: files.root == nil, ignored: ignored)
        let listing: TarListing = try await members(of: stream, into: empty)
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

    private func members(of stream: TarStream, into empty: TarListing) async throws(PortError) -> TarListing {
        let listing: Mutex<TarListing> = Mutex(empty)
        let tool: BackupTool = stream.tool(TarListing.options + ["--ignore-zeros"], failure: .damaged)
        do throws(PortError) {
            try await tool.reduce(into: ()) { _, line in listing.withLock { $0.read(line) } }
            return listing.withLock { $0 }
        } catch {
            guard error.code == .damaged, listing.withLock({ $0.hasEnd && !$0.isConcatenated }) else { throw error }
        }
        // What follows the end may be no archive, but the job's log or a signature.
        return try await stream.tool(TarListing.options, failure: .damaged).reduce(into: empty) { $0.read($1) }
    }

    /// Extracts everything, because hard links may lead out of the root.
    func extract(_ request: RestoreRequest, into directory: Directory, _ context: StepContext) async throws(PortError) {
        guard let stream = try await stream(of: request.backup) else { throw PortError(.rejected, Self.notTar) }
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
        let warnings: [String] = try await stream.tool(options, failure: .rejected).reduce(into: [String]()) {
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

    private func stream(of backup: BackupFacts) async throws(PortError) -> TarStream? {
        try await TarStream.open("\(tar.directory)/\(backup.name)", decrypt: decrypt, of: name)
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

/// What the suffixes of a file say.
private struct ArchiveName {
    /// The last suffix before those of compressions and encryptions.
    private let suffix: String

    init(_ path: String) {
        suffix = path.lowercased().fields(separatedBy: ".").dropFirst().last { !Self.encoded.contains($0) } ?? ""
    }

    var isTar: Bool { Self.archives.contains(suffix) }
    /// What backup jobs write beside their archives.
    var isSidecar: Bool { Self.sidecars.contains(suffix) || suffix.hasPrefix("sha") || suffix.hasPrefix("md5") }

    static let encrypted: Set<String> = ["gpg", "pgp", "asc", "age", "enc"]
    private static let encoded: Set<String> = encrypted.union([
        "gz", "gzip", "z", "bz2", "xz", "lzma", "zst", "zstd", "lz4", "lz", "lzo",
    ])
    private static let archives: Set<String> = ["tar", "tgz", "tbz", "tbz2", "txz", "tzst"]
    private static let sidecars: Set<String> = [
        "sum", "checksum", "sig", "minisig", "par2", "log", "err", "txt", "json", "list", "lst", "index", "manifest",
        "snar", "lock", "done", "ok", "sql", "dump",
    ]
}

extension Timestamp {
    /// In both directions, because the storage has a clock of its own.
    fileprivate func isWithin(_ limit: Duration, of now: Timestamp) -> Bool { max(self - now, now - self) < limit }
}

extension String {
    fileprivate var stem: String { String(self[..<(lastIndex(of: ".") ?? endIndex)]) }
    fileprivate var withoutDigits: String { String(decoding: utf8.filter { $0 < 0x30 || $0 > 0x39 }, as: UTF8.self) }
}
