import CLinux
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports

/// Exchanges one file or directory in production with its restored version, by one rename, while the application runs.
///
/// The application may replace the entry at any time. So only the private copy shows how far a switch has come.
package struct EntrySwitch: Sendable {
    /// The copy has the entry at the same relative path as production.
    package let places: DirectorySwitch
    package let relativePath: String

    package init(places: DirectorySwitch, relativePath: String) {
        (self.places, self.relativePath) = (places, relativePath)
    }

    private var parents: [RawName] { RawName(relativePath).segments.dropLast() }
    private var name: RawName { RawName(relativePath).segments.last ?? RawName("") }
    private var live: Directory { places.production.appending(relativePath) }
    /// From the start of an undo, it has the inode of the original, or 0 if there was none.
    private var undoMark: String { "\(places.staging)/undo" }

    /// It exists if production lacked the entry. Otherwise someone has moved a missing original.
    private var absenceMark: String { "\(places.staging)/absent" }

    /// What must be extracted from the backup.
    package var neededPaths: [String] { ([""] + Self.journalSuffixes).map { relativePath + $0 } }

    /// Returns the inode of the entry in a tree that was extracted from the backup.
    package func identify(in tree: Directory, from backup: String) throws(PortError) -> UInt64 {
        guard let inode = inode(in: tree) else {
            throw .worthless("\(backup) does not have \(live); check the path, or choose another time")
        }
        if let defect = journalDefect(in: tree) { throw .worthless(defect) }
        return inode
    }

    /// Why the entry in production cannot be replaced now; `nil` if no reason is known. It blocks.
    package var defect: String? {
        journalDefect(in: places.production)
            ?? writer.map { "process \($0) has \(live) open for writing; stop that first" }
    }

    /// Returns where the original is; `nil` if there was none.
    package func switchOver(to restored: UInt64) async throws(PortError) -> Directory? {
        guard !Directory(path: undoMark).exists else {
            throw PortError(.rejected, "the undo of this switch has begun; repeat it, and restore again")
        }
        if places.restored.exists, inode(in: places.restored) == restored {
            try await places.restored.move(to: places.kept)
        }
        guard places.kept.exists else {
            throw PortError(.rejected, "the verified copy is no longer at \(places.restored); restore again")
        }
        if inode(in: places.kept) == restored {
            try DurableFile.createDirectory(places.staging.path)
            if live.exists { unlink(absenceMark) } else { try DurableFile.replace(absenceMark, with: []) }
            try await exchange()
        }
        try await sync()
        return kept
    }

    /// Returns where the restored version is, with all that was written to it.
    package func undoSwitch(to restored: UInt64) async throws(PortError) -> Directory? {
        if !Directory(path: undoMark).exists {
            if places.restored.exists || inode(in: places.kept) == restored { return kept }
            guard kept != nil || Directory(path: absenceMark).exists else {
                let place: Directory = places.kept.appending(relativePath)
                throw PortError(.rejected, "the original is no longer at \(place); put it back, and undo again")
            }
            try DurableFile.replace(undoMark, with: Array("\(inode(in: places.kept) ?? 0)".utf8))
        }
        guard let original = TextFile.read(undoMark).flatMap({ UInt64($0) }) else {
            throw PortError(.outcomeUnknown, "\(undoMark) cannot be read")
        }
        if inode(in: places.kept) ?? 0 == original { try await exchange() }
        try await sync()
        return kept
    }

    private var kept: Directory? { inode(in: places.kept).map { _ in places.kept.appending(relativePath) } }

    private func inode(in tree: Directory) -> UInt64? {
        (try? OpenEntry(tree).directory(parents))?.status(of: name).map { UInt64($0.st_ino) }
    }

    /// Either side may lack the entry.
    private func exchange() async throws(PortError) {
        try await FileWork.run(failing: "\(live) cannot be replaced") { _ in
            if let defect { throw PortError(.rejected, defect) }
            do {
                let (own, other): (OpenEntry, OpenEntry) = try openParents()
                let sides: [OpenEntry] = [own, other].filter { $0.status(of: name) != nil }
                guard let from = sides.first else { return }
                let to: OpenEntry = from === own ? other : own
                let flags: UInt32 = sides.count == 2 ? holdfast_rename_exchange : Self.renameWithoutReplacing
                guard renameat2(from.descriptor, name.cString, to.descriptor, name.cString, flags) == 0 else {
                    throw SystemFailure()
                }
            } catch let failure as SystemFailure {
                throw PortError(.rejected, "\(live) cannot be replaced: \(failure)")
            }
        }
    }

    /// Those that production has lost are created as the copy has them.
    private func openParents() throws -> (copy: OpenEntry, production: OpenEntry) {
        var (copy, production): (OpenEntry, OpenEntry) = (try OpenEntry(places.kept), try OpenEntry(places.production))
        for parent in parents {
            let isMissing: Bool = production.status(of: parent) == nil
            (copy, production) = (try copy.directory([parent]), try production.directory([parent], creating: true))
            guard isMissing else { continue }
            let model: stat = try copy.status()
            guard fchown(production.descriptor, model.st_uid, model.st_gid) == 0,
                fchmod(production.descriptor, model.st_mode & 0o7777) == 0
            else { throw SystemFailure() }
        }
        return (copy, production)
    }

    /// Production may have changed, so a failure is no refusal.
    private func sync() async throws(PortError) {
        do throws(PortError) { try await BackupTool.run("sync", "--file-system", "--", places.kept.path) } catch {
            throw PortError(.outcomeUnknown, error.message)
        }
    }

    /// SQLite would apply another version's journal to the database.
    private func journalDefect(in tree: Directory) -> String? {
        Self.journalSuffixes.first { (tree.appending(relativePath + $0).attributes?.st_size ?? 0) > 0 }.map {
            "\(live) is a database with a \($0) file; restore its whole directory"
        }
    }

    /// A process that would go on writing to the replaced version. In a container, it knows a file by another path.
    private var writer: pid_t? {
        guard let own = live.attributes else { return nil }
        let processes: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return processes.compactMap { pid_t($0) }.first { process in
            ProcessFiles(of: process, atMost: .max).targets.contains { descriptor, path in
                let link = Directory(path: "/proc/\(process)/fd/\(descriptor)")
                guard path.hasPrefix("/"), (link.attributes?.st_mode ?? 0) & S_IWUSR != 0 else { return false }
                if live.contains(Directory(path: path)) { return true }
                var file = stat()
                return path.pathSegments.last == live.path.pathSegments.last && stat(link.path, &file) == 0
                    && (file.st_dev, file.st_ino) == (own.st_dev, own.st_ino)
            }
        }
    }

    private static let journalSuffixes: [String] = ["-wal", "-journal"]
    /// `RENAME_NOREPLACE` (rename(2)).
    private static let renameWithoutReplacing: UInt32 = 1
}

extension Directory {
    /// The path of an entry below it, which may be named through a link to it; `nil` for any other path.
    package func relativePath(of entry: String) -> String? {
        let (root, named): (Directory, Directory) = (Directory(resolving: path), Directory(normalizing: entry))
        let real: Directory = Directory(resolving: named.parent.path).appending(
            String(named.path.pathSegments.last ?? "")
        )
        guard real != root, root.contains(real) else { return nil }
        return real.path.pathSegments.dropFirst(root.path.pathSegments.count).joined(separator: "/")
    }
}
