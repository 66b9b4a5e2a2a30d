import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import Synchronization

/// Data that ``ResticTaker`` backs up.
package protocol ResticSource: Sendable {
    /// As ``BackupTaker/isStandby()``.
    func isStandby() async throws(PortError) -> Bool
    func content() async throws(PortError) -> ResticContent
}

/// What goes into one backup.
package struct ResticContent: Sendable {
    package enum Part: Sendable {
        /// An absolute path without symbolic links.
        case directory(String)
        /// The standard output of a program, under that file name. It passes neither this process nor the local disk.
        case output(of: Command, named: String)

        fileprivate var identity: [UInt]? {
            var status: stat = stat()
            guard case .directory(let path) = self, stat(path, &status) == 0 else { return nil }
            return [status.st_dev, status.st_ino]
        }
    }

    let parts: [Part]
    /// For the manifest, such as the version of the dump program.
    let facts: [String: String]

    package init(_ parts: [Part], facts: [String: String] = [:]) { (self.parts, self.facts) = (parts, facts) }
}

extension Restic {
    /// Saves one snapshot, and returns its size. A failure may leave a partial snapshot.
    func save(_ part: ResticContent.Part, tags: [String]) async throws(PortError) -> UInt64 {
        let tool = BackupTool(try command(saving: part, tags), named: "backup to \(self)", errorCodes: [3: .rejected])
            .limitingResticRetries
        let identity: [UInt]? = part.identity
        return try await clearingStaleLocks(patience: Self.lockPatience) { () async throws(PortError) -> UInt64 in
            let shared: Mutex<SaveReport> = Mutex(SaveReport())
            do throws(PortError) {
                try await tool.reduce(into: ()) { _, line in shared.withLock { $0.read(line) } }
            } catch {
                let report: SaveReport = shared.withLock { $0 }
                // A file that is deleted during the backup is not missing from it.
                guard case .directory = part, error.code == .rejected, report.errors > 0,
                    report.errors == report.vanished
                else { throw error }
            }
            let report: SaveReport = shared.withLock { $0 }
            guard let bytes = report.bytes else {
                throw PortError(.unavailable, "restic has not confirmed the snapshot")
            }
            guard case .directory(let path) = part else { return bytes }
            // restic takes that for files that were deleted.
            guard part.identity == identity else {
                throw PortError(.rejected, "\(path) was moved or unmounted during the backup")
            }
            return Self.size(files: report.files, bytes: bytes)
        }
    }

    /// As in plain tar, so that it is zero only without files.
    package static func size(files: UInt64, bytes: UInt64) -> UInt64 {
        UInt64(UInt32(clamping: files)) * 512 + min(bytes, 1 << 60)
    }

    private func command(saving part: ResticContent.Part, _ tags: [String]) throws(PortError) -> Command {
        var command: Command = command(["backup", "--json", "--quiet"] + tags, locks: true)
        switch part {
        case .directory(let path): command.arguments.append(path)
        case .output(let program, let file):
            var source: [String] = Self.hiding(command.environment) + ["--chdir=/"]
            if let user = program.user {
                guard let account = Account(name: user) else { throw PortError(.rejected, "there is no user \(user)") }
                if account.id != geteuid() { source += account.setpriv }
            }
            let stages: [[String]] = [
                source + program.arguments, command.arguments + ["--stdin", "--stdin-filename=/\(file)"],
            ]
            let pipeline: String = stages.map { $0.map(ShellText.word).joined(separator: " ") }.joined(separator: " | ")
            command.arguments = ["bash", "-o", "pipefail", "-c", pipeline]
            command.environment.merge(program.environment) { own, _ in own }
        }
        return command
    }
}

/// The output of `restic backup --json`.
private struct SaveReport {
    private struct Message: Decodable {
        let type: String
        let item: String?
        let files: UInt64?
        let bytes: UInt64?

        private enum CodingKeys: String, CodingKey {
            case item
            case type = "message_type"
            case files = "total_files_processed"
            case bytes = "total_bytes_processed"
        }
    }

    private(set) var bytes: UInt64?
    private(set) var files: UInt64 = 0
    private(set) var errors: Int = 0
    private(set) var vanished: Int = 0

    /// Returns `false` for a line that may explain a failure.
    mutating func read(_ line: String) -> Bool {
        let message: Message? = try? JSONDecoder().decode(Message.self, from: Data(line.utf8))
        if message?.type == "summary" { (bytes, files) = (message?.bytes ?? 0, message?.files ?? 0) }
        guard message?.type == "error" || line.contains(#""message_type":"error""#) else {
            // The dump program has said why it printed nothing.
            return message?.type == "summary" || message?.type == "status" || line.hasSuffix("snapshot is empty")
        }
        errors += 1
        let isDeleted: Bool = line.contains(#"no such file or directory"}"#) || line.contains(#""Err":2}"#)
        guard isDeleted || message?.item.map(Self.isGone) == true else { return false }
        vanished += 1
        return true
    }

    /// Older versions print no reason, and all of them replace the bytes of a name that are not UTF-8.
    private static func isGone(_ path: String) -> Bool {
        var status: stat = stat()
        guard path.hasPrefix("/"), !path.unicodeScalars.contains("\u{FFFD}"), lstat(path, &status) != 0 else {
            return false
        }
        return errno == ENOENT
    }
}
