import Glibc
import Ports

/// Reads operator-provided key and secret files.
package enum SmallFile {
    /// The UTF-8 byte-order mark, which Windows editors write.
    package static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// - Parameters:
    ///   - path: the file.
    ///   - longest: far more than any key needs; what is longer is the wrong file.
    /// - Returns: its bytes.
    /// - Throws: ``PortError`` `.rejected` that names the file.
    package static func contents(_ path: String, atMost longest: Int = 65_536) throws(PortError) -> [UInt8] {
        func unreadable() -> PortError {
            PortError(.rejected, "\(path) cannot be read: \(String(cString: strerror(errno)))")
        }
        guard let file = fopen(path, "re") else { throw unreadable() }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: longest + 1)
        let count = fread(&bytes, 1, bytes.count, file)
        guard ferror(file) == 0 else { throw unreadable() }
        guard count <= longest else {
            throw PortError(.rejected, "\(path) is too long: it is probably the wrong file")
        }
        return Array(bytes[..<count])
    }
}

extension [UInt8] {
    /// The text without surrounding spaces, line endings and the UTF-8 byte-order mark.
    package var trimmed: ArraySlice<UInt8> {
        func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }
        let text = trimmingPrefix(SmallFile.mark).trimmingPrefix(while: isBlank)
        return text.lastIndex { !isBlank($0) }.map { text[...$0] } ?? []
    }
}
