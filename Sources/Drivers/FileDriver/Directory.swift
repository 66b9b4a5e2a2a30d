import AgentFile
import CLinux
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports

/// The absolute path of a directory, which need not exist. Renames are on disk when they return.
struct Directory: Hashable, CustomStringConvertible {
    let path: String

    init(path: String) { self.path = "/" + path.pathSegments.joined(separator: "/") }

    /// Follows symbolic links, as far as the path exists.
    init(resolving path: String) {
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

    var description: String { path }
    var parent: Directory { Directory(path: path.pathSegments.dropLast().joined(separator: "/")) }
    var nearestExisting: Directory { exists || path == "/" ? self : parent.nearestExisting }

    /// Whether the other is this one, or below it.
    func contains(_ other: Directory) -> Bool { other.path.pathSegments.starts(with: path.pathSegments) }

    /// Whether anything has this name. What cannot be examined may exist.
    var exists: Bool {
        var status: stat = stat()
        return lstat(path, &status) == 0 || errno != ENOENT
    }

    /// Survives renames and reboots, unlike a device number; `nil` if there is no directory.
    var identity: String? {
        guard let status, mode_t(status.stx_mode) & S_IFMT == S_IFDIR else { return nil }
        // Inode numbers are reused. The birth time is zero on file systems that have none.
        return "\(status.stx_ino)-\(status.stx_btime.tv_sec).\(status.stx_btime.tv_nsec)"
    }

    /// Whether it has an entry or, if the path is that of a regular file, a byte.
    var hasContent: Bool {
        if let status, mode_t(status.stx_mode) & S_IFMT == S_IFREG { return status.stx_size > 0 }
        return (try? FileManager.default.contentsOfDirectory(atPath: path))?.isEmpty == false
    }

    var mountsBelow: Set<String> { Set(Mount.all().map(\.point).filter { $0 != self && contains($0) }.map(\.path)) }

    /// Why it cannot be exchanged with a sibling; `nil` if no reason is known.
    var exchangeDefect: String? {
        if exists, identity == nil { return "\(path) is not a directory; move it away" }
        let mounts: [Mount] = Mount.all()
        if let mount = mounts.first(where: { contains($0.point) }) {
            return "\(mount.point) is a mount point, which a switch cannot replace; restore a directory below it"
        }
        let enclosing: [Mount] = mounts.filter { $0.point.contains(self) }.reversed()
        guard let type = enclosing.max(by: { $0.point.path.count < $1.point.path.count })?.type,
            ["nfs", "nfs4", "cifs", "smb3"].contains(type)
        else { return nil }
        return "\(path) is on \(type), which cannot exchange directories; restore on the file server"
    }

    /// `nil` if it cannot be measured.
    func usedBytes() async -> UInt64? {
        let command = Command(["du", "--summarize", "--block-size=1", "--", path])
        guard let output = try? await BackupTool(command).output(atMost: 20) else { return nil }
        return UInt64(String(decoding: output, as: UTF8.self).prefix(while: \.isNumber))
    }

    /// Creates it with the owner and mode of the model, if that exists.
    func create(like model: Directory) throws(PortError) {
        guard mkdir(path, 0o755) == 0 else { throw failure(errno, "cannot be created") }
        guard model.identity != nil, let status = model.status else { return }
        let file: Int32 = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { throw failure(errno, "cannot be opened") }
        defer { close(file) }
        guard fchown(file, status.stx_uid, status.stx_gid) == 0, fchmod(file, mode_t(status.stx_mode) & 0o7777) == 0
        else { throw failure(errno, "cannot be given to the owner of \(model)") }
    }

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
        try await parent.sync()
    }

    func remove() async throws(PortError) {
        guard exists else { return }
        if let mount = Mount.all().first(where: { contains($0.point) }) {
            throw PortError(.rejected, "\(path) cannot be deleted while \(mount.point) is mounted; unmount it")
        }
        try await BackupTool.run("rm", "-rf", "--one-file-system", "--", path)
        try await parent.sync()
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

/// A mounted file system (fstab(5)).
private struct Mount {
    let point: Directory
    let type: Substring

    static func all() -> [Mount] {
        (TextFile.read("/proc/self/mounts") ?? "").split(separator: "\n").compactMap { line in
            let fields: [Substring] = line.split(separator: " ")
            guard fields.count > 2 else { return nil }
            let path: String = escapes.reduce(String(fields[1])) { $0.replacing($1.key, with: $1.value) }
            return Mount(point: Directory(path: path), type: fields[2])
        }
    }

    private static let escapes: KeyValuePairs<String, String> = [
        "\\040": " ", "\\011": "\t", "\\012": "\n", "\\134": "\\",
    ]
}
