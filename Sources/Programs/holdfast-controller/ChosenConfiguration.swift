import ConfigurationFile
import LineTransport
import Logging
import Ports
import StoreEtcd

/// controller.yaml, or its last good copy: one bad file that is rolled out to every controller would otherwise end all leases.
struct ChosenConfiguration {
    private let lastGood: LastGoodConfiguration<ControllerConfiguration>
    private let choice: LastGoodConfiguration<ControllerConfiguration>.Choice

    var file: ControllerConfiguration { choice.value }
    /// Where the error in the file is, if the copy was chosen.
    var defect: String? { choice.rejection.map(lastGood.place) }

    init(_ path: String, log: Logger) async throws(PortError) {
        lastGood = LastGoodConfiguration(
            of: path,
            directoryKey: "data_dir",
            defaultDirectory: ControllerFile.defaultDataDirectory
        )
        choice = try await lastGood.choose { file, copy throws(PortError) in
            let place = try ControllerFile(file.shared, in: path)
            _ = try place.tls.controller(place.id, in: place.cluster)
            try place.tls.requireLoadable()
            _ = try (file.own.ownRegion(in: path), file.own.statusAddress, file.own.pageLinks, file.own.links?.address)
            try file.own.address.requireUsable(as: "listen", replacing: try copy.own.address)
            // It loads the certificate files, and connects to nothing.
            if let etcd = place.etcd { try EtcdRestore(try etcd.settings, cluster: place.cluster).close() }
            guard place.dataDirectory != (try? ControllerFile(copy.shared, in: path))?.dataDirectory else { return }
            try SetupFinding.directory("data_dir", place.dataDirectory.path, heldBy: nil).require()
        }
        if let rejection = choice.rejection {
            log.error("running on the last good configuration", metadata: ["reason": "\(rejection.message)"])
        }
    }

    /// Call it while holding the lock on the data directory. A full disk must not stop the controller.
    func keep(in directory: ConfiguredPath, log: Logger) {
        do throws(PortError) { try lastGood.keep(choice, in: directory.path) } catch {
            log.warning("the last good configuration is not saved", metadata: ["reason": "\(error.message)"])
        }
    }
}
