import FoundationEssentials
import Host
import Ports
import PostgreSQL

/// The directories of a PostgreSQL server of this host that may be on disks of their own.
package struct ServerDisks: Sendable {
    /// Its data directory first.
    package let directories: [String]

    /// - Parameter data: the data directory.
    package init(in data: String) {
        let links = data + "/pg_tblspc"
        let tablespaces = (try? FileManager.default.contentsOfDirectory(atPath: links)) ?? []
        directories = [data, data + "/pg_wal"] + tablespaces.sorted().map { "\(links)/\($0)" }
    }

    /// `nil` if its data are not on this host, or that is not known.
    ///
    /// - Parameters:
    ///   - place: the connection string.
    ///   - limit: how long the server may take to say where its data are.
    package init?(of place: String, within limit: Duration) {
        guard let data = try? ServerState.dataDirectory(of: place, within: limit),
            // Beside a server in a container, the host may have another one at the same path.
            let control = OpenFile(at: data + "/global/pg_control")?.bytes(at: 0, atMost: 8), control.count == 8,
            let system = try? ServerState.system(of: place, within: limit),
            String(control.withUnsafeBytes { $0.loadUnaligned(as: UInt64.self) }) == system
        else { return nil }
        self.init(in: data)
    }
}

extension ServerState {
    /// Probes a server as ``init(of:writes:within:)`` does. If its disk is nearly full, it also tests whether a
    /// customer's write would find space.
    init(trying place: String, writes: Bool, within limit: Duration) throws(PostgresFailure) {
        let deadline = ContinuousClock.now + limit
        self = try ServerState(of: place, writes: writes, within: limit)
        // It is not tried each time, because some servers log each file.
        guard writing != nil, let data,
            ServerDisks(in: data).directories.compactMap(DiskSpace.init).contains(where: { $0.free < Self.ampleSpace })
        else { return }
        hasDiskSpace = try? Self.growsFiles(at: place, within: deadline - .now)
    }

    /// With more free space, no write fails.
    private static var ampleSpace: UInt64 { 64 << 20 }
}
