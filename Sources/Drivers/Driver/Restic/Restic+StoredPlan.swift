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
    /// The standalone server whose backups it has, as the newest of them describes it; `nil` if none carries a plan.
    package func storedServer() async throws(PortError) -> StoredApplication? {
        let all: [ResticBackup.Snapshot] = try await snapshots([], within: ResticTaker.listingLimit).found
        let sets: [[ResticBackup]] = Dictionary(grouping: all) { $0.value(of: "holdfast-set") }.values.map {
            Self.backups(among: $0).filter { $0.point != nil && $0.doubt == nil }
        }
        var found: [StoredApplication] = []
        let oldest: Timestamp? = sets.compactMap(\.first?.start).min()
        for backup in sets.compactMap({ $0.last { $0[ResticBackup.planKey] != nil } }).sorted(by: {
            $0.start > $1.start
        }) {
            guard let oldest,
                let manifest = backup.snapshots.first(where: { $0.value(of: ResticBackup.planKey) != nil })
            else { continue }
            let reading: Command = command(["dump", "--quiet", manifest.id, "/\(ResticBackup.Role.manifest.rawValue)"])
            let output: [UInt8] = try await BackupTool(reading).limitingResticRetries.output(atMost: 16 << 20)
            // Warnings may precede it.
            guard let files = StoredPlan.files(in: Data(output.drop { $0 != UInt8(ascii: "{") })) else {
                throw PortError(
                    .damaged,
                    "the plan in \(backup.name) cannot be read; copy yours here, and use holdfast run"
                )
            }
            found.append(StoredApplication(backup: BackupName(backup.setName), oldestPoint: oldest, planFiles: files))
        }
        guard let newest = found.first else { return nil }
        // A set that the plan no longer has may be from before it was moved.
        let names: [Set<String>] = found.map { Set($0.planFiles.keys.map { URL(filePath: $0).lastPathComponent }) }
        guard !names.contains(where: names[0].isDisjoint) else {
            throw PortError(
                .rejected,
                "\(self) has the backups of several plans; copy yours here, and use holdfast run"
            )
        }
        return newest
    }
}
