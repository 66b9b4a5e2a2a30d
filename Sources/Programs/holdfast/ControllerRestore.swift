import Client
import ConfigurationFile
import Domain
import JournalFormat
import Ports
import StoreEtcd
import StoreSQLite

/// Restores one controller from a backup: its data directory and, if it is the first one, etcd.
struct ControllerRestore {
    private let request: RestoreRequest
    private let file: ControllerFile
    private let directory: StoreDirectory

    init(_ request: RestoreRequest) throws(PortError) {
        self.request = request
        file = try ControllerFile.read(request.configuration)
        directory = StoreDirectory(file.dataDirectory.path)
    }

    func run() async throws(PortError) -> RestoreReport {
        var journal = try RestoredJournal(backup: request.file)
        if let header = journal.header, header.cluster != file.cluster {
            throw PortError(
                .rejected,
                "\(request.file) is a backup of the cluster \(header.cluster), but \(request.configuration) belongs to \(file.cluster): use a backup of this cluster"
            )
        }
        guard !StoreRestore.isFilled(directory) || request.replaces else {
            throw PortError(
                .conditionFailed,
                "\(directory) holds a store already: if it is damaged, restore with --replace, which keeps it aside"
            )
        }
        if let etcd = file.etcd {
            try await restore(&journal, in: etcd)
        } else {
            guard request.controllers.isEmpty || request.controllers == [file.id] else {
                throw PortError(.rejected, "without etcd there is one controller, \(file.id): leave out --controllers")
            }
            try begin(&journal, controllers: [file.id])
        }
        let aside = try StoreRestore.fill(directory, of: file.id, from: journal, isCopy: file.etcd != nil)
        return RestoreReport(
            place: directory.path,
            controller: file.id,
            controllers: journal.state.snapshot.controllerSet.members,
            position: journal.state.snapshot.position,
            aside: aside,
            applications: journal.applications
        )
    }

    private func begin(_ journal: inout RestoredJournal, controllers: [ControllerID]) throws(PortError) {
        let restoration = Restoration(
            by: request.by,
            reason: request.reason,
            floor: Restoration.floor(at: request.at),
            controllers: controllers
        )
        try journal.restore(restoration, at: request.at, on: file.id)
    }

    // MARK: etcd

    private func restore(_ journal: inout RestoredJournal, in etcd: EtcdSection) async throws(PortError) {
        let store = try EtcdRestore(try etcd.settings, cluster: file.cluster)
        let result: Result<RestoredJournal, PortError>
        do throws(PortError) { result = .success(try await restored(journal, in: store, etcd)) } catch {
            result = .failure(error)
        }
        store.close()
        journal = try result.get()
    }

    private func restored(
        _ backup: RestoredJournal,
        in store: EtcdRestore,
        _ etcd: EtcdSection
    ) async throws(PortError) -> RestoredJournal {
        var journal = backup
        let found = try await store.inspect(behind: journal.backupEnd)
        // Another controller has restored etcd already: this one continues from the same record and does not change etcd.
        if case .cluster(let following?) = found, journal.join(following) { return journal }
        try await store.requireNobody()
        var replaces = false
        if case .cluster = found {
            guard request.replaces else {
                throw PortError(
                    .conditionFailed,
                    "etcd holds data of the cluster \(file.cluster) already: if they are damaged, restore with --replace, which deletes them"
                )
            }
            replaces = true
        }
        try begin(&journal, controllers: try controllers(journal))
        try await store.write(journal, replacing: replaces)
        return journal
    }

    private func controllers(_ journal: RestoredJournal) throws(PortError) -> [ControllerID] {
        let controllers = request.controllers.isEmpty ? journal.controllers : request.controllers
        guard controllers.contains(file.id) else {
            let names = controllers.map(\.rawValue).joined(separator: ", ")
            throw PortError(
                .rejected,
                "\(file.id) is not one of the controllers (\(names.isEmpty ? "the file names none" : names)): name them with --controllers"
            )
        }
        return controllers
    }
}
