import CLinux
import Glibc
import Ports

/// Files that are replaced as a whole and are on disk when the call returns. It blocks for as long as the disk does.
package enum DurableFile {
    /// Replaces the file: after a crash at any moment it contains the old bytes or the new ones, never a part
    /// (rename(2)). It keeps its owner, labels and permissions; a new file is for this user only.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when it could not be written; the old file then remains.
    package static func replace(_ path: String, with bytes: [UInt8]) throws(PortError) {
        let temporary = path + ".new"
        do throws(PortError) {
            try write(bytes, to: temporary, like: path)
            guard rename(temporary, path) == 0 else { throw failure("cannot be replaced", path) }
        } catch {
            unlink(temporary)
            throw error
        }
        try syncDirectory(of: path)
    }

    /// Replaces the file as ``replace(_:with:)`` does, but needs no space on its disk while it keeps its size: a second
    /// file of that size stays beside it, gets the new bytes in place, and exchanges names with it (renameat2(2)).
    ///
    /// - Throws: ``PortError/Code/unavailable`` when it could not be written; the old file then remains.
    package static func exchange(_ path: String, with bytes: [UInt8]) throws(PortError) {
        let spare = path + ".spare"
        if overwriteInPlace(spare, with: bytes),
            renameat2(AT_FDCWD, spare, AT_FDCWD, path, holdfast_rename_exchange) == 0
        {
            return try syncDirectory(of: path)
        }
        // The first time, with another size, or on a file system that cannot exchange names.
        try replace(path, with: bytes)
        // Without a spare file, the next call needs space again.
        do throws(PortError) { try write(bytes, to: spare, like: path) } catch { unlink(spare) }
    }

    /// Returns whether a file of just this size has the bytes on disk now. A failure may leave a part of them.
    static func overwriteInPlace(_ path: String, with bytes: [UInt8]) -> Bool {
        let file = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        guard lseek(file, 0, SEEK_END) == off_t(bytes.count) else { return false }
        return bytes.withUnsafeBytes { pwrite(file, $0.baseAddress, $0.count, 0) } == bytes.count && fsync(file) == 0
    }

    /// Renames a file within its directory. Returns whether the rename is durable.
    static func move(_ path: String, to destination: String) -> Bool {
        guard rename(path, destination) == 0 else { return false }
        do throws(PortError) { try syncDirectory(of: destination) } catch { return false }
        return true
    }

    /// Overwrites the contents, for readers that keep the file itself. They see the old bytes or the new ones. After a
    /// crash at this very moment a part may be missing; then the complete file is beside it, with `.new` at the end of
    /// its name.
    ///
    /// - Throws: ``PortError/Code/outcomeUnknown`` when it may have been changed in part.
    static func overwrite(_ path: String, with bytes: [UInt8]) throws(PortError) {
        let copy = path + ".new"
        do throws(PortError) { try write(bytes, to: copy, like: path) } catch {
            unlink(copy)
            throw error
        }
        let file = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else {
            defer { unlink(copy) }
            throw failure("cannot be opened", path)
        }
        defer { close(file) }
        // Space first: a disk that fills up in the middle would leave a part.
        guard fallocate(file, holdfast_keep_size, 0, bytes.count) == 0 || errno == EOPNOTSUPP else {
            defer { unlink(copy) }
            throw failure("has no space on its disk", path)
        }
        // A single write, so that no reader sees the new beginning with the old end. Empty lines cover the rest of a
        // longer text.
        let length = max(Int(lseek(file, 0, SEEK_END)), bytes.count)
        let whole = bytes + [UInt8](repeating: UInt8(ascii: "\n"), count: length - bytes.count)
        let count = whole.withUnsafeBytes { pwrite(file, $0.baseAddress, $0.count, 0) }
        guard count == whole.count, ftruncate(file, bytes.count) == 0, fsync(file) == 0 else {
            let cause = "\(path) cannot be written: \(errorText(errno))"
            throw PortError(.outcomeUnknown, "\(cause); \(copy) has the complete new content")
        }
        unlink(copy)
    }

    /// Creates the directory, readable by this user only, with those above it.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when it is not there and cannot be created.
    package static func createDirectory(_ path: String) throws(PortError) {
        var parent = ""
        for name in path.split(separator: "/") {
            parent += (parent.isEmpty && !path.hasPrefix("/") ? "" : "/") + name
            guard mkdir(parent, 0o700) == 0 || errno == EEXIST else { throw failure("cannot be created", parent) }
        }
    }

    private static func write(_ bytes: [UInt8], to path: String, like model: String) throws(PortError) {
        // An existing file was left by a crash, or planted by someone who may write to the directory.
        unlink(path)
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw failure("cannot be created", path) }
        defer { close(file) }
        var old = stat()
        if stat(model, &old) == 0 {
            guard fchown(file, old.st_uid, old.st_gid) == 0, fchmod(file, old.st_mode & 0o7777) == 0 else {
                throw failure("cannot be given to the owner of \(model)", path)
            }
            try copyAttributes(of: model, to: file, path)
        }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            guard count > 0 else { throw failure("cannot be written", path) }
            rest = rest.dropFirst(count)
        }
        guard fsync(file) == 0 else { throw failure("cannot be written", path) }
    }

    /// Security labels and access lists (xattr(7)). Those that a new file gets by itself are not set again.
    private static func copyAttributes(of model: String, to file: Int32, _ path: String) throws(PortError) {
        for name in attributes(of: model) {
            guard let old = attribute({ getxattr(model, name, $0, $1) }),
                old != attribute({ fgetxattr(file, name, $0, $1) })
            else { continue }
            guard fsetxattr(file, name, old, old.count, 0) == 0 else {
                throw failure("cannot have the \(name) of \(model)", path)
            }
        }
    }

    /// Their names; none if the file system has no attributes.
    private static func attributes(of path: String) -> [String] {
        var names = [CChar](repeating: 0, count: maxAttributeSize)
        let count = listxattr(path, &names, names.count)
        guard count > 0 else { return [] }
        // The kernel itself makes measurements of the contents.
        return names[..<count].split(separator: 0)
            .map { String(decoding: $0.map(UInt8.init(bitPattern:)), as: UTF8.self) }
            .filter { $0 != "security.ima" && $0 != "security.evm" }
    }

    private static func attribute(_ read: (UnsafeMutableRawPointer?, Int) -> Int) -> [UInt8]? {
        var value = [UInt8](repeating: 0, count: maxAttributeSize)
        let count = value.withUnsafeMutableBytes { read($0.baseAddress, $0.count) }
        return count >= 0 ? Array(value[..<count]) : nil
    }

    /// As Linux allows (xattr(7)).
    private static let maxAttributeSize = 65_536

    private static func syncDirectory(of path: String) throws(PortError) {
        let directory = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        let file = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard file >= 0 else { throw failure("cannot be opened", directory) }
        defer { close(file) }
        guard fsync(file) == 0 else { throw failure("cannot be written", directory) }
    }

    private static func failure(_ what: String, _ path: String) -> PortError {
        PortError(.unavailable, "\(path) \(what): \(errorText(errno))")
    }
}

