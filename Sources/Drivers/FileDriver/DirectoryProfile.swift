import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports

/// The `ignore` patterns of a set of backups. Like `tar --exclude`, each matches a relative path or its last name.
struct IgnoredPaths {
    let patterns: [String]

    func contains(_ path: @autoclosure () -> String) -> Bool {
        guard !patterns.isEmpty else { return false }
        let whole: String = path()
        let name = String(whole.pathSegments.last ?? "")
        return patterns.contains { fnmatch($0, whole, 0) == 0 || fnmatch($0, name, 0) == 0 }
    }

    /// Whether it contains the path or one of its parents.
    func covers(_ path: [Substring]) -> Bool {
        path.indices.contains { index in contains(path[...index].joined(separator: "/")) }
    }
}

/// Counts the files of each top-level directory, and samples who can use them. It reads no file.
///
/// For production it finds lower bounds, and for a copy upper ones, so that no limit makes a good copy suspect.
struct DirectoryProfile {
    enum Side {
        case production, copy

        /// Both take the names with the lowest hashes, so those of the copy include those of production.
        fileprivate var maxDirectories: Int { self == .production ? 500 : 2000 }
        fileprivate var maxHidden: Int { self == .production ? 50 : 10_000 }
        /// A restore may wait for production's cold disk. A copy has just been written, and is in the cache.
        fileprivate var timeLimit: Duration { .seconds(self == .production ? 5 : 120) }
    }

    private typealias Entry = (name: UnsafePointer<CChar>, isDirectory: Bool)

    private let side: Side
    private let ignored: IgnoredPaths
    private let clock = SystemTime()
    private let deadline: Instant
    private var external: ExternalData

    /// `nil` if there is no such directory.
    static func take(of path: String, as side: Side, ignoring ignored: IgnoredPaths, external: ExternalData)
        async throws(PortError)
        -> DataProfile?
    {
        var result: (profile: DataProfile?, external: ExternalData)
        result = try await DedicatedThread.run { () throws(PortError) -> (DataProfile?, ExternalData) in
            let deadline: Instant = SystemTime().instant + side.timeLimit
            var scan = DirectoryProfile(side: side, ignored: ignored, deadline: deadline, external: external)
            let profile: DataProfile? = try scan.profile(of: path)
            scan.external.addMounts(missingFrom: side == .copy ? path : nil, ignoring: ignored)
            return (profile, scan.external)
        }
        let found: DataProfile.External? = await result.external.measure()
        result.profile?.external = found
        return result.profile
    }

    private var isLate: Bool { clock.instant > deadline }

    private mutating func profile(of path: String) throws(PortError) -> DataProfile? {
        let time: Timestamp = clock.wall
        guard let top = opendir(path) else {
            let number: Int32 = errno
            if number == ENOENT || number == ENOTDIR { return nil }
            throw PortError(.unavailable, "\(path) cannot be read: \(errorText(number))")
        }
        defer { closedir(top) }
        var own = Tally(of: dirfd(top))
        var names: [Name] = []
        var items: [String: DataProfile.Item] = [:]
        while let entry = next(in: top, at: "") {
            guard entry.isDirectory else {
                own.add(entry.name, in: dirfd(top))
                if items.count < side.maxHidden, isHiddenData(entry.name, in: top) {
                    items[Name(entry.name).text] = DataProfile.Item(count: nil)
                }
                continue
            }
            names.append(Name(entry.name))
            if names.count > 2 * side.maxDirectories { names = Array(names.sorted(by: <).prefix(side.maxDirectories)) }
        }
        items["the top directory"] = own.item(of: side)
        for name in names.sorted(by: <).prefix(side.maxDirectories) where !isLate {
            guard let directory = enter(name.bytes, in: top) else { continue }
            defer { closedir(directory) }
            var tally = Tally(of: dirfd(directory))
            count(directory, at: "\(name.text)/", depth: 1, into: &tally)
            items[name.text] = tally.item(of: side)
        }
        return side == .copy && isLate ? nil : DataProfile(at: time, counting: "files", items)
    }

    /// `tar app/*` omits files such as `.env`, which are too few to show in a count. Empty ones are locks or markers.
    private func isHiddenData(_ name: UnsafePointer<CChar>, in directory: OpaquePointer) -> Bool {
        guard name.pointee == CChar(UInt8(ascii: ".")), strcmp(name, ".DS_Store") != 0 else { return false }
        var status: stat = stat()
        return side == .copy || fstatat(dirfd(directory), name, &status, AT_SYMLINK_NOFOLLOW) == 0 && status.st_size > 0
    }

    private mutating func count(_ directory: OpaquePointer, at prefix: String, depth: Int, into tally: inout Tally) {
        while !tally.isFull, let entry = next(in: directory, at: prefix) {
            if !entry.isDirectory {
                tally.add(entry.name, in: dirfd(directory))
            } else if depth < Self.maxDepth, let child = enter(entry.name, in: directory) {
                defer { closedir(child) }
                count(child, at: "\(prefix)\(String(cString: entry.name))/", depth: depth + 1, into: &tally)
            }
        }
    }

