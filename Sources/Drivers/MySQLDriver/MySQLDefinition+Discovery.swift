import AgentFile
import ConfigurationFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// What `holdfast init` finds out about the server, and changes on it.
extension MySQLDefinition {
    private var host: MySQLHost { MySQLHost(self, at: .discovering(self)) }

    package func discover() async throws(PortError) -> FoundServer {
        let server: MySQLServer = host.production
        let query: String = """
            SELECT TRIM(TRAILING '/' FROM @@datadir); SELECT @@pid_file;
            SELECT schema_name FROM information_schema.schemata WHERE \(SQL.isOwn("schema_name")) ORDER BY 1
            """
        let values: [String] = try await server.values(query)
        guard values.count >= 2,
            let pid = TextFile.read(values[1].hasPrefix("/") ? values[1] : "\(values[0])/\(values[1])")?.trimmed,
            let process = ServerProcess(at: Directory(path: "/proc/\(pid)")),
            process.directory == Directory(resolving: values[0]).path
        else { throw ServerProcess.absence(serving: values.first ?? address) }
        let admin: [String] = [server.flavor.isMariaDB ? "mariadb-admin" : "mysqladmin"] + server.login
        let stop: [String] = ["sh", "-c", #"! "$0" "$@" ping || "$0" "$@" shutdown"#] + admin
        let owner: String = Directory(resolving: values[0]).ownerName ?? control.owner
        var found = FoundServer(
            databases: Array(values.dropFirst(2)),
            settings: ["data": values[0], "user": owner],
            commands: await process.control(stop: stop, options: ["--user=\(owner)"])
        )
        var located: MySQLDefinition = self
        located.data = ConfiguredPath(values[0])
        try process.requireAccess(beside: values[0])
        let obstacle: String? = method == "dump" ? nil : try await located.host.physicalObstacle()
        if let obstacle, method != nil { throw PortError(.rejected, obstacle) }
        if method != "dump", obstacle == nil { found.settings["method"] = "physical" }
        found.log = try await BinaryLog(of: server).readiness(canBeEnabled: !process.namesItsOptionFiles)
        return found
    }

    package func prepare(_ found: FoundServer, enablingLog: Bool) async throws(PortError) -> [String] {
        var changes: [String] = []
        if takesPhysicalBackups, try await host.installClonePlugin() {
            changes.append("installed MySQL's clone plugin")
        }
        if !takesPhysicalBackups, let obstacle = try await host.physicalObstacle() {
            changes.append("chose dumps, which restore more slowly than physical backups, because \(obstacle)")
        }
        guard enablingLog, let directory = BinaryLog.optionDirectory else { return changes }
        let file: Directory = directory.appending("90-holdfast.cnf")
        let options: String = try await BinaryLog(of: host.production).missingOptions()
        try await host.site.place.script(#"umask 022; cat >"$1""#, file.path, input: options)
        do throws(PortError) {
            try await restart(by: found.commands)
            guard try await BinaryLog(of: host.production).readiness(canBeEnabled: false) == .ready else {
                throw PortError(
                    .rejected,
                    "the server does not apply \(file); put its settings into your own option file"
                )
            }
        } catch {
            try await file.remove()
            if await !host.isUp() { try await restart(by: found.commands) }
            throw error
        }
        return changes + ["set up the binary log in \(file), and restarted the server"]
    }

    private func restart(by commands: [String: [String]]) async throws(PortError) {
        let (stop, start): ([String], [String]) = (commands["stop"] ?? control.stop, commands["start"] ?? control.start)
        // An interruption must not leave it stopped.
        try await StepContext.cleanUp { () async throws(PortError) in
            if stop.starts(with: ["systemctl", "stop"]) {
                // systemd stops the units that require this one too, and only a restart starts them again.
                _ = try await BackupTool(Command(["systemctl", "restart"] + stop.dropFirst(2))).output(atMost: 0)
            } else {
                _ = try await BackupTool(Command(stop)).output(atMost: 0)
                try await wait("stop") { host.site.isInUse(host.data) != true }
                _ = try await BackupTool(Command(start)).output(atMost: 0)
            }
            try await wait("start") { await host.isUp() }
        }
    }

    private func wait(_ verb: String, until isDone: () async -> Bool) async throws(PortError) {
        let deadline: Instant = SystemTime().instant + Self.maxRestartTime
        while await !isDone() {
            guard SystemTime().instant < deadline, !Task.isCancelled else {
                throw PortError(.unavailable, "the server at \(address) did not \(verb); see its error log")
            }
            await DedicatedThread.pause(.milliseconds(100))
        }
    }

    /// A service manager waits by itself, so this bounds only a server without one.
    private static let maxRestartTime: Duration = .seconds(120)
}

extension ServerProcess {
    /// Whether its command line keeps it from reading the usual option files.
    fileprivate var namesItsOptionFiles: Bool {
        TextFile.read("\(entry)/cmdline")?.contains(#/--(?:no-defaults|defaults-file)/#) ?? true
    }

    /// AppArmor confines every process of the server's program, also that on a copy.
    fileprivate func requireAccess(beside data: String) throws(PortError) {
        guard TextFile.read("\(entry)/attr/current")?.contains("(enforce)") == true else { return }
        let file: String = "/etc/apparmor.d/local/usr.sbin.\(program)"
        guard TextFile.read(file)?.contains("\(data).*/") != true else { return }
        throw PortError(
            .rejected,
            "AppArmor keeps \(program) from its restored copies; add the lines \"\(data).*/ rw,\" and \"\(data).*/** rwk,\" to \(file), and run systemctl reload apparmor"
        )
    }
}
