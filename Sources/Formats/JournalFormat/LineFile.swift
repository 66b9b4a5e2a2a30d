import Glibc
import Ports

/// A file of lines, read one after the other.
package enum LineFile {
    /// A record is a line; etcd takes none longer than 1.5 MiB by default, and 16 MiB is the longest plan.
    private static let maxLineLength = 32 << 20

    /// Calls back with every line, without its end.
    ///
    /// - Throws: the errors of the callback; ``PortError/Code/rejected`` for a file that cannot be read or does not consist of lines.
    package static func forEachLine(of path: String, _ body: ([UInt8]) throws(PortError) -> Void) throws(PortError) {
        let file: Int32 = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw unreadable(path, .rejected) }
        defer { close(file) }
        var rest: [UInt8] = []
        while let chunk = try chunk(of: file, at: path) {
            rest += chunk
            var start = rest.startIndex
            while let end = rest[start...].firstIndex(of: UInt8(ascii: "\n")) {
                try body(Array(rest[start..<end]))
                start = end + 1
            }
            rest.removeSubrange(..<start)
            guard rest.count <= maxLineLength else {
                throw PortError(.rejected, "\(path) is neither a journal nor a backup")
            }
        }
        guard rest.isEmpty else {
            throw PortError(.rejected, "\(path) ends in the middle of a record: it was not written to its end")
        }
    }

    /// `nil` at the end of the file.
    private static func chunk(of file: Int32, at path: String) throws(PortError) -> ArraySlice<UInt8>? {
        var bytes: [UInt8] = [UInt8](repeating: 0, count: 1 << 20)
        let count: Int = read(file, &bytes, bytes.count)
        guard count >= 0 || errno == EINTR else { throw unreadable(path, .unavailable) }
        return count == 0 ? nil : bytes.prefix(max(count, 0))
    }

    private static func unreadable(_ path: String, _ code: PortError.Code) -> PortError {
        let reason = String(cString: strerror(errno))
        return PortError(code, "\(path) cannot be read: \(reason)")
    }
}

/// Writes lines to an open file, and closes it when released.
package final class LineWriter: Sendable {
    private let descriptor: Int32
    private let path: String

    /// `path` names the file in errors.
    package init(owning descriptor: Int32, path: String) { (self.descriptor, self.path) = (descriptor, path) }

    deinit { close(descriptor) }

    /// Appends the line and its end.
    package func write(_ line: [UInt8]) throws(PortError) {
        var rest: ArraySlice<UInt8> = (line + [UInt8(ascii: "\n")])[...]
        while !rest.isEmpty {
            let count: Int = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard count >= 0 || errno == EINTR else { throw failure() }
            rest = rest.dropFirst(max(count, 0))
        }
    }

    /// Returns once all lines are on the disk.
    package func synchronize() throws(PortError) {
        guard fsync(descriptor) == 0 else { throw failure() }
    }

    private func failure() -> PortError {
        let reason = String(cString: strerror(errno))
        return PortError(.unavailable, "cannot write \(path): \(reason)")
    }
}
