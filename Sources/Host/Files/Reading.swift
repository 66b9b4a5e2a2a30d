import Glibc

/// A file that is read in parts.
package struct OpenFile: ~Copyable {
    private let descriptor: Int32

    /// `nil` if it cannot be opened.
    package init?(at path: String) {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        descriptor = file
    }

    deinit { close(descriptor) }

    /// How long it is; `nil` for what has no length.
    package var size: Int? {
        let size = lseek(descriptor, 0, SEEK_END)
        return size < 0 ? nil : size
    }

    /// At most so many bytes from there on, none beyond the end; `nil` if they cannot be read.
    package func bytes(at offset: Int, atMost count: Int) -> [UInt8]? {
        var isRead = true
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            while filled < count {
                let read = pread(descriptor, buffer.baseAddress.map { $0 + filled }, count - filled, offset + filled)
                if read < 0 { isRead = false }
                guard read > 0 else { return }
                filled += read
            }
        }
        return isRead ? bytes : nil
    }
}
