import Glibc

/// Small files, read at once.
package enum TextFile {
    /// The text of the file, up to 1 MiB of it; `nil` if it cannot be read, and then `errno` says why.
    package static func read(_ path: String) -> String? {
        bytes(path, atMost: longest).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The beginning of the file, up to about that length; `nil` if it cannot be read, and then `errno` says why.
    package static func bytes(_ path: String, atMost longest: Int) -> [UInt8]? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 16_384)
        while bytes.count < longest {
            let count = Glibc.read(file, &piece, piece.count)
            if count == 0 { break }
            guard count > 0 else { return nil }
            bytes += piece[..<count]
        }
        return bytes
    }

    /// How much of a text is read.
    package static let longest = 1 << 20
}
