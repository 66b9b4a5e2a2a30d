import AgentFile
import BackupStorage
import Domain
import Driver
import Glibc
import HTTP
import Host
import Ports
import Synchronization

/// Backups of a directory of files, made with tar or restic.
package final class FileBackups: BackupDriver {
    package let name: BackupName
    package let taker: (any BackupTaker)?
    private let path: String
    private let archive: any FileArchive
    private let ignored: IgnoredPaths
    private let protected: [ProtectedPath]
    private let environment: [String: String]
    /// An intact backup that does not fit on the disk. The check asks again soon, and need not read it again.
    private let oversized: Mutex<BackupFacts?> = Mutex(nil)
    /// What the last profile of production has found.
    private let external: Mutex<[String]> = Mutex([])

    /// `nil` if the definition names no tool for files.
    package init?(
        _ definition: BackupDefinition,
        named name: BackupName,
        protecting protected: [ProtectedPath],
        environment: [String: String],
        over web: WebClient
    ) {
        guard let files = definition.files else { return nil }
        let ignored = IgnoredPaths(patterns: definition.ignore ?? [])
        let tar: (any FileArchive)? = files.tar?.store.map {
            let archives = BackupFiles(
                .tar,
                in: $0.makeStore(over: web),
                decrypt: definition.decrypt?.words,
                named: name
            )
            return TarArchives(name: name, files: files, names: files.tar?.names, archives: archives, ignored: ignored)
        }
        var restic: (any FileArchive)? = files.restic.map { ResticRepository(files: files, restic: $0) }
        if let take = definition.take, let repository = files.restic {
            let taken = TakenFiles(name: name, files: files, restic: repository, ignored: ignored)
            restic = taken
            taker = ResticTaker(take, named: name, of: taken, into: Restic(repository))
        } else {
            taker = nil
        }
        guard let archive = tar ?? restic else { return nil }
        self.archive = archive
        self.name = name
        self.ignored = ignored
        self.protected = protected
        self.environment = environment
        path = files.path.path
    }

    // MARK: Facts

    package func restoreDefect() async -> String? {
        let defect: String? = await DedicatedThread.run { [self] in
            archive.defect(in: environment) ?? Directory(resolving: path).siblingDefect
        }
        return defect.map { "backups.\(name).files: \($0)" }
    }

    package func switchDefect() async -> String? {
        let production: Directory = await DedicatedThread.run { [path] in Directory(resolving: path) }
        var defect: String? = await DedicatedThread.run { production.exchangeDefect ?? production.siblingDefect }
        if defect == nil { defect = await ProtectedPath.conflict(of: protected, with: production) }
        return defect.map { "backups.\(name).files.path: \($0)" }
    }

    package func defect(ofRestoring part: RestorePart) async -> String? {
        guard case .file = part else { return refusal(of: part) }
        return await DedicatedThread.run { [self] () -> String? in
            let places = DirectorySwitch(production: Directory(resolving: path), label: "")
            guard let relative = places.production.relativePath(of: part.name) else {
                return "\(part.name) is not below \(path), the directory of the backups \(name)"
            }
            return EntrySwitch(places: places, relativePath: relative).defect
        }
    }

    package func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        var listing: BackupListing = try await archive.list(request)
        if request.isForCheck { listing.location = await DedicatedThread.run { [archive] in archive.location } }
        listing.holdsFiles = true
        let places: [String] = external.withLock { $0 }
        if request.isForCheck, let first = places.first {
            let others: String = places.count > 1 ? ", and \(places.count - 1) more such places" : ""
            let remedy: String = "make sure that it has a backup, and then list it in backups.\(name).ignore"
            let evidence: String = "backups \(name): they may lack \(first)\(others)"
            listing.findings.append(RecoveryFinding(.dataNotBackedUp, name.rawValue, evidence, remedy: remedy))
        }
        return listing
    }

    package func inspect(_ backup: BackupFacts, checksRepository: Bool) async throws(PortError) -> BackupFacts {
        var facts: BackupFacts
        if let known = oversized.withLock({ $0 }), known.name == backup.name, known.file == backup.file {
            facts = known
        } else {
            facts = try await archive.inspect(backup, checksRepository: checksRepository)
        }
        guard checksRepository, facts.problem == nil, let space = facts.space else { return facts }
        let shortage: String? = await DedicatedThread.run { [path] () -> String? in
            let production = Directory(resolving: path)
            // A host without the data may only watch the backups.
            guard production.exists else { return nil }
            return PortError.reason { try production.siblingSpace.require(Int64(clamping: space)) }
        }
        oversized.withLock { [facts] in $0 = shortage == nil ? nil : facts }
        facts.problem = shortage.map { "a restored copy would not fit: \($0)" }
        return facts
    }

    package func profileProduction() async throws(PortError) -> DataProfile? {
        let profile: DataProfile? = try await scan(path, as: .production)
        external.withLock { $0 = profile?.external?.places ?? [] }
        return profile
    }

    package func profile(of copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> DataProfile? {
        var profile: DataProfile? = try await scan(copy.connection, as: .copy)
        // A recovery does not wait for production's disk, which may be failing.
        if context.isTest, let time = copy.details["time"].flatMap({ Timestamp(written: $0) }) {
            let sample = ContentSample(copy: copy.connection, production: path, time: time)
            profile?.outdated = await sample.outdatedFiles(ignoring: ignored)
        }
        return profile
    }

    private func scan(_ directory: String, as side: DirectoryProfile.Side) async throws(PortError) -> DataProfile? {
        let production: Directory = await DedicatedThread.run { [path] in Directory(resolving: path) }
        let empty = ExternalData(of: production, besides: [Directory(path: path)] + protected.compactMap(\.production))
        return try await DirectoryProfile.take(of: directory, as: side, ignoring: ignored, external: empty)
    }

    // MARK: Restores

    package func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy {
        let queries: [PathQuery] = try request.queries.map { text throws(PortError) in try PathQuery(text) }
        let places: DirectorySwitch = places(of: nil, context)
        guard context.isTest || !places.kept.exists else {
            throw PortError(.rejected, "\(places.kept) holds data from an earlier switch; give the copy another name")
        }
        let noRoot = PortError(
            .rejected,
            "\(request.backup.name) has no directory \(request.backup.root?.path ?? path); set files.root"
        )
        guard let root = request.backup.root else { throw noRoot }
        if let defect = places.production.siblingDefect { throw PortError(.rejected, defect) }
        try await discard(nil, context)
        let (space, bytes): (FreeSpace, UInt64) = (places.production.siblingSpace, request.backup.space ?? 0)
        let entry: EntrySwitch? = request.part.flatMap { places.production.relativePath(of: $0.name) }.map {
            EntrySwitch(places: places, relativePath: $0)
        }
        if let part = request.part, entry == nil { throw PortError(.rejected, "\(part.name) is not below \(path)") }
        if entry == nil { try space.require(Int64(clamping: bytes)) }

        let missing: [Directory] = Array(sequence(first: places.production.parent) { $0.parent }.prefix { !$0.exists })
        // Other users must not see, or redirect, files that do not have their owners and modes yet.
        try await BackupTool.run("mkdir", "-p", "--", places.production.parent.path)
        try await places.createEnclosure()
        try await BackupTool.run("mkdir", "-m", "700", "--", places.staging.path)
        try places.staging.removeDefaultACL()
        let top = Directory(path: "\(places.staging)/files")
        try top.create(like: places.production)
        try await space.bound { () async throws(PortError) in
            async let _ = self.reportProgress(in: top, of: entry == nil ? bytes : 0, context)
            do throws(PortError) {
                try await self.archive.extract(request, only: entry?.neededPaths ?? [], into: top, context)
            } catch {
                throw error.blamingBackup(inDrill: context.isTest)
            }
        }
        let files = Directory(path: top.path + root.path)
        guard Directory(resolving: files.path) == files else { throw noRoot }
        if let entry { return try await adopt(entry, from: files, request, context) }
        guard let identity = files.identity else { throw noRoot }
        if request.backup.hasImplicitRoot { try restoreOwner(of: files, like: places.production, context) }
        for query in queries { try query.verify(in: files) }
        try await verifyDatabases(in: files, places, context)
        try await BackupTool.run("sync", "--file-system", "--", files.path)
        // A private parent may be all that protects the files.
        for parent in missing where root == places.production && archive is TakenFiles {
            for tool in ["chown", "chmod"] {
                try await BackupTool.run(tool, "--reference=\(top)\(parent)", "--", parent.path)
            }
        }
        try await files.move(to: places.restored)
        try await places.staging.remove()
        if !(archive is TarArchives), let finding = await corruptLinks(in: places.restored) { context.report(finding) }
        return RestoredCopy(
            connection: places.restored.path,
            details: [
                "path": places.production.path, "identity": identity, "switches": String(request.precedesSwitch),
                "time": request.backup.point.time.description, Self.enclosedKey: "",
            ]
        )
    }

    private func verifyDatabases(
        in files: Directory,
        _ places: DirectorySwitch,
        _ context: StepContext,
        skipping isSkipped: @escaping @Sendable ([Substring]) -> Bool = { _ in false }
    ) async throws(PortError) {
        let damage: [RecoveryFinding] = try await SQLiteFiles(in: files).verify(
            labelled: name.rawValue,
            using: places.staging.appending("sqlite"),
            ignoring: { [ignored] in ignored.covers($0.pathSegments) || isSkipped($0.pathSegments) }
        )
        for finding in damage { context.report(finding) }
    }

    private func adopt(_ entry: EntrySwitch, from files: Directory, _ request: RestoreRequest, _ context: StepContext)
        async throws(PortError)
        -> RestoredCopy
    {
        let inode: UInt64 = try entry.identify(in: files, from: request.backup.name)
        try await verifyDatabases(in: files, entry.places, context) {
            !$0.starts(with: entry.relativePath.pathSegments)
        }
        try await BackupTool.run("sync", "--file-system", "--", files.path)
        try await files.move(to: entry.places.restored)
        try await entry.places.staging.remove()
        return RestoredCopy(
            connection: entry.places.restored.appending(entry.relativePath).path,
            details: [
                "path": entry.places.production.path, "entry": entry.relativePath, "identity": "\(inode)",
                Self.enclosedKey: "",
            ]
        )
    }

    /// `nil` for a copy of the whole directory.
    private func entry(of copy: RestoredCopy, _ context: StepContext) -> (change: EntrySwitch, inode: UInt64)? {
        copy.details["entry"].map {
            (
                EntrySwitch(places: places(of: copy, context), relativePath: $0),
                copy.details["identity"].flatMap { UInt64($0) } ?? 0
            )
        }
    }

    /// For a backup that has only the directory's contents. If production is lost too, they show who owned it.
    private func restoreOwner(of copy: Directory, like production: Directory, _ context: StepContext) throws(PortError)
    {
        try Permissions.copyACLs(from: production, to: copy)
        guard !production.exists, try !copy.adoptOwnerOfEntries() else { return }
        context.report(
            RecoveryFinding(
                .attributesLost,
                name.rawValue,
                "the backup does not record the owner of \(production), and its entries have several",
                remedy: "create that directory with its owner and mode, and restore again"
            )
        )
    }

    /// Before 0.16, restic stores U+FFFD for each byte of a link's target that is not UTF-8.
    private func corruptLinks(in directory: Directory) async -> RecoveryFinding? {
        let words: [String] = ["find", directory.path, "-type", "l", "-lname", "*\u{FFFD}*", "-printf", #"%P\0"#]
        let tool = BackupTool(Command(words, environment: ["LC_ALL": "C"]), within: .seconds(120))
        let output: [UInt8]
        do throws(PortError) { output = try await tool.output(atMost: Self.maxLinkListSize) } catch {
            let evidence: String = "the symbolic links cannot be checked: \(error.message)"
            return RecoveryFinding(.notChecked, name.rawValue, evidence, remedy: "correct that")
        }
        let found: [String] = output.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
        let links: [String] = found.filter { !ignored.covers($0.pathSegments) }.map(\.asShown).sorted()
        guard !links.isEmpty else { return nil }
        return RecoveryFinding(
            .valuesAltered,
            name.rawValue,
            "restic may have corrupted the symbolic links \(links.excerpt(separator: ", "))",
            remedy: "a target that is not UTF-8 needs restic 0.16 or later"
        )
    }

    /// Thousands of names, of which a warning shows three.
    private static let maxLinkListSize: Int = 1 << 20

    package func rehearseSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> Bool {
        try await passesRehearsal(of: copy, in: context) { () async throws(PortError) -> Void in
            try await places(of: copy, context).rehearse(with: copy.details["identity"] ?? "")
        }
    }

    package func switchOver(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        if let (change, inode) = entry(of: copy, context) {
            let kept: Directory? = try await context.mutate { () async throws(PortError) in
                try await change.switchOver(to: inode)
            }
            return ["kept": kept?.path ?? ""]
        }
        let places: DirectorySwitch = places(of: copy, context)
        try await context.mutate { () async throws(PortError) in
            try await places.switchOver(to: copy.details["identity"] ?? "")
        }
        return ["kept": places.kept.path]
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        let kept: Directory? = try await context.mutate { () async throws(PortError) in
            if let (change, inode) = entry(of: copy, context) { return try await change.undoSwitch(to: inode) }
            return try await places(of: copy, context).undoSwitch(to: copy.details["identity"] ?? "")
        }
        return ["kept": kept?.path ?? ""]
    }

    package func discard(_ copy: RestoredCopy?, _ context: StepContext) async throws(PortError) {
        let places: DirectorySwitch = places(of: copy, context)
        try places.requireRealEnclosure()
        // Nothing records where an unfinished copy is, and it may be from a release that had no enclosures.
        let open = DirectorySwitch(production: places.production, label: label(context))
        let all: [Directory] = (copy == nil ? [places, open] : [places]).flatMap {
            [$0.staging, $0.restored] + (copy == nil && !context.isTest ? [] : [$0.kept])
        }
        for directory in all {
            guard !directory.contains(Directory(resolving: path)) else {
                throw PortError(.rejected, "\(directory) is in production: backups.\(name).files.path leads there")
            }
            try directory.requireRemovable()
        }
        try context.beginDeletion()
        for directory in all { try await directory.remove() }
        places.removeEnclosureIfEmpty()
    }

    /// A copy stays with the directory that it was restored for, even if agent.yaml changes.
    private func places(of copy: RestoredCopy?, _ context: StepContext) -> DirectorySwitch {
        let production: Directory = copy?.details["path"].map { Directory(path: $0) } ?? Directory(resolving: path)
        let isEnclosed: Bool = copy.map { $0.details[Self.enclosedKey] != nil } ?? true
        return DirectorySwitch(production: production, label: label(context), isEnclosed: isEnclosed)
    }

    private func label(_ context: StepContext) -> String { "\(name)@\(context.copy)" }

    /// The detail of a copy that is in a private directory.
    private static let enclosedKey: String = "enclosed"

    /// Runs until it is cancelled. It measures the directory, because restic reports progress only since 0.16.
    private func reportProgress(in directory: Directory, of total: UInt64, _ context: StepContext) async {
        let clock = SystemTime()
        let start: Instant = clock.instant
        var pause: Duration = PhaseProgress.interval(after: .zero)
        while (try? await Task.sleep(for: pause)) != nil {
            let before: Instant = clock.instant
            guard let done = await directory.usedBytes() else { continue }
            let elapsed: Duration = clock.instant - start
            context.print(PhaseProgress("extracting", done: done, of: total, after: elapsed).description)
            // Counting millions of files must not slow the restore.
            pause = max(PhaseProgress.interval(after: elapsed), (clock.instant - before) * 20)
        }
    }
}

extension BackupDriver {
    /// Runs the rehearsal of a switch. Its failure is a finding, or an error if the copy's detail `switches` says that
    /// the plan relies on the switch.
    package func passesRehearsal(
        of copy: RestoredCopy,
        in context: StepContext,
        _ rehearse: () async throws(PortError) -> Void
    )
        async throws(PortError) -> Bool
    {
        do throws(PortError) {
            try await rehearse()
            return true
        } catch {
            let message: String = "a switch would fail: \(error.message)"
            if copy.details["switches"] == "true" || Task.isCancelled { throw PortError(error.code, message) }
            await reportSwitchDefect(error.message, context)
            return false
        }
    }
}

/// A query of a plan, for files: a glob(7) pattern that must match a file or directory that is not empty.
private struct PathQuery {
    private let pattern: String

    init(_ pattern: String) throws(PortError) {
        guard !pattern.isEmpty, !pattern.hasPrefix("/"), !pattern.pathSegments.contains("..") else {
            let rule: String = "write a path relative to the restored directory, such as conf/app.ini"
            throw PortError(.rejected, "the query \(ShellText.word(pattern)) is invalid for files; \(rule)")
        }
        self.pattern = pattern
    }

    func verify(in copy: Directory) throws(PortError) {
        var matches: glob_t = glob_t()
        defer { globfree(&matches) }
        if glob("\(copy.path.escapedForGlob)/\(pattern)", GLOB_NOSORT, nil, &matches) == 0 {
            for index in 0..<Int(matches.gl_pathc) {
                guard let path = matches.gl_pathv[index] else { continue }
                // A link to production proves nothing about the copy.
                let match = Directory(resolving: String(cString: path))
                if copy.contains(match), match.hasContent { return }
            }
        }
        throw .worthless("the restored files fail a query of the plan: \(pattern) is missing or empty")
    }
}
