import Domain
import Host
import NFTables

/// The tables that an nftables fence has in this host's kernel, for a process other than the agent. All of it blocks.
package struct FenceTables {
    package enum State {
        case absent, open, closed
    }

    private let ruleset: NFTablesRuleset
    private let filter: PacketFilter

    package init(_ fence: FenceDefinition, of application: ApplicationID) throws {
        ruleset = NFTablesRuleset(
            application: application,
            ports: fence.ports ?? [],
            addresses: fence.addresses ?? [],
            standbys: []
        )
        filter = try PacketFilter()
    }

    package func state() throws -> State {
        guard try filter.rules(of: ruleset.inet)?.isEmpty == false else {
            // After a firewall reload, the backstop may be all that fences a former primary.
            return try Backstop(ruleset).isAttached() ? .closed : .absent
        }
        return try filter.element(TimedSet.tcp, of: NFTablesRuleset.lease, in: ruleset.inet) == nil ? .closed : .open
    }

    /// Whether a service may be listening behind the fence. The sockets of a container cannot be seen from here.
    package var mayHideService: Bool { !ruleset.addresses.isEmpty || HostSockets.hasListener(on: ruleset.ports) }

    /// Deletes them and their backstop, whether they exist or not.
    package func remove() throws {
        try Backstop(ruleset).remove()
        do throws(FilterFailure) { try filter.commit(ruleset.removal(of: ruleset.bridge)) } catch {
            guard error.isUnsupported else { throw error }
        }
        try filter.commit(ruleset.removal(of: ruleset.inet))
    }
}
