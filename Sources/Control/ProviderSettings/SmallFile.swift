import Glibc
import Ports

/// Reads files that people wrote: keys and secrets.
package enum SmallFile {
    /// Editors of Windows write it before a text in UTF-8.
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
    /// The text without what copying and editors of Windows leave around it: blanks, line ends, and the mark of UTF-8.
    package var trimmed: ArraySlice<UInt8> {
        func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (0x09...0x0D).contains(byte) }
        let text = trimmingPrefix(SmallFile.mark).trimmingPrefix(while: isBlank)
        return text.lastIndex { !isBlank($0) }.map { text[...$0] } ?? []
    }
}
