import Cryptography
import FoundationEssentials
import Glibc
import Host
import Ports

/// A small JSON file with its digest in the second line, so that damage is noticed and never mistaken for a value.
///
/// Padding keeps its size constant, so it can be rewritten on a full disk, which must not stop a healthy region's
/// writes.
package enum SealedFile {
    /// - Throws: ``PortError/Code/unavailable`` when it could not be written; the old file then remains.
    package static func write(_ value: some Encodable, to path: String) throws(PortError) {
        let json: [UInt8]
        do {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            json = Array(try encoder.encode(value))
        } catch {
            throw PortError(.unavailable, "\(path) cannot be encoded: \(error)")
        }
        let length = json.count + sealLength
        let padded = json + [UInt8](repeating: UInt8(ascii: " "), count: length.roundedUp(to: pageSize) - length)
        try DurableFile.exchange(path, with: padded + Array("\n\(SHA256(of: padded).hex)\n".utf8))
    }

    /// Two line ends, and 64 digits between them.
    private static let sealLength = 66
    /// A smaller file takes as much space on every file system.
    private static let pageSize = 4096

    /// - Returns: the value; `nil` if there is no such file.
    /// - Throws: ``PortError/Code/damaged`` when the digest is wrong, ``PortError/Code/unavailable`` when the file
    ///   cannot be read.
    package static func read<Value: Decodable>(_ type: Value.Type, from path: String) throws(PortError) -> Value? {
        guard let text = TextFile.read(path) else {
            guard errno != ENOENT else { return nil }
            throw PortError(.unavailable, "\(path) cannot be read: \(errorText(errno))")
        }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        guard lines.count == 3, lines[2].isEmpty, SHA256(of: Array(lines[0].utf8)).hex == lines[1],
            let value = try? JSONDecoder().decode(type, from: Data(lines[0].utf8))
        else { throw PortError(.damaged, "\(path) is damaged") }
        return value
    }
}

extension Int {
    fileprivate func roundedUp(to size: Int) -> Int { (self + size - 1) / size * size }
}
