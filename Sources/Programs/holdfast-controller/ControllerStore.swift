import ConfigurationFile
import Domain
import Host
import JournalFormat
import Logging
import Ports
import StoreEtcd
import StoreSQLite

/// The coordination store that the configuration names, and what has to run and end with it.
enum ControllerStore {
    case sqlite(SQLiteCoordinationStore)
    case etcd(EtcdCoordinationStore, SQLiteJournalCopy)

    /// Takes the lock on the data directory. etcd is first contacted when the controller registers, unless the store
    /// moves there now.
    static func open(
        _ file: ControllerFile,
        under supervisor: any ServiceManager,
        logger: Logger
    ) async throws(PortError) -> ControllerStore {
        let directory = StoreDirectory(file.dataDirectory.path)
        guard let etcd = file.etcd else {
            return .sqlite(try SQLiteCoordinationStore(directory, controller: file.id))
        }
        let settings = try etcd.settings
        var bounds = EtcdBounds()
        if etcd.initialControllers == [file.id] {
            if try await move(directory, into: settings, file, supervisor) {
                logger.notice("the store has moved into etcd")
            }
            // The controllers that come next have to copy the whole journal before old records are removed.
            bounds.firstTidyAfter = .seconds(3600)
        }
        let copy = try SQLiteJournalCopy(directory, controller: file.id)
        let store = try EtcdCoordinationStore(
            settings,
            cluster: file.cluster,
            controller: file.id,
            instance: file.instance,
            copy: copy,
            initialControllers: etcd.initialControllers ?? [],
            leaderSilence: etcd.leaderSilence?.value ?? EtcdCoordinationStore.defaultLeaderSilence,
            bounds: bounds,
            time: etcdThread,
            logger: logger
        )
        return .etcd(store, copy)
    }

    /// Heartbeats, the session and the watch must not wait for the threads that decide and compute views.
    private static let etcdThread = PriorityThread(named: "etcd")

    /// Returns whether there was a store to migrate.
    private static func move(
        _ directory: StoreDirectory,
        into settings: EtcdSettings,
        _ file: ControllerFile,
        _ supervisor: any ServiceManager
    ) async throws(PortError) -> Bool {
        guard let single = try SingleStore(directory, controller: file.id) else { return false }
        let etcd = try EtcdRestore(settings, cluster: file.cluster)
        defer { etcd.close() }
        try await etcd.moveIn(single.state, endingAt: single.end) { position throws(PortError) in
            supervisor.starting()
            return try single.entries(after: position, limit: BackupPage.maxRecords)
        }
        try single.becomeCopy()
        return true
    }

    var port: any CoordinationStore {
        switch self {
        case .sqlite(let store): store
        case .etcd(let store, _): store
        }
    }

    var backups: any BackupSource {
        switch self {
        case .sqlite(let store): store
        case .etcd(let store, _): store
        }
    }

    /// Runs the store and its backups beside the controller, until one of them ends.
    func run(
        keeping rotation: BackupRotation?,
        logger: Logger,
        beside body: @escaping @Sendable () async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            if case .etcd(let store, let copy) = self {
                group.addTask(executorPreference: Self.etcdThread) { try await store.run() }
                group.addTask(executorPreference: Self.etcdThread) { try await store.keepLeadership() }
                group.addTask { try await store.probeMembers(besideCopyIn: copy.place) }
            }
            if let rotation { group.addTask { try await keep(rotation, logger) } }
            group.addTask { try await body() }
            _ = try await group.next()
            group.cancelAll()
        }
    }

    private func keep(_ rotation: BackupRotation, _ logger: Logger) async throws {
        var rotation = rotation
        let time = SystemTime()
        while true {
            try await time.sleep(until: time.now.instant + BackupRotation.period)
            do throws(PortError) { try await rotation.renew(from: backups, at: time.wall) } catch {
                logger.error("no backup was taken", metadata: ["reason": "\(error)"])
            }
        }
    }

    /// Reads the certificate files for etcd again.
    func reloadFiles() throws(PortError) {
        switch self {
        case .sqlite: return
        case .etcd(let store, _): try store.reloadFiles()
        }
    }

    func close() async throws(PortError) {
        switch self {
        case .sqlite(let store): try await store.close()
        case .etcd(let store, let copy):
            await store.close()
            try await copy.close()
        }
    }
}

extension ControllerFile {
    /// Equal for all processes that this data directory's lock mutually excludes, and different on a clone of the host.
    var instance: String? {
        guard let boot = try? BootID.current(), let directory = StoreDirectory(dataDirectory.path).fileNumber else {
            return nil
        }
        return "\(boot)/\(directory)"
    }
}
