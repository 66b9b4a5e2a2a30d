import AgentFile
import Domain
import Glibc
import Host
import Ports
import Synchronization

/// Tries the programs with which a fence reads the end of the WAL. A planned move cannot promote without that.
final class ProgramAudit: Sendable {
    private let lastPass: Mutex<(stamps: [[Int]], at: Instant)?> = Mutex(nil)

    /// Continues "database NAME in REGION"; `nil` if the programs work, or could not be tried.
    func defect(of server: ServerDefinition) async -> String? {
        let paths: [String] = ["pg_controldata", "pg_waldump"].map { "\(server.programs.path)/\($0)" }
        let versionFile: String = "\(server.data.path)/PG_VERSION"
        let (stamps, version): ([[Int]], String?) = await DedicatedThread.run { () -> ([[Int]], String?) in
            ((paths + [versionFile]).map { Self.stamp(of: $0) }, TextFile.value(versionFile))
        }
        guard let major = version.flatMap({ Int($0) }) else { return nil }
        let now: Instant = SystemTime().instant
        if let last = lastPass.withLock({ $0 }), last.stamps == stamps, now - last.at < Self.interval { return nil }
        let programs: OwnerPrograms = OwnerPrograms(user: server.owner, limit: Self.timeLimit)
        for path in paths {
            let (end, line): (CommandEnd, String) = await programs.end(of: [path, "--version"])
            switch end {
            case .timedOut, .stopped, .notStarted, .leftBehind: return nil
            case .exited, .signalled:
                if OwnerPrograms.majorVersion(in: line) == major { continue }
                return
                    "cannot be the source of a planned move: reinstall \(path) of PostgreSQL \(major) (--version: \(end.summary(with: line.isEmpty ? "no output" : line)))"
            }
        }
        lastPass.withLock { $0 = (stamps, now) }
        return nil
    }

    private static func stamp(of path: String) -> [Int] {
        var file: stat = stat()
        return stat(path, &file) == 0 ? [file.st_size, file.st_ctim.tv_sec, file.st_ctim.tv_nsec] : []
    }

    /// For unchanged programs, whose libraries may still break.
    private static let interval: Duration = .seconds(600)
    private static let timeLimit: Duration = .seconds(5)
}
