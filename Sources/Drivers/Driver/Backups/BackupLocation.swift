import Glibc
import Host

extension BackupListing.Location {
    /// Compares the directories of the backups and of the data; `nil` if either is missing. It may block on a disk.
    package init?(of backups: String, seenFrom data: String) {
        var (own, other): (stat, stat) = (stat(), stat())
        guard stat(backups, &own) == 0, stat(data, &other) == 0, let real = realpath(backups, nil) else { return nil }
        defer { free(real) }
        let isRemote: Bool = Mount.containing(String(cString: real)).map { $0.isNetwork || $0.isUserSpace } ?? false
        self = own.st_dev == other.st_dev ? .sameFileSystem : isRemote ? .remote : .sameHost
    }
}

/// A mounted file system (fstab(5)).
package struct Mount {
    package let point: String
    package let type: String

    package var isNetwork: Bool { ["nfs", "nfs4", "cifs", "smb3"].contains(type) }
    /// Such as sshfs, s3fs and rclone.
    fileprivate var isUserSpace: Bool { type.hasPrefix("fuse.") }

    package static func all() -> [Mount] {
        (TextFile.read("/proc/self/mounts") ?? "").split(separator: "\n").compactMap { line in
            let fields: [Substring] = line.split(separator: " ")
            guard fields.count > 2 else { return nil }
            let path: String = escapes.reduce(String(fields[1])) { $0.replacing($1.key, with: $1.value) }
            return Mount(point: path, type: String(fields[2]))
        }
    }

    /// The path must be absolute, and contain no symbolic links.
    package static func containing(_ path: String) -> Mount? {
        all().reversed().filter { $0.point == "/" || "\(path)/".hasPrefix("\($0.point)/") }
            .max { $0.point.count < $1.point.count }
    }

    private static let escapes: KeyValuePairs<String, String> = [
        "\\040": " ", "\\011": "\t", "\\012": "\n", "\\134": "\\",
    ]
}
