import CLinux
import Domain
import Glibc
import Host
import NFTables

/// The connections that a closed fence has cut. Its rules act only on packets, and a client that waits for a query, a lock or a
/// notification sends none. All of it blocks.
struct FencedConnections {
    private let ruleset: NFTablesRuleset
    private let host: [AddressPrefix] = HostAddresses.prefixes

    init(_ ruleset: NFTablesRuleset) { self.ruleset = ruleset }

    /// Aborts the server's end of each, which sends its client a reset.
    func reset() throws(FilterFailure) {
        guard ruleset.defect == nil else { return }
        let own = try TCPConnections()
        for port in ruleset.ports {
            try own.reset(port: port) { server, client in
                isFenced(server, client) && !(ruleset.localPorts.contains(port) && isOfHost(client))
            }
        }
        guard !ruleset.addresses.isEmpty else { return }
        for container in try containers() {
            for port in ruleset.ports {
                // Connections within a container never meet the fence.
                try container.reset(port: port) { server, client in
                    server != client && !isOfHost(server) && isFenced(server, client)
                }
            }
        }
    }

    private func isFenced(_ server: InternetAddress, _ client: InternetAddress) -> Bool {
        let isStandby: Bool = ruleset.standbys.contains { $0.contains(client) } && !isOfHost(client)
        return !isStandby && (ruleset.addresses.isEmpty || ruleset.addresses.contains { $0.contains(server) })
    }

    private func isOfHost(_ address: InternetAddress) -> Bool { host.contains { $0.contains(address) } }

    /// Those of the network namespaces that this host's interfaces lead to, as far as this process may enter them.
    private func containers() throws(FilterFailure) -> [TCPConnections] {
        let control = try TrafficControl()
        var peers: Set<Int32> = Set(try control.interfaces().compactMap(\.peerNamespace).filter { $0 >= 0 })
        let home: Int32 = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)
        defer { close(home) }
        // The thread leaves only if it is allowed to return.
        guard !peers.isEmpty, setns(home, 0) == 0 else { return [] }
        var found: [TCPConnections] = []
        for process in ProcessEntry.all() where !peers.isEmpty {
            let namespace: Int32 = open("/proc/\(process.pid)/ns/net", O_RDONLY | O_CLOEXEC)
            guard namespace >= 0 else { continue }
            defer { close(namespace) }
            guard peers.remove(try control.id(ofNamespace: namespace)) != nil, setns(namespace, 0) == 0 else {
                continue
            }
            // Returning can fail only for lack of memory.
            defer { while setns(home, 0) != 0 { usleep(1000) } }
            found.append(try TCPConnections())
        }
        return found
    }
}
