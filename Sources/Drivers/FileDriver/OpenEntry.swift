import CLinux
import Domain
import Glibc
import Host
import Ports
import Synchronization

/// The name of a file, or a path, as bytes. It need not be UTF-8, and differs from its other Unicode normal forms.
struct RawName: Hashable, Comparable, CustomStringConvertible {
    let bytes: [UInt8]

    init(_ bytes: some Sequence<UInt8>) { self.bytes = Array(bytes) }
    init(_ text: String) { self.init(text.utf8) }
    init(joining segments: some Sequence<RawName>) { self.init(segments.map(\.bytes).joined(separator: [Self.slash])) }

    var description: String { String(decoding: bytes, as: UTF8.self) }
    var cString: [CChar] { bytes.map { CChar(truncatingIfNeeded: $0) } + [0] }
    var segments: [RawName] { bytes.split(separator: Self.slash).map(RawName.init) }

    func appending(_ name: RawName) -> RawName { bytes.isEmpty ? name : RawName(bytes + [Self.slash] + name.bytes) }

    /// `nil` if it does not end with the suffix.
    func removing(suffix: String) -> RawName? {
        let count: Int = suffix.utf8.count
        return bytes.count > count && bytes.suffix(count).elementsEqual(suffix.utf8)
            ? RawName(bytes.dropLast(count)) : nil
    }

    static func + (name: RawName, suffix: String) -> RawName { RawName(name.bytes + suffix.utf8) }
    static func < (left: RawName, right: RawName) -> Bool { left.bytes.lexicographicallyPrecedes(right.bytes) }

    private static let slash = UInt8(ascii: "/")
}

/// A failed system call.
struct SystemFailure: Error, CustomStringConvertible {
    let number: Int32

    init(_ number: Int32 = errno) { self.number = number }

    var description: String { errorText(number) }
    /// Whether the entry has been deleted, or replaced with another kind.
    var isGone: Bool { [ENOENT, ENOTDIR, ELOOP].contains(number) }
}

extension stat {
    var isRegular: Bool { st_mode & S_IFMT == S_IFREG }
    var isDirectory: Bool { st_mode & S_IFMT == S_IFDIR }
}

/// An open file or directory in a tree that another user may be changing. No link below it is followed. Calls block,
/// and throw ``SystemFailure``.
final class OpenEntry: Sendable {
    let descriptor: Int32

    convenience init(_ directory: Directory) throws {
        try self.init(descriptor: open(directory.path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC))
    }

    private init(descriptor: Int32) throws {
        guard descriptor >= 0 else { throw SystemFailure() }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    func status() throws -> stat {
        var status: stat = stat()
        guard fstat(descriptor, &status) == 0 else { throw SystemFailure() }
        return status
    }

    // MARK: Directories

    /// `nil` if there is no such entry.
    func status(of name: RawName) -> stat? {
        var status: stat = stat()
        return fstatat(descriptor, name.cString, &status, AT_SYMLINK_NOFOLLOW) == 0 ? status : nil
    }

    /// Opens a regular file. A new one is private.
    func file(_ name: RawName, flags: Int32 = O_RDONLY) throws -> OpenEntry {
        let all: Int32 = flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC
        let file: OpenEntry = try OpenEntry(descriptor: openat(descriptor, name.cString, all, 0o600))
        guard try file.status().isRegular else { throw SystemFailure(ENOENT) }
        return file
    }

    /// Opens a directory below it. New ones are private.
    func directory(_ segments: some Sequence<RawName>, creating: Bool = false) throws -> OpenEntry {
        try segments.reduce(self) { (parent: OpenEntry, name: RawName) -> OpenEntry in
            if creating, mkdirat(parent.descriptor, name.cString, 0o700) != 0, errno != EEXIST { throw SystemFailure() }
            let flags: Int32 = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
            return try OpenEntry(descriptor: openat(parent.descriptor, name.cString, flags))
        }
    }

    /// Removes a file, if it exists.
    func remove(_ name: RawName) throws {
        guard unlinkat(descriptor, name.cString, 0) == 0 || errno == ENOENT || errno == ENAMETOOLONG else {
            throw SystemFailure()
        }
    }

    func forEachName(_ body: (RawName) throws -> Void) throws {
        let own: Int32 = openat(descriptor, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard own >= 0 else { throw SystemFailure() }
        guard let stream = fdopendir(own) else {
            defer { close(own) }
            throw SystemFailure()
        }
        defer { closedir(stream) }
        let offset: Int = MemoryLayout<dirent>.offset(of: \.d_name) ?? 0
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                if errno != 0 { throw SystemFailure() }
                return
            }
            let start: UnsafeRawPointer = UnsafeRawPointer(entry) + offset
            let length: Int = strlen(start.assumingMemoryBound(to: CChar.self))
            guard length > 2 || memcmp(start, "..", length) != 0 else { continue }
            try body(RawName(UnsafeRawBufferPointer(start: start, count: length)))
        }
    }

