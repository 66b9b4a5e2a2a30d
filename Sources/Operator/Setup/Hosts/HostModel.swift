import Cryptography
import Domain
import FoundationEssentials

/// Everything that one host needs. Commands change this, and ``HostModel/bundle`` is generated from it.
///
/// It is stored as `host.json`, beside its files: only add optional fields.
struct HostModel: Codable, Hashable, Sendable {
    /// Shell code of an operator.
    struct CustomCommands: Codable, Hashable, Sendable {
        enum Stage: String, Codable, Sendable { case beforeFiles, beforeStart, afterStart }

        /// `nil` if they run for every part of the bundle.
        let program: HostProgram?
        let stage: Stage
        var lines: [String]
    }

    var host: String
    let cluster: String
    /// In the order in which they are written: a certificate precedes its key.
    private(set) var files: [HostFile] = []
    var servers: [ServerSetUp] = []
    /// Whether a single controller must not start with an empty journal.
    var needsJournal: Bool = false
    var commands: [CustomCommands] = []

    init(host: String, cluster: String, files: [HostFile] = []) {
        (self.host, self.cluster, self.files) = (host, cluster, files)
    }

    var hasAgent: Bool { file("agent.crt") != nil }
    var hasController: Bool { file("controller.crt") != nil }

    /// When its certificates expire.
    var expiry: Timestamp? {
        ["agent.crt", "controller.crt"].compactMap(file).compactMap { try? Certificate(pem: $0).notAfter }.min()
    }

    /// The contents of one of its files.
    func file(_ name: String) -> String? { files.first { $0.name == name }?.text }

    /// Does nothing if it has no such file.
    mutating func replace(_ name: String, with contents: Data) {
        for index in files.indices where files[index].name == name { files[index].contents = contents }
    }

    mutating func replace(_ name: String, with text: String) { replace(name, with: HostFile(name, text).contents) }

    /// Each takes the place of the file of its name, if there is one.
    mutating func add(_ new: [HostFile], for program: HostProgram?) {
        for var file in new {
            file.program = program
            let index: Int = files.firstIndex { $0.name == file.name } ?? files.count
            files.replaceSubrange(index..<min(index + 1, files.count), with: [file])
        }
    }

    mutating func remove(files names: [String]) { files.removeAll { names.contains($0.name) } }

    /// Changes its name, its settings and its text files.
    mutating func changeText(by change: (String) -> String) {
        host = change(host)
        for file in files where file.mode == nil { replace(file.name, with: change(file.text)) }
        for index in servers.indices { servers[index].changeText(by: change) }
        for index in commands.indices { commands[index].lines = commands[index].lines.map(change) }
    }
}

/// A container runs only one.
enum HostProgram: String, Codable, CaseIterable, Sendable {
    case controller, agent
}

/// A file on a host.
struct HostFile: Codable, Hashable, Sendable {
    /// Absolute, or relative to /etc/holdfast.
    let name: String
    /// `nil` if both need it.
    var program: HostProgram?
    /// `USER` for text, and `USER:GROUP` with a ``mode``; `nil` for root.
    var owner: String?
    /// In octal, for a file that is copied byte by byte. Any other is text: its host fills in its placeholders, and keeps keys,
    /// connection strings and URLs private.
    var mode: String?
    var contents: Data = Data()

    private enum CodingKeys: String, CodingKey { case name, program, owner, mode }

    init(_ name: String, _ text: String, owner: String? = nil) {
        (self.name, self.owner) = (name, owner)
        contents = Data((text.utf8.last == UInt8(ascii: "\n") ? text : text + "\n").utf8)
    }

    init(_ name: String, copying contents: Data, mode: String, owner: String? = nil) {
        (self.name, self.contents, self.mode, self.owner) = (name, contents, mode, owner)
    }

    var text: String { String(decoding: contents, as: UTF8.self) }

    /// The user of the controller and of its etcd.
    static let controllerUser: String = "holdfast"
    /// The files that `holdfast add-controllers` has found on the first controller. It replaces none that exists.
    static let sharedArchive: String = "shared-files.tar.gz"
}

/// How one host's database server is set up.
struct ServerSetUp: Codable, Hashable, Sendable {
    enum Kind: String, Codable, Sendable { case postgres, patroni }

    /// What `prepare-postgres` does for the dumps of ``ClusterBackups``.
    struct Dumps: Codable, Hashable, Sendable {
        /// It must exist.
        var database: String?
        /// For each that is created: its location, and the variables that restic needs for it.
        var repositories: [[String]] = []
    }

    let kind: Kind
    /// The variables of its ``functions``, and with a `stanza` those of ``HostScript/clusterArchiving``.
    var variables: [String: String]
    /// `nil` unless the cluster was set up with backups.
    var dumps: Dumps?

    var application: ApplicationID { ApplicationID(variables["application", default: ""]) }
    /// See ``ApplicationOutline/prefix``.
    var prefix: String { variables["prefix", default: ""] }
    var archives: Bool { variables["stanza"] != nil }

    /// They define `find_server`, `set_up_server` and `is_primary`.
    var functions: HostScript { kind == .postgres ? .postgres : .patroni }

    /// The command that sets its variables.
    var assignment: String {
        variables.sorted { $0.key < $1.key }.map { "\($0.key)=\(ShellText.word($0.value))" }.joined(separator: " ")
    }

    fileprivate mutating func changeText(by change: (String) -> String) {
        variables = variables.mapValues(change)
        dumps = dumps.map { Dumps(database: $0.database, repositories: $0.repositories.map { $0.map(change) }) }
    }
}
