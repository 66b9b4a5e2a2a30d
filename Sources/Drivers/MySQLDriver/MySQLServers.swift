import AgentFile
import CDriverScripts
import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// Production and the private server on one copy. `mysql-servers.sh` has the commands and the SQL for both.
struct MySQLServers: Sendable {
    enum Side: String {
        case production, copy
    }

    enum State: Equatable {
        case up, down, refusesLogin
    }

    let definition: MySQLDefinition
    /// Where agent.yaml defines it.
    let setting: String
    let places: DirectorySwitch
    /// The socket and log of the copy's server. Its name is short, because a socket's path is limited to 107 bytes.
    let work: Directory
    let database: String?

    /// A copy stays with the directory and the database in its `details`, even if agent.yaml changes.
    init(_ definition: MySQLDefinition, of name: BackupName, copy: String = "", details: [String: String] = [:]) {
        let data: Directory = Directory(resolving: details["path"] ?? definition.dataPath)
        let label: String = "\(name)@\(copy)"
        self.definition = definition
        setting = "backups.\(name).mysql"
        places = DirectorySwitch(production: data, label: label)
        work = Directory(path: "\(data).server-\(String(label.fingerprint, radix: 36))")
        database = details["database"] ?? definition.database
    }

    /// `call` is a function of the script, and its arguments.
    func command(_ call: [String], environment: [String: String] = [:]) -> Command {
        let words: [String] = [
            "bash", "-c", String(cString: script_mysql_servers), "mysql-servers", setting, definition.socketPath,
            definition.defaultsFile?.path ?? "", places.production.path, definition.owner, places.restored.path,
            work.path, database ?? "",
        ]
        return Command(words + call, environment: environment)
    }

    @discardableResult
    func run(_ call: [String], environment: [String: String] = [:], within limit: Duration = CommandLimits.day)
        async throws(PortError) -> [[String]]
    {
        let script: Command = command(call, environment: environment)
        return try await BackupTool(script, named: setting, within: limit, errorCodes: [1: .rejected]).rows()
    }

    /// For a call that only reads, and must not wait for a server that hangs.
    @discardableResult
    func ask(_ call: String...) async throws(PortError) -> [[String]] { try await run(call, within: .seconds(100)) }

    /// - Throws: ``PortError/Code/rejected`` if the socket and the data directory belong to different servers.
    func state() async throws(PortError) -> State {
        let answer: String? = try await ask("state").first?.first
        let state: State = answer == "up" ? .up : answer == "down" ? .down : .refusesLogin
        // A server in a container may report the same path for another directory.
        guard state == .down || places.production.hasRunningServer != false else {
            let problem: String = "the server at \(definition.socketPath) does not use \(places.production)"
            throw PortError(.rejected, "\(problem); correct socket, data or defaults_file in \(setting)")
        }
        return state
    }

    /// Fails unless the right server is running, and accepts the login.
    func requireProduction() async throws(PortError) {
        if try await state() != .up { try await ask("require_production") }
    }

    func isReplica() async throws(PortError) -> Bool { try await ask("replication_sources").isEmpty == false }

    /// A server that is down passes.
    func requireNoReplica() async throws(PortError) {
        guard try await state() != .down, try await isReplica() else { return }
        let remedy: String = "restore on the primary, or run RESET REPLICA ALL"
        throw PortError(.rejected, "the server at \(definition.socketPath) is a replica; \(remedy)")
    }

    /// `covered` are the kinds of objects that the dump would have if there were any, such as `events`.
    func profile(of side: Side, covering covered: [String] = []) async throws(PortError) -> DataProfile {
        let time: Timestamp = SystemTime().wall
        let limit: Duration = side == .copy ? CommandLimits.day : Duration.seconds(100)
        let rows: [[String]] = try await run(["profile", side.rawValue], within: limit)
        var items: [String: DataProfile.Item] = [:]
        var kinds: [String: Set<String>] = [:]
        for row in rows where row.count >= 3 {
            var item: DataProfile.Item = DataProfile.Item(count: nil)
            if row.count == 5 {
                item.count = UInt64(row[3])
                if let created = UInt32(row[4]) { item.existed = Timestamp(milliseconds: Int64(created) * 1000 + 1000) }
            }
            let suffix: String = row[0] == "table" ? "" : " (\(row[0]))"
            items["\(row[1]).\(row[2])\(suffix)"] = item
            kinds[row[1], default: Set(covered)].insert("\(row[0])s")
        }
        for (database, present) in kinds {
            let optional: [String] = Self.optionalKinds.filter { present.contains($0) }
            items["\(database).*"] = DataProfile.Item(count: nil, properties: optional)
        }
        return DataProfile(at: time, counting: "rows", items)
    }

    /// What the dump program omits by default.
    static let optionalKinds: [String] = ["events", "routines"]
}

extension Directory {
    /// Whether a server has locked this data directory; `nil` if this user cannot find out.
    var hasRunningServer: Bool? {
        for name in ["aria_log_control", "ibdata1"] {
            let file: Int32 = open("\(path)/\(name)", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
            if file < 0, errno == EACCES { return nil }
            guard file >= 0 else { continue }
            defer { close(file) }
            if lockf(file, F_TEST, 0) != 0 { return true }
        }
        return false
    }
}
