import AgentFile
import Domain
import FoundationEssentials
import Host
import Ports

extension StepContext {
    /// The path of the ``StoredPlan`` that a backup should carry; `nil` unless this is a standalone server.
    package var storedPlan: String? { stateFile(StoredPlan.file) }
    /// The same for the ``StoredJournal``.
    package var storedJournal: String? { stateFile(StoredJournal.file) }

    private func stateFile(_ name: String) -> String? {
        let path: String = "\(directories.state)/\(name)"
        return OpenFile(at: path) == nil ? nil : path
    }
}

extension ResticBackup {
    /// The facts that say that the content of its manifest has a ``StoredPlan``, and a ``StoredJournal``.
    static let planKey: String = "plan"
    static let journalKey: String = "journal"
}

extension Restic {
    /// The complete backups of each set, the oldest first.
    package func completeSets() async throws(PortError) -> [[ResticBackup]] {
        let all: [ResticBackup.Snapshot] = try await snapshots([], within: ResticTaker.listingLimit).found
        return Dictionary(grouping: all) { $0.value(of: "holdfast-set") ?? "" }.sorted { $0.key < $1.key }.map {
            Self.backups(among: $0.value).filter { $0.point != nil }
        }
    }

    /// The standalone servers whose backups it has, as the newest backup of each set describes them, the newest first.
    /// It is empty if the newest of all carries no plan.
    package func storedServers(among all: [[ResticBackup]]) async throws(PortError) -> [StoredApplication] {
        let sets: [[ResticBackup]] = all.map { $0.filter { $0.doubt == nil } }
        let latest: [ResticBackup] = sets.compactMap(\.last).sorted { $0.start > $1.start }
        // An earlier plan is obsolete, as when a cluster has taken over.
        guard latest.first?[ResticBackup.planKey] != nil, let oldest = sets.compactMap(\.first?.start).min() else {
            return []
        }
        var found: [StoredApplication] = []
        for backup in latest where backup[ResticBackup.planKey] != nil {
            let (journal, rest): (Data?, Data) = try await content(of: backup)
            // Warnings may precede it.
            guard let files = StoredPlan.files(in: Data(rest.drop { $0 != UInt8(ascii: "{") })) else {
                throw PortError(
                    .damaged,
                    "the plan in \(backup.name) cannot be read; copy yours here, and use holdfast run"
                )
            }
            var server = StoredApplication(
                backup: BackupName(backup.setName),
                period: oldest...backup.start,
                planFiles: files
            )
            server.journal = journal
            found.append(server)
        }
        return found
    }

    /// `nil` if the backup has none, or if it cannot be read: a recovery does not need it.
    package func storedJournal(in backup: ResticBackup) async -> Data? {
        backup[ResticBackup.journalKey] == nil ? nil : try? await content(of: backup).database
    }

    private func content(of backup: ResticBackup) async throws(PortError) -> (database: Data?, rest: Data) {
        let name: String = ResticBackup.Role.manifest.rawValue
        let manifest: String = backup.snapshots.first { $0.tags?.contains(name) == true }?.id ?? ""
        let tool: BackupTool = BackupTool(command(["dump", "--quiet", manifest, "/\(name)"])).limitingResticRetries
        return StoredJournal.split(try await tool.output(atMost: StoredJournal.maxSize * 2))
    }
}
