import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import Synchronization

/// Data that ``ResticTaker`` backs up.
package protocol ResticSource: Sendable {
    /// The configured directory or database, without secrets.
    var origin: String { get }
    /// As ``BackupTaker/isStandby()``.
    func isStandby() async throws(PortError) -> Bool
    func content() async throws(PortError) -> ResticContent
    /// Makes the server begin a new file of its log.
    ///
    /// - Returns: all the files that it has, the oldest first.
    func rotateLog() async throws(PortError) -> [LogFile]
    /// As ``BackupTaker/resumeProduction(_:)``.
    func resumeProduction(_ context: StepContext) async throws(PortError)
    /// As ``BackupTaker/confirmProduction(_:)``.
    func confirmProduction(_ context: StepContext) async throws(PortError)
}

extension ResticSource {
    package func rotateLog() async throws(PortError) -> [LogFile] { [] }
    package func resumeProduction(_: StepContext) async throws(PortError) {}
    package func confirmProduction(_: StepContext) async throws(PortError) {}
}

/// What goes into one backup.
package struct ResticContent: Sendable {
    package enum Part: Sendable {
        /// An absolute path without symbolic links.
        case directory(String)
        /// Several such paths, also of files. What is excluded are glob patterns.
        case paths([String], excluding: [String])
        /// The standard output of a program, under that file name. It passes neither this process nor the local disk.
        case output(of: Command, named: String)

        fileprivate var sources: [String] {
            switch self {
            case .directory(let path): [path]
            case .paths(let paths, _): paths
            case .output: []
            }
        }

        fileprivate var identity: [[UInt]] {
            sources.map { path in
                var status: stat = stat()
                return stat(path, &status) == 0 ? [status.st_dev, status.st_ino] : []
            }
        }
    }

    /// Saves the parts, and returns facts for the manifest, such as the version of the dump program.
    package typealias Procedure = @Sendable (ResticWriter, StepContext) async throws(PortError) -> [String: String]

    let write: Procedure

    package init(writing write: @escaping Procedure) { self.write = write }

    package init(_ parts: [Part], facts: [String: String] = [:]) {
        write = { (writer, _) async throws(PortError) in
            for part in parts { try await writer.save(part) }
            return facts
        }
    }
}

/// Saves the parts of one backup.
package actor ResticWriter {
    private let restic: Restic
    private let backup: ResticBackup
    private let set: BackupName
    private(set) var parts: Int = 0
    private(set) var bytes: UInt64 = 0
    /// The paths of the shared parts that it has saved, and the snapshots of those that it has from an earlier backup.
    private var renewed: [[String]] = []
    private var reused: [String] = []

    init(of backup: ResticBackup, in set: BackupName, to restic: Restic) {
        (self.restic, self.backup, self.set) = (restic, backup, set)
    }

    /// Only data counts towards the size by which a shrunken backup is recognised.
    ///
    /// - Returns: its size.
    @discardableResult
    package func save(_ part: ResticContent.Part, isData: Bool = true) async throws(PortError) -> UInt64 {
        let size: UInt64 = try await restic.save(part, tags: backup.tags(for: .part, of: set))
        parts += 1
        if isData { bytes &+= size }
        return size
    }

    /// Adds the output of a program, which never changes under that name. A copy in the `previous` backup is used
    /// instead for a day, and for as long as the program fails. Saving it again repairs a repository that has lost it.
    ///
    /// - Throws: the failure of the program, after which the backup can be completed without this part.
    package func share(outputOf program: Command, named file: String, with previous: ResticBackup?)
        async throws(PortError)
    {
        let saved: ResticBackup.Snapshot? = previous?.parts.filter { $0.role == .shared && $0.paths == ["/\(file)"] }
            .max { $0.value(of: "start") ?? "" < $1.value(of: "start") ?? "" }
        let age: Duration? = saved?.value(of: "start").flatMap { Timestamp($0) }.map { backup.start - $0 }
        if age.map({ $0 < CommandLimits.day }) != true {
            do throws(PortError) {
                _ = try await restic.save(.output(of: program, named: file), tags: backup.tags(for: .shared, of: set))
                renewed.append(["/\(file)"])
                return parts += 1
            } catch {
                if saved == nil { throw error }
            }
        }
        if let saved { (parts, reused) = (parts + 1, reused + [saved.id]) }
    }

    /// The snapshots of its parts, as the repository lists them.
    func snapshots(among listed: [ResticBackup]) -> [ResticBackup.Snapshot] {
        let own: [ResticBackup.Snapshot] = listed.first { $0.name == backup.name }?.parts ?? []
        let shared: [ResticBackup.Snapshot] = listed.flatMap(\.snapshots).filter { part in
            part.role == .shared
                && (reused.contains(part.id) || part.value(of: "backup") == backup.name && renewed.contains(part.paths))
        }
        return own + Dictionary(shared.map { ($0.id, $0) }) { $1 }.values.sorted { $0.id < $1.id }
    }
}

extension Restic {
    /// Saves one snapshot, and returns its size. A failure may leave a partial snapshot.
    func save(_ part: ResticContent.Part, tags: [String]) async throws(PortError) -> UInt64 {
        let tool = BackupTool(try command(saving: part, tags), named: "backup to \(self)", errorCodes: [3: .rejected])
            .limitingResticRetries
        let identity: [[UInt]] = part.identity
        return try await clearingStaleLocks(patience: Self.lockPatience) { () async throws(PortError) -> UInt64 in
            let shared: Mutex<SaveReport> = Mutex(SaveReport())
            do throws(PortError) {
                try await tool.reduce(into: ()) { _, line in shared.withLock { $0.read(line) } }
            } catch {
                let report: SaveReport = shared.withLock { $0 }
                // A file that is deleted during the backup is not missing from it.
                guard !part.sources.isEmpty, error.code == .rejected, report.errors > 0,
                    report.errors == report.vanished
                else { throw error }
            }
            let report: SaveReport = shared.withLock { $0 }
            guard let bytes = report.bytes else {
                throw PortError(.unavailable, "restic has not confirmed the snapshot")
            }
            guard !part.sources.isEmpty else { return bytes }
            // restic takes that for files that were deleted.
            guard part.identity == identity else {
                let path: String = part.sources.joined(separator: " or ")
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
        case .paths(let paths, let excluded):
            command.arguments += excluded.map { "--exclude=\($0)" } + paths
        case .output(let program, let file):
            var source: [String] = Self.hiding(command.environment) + ["--chdir=/"]
            if let user = program.user {
                guard let account = Account(name: user) else { throw PortError(.rejected, "there is no user \(user)") }
                if account.id != geteuid() { source += account.setpriv }
            }
            let stages: [[String]] = [
                source + program.arguments, command.arguments + ["--stdin", "--stdin-filename=/\(file)"],
            ]
            let pipeline: String = stages.map { ShellText.line($0) }.joined(separator: " | ")
            command.arguments = ["bash", "-o", "pipefail", "-c", pipeline]
            command.environment.merge(program.environment) { own, _ in own }
        }
        return command
    }
}

extension String {
    package var escapedForGlob: String { backslashing("\\*?[") }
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
