import Domain
import NFTables

/// The tables of one application's fence. The single element of the set `lease`, which has a timeout, is the permission.
///
/// Packets to a guarded port are checked as they arrive, packets from one as they leave, loopback included, before connection
/// tracking and address translation, so it makes no difference whether a connection is established. Packets to an address that
/// the fence names are checked again after translation: a published port leads to a container's address. Without permission,
/// a client's packet is answered with a reset, and a server's packet becomes one, so that no client waits for a result that was
/// dropped. Resets themselves pass, because they can only end a connection.
///
/// Frames between two ports of a bridge never reach the family `inet`, unless br_netfilter is loaded. So a fence that names
/// addresses has a second table, of the family `bridge`. That family cannot send a reset on every kernel: it diverts a frame
/// without permission to the host, where the first table rejects it.
struct NFTablesRuleset: Sendable {
    let application: ApplicationID
    let ports: [UInt16]
    let addresses: [AddressPrefix]
    let standbys: [AddressPrefix]
    /// The ports that this host's own processes reach at any time.
    let localPorts: [UInt16]
    /// Why the settings cannot be used; `nil` if they can.
    let defect: String?
    /// Whether a server's packet becomes a reset. Otherwise it is rejected like a client's.
    var rewritesPackets: Bool = true

    init(
        application: ApplicationID,
        ports: [UInt16],
        addresses: [String],
        standbys: [String],
        localPorts: [UInt16] = []
    ) {
        self.localPorts = localPorts
        self.application = application
        self.ports = ports
        self.addresses = addresses.compactMap(AddressPrefix.init)
        self.standbys = standbys.compactMap(AddressPrefix.init)
        defect =
            if !application.isWellFormed {
                "the name of the application cannot be used as the name of a table"
            } else if ports.isEmpty {
                "the fence guards no port"
            } else {
                (addresses + standbys).first { AddressPrefix($0) == nil }.map {
                    "\($0) is not an IP address or a prefix"
                }
            }
    }

    var inet: Table { Table(.inet, "holdfast_\(application)") }
    var bridge: Table { Table(.bridge, inet.name) }
    var tables: [Table] { addresses.isEmpty ? [inet] : [inet, bridge] }

    static let lease = TimedSet("lease")
    /// Has an element while a renewal may still take effect.
    private static let renewal = TimedSet("renewal")

    // MARK: Transactions

    /// Creates a table closed, or updates the rules of an existing one; the permission stays as it is.
    func installation(of table: Table) -> [Change] {
        let chains = table.family == .inet ? inetChains : bridgeChains
        let sets = [Self.lease] + (table.family == .inet ? [Self.renewal] : [])
        var changes: [Change] = [.addTable(table), .flushTable(table)]
        changes += sets.map { .addSet($0, in: table) }
        changes += chains.map { .addChain($0.name, $0.hook, in: table) }
        return changes + chains.flatMap { chain in chain.rules.map { Change.addRule($0, to: chain.name, in: table) } }
    }

    /// Creates only what a renewal needs in order to begin. It filters nothing.
    var preparationOfRenewal: [Change] { [.addTable(inet), .addSet(Self.renewal, in: inet)] }

    /// Removes a table, whether it exists or not.
    func removal(of table: Table) -> [Change] { [.addTable(table), .deleteTable(table)] }

    /// Removes the permission, and voids a renewal that has begun.
    func closing(of tables: [Table]) -> [Change] {
        tables.map { .flushSet(Self.lease, in: $0) } + [.flushSet(Self.renewal, in: inet)]
    }

    /// The first half of a renewal: the second half is refused unless it comes within the limit.
    func beginningOfRenewal(within limit: Duration) -> [Change] {
        [.flushSet(Self.renewal, in: inet), .addElement(TimedSet.tcp, timeout: limit, to: Self.renewal, in: inet)]
    }

