import Domain
import Glibc

/// The free space of a file system.
package struct DiskSpace: Hashable, Sendable {
    /// The device ID: several directories may share one.
    package let device: UInt64
    /// The bytes available to unprivileged users.
    package let free: UInt64
    /// `nil` if inodes are allocated on demand.
    package let freeInodes: UInt64?
    /// The percentage that is free, of bytes or of inodes, whichever is lower.
    package let percentLeft: Double
    /// The percentage below which the disk is running low.
    let threshold: Double

    /// `nil` where it cannot be read, or has no limit.
    package init?(at path: String) {
        var (file, system) = (stat(), statvfs())
        guard stat(path, &file) == 0, statvfs(path, &system) == 0, system.f_blocks > 0 else { return nil }
        self.init(system, device: UInt64(file.st_dev))
    }

    init(_ system: statvfs, device: UInt64) {
        self.device = device
        free = UInt64(system.f_bavail) * UInt64(system.f_frsize)
        freeInodes = system.f_files > 0 ? UInt64(system.f_favail) : nil
        let bytes = Double(system.f_bavail) / Double(system.f_blocks)
        // Some file systems allocate inodes on demand and report zero.
        let files = system.f_files > 0 ? Double(system.f_favail) / Double(system.f_files) : 1
        percentLeft = 100 * min(bytes, files)
        // A tenth of a large disk lasts for weeks, but only while it has inodes.
        threshold = free < Self.plenty || files < 0.1 || files < bytes ? 10 : 0
    }

    private static let plenty: UInt64 = 100 << 30
}

extension HostResource {
    /// The disks of these directories, each once.
    ///
    /// - Parameter directories: each with what stops when its disk is full; a disk is named after its first directory.
    /// - Returns: those that can be read.
    package static func disks(of directories: [(path: String, use: String)]) -> [HostResource] {
        var seen: Set<UInt64> = []
        return directories.compactMap { directory in
            guard let space = DiskSpace(at: directory.path), seen.insert(space.device).inserted else { return nil }
            return HostResource(
                subject: "the disk of \(directory.path)",
                percentLeft: space.percentLeft,
                enough: space.threshold,
                advice: "free some space there, or make it larger; when it is full, \(directory.use)"
            )
        }
    }
}
