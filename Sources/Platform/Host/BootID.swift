import Glibc
import Ports

/// Identifies one boot of a host: instants can be compared only within one boot.
package struct BootID: Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ text: String) { description = text }

    /// The current boot.
    ///
    /// - Throws: ``PortError/Code/unavailable`` if the kernel does not provide it.
    package static func current() throws(PortError) -> BootID {
        guard let file = fopen(path, "re") else {
            throw PortError(.unavailable, "\(path) cannot be read: mount /proc")
        }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 64)
        let count = fread(&bytes, 1, bytes.count, file)
        let text = String(decoding: bytes[..<count], as: UTF8.self).filter { !$0.isWhitespace }
        guard !text.isEmpty else { throw PortError(.unavailable, "\(path) is empty") }
        return BootID(text)
    }

    private static let path = "/proc/sys/kernel/random/boot_id"
}