    /// The next directory, file or symbolic link. Its name is valid until the next call.
    private mutating func next(in directory: OpaquePointer, at prefix: String) -> Entry? {
        while !isLate, let entry = readdir(directory), let field = entry.pointer(to: \.d_name) {
            let name: UnsafePointer<CChar> = UnsafeRawPointer(field).assumingMemoryBound(to: CChar.self)
            // DTTOIF of <dirent.h>. Some file systems report no type.
            var type: mode_t = mode_t(entry.pointee.d_type) << 12
            var status: stat = stat()
            if type == 0, fstatat(dirfd(directory), name, &status, AT_SYMLINK_NOFOLLOW) == 0 {
                type = status.st_mode & S_IFMT
            }
            let isData: Bool =
                type == S_IFDIR ? !Self.system.contains(String(cString: name)) : type == S_IFREG || type == S_IFLNK
            guard isData, !ignored.contains(prefix + String(cString: name)) else { continue }
            // SQLite's journals come and go, and a consistent copy has none.
            if type == S_IFREG, SQLiteFile.database(accompaniedBy: RawName(String(cString: name))) != nil { continue }
            if type == S_IFLNK { external.addLink(name, in: dirfd(directory), at: prefix) }
            return (name, type == S_IFDIR)
        }
        return nil
    }

    /// `nil` for what backup tools commonly skip: another file system, or a directory that is tagged as a cache.
    private func enter(_ name: UnsafePointer<CChar>, in parent: OpaquePointer) -> OpaquePointer? {
        let file: Int32 = openat(dirfd(parent), name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { return nil }
        var (own, outer): (stat, stat) = (stat(), stat())
        guard fstat(file, &own) == 0, fstat(dirfd(parent), &outer) == 0, own.st_dev == outer.st_dev,
            faccessat(file, "CACHEDIR.TAG", F_OK, 0) != 0, let directory = fdopendir(file)
        else {
            close(file)
            return nil
        }
        return directory
    }

    /// Each level holds a file descriptor.
    private static let maxDepth: Int = 64
    private static let system: Set<String> = [".", "..", "lost+found"]
}

/// The name of a directory, which need not be UTF-8, in the order of its hash.
private struct Name: Comparable {
    let bytes: [CChar]
    let text: String
    private let hash: UInt64

    init(_ name: UnsafePointer<CChar>) {
        bytes = Array(UnsafeBufferPointer(start: name, count: strlen(name) + 1))
        let units: [UInt8] = bytes.dropLast().map { UInt8(truncatingIfNeeded: $0) }
        func escaped(_ unit: UInt8) -> String {
            unit < 0x80 ? "\(Unicode.Scalar(unit))" : "\\\(String(unit, radix: 8))"
        }
        text = String(validatingCString: name) ?? units.map(escaped).joined()
        hash = text.fingerprint
    }

    static func < (left: Name, right: Name) -> Bool { (left.hash, left.text) < (right.hash, right.text) }
}

/// The files below one directory.
private struct Tally {
    private let directory: Permissions
    private var count: UInt64 = 0
    private var samples: [Permissions] = []

    init(of file: Int32) {
        var status: stat = stat()
        fstat(file, &status)
        directory = Permissions(of: "/proc/self/fd/\(file)/.", status)
    }

    var isFull: Bool { count >= Self.maxCount }

    mutating func add(_ name: UnsafePointer<CChar>, in parent: Int32) {
        guard !isFull else { return }
        count += 1
        var status: stat = stat()
        // The first ones, and then a few from everywhere.
        guard count <= Self.sampleStep || count.isMultiple(of: Self.sampleStep),
            fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) == 0, status.st_mode & S_IFMT == S_IFREG
        else { return }
        samples.append(Permissions(of: "/proc/self/fd/\(parent)/\(String(cString: name))", status))
    }

    /// Production needs what all of its files allow, and a copy has what any of its files allows.
    func item(of side: DirectoryProfile.Side) -> DataProfile.Item {
        let own: Set<Access>
        var files: Set<Access>
        switch side {
        case .production:
            own = directory.needed(of: directory.granted)
            let each: [Set<Access>] = samples.map { $0.needed(of: $0.granted) }
            files = each.reduce(each.first ?? []) { $0.intersection($1) }
            if each.count < Self.minSamples || directory.isWorldWritable { files.formIntersection(own) }
        case .copy:
            own = directory.granted
            files = samples.isEmpty ? own : Set(samples.flatMap(\.granted))
        }
        let inherited: Set<Access> = side == .copy ? directory.inherited : directory.needed(of: directory.inherited)
        var properties: [String] = own.map(\.description) + files.map { "\($0) to its files" }
        properties += inherited.map { "\($0) to new files (default ACL or setgid)" }
        return DataProfile.Item(count: count, properties: properties.sorted())
    }

    private static let maxCount: UInt64 = 10_000
    private static let sampleStep: UInt64 = 50
    /// Fewer files may have their owner by chance, unless the directory has the same.
    private static let minSamples: Int = 10
}