    /// A regular file that a search has found.
    struct Found {
        let parent: OpenEntry
        let name: RawName
        /// The names of the directories that lead to it.
        let directories: [RawName]
        let status: stat
        /// Whether the search was of this file alone.
        var isRoot: Bool = false

        /// Below the root of the search.
        var path: RawName { RawName(joining: isRoot ? [] : directories + [name]) }
    }

    /// Visits the regular files at any depth. What is deleted meanwhile is skipped.
    ///
    /// `enters` says whether to search the directory with that path.
    func forEachFile(
        at directories: [RawName] = [],
        enters: ([RawName]) -> Bool = { _ in true },
        _ body: (Found) throws -> Void
    ) throws {
        try forEachName { (name: RawName) in
            guard let status = status(of: name) else { return }
            if status.isRegular { try body(Found(parent: self, name: name, directories: directories, status: status)) }
            guard status.isDirectory, enters(directories + [name]) else { return }
            do {
                try directory([name]).forEachFile(at: directories + [name], enters: enters, body)
            } catch let failure as SystemFailure where failure.isGone {
                if self.status(of: name)?.st_ino == status.st_ino { throw failure }
            }
        }
    }

    // MARK: Files

    /// At most its first bytes.
    func head(_ count: Int) throws -> [UInt8] {
        var bytes: [UInt8] = Array(repeating: 0, count: count)
        let length: Int = try read(into: &bytes, at: 0)
        return Array(bytes.prefix(length))
    }

    /// Makes its content that of the source. It writes only blocks that differ, so a repetition is fast.
    ///
    /// `proceeds` is called before each piece, and ends the copy by throwing.
    func assimilate(to source: OpenEntry, proceeds: () throws -> Void) throws {
        var wanted: [UInt8] = Array(repeating: 0, count: Self.pieceSize)
        var present: [UInt8] = Array(repeating: 0, count: Self.pieceSize)
        var offset: Int = 0
        while case let count = try source.read(into: &wanted, at: offset), count > 0 {
            try proceeds()
            let known: Int = try read(into: &present, at: offset)
            if known < count {
                try write(wanted[..<count], at: offset)
            } else if memcmp(wanted, present, count) != 0 {
                for start in stride(from: 0, to: count, by: Self.blockSize) {
                    let block: Range<Int> = start..<min(start + Self.blockSize, count)
                    if !Self.areEqual(wanted[block], present[block]) { try write(wanted[block], at: offset + start) }
                }
            }
            offset += count
        }
        guard try status().st_size == offset || ftruncate(descriptor, offset) == 0 else { throw SystemFailure() }
    }

    func setModified(_ time: timespec) throws {
        guard futimens(descriptor, [time, time]) == 0 else { throw SystemFailure() }
    }

    private static func areEqual(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Bool {
        left.withUnsafeBytes { own in
            right.withUnsafeBytes { other in
                guard let first = own.baseAddress, let second = other.baseAddress else { return true }
                return memcmp(first, second, own.count) == 0
            }
        }
    }

    private func read(into buffer: inout [UInt8], at offset: Int) throws -> Int {
        let size: Int = buffer.count
        let count: Int = pread(descriptor, &buffer, size, offset)
        guard count >= 0 else { throw SystemFailure() }
        return count
    }

    private func write(_ bytes: ArraySlice<UInt8>, at offset: Int) throws {
        var done: Int = 0
        while done < bytes.count {
            let count: Int = bytes.dropFirst(done).withUnsafeBytes {
                pwrite(descriptor, $0.baseAddress, $0.count, offset + done)
            }
            guard count > 0 else { throw SystemFailure() }
            done += count
        }
    }

    /// Two pieces fit into the processor's cache.
    private static let pieceSize: Int = 128 << 10
    private static let blockSize: Int = 4096
}

/// Blocking work on files, which has a thread of its own, and ends early if its task is cancelled.
final class FileWork: Sendable {
    private let isCancelled: Atomic<Bool> = Atomic(false)

    /// `failure` begins the message of an error that is no `PortError`.
    static func run<Value: Sendable>(
        failing failure: String,
        _ body: @escaping @Sendable (FileWork) throws -> Value
    ) async throws(PortError) -> Value {
        let work = FileWork()
        do {
            return try await withTaskCancellationHandler {
                try await DedicatedThread.run { try body(work) }
            } onCancel: {
                work.isCancelled.store(true, ordering: .relaxed)
            }
        } catch {
            throw error as? PortError ?? PortError(.unavailable, "\(failure): \(error)")
        }
    }

    /// Throws `PortError` once it must end.
    func proceed() throws {
        if isCancelled.load(ordering: .relaxed) { throw PortError(.unavailable, "the step was stopped") }
    }

    /// Runs the body with the permissions of a file's owner, who also owns what it creates. That applies to this thread
    /// only (setfsuid(2)), and only if Holdfast runs as root.
    func asOwner<Value>(of status: stat, _ body: () throws -> Value) rethrows -> Value {
        _ = (setfsgid(status.st_gid), setfsuid(status.st_uid))
        defer { _ = (setfsuid(geteuid()), setfsgid(getegid())) }
        return try body()
    }
}
