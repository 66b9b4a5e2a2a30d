import AgentState
import Domain
import Driver
import Glibc
import Host
import Ports

/// Consistent copies of the SQLite databases that are in use while restic reads their directories.
///
/// restic saves every file as it is, which records its owner, mode and attributes. The copies are saved too, from a
/// private directory in which each has the absolute path of its original. A restore writes them over the originals.
/// A database at rest needs no copy, and so no space, and comes back byte for byte.
package struct SQLiteCopies: Sendable {
    private let name: BackupName
    private let roots: [Directory]
    private let omitted: [Directory]
    private let isIgnored: @Sendable (Directory) -> Bool
    /// Where copies may be made, in the order of preference.
    private let areas: [String]
    private let start: Timestamp = SystemTime().wall
    private var handled: Set<[RawName]> = []
    private var used: [Directory] = []
    /// Of the copies that count as data, and of all.
    private var size: UInt64 = 0
    private var space: UInt64 = 0
    private var missed: [String] = []

    /// - Parameters:
    ///   - name: the set of backups.
    ///   - roots: the directories and files to search, without symbolic links.
    ///   - omitted: what is below them, but is not saved.
    ///   - home: the directory beside which copies are made, if there is room.
    ///   - directories: otherwise they are made in the agent's state.
    ///   - isIgnored: whether a database may go without a copy.
    package init(
        for name: BackupName,
        of roots: [Directory],
        omitting omitted: [Directory] = [],
        beside home: Directory,
        or directories: AgentDirectories,
        ignoring isIgnored: @escaping @Sendable (Directory) -> Bool
    ) {
        (self.name, self.roots, self.omitted, self.isIgnored) = (name, roots, omitted, isIgnored)
        // No restored copy has a name that begins with an underscore.
        areas = ["\(home).holdfast-\(name)@_sqlite", "\(Directory(resolving: directories.state))/\(name)@_sqlite"]
    }

    /// Saves the parts of a backup, and returns facts for its manifest.
    ///
    /// `save` saves the roots, and in the same snapshot the given directory of copies, if there is one.
    package func saving(
        to writer: ResticWriter,
        _ context: StepContext,
        _ save: (Directory?) async throws(PortError) -> Void
    ) async throws(PortError) -> [String: String] {
        var copies: SQLiteCopies = self
        var failure: PortError?
        try await removeAll()
        do throws(PortError) {
            // Databases come first, so that the files that they refer to are in the backup.
            try await save(try await copies.copyNew(isLate: false, context))
            // These were created, or woke up, while restic was reading.
            if let late = try await copies.copyNew(isLate: true, context) {
                try await writer.save(.directory(late.path), isData: false)
            }
        } catch {
            failure = error
        }
        try await StepContext.cleanUp { () async throws(PortError) in try await self.removeAll() }
        if let failure { throw failure }
        return copies.facts
    }

    private var places: [Directory] { areas.flatMap { [$0, $0 + Self.lateSuffix] }.map { Directory(path: $0) } }

    private func removeAll() async throws(PortError) {
        for place in places where place.attributes != nil { try await place.remove() }
    }

    // MARK: Copying

    /// A database that is in use.
    private struct Candidate {
        let root: Directory
        let segments: [RawName]
        let size: Int
        let identity: [UInt]
        let hasCompanion: Bool
        let isEncrypted: Bool

        var absolute: [RawName] { RawName(root.path).segments + segments }
        var relative: String { RawName(joining: segments).description }
    }

    /// Copies the databases that are in use and have no copy yet. Returns their directory, if there are any.
    private mutating func copyNew(isLate: Bool, _ context: StepContext) async throws(PortError) -> Directory? {
        let failure: String = "the SQLite databases of \(name) cannot be copied"
        let before: Int = used.count
        self = try await FileWork.run(failing: failure) { [self] (work: FileWork) -> SQLiteCopies in
            var copies: SQLiteCopies = self
            try copies.copyNew(isLate: isLate, work, context)
            return copies
        }
        return used.count > before ? used.last : nil
    }

    private mutating func copyNew(isLate: Bool, _ work: FileWork, _ context: StepContext) throws {
        var found: [Candidate] = []
        for candidate in try search(isLate: isLate, work) {
            handled.insert(candidate.absolute)
            if candidate.isEncrypted { miss(candidate, "it is encrypted", context) } else { found.append(candidate) }
        }
        // Of the names of one file, SQLite uses the one that has the journals.
        var identities: Set<[UInt]> = []
        found = (found.filter(\.hasCompanion) + found.filter { !$0.hasCompanion }).filter {
            identities.insert($0.identity).inserted
        }
        if area(for: found) == nil { found.removeAll(where: ignores) }
        guard !found.isEmpty else { return }
        guard let area = area(for: found) else { throw shortage(for: found) }
        let place = Directory(path: area + (isLate ? Self.lateSuffix : ""))
        guard mkdir(place.path, 0o700) == 0 else {
            throw PortError(.rejected, "\(place) cannot be created: \(errorText(errno))")
        }
        let top: OpenEntry = try OpenEntry(place)
        guard try top.status().st_uid == geteuid() else { throw PortError(.rejected, "\(place) has been replaced") }
        used.append(place)
        for candidate in found {
            do {
                let bytes: UInt64 = try copy(candidate, into: top, work)
                space.addEntry(ofSize: bytes)
                if !isLate { size += Restic.size(files: 1, bytes: bytes) }
            } catch let failure as SystemFailure {
                guard ![ENOSPC, EDQUOT].contains(failure.number) else { throw shortage(for: found) }
                // A database that has been deleted is not missing from the backup.
                if failure.isGone {
                    handled.remove(candidate.absolute)
                } else {
                    miss(candidate, failure.description, context)
                }
            } catch let error as LiveDatabase.Unavailable {
                miss(candidate, error.description, context)
            }
        }
    }

    /// Returns the size of the copy.
    private func copy(_ candidate: Candidate, into top: OpenEntry, _ work: FileWork) throws -> UInt64 {
        guard let file = candidate.segments.last else { throw SystemFailure(ENOENT) }
        let source = SQLiteFile(file, in: try OpenEntry(candidate.root).directory(candidate.segments.dropLast()))
        // A name of 255 bytes leaves no room for those of journals.
        let draft = SQLiteFile(RawName("database"), in: try top.directory([Self.draft], creating: true))
        defer {
            for suffix in SQLiteFile.companions + [""] { try? draft.parent.remove(draft.name + suffix) }
            unlinkat(top.descriptor, Self.draft.cString, AT_REMOVEDIR)
        }
        try LiveDatabase(source, to: draft, work).copy()
        let parent: OpenEntry = try top.directory(candidate.absolute.dropLast(), creating: true)
        guard renameat(draft.parent.descriptor, draft.name.cString, parent.descriptor, file.cString) == 0 else {
            throw SystemFailure()
        }
        return UInt64(clamping: parent.status(of: file)?.st_size ?? 0)
    }

    /// Reads only the headers of files that have changed recently, or that have a journal.
    private func search(isLate: Bool, _ work: FileWork) throws -> [Candidate] {
        var found: [[RawName]: Candidate] = [:]
        let recent = Int(start.milliseconds / 1000 - Self.restPeriod.components.seconds)
        let excluded: Set<[RawName]> = Set(omitted.map { RawName($0.path).segments })
        for searched in roots {
            let root: Directory = searched.isDirectory ? searched : searched.parent
            let top: [RawName] = RawName(root.path).segments
            try searched.forEachFile(omitting: omitted + places) { (entry: OpenEntry.Found) in
                try work.proceed()
                let own: [RawName] = entry.status.st_ctim.tv_sec >= recent ? [entry.name] : []
                for name in own + [SQLiteFile.database(accompaniedBy: entry.name)].compactMap(\.self) {
                    let (file, segments): (SQLiteFile, [RawName]) = (
                        SQLiteFile(name, in: entry.parent), entry.directories + [name]
                    )
                    let isPlain: Bool = file.hasSignature
                    guard isPlain || isLate && name != entry.name && isWrittenEncrypted(file),
                        !handled.contains(top + segments), !excluded.contains(top + segments),
                        let status = file.status()
                    else { continue }
                    let sizes: [Int] = SQLiteFile.companions.compactMap { file.status(of: $0)?.st_size }
                    found[top + segments] = Candidate(
                        root: root,
                        segments: segments,
                        size: sizes.reduce(status.st_size, +),
                        identity: [status.st_dev, status.st_ino],
                        hasCompanion: !sizes.isEmpty,
                        isEncrypted: !isPlain
                    )
                }
            }
        }
        return found.values.sorted { $0.absolute.lexicographicallyPrecedes($1.absolute) }
    }

    private func isWrittenEncrypted(_ file: SQLiteFile) -> Bool {
        let changes: [Int] = (SQLiteFile.journals + [""]).compactMap { file.status(of: $0)?.st_mtim.tv_sec }
        return changes.contains { $0 >= start.milliseconds / 1000 } && file.hasGenuineJournal
    }

    private func area(for found: [Candidate]) -> String? {
        let bytes: Int = found.reduce(0) { $0 + $1.size }
        return areas.first { (area: String) -> Bool in
            let parent: Directory = Directory(path: area).parent
            return access(parent.path, W_OK | X_OK) == 0 && parent.hasRoom(forTemporary: bytes)
        }
    }

    private func shortage(for found: [Candidate]) -> PortError {
        let bytes = Int64(found.reduce(0) { $0 + $1.size })
        let names: String = found.sorted { $0.size > $1.size }.map(\.relative.asShown).excerpt(separator: ", ")
        let parents: String = areas.map { Directory(path: $0).parent.path }.unique.joined(separator: " or ")
        let need: String = "consistent copies of the SQLite databases \(names) need \(bytes.asSize) during the backup"
        return PortError(.rejected, "\(need), for which there is no room in \(parents); free some space there")
    }

    private func ignores(_ candidate: Candidate) -> Bool { isIgnored(candidate.root.appending(candidate.relative)) }

    private mutating func miss(_ candidate: Candidate, _ reason: String, _ context: StepContext) {
        guard !ignores(candidate) else { return }
        context.print("warning: the backup of the SQLite database \(candidate.relative) may be corrupt: \(reason)")
        missed.append(candidate.relative)
    }

    // MARK: Manifests

    private var facts: [String: String] {
        var facts: [String: String] = [:]
        if !missed.isEmpty {
            facts[Self.missedKey] = missed.prefix([RecoveryFinding].maxPerCode).joined(separator: Self.separator)
        }
        guard !used.isEmpty else { return facts }
        (facts[Self.placesKey], facts[Self.sizeKey]) = (used.map(\.path).joined(separator: Self.separator), "\(size)")
        facts[Self.spaceKey] = "\(space)"
        // Earlier releases would restore the originals, and must not call that verified.
        facts[Self.unwatchedKey] = "files"
        return facts
    }

    /// The directories of copies in a backup.
    package static func places(in backup: ResticBackup) -> [Directory] {
        (backup[placesKey] ?? "").split(separator: separator).map { Directory(path: String($0)) }
    }

    /// The disk space that its copies need during a restore.
    static func space(in backup: ResticBackup) -> UInt64? { backup[spaceKey].flatMap { UInt64($0) } }

    /// Adds what a manifest says about its databases.
    package static func review(_ facts: inout BackupFacts, of backup: ResticBackup) {
        // A database that comes to rest must not look like lost data.
        if let extra = backup[sizeKey].flatMap({ UInt64($0) }), let bytes = facts.point.bytes, bytes > extra {
            (facts.point.bytes, facts.size) = (bytes - extra, bytes - extra)
        }
        if backup[placesKey] == nil, let file = backup[unwatchedKey] {
            let evidence: String =
                "\(backup.name) does not record whether the SQLite database \(file) was being written"
            let subject: String = "\(backup.setName).sqlite"
            facts.findings.append(RecoveryFinding(.notChecked, subject, evidence, remedy: "take a new backup"))
        }
        facts.findings += (backup[missedKey] ?? "").split(separator: separator).map { (file: Substring) in
            RecoveryFinding(
                .valuesAltered,
                "\(backup.setName)/\(file)",
                "\(backup.name) has no consistent copy of the SQLite database \(file), which was in use",
                remedy: "take a new backup, and follow its warning if it has one"
            )
        }
    }

    // MARK: Restores

    /// Writes restored copies over their originals, which keep their inodes, and removes the originals' journals.
    ///
    /// - Parameters:
    ///   - place: a directory of copies, as restic has restored it. It is removed.
    ///   - tree: where restic has restored the originals, with their absolute paths.
    /// - Throws: if an original cannot be written.
    package static func apply(_ place: Directory, to tree: Directory)
        async throws(PortError)
    {
        try await FileWork.run(failing: "the copies of SQLite databases in \(place) cannot be restored") { work in
            try OpenEntry(place).forEachFile { (copy: OpenEntry.Found) in
                // A database may have been deleted before restic came to it.
                let parent: OpenEntry
                do { parent = try OpenEntry(tree).directory(copy.directories) } catch let failure as SystemFailure
                    where failure.isGone
                { return }
                let original = SQLiteFile(copy.name, in: parent)
                guard let status = original.status() else { return }
                let modified: timespec = try parent.status().st_mtim
                // Only root can write to a read-only file. Writing clears the setuid bit.
                fchmodat(parent.descriptor, copy.name.cString, status.st_mode & 0o7777 | S_IWUSR, 0)
                let file: OpenEntry = try parent.file(copy.name, flags: O_RDWR)
                try file.assimilate(to: copy.parent.file(copy.name), proceeds: work.proceed)
                guard fchmod(file.descriptor, status.st_mode & 0o7777) == 0 else { throw SystemFailure() }
                try file.setModified(copy.status.st_mtim)
                try original.removeCompanions()
                try parent.setModified(modified)
            }
        }
        try await place.remove()
    }

    /// Far more than the clock of a file server is wrong, or than a clock is set back.
    private static let restPeriod: Duration = .seconds(600)
    private static let lateSuffix: String = "-late"
    private static let draft = RawName(".holdfast-draft")
    private static let placesKey: String = "sqlite_copies"
    /// How much the copies have added to the size of the backup.
    private static let sizeKey: String = "sqlite_bytes"
    private static let spaceKey: String = "sqlite_space"
    /// The databases that were in use, and have no copy.
    private static let missedKey: String = "sqlite_written"
    /// Earlier releases named one database, whether or not it was written.
    private static let unwatchedKey: String = "sqlite"
    /// No normalised path contains it.
    private static let separator: String = "//"
}

extension Directory {
    /// Whether its file system can hold so many bytes for a while, and still has room for the application's writes.
    func hasRoom(forTemporary bytes: Int) -> Bool {
        var status: statvfs = statvfs()
        guard statvfs(path, &status) == 0 else { return false }
        let block = Double(status.f_frsize)
        let free: Double = Double(status.f_bavail) * block
        // A nearly full disk must not stop the backups of a small database.
        let reserve: Double = min(Double(status.f_blocks) * block / 10, Double(bytes))
        return free - Double(bytes) >= reserve
    }
}
