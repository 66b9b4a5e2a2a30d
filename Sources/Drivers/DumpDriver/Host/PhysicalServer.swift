import BackupStorage
import Domain
import Driver
import FileDriver
import Ports

/// A server whose files can be copied while it runs, and whose log rolls such a copy, or a dump, forward.
package protocol PhysicalServer: DumpedServer {
    /// Creates a data directory with the state of one moment. Writes wait for at most an instant.
    ///
    /// - Returns: facts for the manifest: those of a ``DumpRecord``, and ``ServerSite/cutKey``.
    func copyData(to directory: Directory) async throws(PortError) -> [String: String]

    /// As ``DumpedServer/dump(_:)``. If the dump has the position that it needs, the facts include ``ServerSite/snapshotKey``.
    func dump(_ save: DumpSaver, needsPosition: Bool) async throws(PortError) -> DumpRecord

    /// The ``LogFile/mark`` of the file that it is writing; `nil` if it has no log.
    func openLogFile() async throws(PortError) -> String?

    /// As ``ResticSource/rotateLog()``.
    ///
    /// - Throws: ``PortError/Code/rejected`` if a replay of its log would not give the same data.
    func rotateLog() async throws(PortError) -> [LogFile]

    /// Makes the restored files at ``DumpedServer/copy`` a server, and leaves it running.
    ///
    /// - Parameters:
    ///   - log: the files that continue them, in order. They may be changed.
    ///   - end: no later transaction is applied; `nil` for all.
    ///   - context: receives what the replay has not brought back exactly.
    /// - Throws: ``PortError/Code/rejected`` if the server does not start, or cannot apply the log.
    func open(replaying log: [String], until end: Timestamp?, _ context: StepContext) async throws(PortError)

    /// As ``DumpedServer/load(_:)``, and then as ``open(replaying:until:_:)``.
    func load(_ dump: BackupStream, replaying log: [String], until end: Timestamp?, _ context: StepContext)
        async throws(PortError) -> [String: String]

    /// Reads all of the copy's tables with the engine's own integrity check.
    func damagedTables() async throws(PortError) -> [RecoveryFinding]
}
