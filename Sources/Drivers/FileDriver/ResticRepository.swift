import AgentFile
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports

/// The snapshots of one directory in a restic repository. It takes no locks there, so read access is enough, and a
/// killed restore never blocks the backup job.
struct ResticRepository: FileArchive {
    private struct Snapshot: Decodable {
        let id: String
        let time: String
        let paths: [String]
        let hostname: String?
    }

    let files: FileBackupDefinition
    let restic: FileBackupDefinition.Restic

    func defect(in environment: [String: String]) -> String? {
        guard access(restic.passwordFile.path, R_OK) == 0 else {
            let reason: String = errorText(errno)
            return "the password_file \(restic.passwordFile) cannot be read: \(reason)"
        }
        return Command(["restic"]).defect(in: environment.merging(restic.environment ?? [:]) { $1 })
    }

    func list(within limit: Duration) async throws(PortError) -> [RecoveryPoint] {
        let filters: [String] = [restic.host.map { "--host=\($0)" }, restic.tag.map { "--tag=\($0)" }].compactMap { $0 }
        // Since 0.17, exit code 10 means that there is no repository.
        let tool = BackupTool(
            command(["snapshots", "--json"] + filters),
            within: limit,
            errorCodes: [10: .damaged]
        )
        // Warnings may surround the one line of JSON.
        let lines: [ArraySlice<UInt8>] = try await tool.output(atMost: Self.maxListSize).split(
            separator: UInt8(ascii: "\n")
        )
        guard let snapshots = lines.compactMap({ try? JSONDecoder().decode([Snapshot].self, from: Data($0)) }).first
        else {
            throw PortError(
                .rejected,
                "restic: the list of snapshots is invalid or too long; narrow it with host or tag"
            )
        }
        let own: [Snapshot] = snapshots.filter(hasDirectory)
        let hosts: [String] = Set(own.compactMap(\.hostname)).sorted()
        // The newest snapshot could be of a staging host.
        guard hosts.count < 2 || !filters.isEmpty else {
            let names: String = hosts.prefix(2).joined(separator: " and ")
            throw PortError(
                .rejected,
                "restic: both \(names) have snapshots of this directory; choose with host or tag"
            )
        }
        return try own.map { snapshot throws(PortError) in
            guard let time = Timestamp(written: snapshot.time) else {
                throw PortError(.rejected, "restic: snapshot \(snapshot.id) has the invalid time \(snapshot.time)")
            }
            return RecoveryPoint(backup: String(snapshot.id.prefix(8)), time: time)
        }
    }

    func inspect(_ point: RecoveryPoint, isForCheck: Bool) async throws(PortError) -> BackupContents {
        if isForCheck, restic.check ?? true { try await checkRepository() }
        let directory: String = "/" + root.joined(separator: "/")
        let tool = BackupTool(command(["ls", "--long", "--recursive", point.backup, directory]))
        // MODE UID GID SIZE DATE TIME PATH
        let bytes: UInt64 = try await tool.reduce(into: 0) { bytes, line in
            let fields: [Substring] = line.utf8.split(separator: UInt8(ascii: " "), maxSplits: 6).map { Substring($0) }
            guard fields.count == 7, UInt32(fields[1]) != nil, let size = UInt64(fields[3]) else { return false }
            if fields[6].pathSegments.starts(with: root) { bytes.addEntry(ofSize: size) }
            return true
        }
        guard bytes > 0 else {
            throw PortError(
                .damaged,
                "it has no directory \(directory); set files.root to the path that restic ls shows"
            )
        }
        return BackupContents(bytes: bytes, root: root)
    }

    func extract(_ point: RecoveryPoint, root: String, into directory: String) async throws(PortError) {
        let filter: [String] = root.isEmpty ? [] : ["--include=\(root.escapedForGlob)"]
        let restore: Command = command(["restore", point.backup, "--target=\(directory)"] + filter)
        _ = try await BackupTool(restore, errorCodes: [1: .rejected]).output(atMost: 0)
    }

    /// Finds missing and truncated pack files, without downloading them.
    private func checkRepository() async throws(PortError) {
        let check: Command = command(["check", "--with-cache", "--quiet"])
        do throws(PortError) {
            _ = try await BackupTool(check, named: "restic check", errorCodes: [1: .rejected]).output(atMost: 0)
        } catch {
            // The exit code is the same if the repository has become unreachable.
            _ = try await list(within: .seconds(60))
            throw error
        }
    }

    private var root: [Substring] { (files.root ?? files.path.path).pathSegments }

    /// A snapshot names absolute paths, even if its tree has relative ones.
    private func hasDirectory(_ snapshot: Snapshot) -> Bool {
        snapshot.paths.map(\.pathSegments).contains {
            root.starts(with: $0) || files.path.path.pathSegments.starts(with: $0)
        }
    }

    /// The location may contain a password, so it is not an argument.
    private func command(_ arguments: [String]) -> Command {
        let own: [String: String] = [
            "RESTIC_REPOSITORY": restic.repository, "RESTIC_PASSWORD_FILE": restic.passwordFile.path,
        ]
        return Command(
            ["restic", "--no-lock"] + arguments,
            environment: own.merging(restic.environment ?? [:]) { own, _ in own }
        )
    }

    /// About 20,000 snapshots.
    private static let maxListSize: Int = 16 << 20
}
