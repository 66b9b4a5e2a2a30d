import CLinux
import Domain
import FoundationEssentials
import Glibc

/// A file, or a directory with all below it. Links are not followed.
struct FileTree: Hashable {
    var isDirectory: Bool
    var bytes: Int64
    /// When it was made, or last changed itself, whichever is earlier: a copy is newer than its original.
    var begin: Timestamp
    /// When anything in it last changed.
    var end: Timestamp

    /// `nil` for anything else than a file or directory, and for one that cannot be read or has gone meanwhile.
    ///
    /// - Parameters:
    ///   - path: the file or directory.
    ///   - isWhole: whether the contents of a directory are read too.
    init?(at path: String, isWhole: Bool = true) {
        var status = statx()
        let mask = UInt32(STATX_BASIC_STATS) | UInt32(STATX_BTIME)
        guard statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, mask, &status) == 0 else { return nil }
        let kind = mode_t(status.stx_mode) & S_IFMT
        guard kind == S_IFREG || kind == S_IFDIR else { return nil }
        let changed = Timestamp(status.stx_mtime)
        // Not every file system stores when a file was made.
        let isMadeKnown = status.stx_mask & UInt32(STATX_BTIME) != 0
        begin = isMadeKnown ? min(changed, Timestamp(status.stx_btime)) : changed
        end = changed
        isDirectory = kind == S_IFDIR
        bytes = isDirectory ? 0 : Int64(clamping: status.stx_size)
        guard isDirectory, isWhole else { return }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else { return nil }
        for name in names {
            guard let part = FileTree(at: "\(path)/\(name)") else { continue }
            bytes += part.bytes
            end = max(end, part.end)
        }
    }
}

extension Timestamp {
    fileprivate init(_ time: statx_timestamp) {
        self.init(milliseconds: time.tv_sec * 1000 + Int64(time.tv_nsec) / 1_000_000)
    }
}
