import AgentFile
import CLinux
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports

/// The absolute path of a directory, which need not exist. Renames are on disk when they return.
package struct Directory: Hashable, Sendable, CustomStringConvertible {
    package let path: String

    package init(path: String) { self.path = "/" + path.pathSegments.joined(separator: "/") }

    /// Resolves `..` by name, without touching a disk.
    package init(normalizing path: String) {
        var segments: [Substring] = []
        for segment in path.pathSegments {
            if segment == ".." { _ = segments.popLast() } else { segments.append(segment) }
        }
        self.init(path: segments.joined(separator: "/"))
    }

    /// Follows symbolic links, as far as the path exists.
    package init(resolving path: String) {
        let plain = Directory(path: path)
        if let real = realpath(path, nil) {
            defer { free(real) }
            self.init(path: String(cString: real))
        } else if let name = path.pathSegments.last {
            self.init(path: "\(Directory(resolving: plain.parent.path))/\(name)")
        } else {
            self.init(path: path)
        }
    }

    package var description: String { path }
    package var parent: Directory { Directory(path: path.pathSegments.dropLast().joined(separator: "/")) }
    package var nearestExisting: Directory { exists || path == "/" ? self : parent.nearestExisting }

    package var isDirectory: Bool { identity != nil }

    /// Of a symbolic link itself.
    package var attributes: stat? {
        var status: stat = stat()
        return lstat(path, &status) == 0 ? status : nil
    }

    package func appending(_ relative: String) -> Directory { Directory(path: "\(path)/\(relative)") }

    package func entries() throws(PortError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: path).sorted() } catch {
            throw PortError(.unavailable, "\(path) cannot be listed: \(errorText(errno))")
        }
    }

    /// Whether the other is this one, or below it.
    package func contains(_ other: Directory) -> Bool { other.path.pathSegments.starts(with: path.pathSegments) }

    /// Whether anything has this name. What cannot be examined may exist.
    package var exists: Bool {
        var status: stat = stat()
        return lstat(path, &status) == 0 || errno != ENOENT
    }

    /// Survives renames and reboots, unlike a device number; `nil` if there is no directory.
    package var identity: String? {
        guard let status, mode_t(status.stx_mode) & S_IFMT == S_IFDIR else { return nil }
        // Inode numbers are reused. The birth time is zero on file systems that have none.
        return "\(status.stx_ino)-\(status.stx_btime.tv_sec).\(status.stx_btime.tv_nsec)"
    }

    /// Whether it has an entry or, if the path is that of a regular file, a byte.
    package var hasContent: Bool {
        if let status, mode_t(status.stx_mode) & S_IFMT == S_IFREG { return status.stx_size > 0 }
        return (try? FileManager.default.contentsOfDirectory(atPath: path))?.isEmpty == false
    }

    package var mountsBelow: Set<String> { Set(mountPoints).subtracting([path]) }

    /// At or below it.
    private var mountPoints: [String] { Mount.all().map(\.point).filter { contains(Directory(path: $0)) } }

    /// Why it cannot be exchanged with a sibling; `nil` if no reason is known.
    package var exchangeDefect: String? {
        if let defect = parent.nearestExisting.writeDefect { return defect }
        if exists, identity == nil { return "\(path) is not a directory; move it away" }
        // Moving a directory to another parent rewrites its entry for the parent.
        if exists, access(path, W_OK) != 0, errno == EACCES {
            return "\(path) cannot be moved, because this user cannot write to it; run Holdfast as root"
        }
        if let point = mountPoints.first {
            return "\(point) is a mount point, which a switch cannot replace; restore a directory below it"
        }
        guard let mount = Mount.containing(path), mount.isNetwork else { return attributeDefect }
        return "\(path) is on \(mount.type), which cannot exchange directories; restore on the file server"
    }

    /// Why no directory with its owner can be created beside it; `nil` if no reason is known.
    package var siblingDefect: String? {
        if let defect = parent.nearestExisting.writeDefect { return defect }
        guard geteuid() != 0, let status else { return nil }
        var groups: [gid_t] = Array(repeating: getegid(), count: Int(max(getgroups(0, nil), 0)) + 1)
        getgroups(Int32(groups.count - 1), &groups)
        if let outer = parent.status, mode_t(outer.stx_mode) & S_ISGID != 0 { groups.append(outer.stx_gid) }
        guard status.stx_uid != geteuid() || !groups.contains(status.stx_gid) else { return nil }
        let owner: String = "\(status.stx_uid):\(status.stx_gid)"
        return "\(path) belongs to \(owner), and this user cannot restore that owner; run Holdfast as root"
    }

    package var siblingSpace: FreeSpace { FreeSpace(path: parent.nearestExisting.path) }

    /// Why its entries cannot be created and renamed.
    private var writeDefect: String? {
        if let attributeDefect { return attributeDefect }
        guard access(path, R_OK | W_OK | X_OK) != 0 else { return nil }
        let number: Int32 = errno
        let remedy: String = number == EROFS ? "mount it read-write" : "give this user access, or run Holdfast as root"
        return "copies are kept in \(path), which cannot be written: \(errorText(number)); \(remedy)"
    }

    private var attributeDefect: String? {
        guard let status, status.stx_attributes & UInt64(STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND) != 0 else {
            return nil
        }
        return "\(path) is immutable or append-only; run chattr -ia \(ShellText.word(path))"
    }

    /// `nil` if it cannot be measured.
    package func usedBytes() async -> UInt64? {
        let command = Command(["du", "--summarize", "--block-size=1", "--", path])
        guard let output = try? await BackupTool(command).output(atMost: 20) else { return nil }
        return UInt64(String(decoding: output, as: UTF8.self).prefix(while: \.isNumber))
    }

    /// Creates it with the owner and mode of the model, if that exists.
    package func create(like model: Directory) throws(PortError) {
        guard mkdir(path, 0o755) == 0 else { throw failure(errno, "cannot be created") }
        try copyOwnerAndMode(of: model)
    }

    package func copyOwnerAndMode(of model: Directory) throws(PortError) {
        guard model.identity != nil, let status = model.status else { return }
        let file: Int32 = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { throw failure(errno, "cannot be opened") }
        defer { close(file) }
        guard fchown(file, status.stx_uid, status.stx_gid) == 0, fchmod(file, mode_t(status.stx_mode) & 0o7777) == 0
        else { throw failure(errno, "cannot be given to the owner of \(model)") }
    }

    /// Gives it to the owner and group of its entries.
    ///
    /// - Returns: `false` if they have several.
    func adoptOwnerOfEntries() throws(PortError) -> Bool {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        let entries: [statx] = names.prefix(Self.maxSampledEntries).compactMap {
            Directory(path: "\(path)/\($0)").status
        }
        guard let first = entries.first else { return true }
        guard entries.allSatisfy({ $0.stx_uid == first.stx_uid }) else { return false }
        guard lchown(path, first.stx_uid, first.stx_gid) == 0 else {
            throw failure(errno, "cannot be given to the owner of its entries")
        }
        return true
    }

    private static let maxSampledEntries: Int = 1000

    /// Fails if the destination has entries (rename(2)).
    func move(to destination: Directory) async throws(PortError) {
        guard rename(path, destination.path) == 0 else { throw failure(errno, "cannot be renamed to \(destination)") }
        try await destination.parent.sync()
    }

    /// Both names exist at every moment.
    func exchange(with sibling: Directory) async throws(PortError) {
        guard renameat2(AT_FDCWD, path, AT_FDCWD, sibling.path, holdfast_rename_exchange) == 0 else {
            throw failure(errno, "cannot be exchanged with \(sibling)")
        }
        try await BackupTool.run("sync", "--", parent.path, sibling.parent.path)
    }

    package func remove() async throws(PortError) {
        guard exists else { return }
        try requireRemovable()
        try await BackupTool.run("rm", "-rf", "--one-file-system", "--", path)
        try await parent.sync()
    }

    package func requireRemovable() throws(PortError) {
        guard exists, let point = mountPoints.first else { return }
        throw PortError(.rejected, "\(path) cannot be deleted while \(point) is mounted; unmount it")
    }

    func sync() async throws(PortError) { try await BackupTool.run("sync", "--", path) }

    private var status: statx? {
        var status: statx = statx()
        let mask: UInt32 = UInt32(STATX_BASIC_STATS) | UInt32(STATX_BTIME)
        return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, mask, &status) == 0 ? status : nil
    }

    private func failure(_ number: Int32, _ what: String) -> PortError {
        PortError(.rejected, "\(path) \(what): \(errorText(number))")
    }
}
