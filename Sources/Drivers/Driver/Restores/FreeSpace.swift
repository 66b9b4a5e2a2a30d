import Glibc
import Host
import Ports

/// The free space of a shared file system. A part of the file system must stay free.
package struct FreeSpace: Sendable {
    private let path: String
    private let percent: Int64

    package init(path: String, keepingPercent percent: Int64 = 10) { (self.path, self.percent) = (path, percent) }

    /// - Throws: ``PortError/Code/rejected`` when less than that would stay free after so many bytes.
    package func require(_ bytes: Int64 = 0) throws(PortError) {
        var status = statvfs()
        guard statvfs(path, &status) == 0 else {
            throw PortError(.rejected, "the free space of \(path) cannot be read: \(errorText(errno))")
        }
        let block = Int64(status.f_frsize)
        let (free, kept) = (Int64(status.f_bavail) * block, Int64(status.f_blocks) * block / 100 * percent)
        guard free - kept < bytes else { return }
        let need = bytes > 0 ? "\(bytes.asSize) are needed there and " : ""
        throw PortError(.rejected, "\(path) has \(free.asSize) free: \(need)\(kept.asSize) must stay free")
    }

    /// Does the work, and stops it when it uses too much space.
    package func bound<Value: Sendable>(_ work: @escaping @Sendable () async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        try await Precondition(every: .seconds(1)) { () throws(PortError) in try require() }.hold(during: work)
    }
}
