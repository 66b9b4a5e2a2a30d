import Glibc

/// One pass over a tree, which finds what has changed since the pass before. Its calls block.
///
/// An entry counts as unchanged if it has the same path, inode and change time. So everything below a renamed directory
/// has changed, and no step of the clock hides a change.
struct TreeScan {
    /// What no pass looks at.
    struct Omissions: Sendable {
        let paths: Set<UInt64>
        let name: String

        /// Of a directory, only the content is omitted. `name` is omitted wherever it is.
        init(_ paths: [Directory], name: String) {
            (self.paths, self.name) = (Set(paths.map { TreeScan.hash(of: $0) }), name)
        }
    }

    /// What may change without a new change time, and must be looked at again.
    struct Activity: Sendable {
        /// In seconds. A write that began then may still be going on.
        let since: Int
        /// The inodes of files that are mapped into memory for writing.
        let mapped: Set<UInt>
    }

    /// The input of the next pass.
    private(set) var seen: Set<UInt64> = []
    /// The paths of what has changed, parents first, each without its first slash and followed by NUL.
    private(set) var changed: [UInt8] = []
    private(set) var changedBytes: Int = 0
    /// For each directory that has changed, its path and the names of the entries that need not be replaced. Each is
    /// followed by NUL, and each directory by another.
    private(set) var kept: [UInt8] = []

    private let earlier: Set<UInt64>?
    private let omissions: Omissions
    private let activity: Activity?
    private let work: FileWork

    /// Without an `earlier` pass, nothing has changed. Without `activity`, this is the last pass.
    init(
        of root: Directory,
        since earlier: Set<UInt64>?,
        _ omissions: Omissions,
        _ activity: Activity?,
        _ work: FileWork
    )
        throws
    {
        (self.earlier, self.omissions, self.activity, self.work) = (earlier, omissions, activity, work)
        _ = try visit(root.path, in: AT_FDCWD, below: [], hash: Self.hash(of: root))
    }

    /// - Returns: whether an earlier copy of the entry can stay.
    private mutating func visit(_ name: UnsafePointer<CChar>, in parent: Int32, below above: [UInt8], hash: UInt64)
        throws -> Bool
    {
        var status: stat = stat()
        guard fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0 else {
            guard SystemFailure().isGone else { throw SystemFailure() }
            return false
        }
        let type: mode_t = status.st_mode & S_IFMT
        if omissions.paths.contains(hash) || type == S_IFSOCK { return type != S_IFSOCK }
        let time = UInt64(truncatingIfNeeded: status.st_ctim.tv_sec &* 1_000_000_000 &+ status.st_ctim.tv_nsec)
        let state: UInt64 = Self.mix(Self.mix(hash, UInt64(status.st_ino)), time)
        let hasChanged: Bool = earlier?.contains(state) == false
        var isActive: Bool = false
        if let activity {
            isActive = status.st_ctim.tv_sec >= activity.since || activity.mapped.contains(status.st_ino)
            if !isActive { seen.insert(state) }
        }
        guard type == S_IFDIR || hasChanged && !isActive else { return !hasChanged }
        let path: [UInt8] = above + UnsafeRawBufferPointer(start: name, count: strlen(name))
        if hasChanged {
            changed += path.dropFirst() + [0]
            changedBytes += status.st_size
        }
        if type == S_IFDIR { try enter(name, in: parent, at: path, hash: hash, hasChanged: hasChanged) }
        return type == S_IFDIR
    }

    private mutating func enter(
        _ name: UnsafePointer<CChar>,
        in parent: Int32,
        at path: [UInt8],
        hash: UInt64,
        hasChanged: Bool
    )
        throws
    {
        try work.proceed()
        let descriptor: Int32 = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0, let stream = fdopendir(descriptor) else {
            let failure = SystemFailure()
            if descriptor >= 0 { close(descriptor) }
            if failure.isGone { return }
            throw failure
        }
        defer { closedir(stream) }
        let (prefix, start): ([UInt8], UInt64) = (path + [UInt8(ascii: "/")], Self.hash("/", after: hash))
        let offset: Int = MemoryLayout<dirent>.offset(of: \.d_name) ?? 0
        let omitted: UInt64 = Self.hash(omissions.name, after: start)
        let (own, above): (UInt64, UInt64) = (Self.hash(".", after: start), Self.hash("..", after: start))
        var names: [UInt8] = []
        errno = 0
        while let entry = readdir(stream) {
            let child: UnsafePointer<CChar> = (UnsafeRawPointer(entry) + offset).assumingMemoryBound(to: CChar.self)
            let next: UInt64 = Self.hash(child, after: start)
            if next != own, next != above, next != omitted, try visit(child, in: descriptor, below: prefix, hash: next),
                hasChanged
            {
                names.append(contentsOf: UnsafeRawBufferPointer(start: child, count: strlen(child) + 1))
            }
            errno = 0
        }
        guard errno == 0 else { throw SystemFailure() }
        if hasChanged { kept += path + [0] + names + [0] }
    }

    private static func hash(of path: Directory) -> UInt64 { hash(path.path, after: 0xCBF2_9CE4_8422_2325) }

    /// FNV-1a, so that the hash of a path continues that of its parent.
    private static func hash(_ text: UnsafePointer<CChar>, after start: UInt64) -> UInt64 {
        var (next, hash): (UnsafePointer<CChar>, UInt64) = (text, start)
        while next.pointee != 0 {
            hash = (hash ^ UInt64(truncatingIfNeeded: next.pointee)) &* 0x100_0000_01B3
            next += 1
        }
        return hash
    }

    private static func mix(_ hash: UInt64, _ value: UInt64) -> UInt64 {
        let product: UInt64 = (hash ^ value) &* 0x9E37_79B9_7F4A_7C15
        return product ^ product >> 29
    }
}
