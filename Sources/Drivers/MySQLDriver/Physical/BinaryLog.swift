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

    init(of server: MySQLServer) { self.server = server }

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
        let directory = Directory(resolving: Directory(path: variables["log_bin_basename"] ?? "").parent.path)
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

/// One file of a binary log. After four magic bytes, each event begins with its time, type, server ID and size
/// (MariaDB's documentation, "2-Binlog Event Header"). The first describes the format.
struct BinaryLogFile {
    let path: String

    /// `nil` if it cannot be read, or is a link, which restic would save instead of the file.
    func describe(isAfterGap: Bool) -> LogFile? {
        var status: stat = stat()
        guard let head, lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        return LogFile(
            path: path,
            mark: "\(path.lastPathPart)@\(Self.number(in: head, at: 4))",
            // That event has a creation time only in the first file after the server's start.
            isContinuation: !isAfterGap && Self.number(in: head, at: Self.creationOffset) == 0,
            modified: Timestamp(milliseconds: Int64(status.st_mtim.tv_sec) * 1000),
            bytes: UInt64(clamping: status.st_size)
        )
    }

    /// In seconds since 1970; `nil` if it is no binary log.
    var opened: Int? { head.map { Self.number(in: $0, at: 4) } }

    /// The offset of the first transaction from `start` on that belongs to that second or a later one; `nil` if it has none.
    func firstTransaction(since second: Int, from start: Int) throws(PortError) -> Int? {
        var status: stat = stat()
        guard stat(path, &status) == 0, let file = OpenFile(at: path) else {
            throw PortError(.unavailable, "\(path) cannot be read")
        }
        // A session can set its own clock, but no transaction is later than its file.
        let times: Range<Int> = second..<max(second, status.st_mtim.tv_sec + 2)
        var offset: Int = start
        while let block = file.bytes(at: offset, atMost: 1 << 20) {
            guard block.count >= Self.headerSize else { return nil }
            var index: Int = 0
            while index + Self.headerSize <= block.count {
                if Self.transactionStarts.contains(block[index + 4]), times.contains(Self.number(in: block, at: index))
                {
                    return offset + index
                }
                let size: Int = Self.number(in: block, at: index + 9)
                guard size >= Self.headerSize else {
                    throw PortError(
                        .rejected,
                        "\(path.lastPathPart) has no event at \(offset + index); choose an earlier time"
                    )
                }
                index += size
            }
            offset += index
        }
        throw PortError(.unavailable, "\(path) cannot be read")
    }

    private var head: [UInt8]? {
        let size: Int = Self.creationOffset + 4
        guard let bytes = TextFile.bytes(path, atMost: size), bytes.count >= size else { return nil }
        return bytes.starts(with: [0xFE, 0x62, 0x69, 0x6E]) ? bytes : nil
    }

    private static func number(in bytes: [UInt8], at index: Int) -> Int {
        Int(bytes[index]) | Int(bytes[index + 1]) << 8 | Int(bytes[index + 2]) << 16 | Int(bytes[index + 3]) << 24
    }

    /// The offset of the first event.
    static let start: Int = 4
    private static let headerSize: Int = 19
    private static let creationOffset: Int = 75
    /// The GTID events of MySQL (named, anonymous and tagged) and of MariaDB.
    private static let transactionStarts: [UInt8] = [33, 34, 42, 162]
}
