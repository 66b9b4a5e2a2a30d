import AgentFile
import Domain
import FoundationEssentials
import Host
import Ports

extension StepContext {
    /// The path of the ``StoredPlan`` that a backup should carry; `nil` unless this is a standalone server.
    package var storedPlan: String? {
        let path: String = "\(directories.state)/\(StoredPlan.file)"
        return OpenFile(at: path) == nil ? nil : path
    }
}

extension ResticBackup {
    /// The fact that says that the content of its manifest is a ``StoredPlan``.
    static let planKey: String = "plan"
}

extension Restic {
    /// The standalone server whose backups it has, as the newest of them describes it; `nil` if that carries no plan.
    package func storedServer() async throws(PortError) -> StoredApplication? {
        let all: [ResticBackup.Snapshot] = try await snapshots([], within: ResticTaker.listingLimit).found
        let sets: [[ResticBackup]] = Dictionary(grouping: all) { $0.value(of: "holdfast-set") }.values.map {
            Self.backups(among: $0).filter { $0.point != nil && $0.doubt == nil }
        }
        var found: [StoredApplication] = []
        let latest: [ResticBackup] = sets.compactMap(\.last).sorted { $0.start > $1.start }
        // An earlier plan is obsolete, as when a cluster has taken over.
        guard let last = latest.first, last[ResticBackup.planKey] != nil,
            let oldest = sets.compactMap(\.first?.start).min()
        else { return nil }
        for backup in latest {
            guard let manifest = backup.snapshots.first(where: { $0.value(of: ResticBackup.planKey) != nil }) else {
                continue
            }
            let reading: Command = command(["dump", "--quiet", manifest.id, "/\(ResticBackup.Role.manifest.rawValue)"])
            let output: [UInt8] = try await BackupTool(reading).limitingResticRetries.output(atMost: 16 << 20)
            // Warnings may precede it.
            guard let files = StoredPlan.files(in: Data(output.drop { $0 != UInt8(ascii: "{") })) else {
                throw PortError(
                    .damaged,
                    "the plan in \(backup.name) cannot be read; copy yours here, and use holdfast run"
                )
            }
            found.append(
                StoredApplication(backup: BackupName(backup.setName), period: oldest...last.start, planFiles: files)
            )
        }
        guard let newest = found.first else { return nil }
        // A set that the plan no longer has may be from before it was moved.
        let names: [Set<String>] = found.map { server in
            Set(
                server.planFiles.keys.filter { !$0.hasPrefix(StoredConfiguration.keyPrefix) }.map {
                    URL(filePath: $0).lastPathComponent
                }
            )
        }
        guard !names.contains(where: names[0].isDisjoint) else {
            throw PortError(
                .rejected,
                "\(self) has the backups of several plans; copy yours here, and use holdfast run"
            )
        }
        return newest
    }
}
