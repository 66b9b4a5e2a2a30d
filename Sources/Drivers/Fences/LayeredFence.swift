import Domain
import Logging
import Ports
import PostgreSQL
import PostgresDriver
import Synchronization

/// An nftables fence, and beside it the fence inside the PostgreSQL servers of this host, which covers all other paths.
///
/// A server that the agent manages has a ``ServerFence``. In another one, `holdfast-agent fence install` marks the databases that have
/// triggers, so standbys inherit both, and no region can be left with a fence that its agent does not open. A managed server may still have
/// such databases, until the agent has upgraded their triggers.
package final class LayeredFence: Fence {
    /// A database of one of the host's servers.
    struct Database: Hashable {
        let server: DatabaseName
        let name: String
    }

    let ports: NFTablesFence
    let permission = PermissionFile()
    private let servers: Mutex<[ServerFence]> = Mutex([])
    private let hasNewServers: Atomic<Bool> = Atomic(false)
    private let tables = Mutex<[Database: PostgresFence]>([:])
    /// The deadline that the ports were last opened with; `nil` while they are closed.
    private let openUntil: Mutex<Instant?> = Mutex(nil)
    /// Whether each server has said which of its databases have a fence, or was found down.
    let knowsTables: Atomic<Bool> = Atomic(false)
    private let log: Logger

    init(_ ports: NFTablesFence, log: Logger) {
        self.ports = ports
        self.log = log
    }

    /// Updates which databases of a server have the fence. A new one is first opened or closed with this fence's next
    /// operation.
    ///
    /// - Parameters:
    ///   - names: the databases.
    ///   - server: its name in agent.yaml.
    ///   - probe: knows how to connect.
    func adopt(_ names: [String], of server: DatabaseName, by probe: ActivityProbe) {
        tables.withLock { tables in
            tables = tables.filter { $0.key.server != server || names.contains($0.key.name) }
            for name in names where tables[Database(server: server, name: name)] == nil {
                tables[Database(server: server, name: name)] = PostgresFence(
                    beside: ports.description,
                    at: { () throws(PostgresFailure) in try probe.place(of: name) },
                    log: log
                )
            }
        }
    }

    func adopt(_ managed: [ServerFence]) {
        servers.withLock { $0 = managed }
        hasNewServers.store(true, ordering: .relaxed)
    }

    func tables(in database: Database) -> PostgresFence? { tables.withLock { $0[database] } }

    /// A defect of a table fence is not reported for the whole: that would withhold the lease, without which the
    /// database may be unreachable.
    package var description: FenceDescription {
        var description = ports.description
        description.tableFences = tables.withLock { $0.count } + servers.withLock { $0.count }
        return description
    }

    package var closesByDeadline: Bool { true }
    package var closesAgainEvery: Duration { ports.closesAgainEvery }

    package func close() async {
        // The agent may need the ports to reach the database.
        if openUntil.withLock({ $0.take() }) == .never {
            _ = await ofTables { await $0.endFailOpen(arePortsOpen: true) }
        }
        await ports.close()
        await permission.set(.boot)
        for server in servers.withLock({ $0 }) { await server.waitUntilClosed(within: Self.timeToNotice) }
        _ = await ofTables { await $0.close() }
    }

    /// How long a server may take to end the commits that are under way, and its watchdog to act.
    private static let timeToNotice: Duration = .milliseconds(500)

    /// The servers' permission ends earlier, so that they keep the bound of the ports.
    private func permitServers(until deadline: Instant) async {
        let wasOpen: Bool = !hasNewServers.exchange(false, ordering: .relaxed) && permission.isOpen
        let lead: Duration = max(.zero, Self.timeToNotice - ports.description.bound)
        await permission.set(deadline == .never ? .never : deadline - lead)
        guard !wasOpen, permission.isOpen else { return }
        for server in servers.withLock({ $0 }) { await server.lift() }
    }

    package var isFailOpenPending: Bool { get async { await ofTables { await $0.isFailOpenPending }.contains(true) } }

    package func endFailOpen() async -> Bool {
        guard knowsTables.load(ordering: .acquiring) else {
            log.warning(
                "the end of fail-open is not confirmed until the agent can query this host's databases: see holdfast-agent --check"
            )
            return false
        }
        guard await permission.refresh() else { return false }
        let isOpen: Bool = openUntil.withLock { $0 != nil }
        return await !ofTables { await $0.endFailOpen(arePortsOpen: isOpen) }.contains(false)
    }

    package func closeAgain() async -> ClosedAgain {
        let found = await ports.closeAgain()
        _ = await ofTables { await $0.closeAgain() }
        return found
    }

    package func open(until deadline: Instant) async -> Bool {
        guard await ports.open(until: deadline) else { return false }
        openUntil.withLock { $0 = deadline }
        await permitServers(until: deadline)
        return await !ofTables { await $0.open(until: deadline) }.contains(false)
    }

    package func extend(until deadline: Instant) async -> Renewal {
        let first = await ports.extend(until: deadline)
        guard first != .failed else { return .failed }
        openUntil.withLock { $0 = deadline }
        await permitServers(until: deadline)
        let all = await [first] + ofTables { await $0.extend(until: deadline) }
        return [.failed, .afterLapse].first(where: all.contains) ?? .inTime
    }

    private func ofTables<Value: Sendable>(_ operation: @escaping @Sendable (PostgresFence) async -> Value) async
        -> [Value]
    {
        let fences = tables.withLock { Array($0.values) }
        return await withTaskGroup { group in
            for fence in fences { group.addTask { await operation(fence) } }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }
}
