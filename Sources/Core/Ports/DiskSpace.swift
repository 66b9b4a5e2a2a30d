import Domain
import Glibc

/// The room of a file system.
package struct DiskSpace: Hashable, Sendable {
    /// Which one it is: several directories may be on the same.
    package let device: UInt64
    /// What all users may still write, in bytes.
    package let free: UInt64
    /// How much of it is left, of 100: of its bytes or, where it runs out of those first, of its files.
    package let percentLeft: Double

    /// `nil` where it cannot be read, or has no limit.
    package init?(at path: String) {
        var (file, system) = (stat(), statvfs())
        guard stat(path, &file) == 0, statvfs(path, &system) == 0, system.f_blocks > 0 else { return nil }
        device = UInt64(file.st_dev)
        free = UInt64(system.f_bavail) * UInt64(system.f_frsize)
        let bytes = Double(system.f_bavail) / Double(system.f_blocks)
        // Some make room for more files as they are needed, and say so with zeros.
        let files = system.f_files > 0 ? Double(system.f_favail) / Double(system.f_files) : 1
        percentLeft = 100 * min(bytes, files)
    }
}

extension HostResource {
    /// The disks of these directories, each once.
    ///
    /// - Parameter directories: with what stops when their disk is full; the first of a disk gives it its name.
    /// - Returns: those that can be read.
    package static func disks(of directories: [(path: String, use: String)]) -> [HostResource] {
        var seen: Set<UInt64> = []
        return directories.compactMap { directory in
            guard let space = DiskSpace(at: directory.path), seen.insert(space.device).inserted else { return nil }
            return HostResource(
                subject: "the disk of \(directory.path)",
                percentLeft: space.percentLeft,
                // A tenth of a large disk lasts for weeks.
                enough: space.free < plenty ? 10 : 0,
                advice: "free some space there, or make it larger; when it is full, \(directory.use)"
            )
        }
    }

    private static let plenty: UInt64 = 100 << 30
}
