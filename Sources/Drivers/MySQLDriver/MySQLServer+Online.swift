import AgentFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Ports

/// A dump whose snapshot is taken at the cut, and the binary log if the server has one.
extension MySQLServer: OnlineEngine {
    package static let transientFiles: [String]? = nil

    package func probeOnline(data: String) async throws(PortError) -> DumpProbe { try await probe(data: data) }

    /// A server with other tables than InnoDB is not dumped.
    package func volatileTables() -> [String] { [] }

    package func logObstacle() async throws(PortError) -> String? {
        guard case .unavailable(let reason) = try await BinaryLog(of: self).readiness(canBeEnabled: false) else {
            return nil
        }
        guard try await variables()["log_bin"] != "ON" else { return reason }
        let options: String =
            "--log-bin=binlog --binlog-format=ROW --binlog-expire-logs-seconds=259200 --log-bin-trust-function-creators"
        return "its binary log is off; add \(options) to its command"
    }

    package func capture(at cut: Cut, _ log: LogCapture, _ save: DumpSaver) async throws(PortError) -> LogLink {
        let binary = BinaryLog(of: self, below: log.root)
        try await cut.awaitFiles()
        // The data is saved whatever becomes of the log.
        let start: String? = try await logObstacle() == nil ? try? await binary.openFile() : nil
        let record: DumpRecord = try await patient.dump(
            save,
            adding: flavor.isMariaDB ? ["--flush-privileges"] : [],
            needsPosition: start != nil,
            at: cut,
            remedy: ""
        )
        guard start != nil, let all = try? await binary.rotate() else { return LogLink() }
        let mark: String? = record.facts[ServerSite.snapshotKey] == nil ? nil : start
        let files: ArraySlice<LogFile> = all.drop { $0.mark != log.since }
        guard files.count > 1, files.dropFirst().allSatisfy(\.isContinuation) else { return LogLink(mark: mark) }
        return LogLink(mark: mark, continues: (try? await log.keep(files.dropLast().map(\.path))) != nil)
    }

    package static func recover(_ data: String, _ recovery: OnlineRecovery, in container: Place) async throws(PortError)
        -> (counts: [String: UInt64], findings: [RecoveryFinding])
    {
        guard let dump = recovery.dump else { throw PortError(.damaged, "it has no dump of \(container.name)") }
        func replay(_ copy: MySQLCopy) async throws(PortError) {
            let files: [String] = try recovery.root.appending(recovery.log).entries().map { "\(recovery.log)/\($0)" }
            // A loaded server has no GTID mode of its own. This one accepts transactions with and without an ID.
            try await LogReplay(copy: copy, owner: nil, context: recovery.context, root: recovery.root.path)
                .run(
                    files,
                    until: recovery.end,
                    adding: copy.client.flavor.isMariaDB ? [] : ["--gtid-mode=OFF_PERMISSIVE"]
                )
        }
        return try await load(
            dump,
            into: data,
            settings: recovery.settings,
            in: container,
            ignoring: recovery.isIgnored,
            replay: recovery.end == nil ? nil : replay
        )
    }
}
