import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// The MongoDB server on this host that a set of dumps belongs to. The defaults are those of MongoDB's Debian package.
package struct MongoDBDefinition: DatabaseKind {
    /// `HOST:PORT`, or the path of a socket.
    var givenAddress: String?
    /// A user of the database `admin`; `nil` for a server without access control.
    var username: String?
    var passwordFile: ConfiguredPath?
    /// The query of a connection string, such as `tls=true`.
    var connectionOptions: String?
    var data: ConfiguredPath?
    var stop: ConfiguredCommand?
    var start: ConfiguredCommand?
    var user: String?
    var serverOptions: [String]?

    private enum CodingKeys: String, CodingKey {
        case username, data, stop, start, user
        case givenAddress = "address"
        case passwordFile = "password_file"
        case connectionOptions = "connection_options"
        case serverOptions = "server_options"
    }

    package static let key: String = MongoDBServer.name
    package static let engine: any DumpEngine.Type = MongoDBServer.self
    package static let usualNames: String = "*.archive*"
    package static let lockFiles: [String] = ["WiredTiger.lock"]
    package static let usualSocket: String = "/tmp/mongodb-27017.sock"
    static let usualAddress: String = "127.0.0.1:27017"

    package var address: String { givenAddress ?? Self.usualAddress }
    package var subject: String? { nil }

    package var control: ServerControl {
        let path: String = data?.path ?? "/var/lib/mongodb"
        return ServerControl(
            data: path,
            stop: stop,
            start: start,
            unit: "mongod",
            owner: user ?? "mongodb",
            options: serverOptions
        )
    }

    package func validate(at key: String) throws(PortError) {
        try control.validate(at: key)
        guard address.wholeMatch(of: #/\/.*\.sock|[^\/@,?\s]+:\d+/#) != nil else {
            throw PortError(
                .rejected,
                "\(key).address: write one HOST:PORT, or the path of a socket that ends in .sock"
            )
        }
        guard (username == nil) == (passwordFile == nil) else {
            throw PortError(.rejected, "\(key): write both username and password_file, or neither")
        }
    }

    package func server(at site: ServerSite) -> any DumpedServer { MongoDBHost(self, at: site) }

    func client(at place: Place) throws(PortError) -> MongoDBServer {
        var login: Place = place
        login.environment = ["HOLDFAST_MONGODB_USER": username ?? ""]
        if let passwordFile {
            let bytes: [UInt8] = try ConfigurationFile.bytes(of: passwordFile.path, atMost: 4096)
            login.environment["HOLDFAST_MONGODB_PASSWORD"] = SavedValue.text(of: bytes)
        }
        return MongoDBServer(at: login, address: address, options: connectionOptions)
    }

    package static func details(of backup: ResticBackup) -> [String: String]? {
        guard backup[key] != nil else { return nil }
        return ["layout", "members", "compatibility", "moment"].reduce(into: [:]) { $0[$1] = backup[$1] }
    }

    package func discover() async throws(PortError) -> FoundServer {
        let server: MongoDBServer = try client(at: .host(named: "MongoDB at \(address)"))
        if let program = try await server.missingProgram() {
            throw server.place.refusal("there is no program \(program); install it")
        }
        let pid: Int = try await server.description().pid
        guard let process = ServerProcess(at: Directory(path: "/proc/\(pid)")), process.program == "mongod",
            let data = MongoDBServer.dataDirectory(of: process), let owner = Directory(path: data).ownerName
        else { throw ServerProcess.absence(serving: address) }
        // After a crash, the process ID in that file may belong to another program.
        let stop: String =
            #"[ ! -s "$0/mongod.lock" ] || flock -n "$0/mongod.lock" true || mongod --dbpath "$0" --shutdown"#
        return FoundServer(
            databases: try await server.ask("return ownDatabases();"),
            settings: ["data": data, "user": owner],
            commands: await process.control(
                stop: ["sh", "-c", stop, data],
                launcher: Account(name: owner)?.launcher ?? []
            )
        )
    }
}

/// The output of `mongodump --archive`.
extension MongoDBDefinition {
    package static let format = FileFormat("MongoDB archive") { $0.starts(with: [0x6D, 0xE2, 0x99, 0x81]) }

    /// The archive begins with a list of its collections. Each ends with a document of its name, `EOF` and its checksum,
    /// and then a terminator. `mongodump` writes that after a failure too, so only the oplog, which is last, proves the end.
    package func examine(_ backup: BackupFacts, _ dump: BackupStream, in _: BackupName) async throws(PortError)
        -> BackupFacts
    {
        func entry(_ database: String, _ collection: String) -> [String] {
            let bytes: [UInt8] = [("db", database), ("collection", collection)].flatMap { key, value -> [UInt8] in
                Array("\u{2}\(key)\0".utf8) + [UInt8(value.utf8.count + 1), 0, 0, 0] + Array("\(value)\0".utf8)
            }
            return bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
        }
        let patterns: [String] = [entry("", "oplog"), entry("admin", "system.version")].map {
            $0.map { "\\x\($0)" }.joined()
        }
        let listing: String = """
            head -c 16M | grep -aoP '(\(patterns.joined(separator: "|")))\\x02metadata' | grep -aoE 'oplog|admin' | sed 's/$/ listed/' >&2
            """
        let stages: [String] = ["dd bs=1M", "{ tee /dev/fd/4 | { \(listing); cat >/dev/null; }; } 4>&1"]
        let sink: String = #"end=$(tail -c 80 | od -An -v -tx1 | tr -d ' \n') && echo "end $end""#
        let tool: BackupTool = dump.filtered(by: stages).tool(into: sink, named: "reading it", rejection: .damaged)
        let found: [String: String] = try await tool.reduce(into: [:]) { found, line in
            guard let fact = line.prefixMatch(of: #/(end|oplog|admin) (\w*)$|(\d+) (bytes)|\d+\+\d+ records/#) else {
                return false
            }
            found[String(fact.1 ?? fact.4 ?? "")] = String(fact.2 ?? fact.3 ?? "")
            return true
        }
        let end: String = found["end"] ?? ""
        let hasOplog: Bool = end.contains(entry("", "oplog").joined())
        guard end.contains(#/08454f4600011243524300[0-9a-f]{16}00ffffffff$/#), hasOplog || found["oplog"] == nil else {
            throw PortError(.damaged, "it is truncated")
        }
        guard found["admin"] != nil else {
            throw PortError(
                .rejected,
                "\(backup.name) is not of the whole server, which a switch replaces; run mongodump without --db"
            )
        }
        var facts: BackupFacts = backup
        facts.condition = .intact
        facts.estimateSpace(forDumpOf: found["bytes"].flatMap { UInt64($0) } ?? 0)
        facts.details["moment"] = (hasOplog ? DumpMoment.oplog : .unknown).rawValue
        return facts
    }
}
