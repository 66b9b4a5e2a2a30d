import AgentFile
import Domain
import Driver
import Ports
import PostgreSQL

extension ServerResources {
    /// It blocks, and keeps what the server does not answer now.
    package mutating func sample(
        at name: DatabaseName,
        _ database: DatabaseDefinition,
        in environment: [String: String]
    ) {
        let place = database.hasPlace ? try? database.place.connectionString(of: name, in: environment) : nil
        let disks =
            database.server.map { ServerDisks(in: $0.data.path) }
            ?? place.flatMap { ServerDisks(of: $0, within: Self.timeLimit) }
        if let disks { directories = disks.directories.map { ($0, "the database \(name) takes no writes") } }
        guard let place else { return }
        do throws(PostgresFailure) {
            let state = try ServerState(of: place, writes: false, within: Self.timeLimit)
            connections = state.connections.map { HostResource(connectionsOf: name, $0, of: state.maxConnections) }
        } catch {
            if error.hasNoConnectionLeft { connections = HostResource(connectionsOf: name, 1, of: 1) }
        }
        guard database.aurora == nil, let state = try? ReplicationState(of: place, within: Self.timeLimit) else {
            return
        }
        slots = state.slots.compactMap { HostResource(walFor: $0, of: name) }
    }

    private static let timeLimit = Duration.seconds(5)
}

extension HostResource {
    fileprivate init(connectionsOf name: DatabaseName, _ used: Int, of limit: Int) {
        self.init(
            subject: "the connections of database \(name)",
            percentLeft: 100 * Double(max(limit - used, 0)) / Double(max(limit, 1)),
            advice: "find out who keeps so many, or raise max_connections; others are turned away"
        )
    }

    /// `nil` if the server sets no limit: then its disk does.
    fileprivate init?(walFor slot: ReplicationState.Slot, of name: DatabaseName) {
        guard let left = slot.bytesLeft, left + slot.retainedBytes > 0 else { return nil }
        self.init(
            subject: "the log for slot \(slot.name) of database \(name)",
            percentLeft: 100 * Double(left) / Double(left + slot.retainedBytes),
            enough: 50,
            advice: """
                its reader is far behind: start it, or raise max_slot_wal_keep_size; otherwise it loses changes, and a standby needs a new copy
                """
        )
    }
}
