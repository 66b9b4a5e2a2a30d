import Client
import Domain
import JournalFormat
import Ports

/// Backups in files of this machine.
struct BackupFiles: Backups {
    func create(_ path: String, cluster: String, _ head: BackupHead) throws(PortError) -> any BackupSink {
        try BackupFile.Writer(path, BackupFile.Header(cluster: cluster, head: head))
    }

    func verify(_ path: String) throws(PortError) -> BackupCheck {
        guard let header = try RestoredJournal(backup: path).header else {
            throw PortError(
                .rejected,
                "\(path) is an export of a journal, not a backup: make one with holdfast control-plane backup"
            )
        }
        return BackupCheck(cluster: header.cluster, head: header.head)
    }

    func restore(_ request: RestoreRequest) async throws(PortError) -> RestoreReport {
        try await ControllerRestore(request).run()
    }

    func breakGlass(_ request: BreakGlassRequest) async throws(PortError) -> RestoreReport {
        try await BreakGlassRecovery(request).run()
    }
}

extension BackupFile.Writer: BackupSink {}
