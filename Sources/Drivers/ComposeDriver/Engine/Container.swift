import Domain
import DumpDriver
import FileDriver
import FoundationEssentials
import Host

/// A container, as `docker inspect` and its own /proc show it.
struct Container: Sendable {
    struct Process {
        let server: ServerProcess
        let session: Substring?

        var entry: Directory { server.entry }
        var program: String { server.program }
        /// Its working directory inside the container.
        var directory: String { server.directory }
    }

    let json: JSON

    var id: String { json.text("Id") }
    var name: String { String(json.text("Name").trimmingPrefix("/")) }
    var hostName: String { json.text("Config", "Hostname") }
    var project: String { label(Self.projectLabel) }
    var service: String { label("com.docker.compose.service") }
    var directory: Directory { Directory(resolving: label(Self.directoryLabel)) }
    /// Started by `docker compose run`.
    var isOneOff: Bool { label("com.docker.compose.oneoff") == "True" }
    var status: String { json.text("State", "Status") }
    /// Also while it is paused or restarting.
    var isRunning: Bool { json[["State", "Running"]] == true }
    /// Empty without a health check.
    var health: String { json.text("State", "Health", "Status") }
    var isFailing: Bool { status == "restarting" || isRunning && health == "unhealthy" }
    var exitCode: Int { json[["State", "ExitCode"]]?.int ?? 0 }
    /// `docker stop` ends many programs with SIGTERM or SIGKILL.
    var hasFailed: Bool { ![0, 137, 143].contains(exitCode) || json[["State", "OOMKilled"]] == true }
    var wasKilled: Bool { exitCode == 137 }
    var pid: Int { json[["State", "Pid"]]?.int ?? 0 }
    /// Where this host reaches its files while it runs.
    var root: Directory { Directory(path: "/proc/\(pid)/root") }
    var startedAt: String { json.text("State", "StartedAt") }

    func label(_ key: String) -> String { json.text("Config", "Labels", key) }

    var variables: [String: String] {
        json.strings("Config", "Env").reduce(into: [:]) { variables, entry in
            guard let sign = entry.utf8.firstIndex(of: UInt8(ascii: "=")) else { return }
            variables[String(entry[..<sign])] = String(decoding: entry.utf8[sign...].dropFirst(), as: UTF8.self)
        }
    }

    /// As entries of a service's `ports`.
    var publishedPorts: [JSON] {
        var ports: [JSON] = []
        for (key, bindings) in json.entries("HostConfig", "PortBindings").sorted(by: { $0.key < $1.key }) {
            guard let target = Int(key.prefix { $0 != "/" }) else { continue }
            let transport: Substring = key.split(separator: "/").dropFirst().first ?? "tcp"
            for binding in bindings.elements {
                var port: JSON = ["target": .integer(target), "protocol": .text(String(transport))]
                for (name, field) in [("published", "HostPort"), ("host_ip", "HostIp")]
                where !binding.text(field).isEmpty {
                    port.set(name, binding[field])
                }
                ports.append(port)
            }
        }
        return ports
    }

    /// Whether it runs in a namespace of that container, and so would not survive its restart.
    func joins(_ owner: Container) -> Bool {
        isRunning
            && ["NetworkMode", "PidMode", "IpcMode"].contains { (key: String) -> Bool in
                ["container:\(owner.id)", "container:\(owner.name)"].contains(json.text("HostConfig", key))
            }
    }

    /// The TCP ports that have a listener.
    var listeningPorts: [Int] { Set(listeners.map(\.port)).sorted() }

    var listeners: [(port: Int, isLoopback: Bool)] {
        let rows: [[Substring]] = ["tcp", "tcp6"].flatMap { table in
            (TextFile.read("/proc/\(pid)/net/\(table)") ?? "").split(separator: "\n").map { $0.split(separator: " ") }
        }
        return rows.filter { $0.count > 3 && $0[3] == "0A" }.compactMap { row -> (port: Int, isLoopback: Bool)? in
            // 127.0.0.0/8, also mapped to IPv6, or ::1, in little-endian words.
            let isLoopback: Bool = row[1].prefixMatch(of: #/(?:0{16}FFFF0000)?.{6}7F:|0{25}10{6}:/#) != nil
            return Int(row[1].suffix(4), radix: 16).map { (port: $0, isLoopback: isLoopback) }
        }
    }

    /// Other listeners may have another port after each start.
    func exposes(_ port: Int) -> Bool {
        ["\(port)", "\(port)/tcp"].contains { json[["Config", "ExposedPorts", $0]] != nil }
    }

    /// Where its published ports lead. Some servers listen on no other address.
    var address: String {
        json.entries("NetworkSettings", "Networks").sorted { $0.key < $1.key }.map { $0.value.text("IPAddress") }.first
        { !$0.isEmpty } ?? "127.0.0.1"
    }

    /// All but an init, ordered by PID.
    var processes: [Process] {
        let table: Directory = root.appending("proc")
        return ((try? table.entries()) ?? []).compactMap { Int($0) }.sorted().compactMap { (number: Int) -> Process? in
            guard let server = ServerProcess(at: table.appending("\(number)")),
                !["docker-init", "tini", "dumb-init"].contains(server.program),
                let status = TextFile.read("\(table)/\(number)/stat")?.split(separator: ")").last
            else { return nil }
            return Process(server: server, session: status.split(separator: " ").dropFirst(3).first)
        }
    }

    var mainProcess: Process? { processes.first }

    var needsTimeToStop: Bool { json[["Config", "StopTimeout"]] == nil && isStore }

    /// Whether it runs a database server, which acts only on its clients' requests.
    var isStore: Bool {
        guard let program = mainProcess?.program else { return false }
        return Database.Engine(program: program) != nil
            || ["redis", "valkey", "clickhouse"].contains(where: program.hasPrefix)
    }

    /// Where this host reaches a path inside it; `nil` if a symbolic link is on the way, which the host would resolve wrongly.
    func path(_ inner: Directory) -> Directory? {
        var path: Directory = root
        for name in inner.path.pathSegments {
            path = path.appending(String(name))
            guard path.isDirectory || path.isFile else { return nil }
        }
        return path
    }

    /// Runs a program of this host in its network namespace.
    func inNetwork(_ arguments: [String]) -> Command {
        Command(["nsenter", "--net", "--target=\(pid)", "--"] + arguments)
    }

    static let projectLabel: String = "com.docker.compose.project"
    static let directoryLabel: String = "com.docker.compose.project.working_dir"
}
