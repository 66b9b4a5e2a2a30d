import Domain
import Host
import Ports
import PostgreSQL

/// Compares the real sessions of one server with what its nftables fence covers.
///
/// A session on TCP is covered if the fence's rules have seen its packets. That is measured, so it holds for bridges, macvlan, shared network
/// namespaces and address translation alike. A session on the Unix socket is covered only by a fence inside its database.
actor ServerCoverage {
    private let name: DatabaseName
    private let fence: LayeredFence
    private let probe: ActivityProbe
    private let ignored: [String]
    /// The port that the agent's own connection string names: a container's published one.
    private let dialledPort: UInt16?
    private let clock = SystemTime()
    /// Whether the fence sees each session on TCP; missing until that could be measured.
    private var isCovered: [String: Bool] = [:]
    private var bypasses = Bypasses()
    private var rights: [Bypasses.Path: (mayWrite: Bool, until: Instant)] = [:]
    /// Paths of which a process of this host was found to relay a fenced port, and when that result expires.
    private var relayed: [Bypasses.Path: Instant] = [:]

    /// - Parameters:
    ///   - name: the server's name in agent.yaml.
    ///   - fence: the fence.
    ///   - probe: queries the server.
    ///   - dialledPort: the port in the agent's connection string.
    ///   - ignored: roles and addresses that the operator vouches for.
    init(
        of name: DatabaseName,
        by fence: LayeredFence,
        _ probe: ActivityProbe,
        dialledPort: UInt16?,
        ignoring ignored: [String]
    ) {
        self.name = name
        self.fence = fence
        self.probe = probe
        self.dialledPort = dialledPort
        self.ignored = ignored
    }

    private var ruleset: NFTablesRuleset { fence.ports.ruleset }

    /// - Parameters:
    ///   - activity: a sample of the server.
    ///   - asked: when the server was queried.
    /// - Returns: how clients can go on writing while the fence is closed, each with its fix.
    func gaps(in activity: ServerActivity, asked: Instant) async -> [String] {
        let fenced = activity.tableFences.filter { $0.value == ruleset.application }.keys.sorted()
        fence.adopt(fenced, of: name, by: probe)
        let sessions = (activity.sessions ?? []).filter { !isIgnored($0) }
        await measure(sessions, asked: asked)
        bypasses.note(sessions.filter { $0.endpoint == nil || isCovered[$0.id] == false }, at: clock.instant)
        rights = rights.filter { $0.value.until > clock.instant }
        var gaps = [openPort(activity)].compactMap(\.self)
        for (path, seen) in bypasses.paths.sorted(by: { $0.key < $1.key }) where seen.isClient {
            if await fence.tables(in: .init(server: name, name: path.database))?.uncoveredWrites().isEmpty == true {
                continue
            }
            if await seen.hasWritten ? true : mayWrite(path) {
                gaps.append(advice(on: path, seen, port: activity.port))
            }
        }
        return gaps
    }

    private func isIgnored(_ session: ClientSession) -> Bool {
        ignored.contains { entry in
            guard let prefix = AddressPrefix(entry) else { return entry == session.role }
            return session.endpoint.map { prefix.contains($0.address) } ?? false
        }
    }

    // MARK: Measuring

    private func measure(_ sessions: [ClientSession], asked: Instant) async {
        let present = Set(sessions.map(\.id))
        isCovered = isCovered.filter { present.contains($0.key) }
        relayed = relayed.filter { $0.value > clock.instant }
        let unknown = sessions.filter { $0.endpoint != nil && isCovered[$0.id] == nil && $0.idleFor < Self.maxIdleTime }
        guard !unknown.isEmpty else { return }
        let clients = unknown.compactMap { session in session.endpoint.map { ($0, asked - session.idleFor) } }
        for (session, isSeen) in zip(unknown, await fence.ports.hasSeen(clients)) {
            isCovered[session.id] = isSeen == false ? await isRelayed(session) : isSeen
        }
    }

    /// Whether a session that the fence has not seen comes from a proxy behind a fenced port, as with a container's
    /// published port; `nil` if this host has translated its address, or it has ended.
    private func isRelayed(_ session: ClientSession) async -> Bool? {
        guard let client = session.endpoint, !client.address.isLoopback,
            HostAddresses.all.contains(client.address.description)
        else { return false }
        guard relayed[Bypasses.Path(session)] == nil else { return true }
        let ports = ruleset.ports
        let isRelayed = await DedicatedThread.run {
            HostSockets.ownerListens(on: ports, whoHas: client.address, port: client.port)
        }
        if isRelayed == true { relayed[Bypasses.Path(session)] = clock.instant + Self.relayCacheLifetime }
        return isRelayed
    }

    /// Read-only roles, such as those for monitoring and reports, do not count. A role whose privileges cannot be read
    /// does.
    private func mayWrite(_ path: Bypasses.Path) async -> Bool {
        if let known = rights[path] { return known.mayWrite }
        let answer = await DedicatedThread.run { [probe] () -> Bool? in
            do throws(PostgresFailure) {
                return try probe.mayWrite(path.role, in: path.database, within: .seconds(5))
            } catch {
                // A database or role that was dropped; a server that is going down.
                return error.isOurs && !error.isAboutDroppedObject ? true : nil
            }
        }
        if let answer { rights[path] = (answer, clock.instant + Self.privilegeCacheLifetime) }
        return answer ?? false
    }

    // MARK: Advice

    private func openPort(_ activity: ServerActivity) -> String? {
        let (open, ports) = (activity.port, ruleset.ports)
        guard activity.listensForOthers, !ports.contains(open), let dialledPort, !ports.contains(dialledPort) else {
            return nil
        }
        let closed = ports.map(String.init).joined(separator: ", ")
        return """
            the server of database \(name) takes connections on port \(open), and the fence closes \(closed) only: clients could go on \
            writing there; add \(open) to fences.\(ruleset.application).ports in agent.yaml, then restart the agent
            """
    }

    private func advice(on path: Bypasses.Path, _ seen: Bypasses.Observations, port: UInt16) -> String {
        let key = "fences.\(ruleset.application)"
        let client =
            "role \(path.role)\(seen.program.isEmpty ? "" : " (\(seen.program))") bypasses the fence in database \(path.database)"
        let install = "holdfast-agent fence install \(ruleset.application) --database \(ShellText.word(path.database))"
        guard let address = path.address else {
            return "\(client), by the Unix socket: connect it by TCP, or on the primary's host run \(install)"
        }
        if ruleset.standbys.contains(where: { $0.contains(address) }), !HostAddresses.all.contains(address.description)
        {
            return
                "\(client), from \(address), which \(key).standbys always lets pass: reject that role from there in pg_hba.conf"
        }
        return """
            \(client), from \(address), for example over a container bridge: add the address that it dials to \(key).addresses and \(port) to \
            ports in agent.yaml and restart the agent, or on the primary's host run \(install)
            """
    }

    /// Well within ``NFTablesRuleset/clientMemory``.
    private static let maxIdleTime = Duration.seconds(15)
    private static let privilegeCacheLifetime = Duration.seconds(10)
    private static let relayCacheLifetime = Duration.seconds(10)
}

extension PostgresFailure {
    fileprivate var isAboutDroppedObject: Bool { kind == .refused(state: "3D000") || kind == .refused(state: "42704") }
}

extension InternetAddress {
    fileprivate var isLoopback: Bool { ["127.0.0.0/8", "::1"].contains { AddressPrefix($0)?.contains(self) == true } }
}
