import Glibc
import Ports

/// Small files that have their room on the disk already. They become others when it is full: what a failover needs must be stored then too.
package struct SpareFiles: Sendable {
    let directory: String

    package init(directory: String) { self.directory = directory }

    /// Makes those that are missing, as far as there is room.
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

    /// Writes the text to a new or existing file, with blanks behind it. Returns whether it is on the disk.
    package func use(for destination: String, with text: [UInt8]) -> Bool {
        guard text.count <= Self.size else { return false }
        let bytes = text + [UInt8](repeating: UInt8(ascii: " "), count: Self.size - text.count)
        // The last one is taken first: its absence has them filled up again.
        return (1...Self.count).reversed().contains { number in
            DurableFile.overwriteInPlace(path(number), with: bytes) && DurableFile.move(path(number), to: destination)
        }
    }

    private func path(_ number: Int) -> String { "\(directory)/spare-\(number)" }

    /// Enough for the orders of several runbooks.
    private static let count = 64
    private static let size = 4096
}
