import AgentFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Glibc
import Host
import Ports

/// The binary log of a running server.
struct BinaryLog {
    private let server: MySQLServer
    /// The root of its container on this host; `nil` if it runs on the host.
    private let root: Directory?

    init(of server: MySQLServer, below root: Directory? = nil) { (self.server, self.root) = (server, root) }

    /// With row events, a function cannot make a replay differ. Without that trust, only an administrator could create
    /// functions and triggers. The server deletes its files whether or not they were archived, so they stay bounded.
    /// A log that is on keeps its name and its expiry.
    func missingOptions() async throws(PortError) -> String {
        let enabling: [String] = [
            "log_bin = binlog", "binlog_expire_logs_seconds = 259200", "log_bin_trust_function_creators = 1",
        ]
        let isOn: Bool = try await server.variables()["log_bin"] == "ON"
        let lines: [String] = [
            "# Written by holdfast init, for point-in-time recovery.", "[mysqld]", "binlog_format = ROW",
        ]
        return (lines + (isOn ? [] : enabling)).map { "\($0)\n" }.joined()
    }

    /// Where the packages of Debian, Ubuntu and RHEL include option files from.
    static var optionDirectory: Directory? {
        ["/etc/mysql/mariadb.conf.d", "/etc/mysql/mysql.conf.d", "/etc/mysql/conf.d", "/etc/my.cnf.d"].map {
            Directory(path: $0)
        }.first(where: \.isDirectory)
    }

    func readiness(canBeEnabled: Bool) async throws(PortError) -> FoundServer.Log {
        let variables: [String: String] = try await server.variables()
        if variables["log_bin"] != "ON" || variables["binlog_format"] != "ROW", canBeEnabled,
            Self.optionDirectory != nil
        {
            return .needsRestart
        }
        return try await obstacle(variables).map { .unavailable($0) } ?? .ready
    }

    /// The mark of the file that the server is writing; `nil` without a log.
    func openFile() async throws(PortError) -> String? {
        let variables: [String: String] = try await server.variables()
        return variables["log_bin"] == "ON" ? try await files(variables).last?.mark : nil
    }

    func rotate() async throws(PortError) -> [LogFile] {
        let variables: [String: String] = try await server.variables()
        if let obstacle = try await obstacle(variables) { throw server.place.refusal(obstacle) }
        try await server.rows("FLUSH LOCAL BINARY LOGS")
        return try await files(variables)
    }

    /// Why a replay would not give the same data, with the remedy.
    private func obstacle(_ variables: [String: String]) async throws(PortError) -> String? {
        guard variables["log_bin"] == "ON" else { return "its binary log is off; set log_bin, and restart it" }
        // A statement may use a temporary or MEMORY table that no backup has.
        guard variables["binlog_format"] == "ROW" else {
            return "its binary log has statements, whose replay can give other rows; set binlog_format = ROW"
        }
        if let name = ["encrypt_binlog", "binlog_encryption"].first(where: { variables[$0] == "ON" }) {
            return "its binary log is encrypted; turn \(name) off"
        }
        let status: [String] =
            try await server.rows(server.flavor.logStatus(in: variables["version"] ?? "")).first ?? []
        return status.dropFirst(2).prefix(2).allSatisfy(\.isEmpty)
            ? nil : "its binary log omits databases; remove binlog_do_db and binlog_ignore_db"
    }

    private func files(_ variables: [String: String]) async throws(PortError) -> [LogFile] {
        let own: String = Directory(path: variables["log_bin_basename"] ?? "").parent.path
        let directory: Directory = root?.appending(own) ?? Directory(resolving: own)
        let names: [String] = try await server.values("SHOW BINARY LOGS")
        let found: [LogFile?] = await DedicatedThread.run {
            var isWhole: Bool = true
            return names.map { name in
                let file: LogFile? = BinaryLogFile(path: directory.appending(name).path).describe(isAfterGap: !isWhole)
                isWhole = file != nil
                return file
            }
        }
        guard case _?? = found.last else {
            throw server.place.refusal("\(directory)/\(names.last ?? "") cannot be read; run Holdfast as root")
        }
        return found.compactMap(\.self)
    }
}
