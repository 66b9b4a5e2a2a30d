import AgentFile
import Domain
import Glibc
import HTTP
import NIOCore
import NIOPosix
import Ports

/// Lets the agents of other regions read this host's directories. Nothing can be written through it.
package final class ReplicationServer: Sendable {
    private typealias Listener = NIOAsyncChannel<(ReplicationConnection.Prepared, ConnectionLimit.Slot), Never>

    private let replicas: [Replica]
    private let identity: ReplicationIdentity
    private let role: @Sendable (ApplicationID) -> HostRole?
    /// Each standby needs one for each directory. Many more would take the file descriptors that leases need.
    private let limit = ConnectionLimit(total: 256)

    /// - Parameters:
    ///   - replicas: all of this host, since links may lead from one into another.
    ///   - identity: this agent.
    ///   - role: this host's current role, which must be `standby` only once its jobs have stopped.
    package init(
        _ replicas: [Replica],
        as identity: ReplicationIdentity,
        role: @escaping @Sendable (ApplicationID) -> HostRole?
    ) {
        (self.replicas, self.identity, self.role) = (replicas, identity, role)
    }

    /// Serves the directories that have this address, until the task is cancelled.
    ///
    /// - Throws: why it cannot listen.
    package func run(at address: DirectoryDefinition.Address, started: @Sendable () -> Void) async throws {
        try await listen(at: address).executeThenClose { accepted in
            started()
            try await withThrowingDiscardingTaskGroup { group in
                for try await (connection, slot) in accepted {
                    // The standby reports a pass that fails.
                    group.addTask { try? await connection.use { try await self.serve(&$0, in: slot, at: address) } }
                }
            }
        }
    }

    /// A host that is known by a name, or by a translated address, listens on all of its addresses.
    private func listen(at address: DirectoryDefinition.Address) async throws -> Listener {
        for host in [address.host, "::"] where InternetAddress(host) != nil {
            do {
                return try await bind(host, address.port)
            } catch let error as IOError where [EADDRNOTAVAIL, EAFNOSUPPORT].contains(error.errnoCode) {
                continue
            }
        }
        return try await bind("0.0.0.0", address.port)
    }

    private func bind(_ host: String, _ port: UInt16) async throws -> Listener {
        try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .bind(to: SocketAddress(ipAddress: host, port: Int(port))) { [self] channel in
                channel.eventLoop.makeCompletedFuture {
                    let slot: ConnectionLimit.Slot = try limit.admit(channel)
                    return (try ReplicationConnection.Prepared(channel, identity, as: .server), slot)
                }
            }
    }

    private func serve(
        _ connection: inout ReplicationConnection,
        in slot: ConnectionLimit.Slot,
        at address: DirectoryDefinition.Address
    ) async throws {
        let request: PassRequest = try await connection.receive(PassRequest.self)
        slot.markBusy()
        let source: Replica.Source
        let region: RegionID? = connection.peerRegion
        do {
            source = try await connection.keepAlive { try await self.answer(request, from: region, at: address) }
        } catch let error as PortError {
            return try await connection.send(PassResponse.refusal(error.message))
        }
        try await connection.send(PassResponse.offer(source.offer))
        // A standby that declines the offer closes the connection.
        guard let greeting = try await connection.next() else { return }
        try await connection.relay(startingWith: greeting) { socket in
            try await source.tree.send(source.offer.lineage, isFinal: request.takesOverIn != nil, over: socket)
        }
    }

    private func answer(_ request: PassRequest, from region: RegionID?, at address: DirectoryDefinition.Address)
        async throws(PortError) -> Replica.Source
    {
        guard let region, let replica = replicas.first(where: { $0.name == request.directory }),
            replica.definition.application == request.application, replica.definition.hosts[region] != nil,
            replica.definition.address(in: identity.region) == address
        else {
            let missing: String = "directory \(request.directory) of \(request.application)"
            throw PortError(.rejected, "its agent.yaml has no \(missing) with this region among its hosts")
        }
        guard let role = role(request.application) else { throw PortError(.unavailable, "its agent is starting") }
        let replicated: [DirectoryDefinition] = replicas.map(\.definition).filter {
            $0.application == request.application && $0.hosts[region] != nil
        }
        return try await replica.offer(for: request, as: role, among: replicated.map(\.path.path))
    }
}