/// Small preallocated files that are renamed into place when the disk is full: what a failover needs must be stored
/// even then.
package struct SpareFiles: Sendable {
    let directory: String

    package init(directory: String) { self.directory = directory }

    /// Creates the missing ones, as far as space allows.
    package func fill() {
        guard access(path(Self.count), F_OK) != 0 else { return }
        for number in 1...Self.count {
            let file = open(path(number), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
            guard file >= 0 else { return }
            defer { close(file) }
            guard posix_fallocate(file, 0, off_t(Self.size)) == 0 else {
                unlink(path(number))
                return
            }
        }
    }

    /// Writes the text to a new or existing file, padded with spaces. Returns whether it is on the disk.
    package func use(for destination: String, with text: [UInt8]) -> Bool {
        guard text.count <= Self.size else { return false }
        let bytes = text + [UInt8](repeating: UInt8(ascii: " "), count: Self.size - text.count)
        // The last one is used first: its absence triggers a refill.
        return (1...Self.count).reversed().contains { number in
            DurableFile.overwriteInPlace(path(number), with: bytes) && DurableFile.move(path(number), to: destination)
        }
    }

    private func path(_ number: Int) -> String { "\(directory)/spare-\(number)" }

    /// Enough for the hook requests of several runbooks.
    private static let count = 64
    private static let size = 4096
}
