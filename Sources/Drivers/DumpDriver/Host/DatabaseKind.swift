import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// A kind of database that Holdfast backs up with dumps. A value is its section of a set of backups in agent.yaml,
/// whose keys must all be optional. `DatabaseKinds` registers it, and ``DumpBackups`` does the rest.
package protocol DatabaseKind: EngineDefinition {
    static var engine: any DumpEngine.Type { get }
    /// That of the dumps of another job, and the pattern of their names unless `names` has one.
    static var format: FileFormat { get }
    static var usualNames: String { get }
    /// The files of a data directory that a running server locks with fcntl(2).
    static var lockFiles: [String] { get }
    /// A socket that shows `holdfast init` that such a server is running.
    static var usualSocket: String { get }

    var control: ServerControl { get }
    /// Where production is reached, without a secret.
    var address: String { get }
    /// The database that decides between several series of dumps.
    var subject: String? { get }
    /// Whether new backups copy the server's files, instead of dumping its data.
    var takesPhysicalBackups: Bool { get }

    func server(at site: ServerSite) -> any DumpedServer

    /// Reads a dump of another job to its end, and returns its facts. It throws as `BackupDriver.inspect` does.
    func examine(_ backup: BackupFacts, _ dump: BackupStream, in set: BackupName) async throws(PortError) -> BackupFacts

    /// The details of a backup that Holdfast has taken, from the facts of its ``DumpRecord``; `nil` for another kind.
    static func details(of backup: ResticBackup) -> [String: String]?

    /// For `holdfast init`: the remaining keys, as the running server shows them.
    func discover() async throws(PortError) -> FoundServer

    /// For `holdfast init`: changes what the discovered settings need on the server. `enablingLog` also restarts it
    /// with its log enabled; a failure leaves it running as before.
    ///
    /// - Returns: a sentence for each change.
    func prepare(_ found: FoundServer, enablingLog: Bool) async throws(PortError) -> [String]
}

extension DatabaseKind {
    package var takesPhysicalBackups: Bool { false }
    package func prepare(_: FoundServer, enablingLog _: Bool) async throws(PortError) -> [String] { [] }
}

/// The keys that every kind has, with its defaults applied.
package struct ServerControl: Sendable {
    package let data: String
    package let stop: [String]
    package let start: [String]
    /// The user that owns the data directory.
    package let owner: String
    /// Additional options for the server on a copy.
    package let options: [String]
    private let isPaired: Bool

    package init(
        data: String,
        stop: ConfiguredCommand?,
        start: ConfiguredCommand?,
        unit: String,
        owner: String,
        options: [String]?
    ) {
        (self.data, self.owner, self.options, isPaired) = (data, owner, options ?? [], (stop == nil) == (start == nil))
        self.stop = stop?.words ?? ["systemctl", "stop", unit]
        self.start = start?.words ?? ["systemctl", "start", unit]
    }

    package func validate(at key: String) throws(PortError) {
        guard !data.pathSegments.isEmpty, !data.pathSegments.contains("..") else {
            throw PortError(.rejected, "\(key).data: write a directory below /, without ..")
        }
        guard isPaired, !stop.isEmpty, !start.isEmpty else {
            throw PortError(.rejected, "\(key): write both stop and start, such as [systemctl, stop, UNIT]")
        }
        for option in options where !option.hasPrefix("--") || option.contains(where: \.isWhitespace) {
            throw PortError(.rejected, "\(key).server_options: write each as --name=value, without spaces")
        }
    }
}

/// Where production and one restored copy are.
package struct ServerSite: Sendable {
    /// Where agent.yaml defines the server.
    package let setting: String
    package let control: ServerControl
    package let places: DirectorySwitch
    /// The socket and log of the copy's server. Its name is short, because a socket's path is limited to 107 bytes.
    package let work: Directory
    /// Where a physical backup, or a part of a dump, waits for its upload.
    package let spool: Directory
    /// Those of the backup, and of its copy.
    package let details: [String: String]
    /// Whether the copy is a drill's, which never goes into production.
    package let isTest: Bool
    private let lockFiles: [String]

    /// A copy stays with the directory in its `details`, even if agent.yaml changes. It may block on a disk.
    init(of kind: some DatabaseKind, in set: BackupName, copy: String, details: [String: String]) {
        let data = Directory(resolving: details["path"] ?? kind.control.data)
        let label: String = "\(set)@\(copy)"
        setting = "backups.\(set).\(type(of: kind).key)"
        (control, self.details, lockFiles) = (kind.control, details, type(of: kind).lockFiles)
        places = DirectorySwitch(production: data, label: label)
        isTest = copy == StepContext.testCopy
        spool = Directory(path: "\(data).backup-\(set)")
        work = Directory(path: "\(data).server-\(String(label.fingerprint, radix: 36))")
    }

    /// For `holdfast init`, before there is a set of backups.
    package static func discovering(_ kind: some DatabaseKind) -> ServerSite {
        ServerSite(of: kind, in: "main", copy: "", details: [:])
    }

    package var place: Place { .host(named: setting) }

    /// Whether a server has locked this data directory; `nil` if this user cannot find out.
    package func isInUse(_ data: Directory) -> Bool? {
        for name in lockFiles {
            let file: Int32 = open("\(data)/\(name)", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
            if file < 0, errno == EACCES { return nil }
            guard file >= 0 else { continue }
            defer { close(file) }
            if lockf(file, F_TEST, 0) != 0 { return true }
        }
        return false
    }
}
