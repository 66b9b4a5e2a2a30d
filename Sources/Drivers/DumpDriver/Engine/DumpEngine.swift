import BackupStorage
import FileDriver
import Host
import Ports

/// Dumps, loads and counts one kind of database with its own programs. A value stands for one running server.
package protocol DumpEngine: Sendable {
    /// Manifests store it.
    static var name: String { get }
    /// For display, such as `MySQL or MariaDB`.
    static var title: String { get }
    /// The names of its server processes.
    static var serverPrograms: [String] { get }
    /// Of the file that has a dump.
    static var dumpSuffix: String { get }

    /// The data directory, as the server sees it; `nil` if it has none yet.
    static func dataDirectory(of server: ServerProcess) -> String?

    /// The tablespaces and logs that may be outside its data directory, as the server sees them.
    static func linkedFiles(of server: ServerProcess) -> [String]

    /// Whether a load replaces this entry of a data directory. The others, such as certificates, are backed up as files.
    static func replaces(_ entry: Directory) -> Bool

    /// The server of an official image, with the login that the variables of its container name.
    init(in container: Place) async throws(PortError)

    /// Finds out whether ``load(_:into:settings:in:)`` would bring back this server exactly.
    func probe(data: String) async throws(PortError) -> DumpProbe

    /// Passes `save` a program that prints the dump of the whole server, and fails if that dump may be incomplete.
    func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord

    /// The rows of each table, up to ``maxCountedRows``.
    func count() async throws(PortError) -> [String: UInt64]

    /// Creates a server in an empty directory from a dump, and leaves it stopped.
    ///
    /// - Returns: what ``count()`` says about it.
    static func load(_ dump: BackupStream, into data: String, settings: [String], in container: Place)
        async throws(PortError) -> [String: UInt64]
}

extension DumpEngine {
    package static var dumpSuffix: String { "sql" }
    package static var maxCountedRows: Int { 10_000 }
    package static func dataDirectory(of server: ServerProcess) -> String? { server.directory }
}

package typealias DumpSaver = (Command) async throws(PortError) -> Void

package enum DumpProbe: Sendable {
    /// With what a new server must be initialised with.
    case exact(settings: [String])
    /// Why it may not, such as `it uses replication`.
    case obstacle(String)
}

/// What is known about a dump that has just been taken.
package struct DumpRecord: Sendable {
    /// For the manifest of its backup.
    package var facts: [String: String]
    /// Whether it shows the data of one moment.
    package var isConsistent: Bool
    /// To be stored beside it, if its format has no room for them.
    package var fingerprints: Fingerprints?

    package init(facts: [String: String] = [:], isConsistent: Bool = true) {
        (self.facts, self.isConsistent) = (facts, isConsistent)
    }
}
