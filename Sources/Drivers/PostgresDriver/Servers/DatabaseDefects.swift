import AgentFile
import Domain
import Glibc
import Host
import Ports
import PostgreSQL

extension ConfiguredDatabase {
    /// What agent.yaml names but this host lacks, by key. Without this check, steps would fail only when needed.
    package var defects: [String] { allDefects(withSource: true) }

    /// For each action, the first of those defects that would make it fail.
    package var configurationDefects: [DatabaseAction: String] {
        definition.actions.reduce(into: [:]) { defects, action in
            switch action {
            case .promote, .fence: defects[action] = allDefects(withSource: false).first
            case .unfence, .rejoin, .follow: defects[action] = allDefects(withSource: true).first
            }
        }
    }

    /// The same defect for each of its actions.
    package func failingAllActions(_ defect: String) -> [DatabaseAction: String] {
        Dictionary(uniqueKeysWithValues: definition.actions.map { ($0, defect) })
    }

    private func allDefects(withSource: Bool) -> [String] {
        var defects: [String] = []
        for place in [definition.hasPlace ? definition.place : nil, withSource ? definition.server?.source : nil] {
            do throws(PortError) { _ = try place?.connectionString(of: name, in: environment) } catch {
                defects.append(error.message)
            }
        }
        return defects + (definition.server?.defects(at: "databases.\(name).server", in: environment) ?? [])
    }
}

extension ServerDefinition {
    /// The data directory is not checked: the agent must start even where its disk hangs.
    func defects(at key: String, in environment: [String: String]) -> [String] {
        var defects: [String] = []
        // A file that the agent has no permission to access may still exist.
        if access("\(programs)/pg_controldata", F_OK) != 0, errno == ENOENT {
            defects.append("\(key).programs: \(programs) has no pg_controldata")
        }
        if Account(name: owner) == nil { defects.append("\(key).user: there is no user \(owner) on this host") }
        for (name, command) in [("stop", stop), ("start", start)] {
            guard let defect = Command(command.words).defect(in: environment) else { continue }
            defects.append("\(key).\(name): \(defect)")
        }
        return defects
    }

    /// The error if the server's data is not in the directory that agent.yaml names. A server that does not respond
    /// quickly, or does not permit the query, passes.
    package func mistakenData(of place: String, named name: DatabaseName) -> String? {
        guard (try? ConnectionString(place))?.hasAddress == true,
            let own = try? ServerState.dataDirectory(of: place, within: .seconds(2)),
            let found = DirectoryIdentity(own), found != DirectoryIdentity(data.path)
        else { return nil }
        let key = "databases.\(name).server.data"
        return "the server's data are in \(own), and the agent's file says \(data): correct \(key)"
    }
}

// What can be found out about a server before a step needs it.
extension ConfiguredDatabase {
    /// What keeps this server, at `place`, from following the other one, now or after a move; `nil` if nothing is known to.
    func sourceFault(at place: String) async -> SourceFault? {
        guard let server = definition.server, let text = source else { return nil }
        let key = "databases.\(name).server.\(server.sourceKey)"
        let others: ConnectionString
        do throws(PostgresFailure) { others = try ConnectionString(text) } catch {
            return .mistake("\(key): \(error.message)")
        }
        // Of several, only one may be meant.
        guard others.servers.count == 1 else { return nil }
        let isSame = await DedicatedThread.run {
            // A name may lead to the server that accepts writes at the moment.
            guard others.hasAddress, let own = try? ServerState.start(of: place, within: .seconds(2)) else {
                return false
            }
            return own == (try? ServerState.start(of: text, within: .seconds(2)))
        }
        guard !isSame else { return .mistake("\(key) leads to this server itself, and must lead to the other one") }
        let files = ServerFiles(server, within: .seconds(30))
        guard let refusal = await files.refusal(by: others) else { return await Self.missingRights(at: others, key) }
        func shutOut(_ message: some StringProtocol) -> SourceFault {
            .mistake("\(key): the other server does not let this one in: \(message)\(others.noteOnAddress)")
        }
        // It may have been asked twice, with encryption and without.
        if let message = refusal.firstMatch(of: /FATAL: +(.*?)(?: connection to server |$)/)?.1 {
            guard !message.contains("the database system is") else { return nil }
            guard !message.contains("max_wal_senders") else { return await Self.lackOfSenders(for: place, key) }
            guard !others.files.isEmpty, message.contains("no encryption") else { return shutOut(message) }
        }
        // The server's owner may be unable to read a passfile or certificates. A rejoin passes them on, so the agent's
        // own login counts.
        if others.password == nil || !others.files.isEmpty {
            let failure: PostgresFailure? = await .of { try ReplicationSource.logIn(at: others, within: .seconds(5)) }
            guard let failure else { return await Self.missingRights(at: others, key) }
            if case .refused(let state) = failure.kind, state.hasPrefix("28") { return shutOut(failure.message) }
        }
        // The C library's messages for a name without an address; psql passes on no error code.
        let isUnknown = ["Name or service not known", "No address associated with hostname"].contains {
            refusal.contains($0)
        }
        guard !isUnknown else { return .mistake("\(key): \(refusal)") }
        // A closed fence does not prevent name resolution.
        let mayBeFence = !refusal.contains("could not translate host name")
        let note = mayBeFence ? "; this is normal while the other host's fence is closed" : ""
        return .silence("\(key): \(refusal)\(others.noteOnAddress)\(note)")
    }

    /// A standby already has one of them, so nothing blocks a failover to it.
    private static func lackOfSenders(for place: String, _ key: String) async -> SourceFault {
        let text = """
            \(key): the other server has no connection for replication left, and a rejoin needs two: \
            raise max_wal_senders, first on the standby, and restart
            """
        let isFollowing = await DedicatedThread.run {
            (try? ServerState.isFollowing(at: place, within: .seconds(2))) ?? false
        }
        return isFollowing ? .silence(text) : .mistake(text)
    }

    /// Replication needs none of them, so they are missed only in a rejoin.
    private static func missingRights(at others: ConnectionString, _ key: String) async -> SourceFault? {
        let denied = await DedicatedThread.run { () -> [String] in
            (try? ReplicationSource.deniedFunctions(at: others, within: .seconds(5))) ?? []
        }
        guard !denied.isEmpty else { return nil }
        let grant = "GRANT EXECUTE ON FUNCTION \(denied.joined(separator: ", ")) TO that role"
        return .missingRights("\(key): its role lacks rights: on the primary, in the same database, \(grant)")
    }
}

/// What keeps a server from following another one.
enum SourceFault: Sendable {
    /// It persists until an operator corrects something.
    case mistake(String)
    /// It can follow, and cannot rejoin.
    case missingRights(String)
    /// The other server may be away, full, or behind its closed fence.
    case silence(String)

    /// Why these actions would fail; `nil` if that is not known.
    var defect: (text: String, actions: [DatabaseAction])? {
        switch self {
        case .mistake(let text): (text, [.rejoin, .follow])
        case .missingRights(let text): (text, [.rejoin])
        case .silence: nil
        }
    }
}