    /// The second half: grants the permission for this long, or for good.
    ///
    /// The kernel counts the timeout from the transaction, which may come arbitrarily late: the thread may be stopped,
    /// or wait for another program's transaction. Deleting the element of the first half fails once that has expired.
    /// So a permission expires at most `limit` later than meant, if `rest` was computed after the first half.
    func endOfRenewal(for rest: Duration?, of tables: [Table]) -> [Change] {
        tables.flatMap {
            [.flushSet(Self.lease, in: $0), .addElement(TimedSet.tcp, timeout: rest, to: Self.lease, in: $0)]
        }
            + [.deleteElement(TimedSet.tcp, from: Self.renewal, in: inet)]
    }

    // MARK: Rules

    private struct Chain {
        let name: String
        var hook: Change.Hook?
        let rules: [[RuleTerm]]
    }

    private var inetChains: [Chain] {
        let toHost = ports.map {
            [RuleTerm.isLocal(.destination, true), .port(.destination, $0), .jump(Self.toServer)]
        }
        let fromHost = ports.map { [RuleTerm.port(.source, $0), .jump(Self.fromServer)] }
        // Answers of a container with its own address arrive here too, before they are routed on.
        let named = rules(to: .destination) + rules(to: .source)
        return [
            Chain(name: "arriving", hook: .prerouting(priority: Self.raw), rules: addresses.isEmpty ? toHost : named),
            Chain(name: "leaving", hook: .output(priority: Self.raw), rules: addresses.isEmpty ? fromHost : named),
            Chain(name: "forwarded", hook: .forward(priority: 0), rules: rules(to: .destination)),
            Chain(name: "redirected", hook: .output(priority: 0), rules: rules(to: .destination)),
        ]
            // Both hosts may name the same standbys, but no process of this host is one.
            + gates(standbyIs: { [.isLocal($0, false)] }, localPorts: localPorts, refusal: .reset)
    }

    private var bridgeChains: [Chain] {
        // The bridge also floods a diverted frame to its other ports.
        let flooded = [RuleTerm.End.destination, .source].flatMap { end in
            guarded(end).map { $0 + [.isBroadcast, .drop] }
        }
        return [
            Chain(
                name: "arriving",
                hook: .prerouting(priority: Self.raw),
                rules: rules(to: .destination) + rules(to: .source)
            ),
            Chain(name: "forwarded", hook: .forward(priority: Self.raw), rules: flooded),
        ] + gates(standbyIs: { _ in [] }, localPorts: [], refusal: .divertToHost)
    }

    private func gates(standbyIs more: (RuleTerm.End) -> [RuleTerm], localPorts: [UInt16], refusal: RuleTerm) -> [Chain]
    {
        func exemptions(_ end: RuleTerm.End) -> [[RuleTerm]] {
            let server: RuleTerm.End = end == .source ? .destination : .source
            return standbys.map { [.address(end, $0)] + more(end) + [.return] }
                + localPorts.map { [.port(server, $0), .isLocal(end, true), .return] }
        }
        // Twice: before Linux 6.17 a lookup that races with a transaction can miss both the old element and the new one.
        let permitted = [[RuleTerm]](repeating: [.protocolIn(Self.lease.name), .return], count: 2)
        let reply: [[RuleTerm]] = rewritesPackets ? [[.isReset, .return]] + permitted + [[.turnIntoReset]] : []
        return [
            Chain(name: Self.toServer, rules: exemptions(.source) + [[.jump(Self.gate)]]),
            Chain(name: Self.fromServer, rules: exemptions(.destination) + reply + [[.jump(Self.gate)]]),
            Chain(name: Self.gate, rules: [[.isReset, .return]] + permitted + [[refusal]]),
        ]
    }

    /// For packets that have the guarded service at this end.
    private func rules(to end: RuleTerm.End) -> [[RuleTerm]] {
        guarded(end).map { $0 + [.jump(end == .destination ? Self.toServer : Self.fromServer)] }
    }

    private func guarded(_ end: RuleTerm.End) -> [[RuleTerm]] {
        addresses.flatMap { address in ports.map { [.address(end, address), .port(end, $0)] } }
    }

    private static let toServer = "to_server"
    private static let fromServer = "from_server"
    private static let gate = "gate"
    /// The priority before connection tracking.
    private static let raw: Int32 = -300
}
