import ConfigurationFile
import Domain
import Ports

/// A database of this host, as agent.yaml defines it. Plans use its name, and the credentials stay here.
package struct DatabaseDefinition: Sendable, Codable {
    /// Exactly one of these says where its connection string is.
    var dsnFile: ConfiguredPath?
    var dsnVariable: String?
    /// The address for applications, which a promotion returns; `nil` if agent.yaml does not set it.
    package var address: String?
    /// How to stop, start and rebuild its server; `nil` if operators do that.
    package var server: ServerDefinition?
    /// The instance of Amazon RDS that it is; its connection string may then be left out.
    package var rds: RDS?
    /// The cluster of an Aurora global database that it is.
    package var aurora: Aurora?
    /// The Cluster of CloudNativePG that it is.
    package var cnpg: CNPG?
    /// The Patroni cluster that its server on this host is a member of.
    package var patroni: PatroniDefinition?

    package typealias RDS = SideBySide<RDSDefinition, AWSServiceDefinition>
    package typealias Aurora = SideBySide<AuroraDefinition, AWSServiceDefinition>
    package typealias CNPG = SideBySide<CloudNativePGDefinition, KubernetesAccess>

    private enum CodingKeys: String, CodingKey {
        case address, server, rds, aurora, cnpg, patroni
        case dsnFile = "dsn_file"
        case dsnVariable = "dsn_env"
    }

    package var engine: DatabaseEngine { .postgres }

    /// Whether a cloud service or a Kubernetes operator runs its server, so that no agent is on the same host.
    package var isManaged: Bool { rds != nil || aurora != nil || cnpg != nil }

    /// The application whose data it has; `nil` where agent.yaml does not say.
    package var application: ApplicationID? { server?.application ?? patroni?.application }

    package var place: Place { Place(file: dsnFile, variable: dsnVariable) }

    /// Whether agents can log in to it.
    package var hasPlace: Bool { dsnFile != nil || dsnVariable != nil }

    /// The actions that agents can carry out on it.
    package var actions: [DatabaseAction] {
        DatabaseAction.allCases.filter { action in
            switch action {
            case .promote: true
            case .fence: server != nil || patroni != nil || isManaged && hasPlace
            case .unfence: server != nil
            case .rejoin:
                server?.source != nil || rds?.own.source != nil || aurora != nil || cnpg != nil || patroni != nil
            case .follow: server?.source != nil || aurora != nil
            }
        }
    }
}

/// How to stop, start and rebuild a server of this host.
package struct ServerDefinition: Hashable, Sendable, Codable {
    /// The application whose data it has. The application's write lease decides whether it may accept writes.
    package var application: ApplicationID
    /// Its data directory.
    package var data: ConfiguredPath
    /// The directory of PostgreSQL's programs.
    package var programs: ConfiguredPath
    /// The owner of its data.
    var user: String?
    /// The command that stops the server, with the agent's rights. It returns when the server has stopped.
    package var stop: ConfiguredCommand
    /// The command that starts it.
    package var start: ConfiguredCommand
    /// At most one of these says where the connection string is of the server that it follows, or that follows it.
    var sourceFile: ConfiguredPath?
    var sourceVariable: String?

    private enum CodingKeys: String, CodingKey {
        case application, data, programs, user, stop, start
        case sourceFile = "source_dsn_file"
        case sourceVariable = "source_dsn_env"
    }

    package var owner: String { user ?? "postgres" }

    /// The key that names the other server.
    package var sourceKey: String { sourceFile == nil ? "source_dsn_env" : "source_dsn_file" }

    /// `nil` if it is alone.
    package var source: DatabaseDefinition.Place? {
        sourceFile == nil && sourceVariable == nil
            ? nil : DatabaseDefinition.Place(file: sourceFile, variable: sourceVariable)
    }
}

extension ServerDefinition {
    /// A server that the agent neither starts nor stops.
    package init(application: ApplicationID, data: ConfiguredPath, programs: ConfiguredPath, owner: String) {
        self.init(application: application, data: data, programs: programs, user: owner, stop: [], start: [])
    }
}

extension DatabaseDefinition {
    /// Where a connection string is kept: in a file, or in a variable of the agent's environment.
    package struct Place: Sendable {
        package var file: ConfiguredPath?
        package var variable: String?
    }
}

// MARK: Mistakes

extension DatabaseDefinition {
    /// Refuses settings that contradict each other, or with which no action could work.
    ///
    /// - Parameter key: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at key: String) throws(PortError) {
        if let patroni {
            guard server == nil, !isManaged else {
                throw PortError(.rejected, "\(key): write only one of patroni, cnpg, aurora, rds and server")
            }
            try patroni.validate(at: "\(key).patroni")
        }
        if let cnpg {
            guard server == nil, rds == nil, aurora == nil else {
                throw PortError(.rejected, "\(key): write only one of cnpg, aurora, rds and server")
            }
            try cnpg.own.validate(at: "\(key).cnpg", cnpg.shared)
        }
        if let aurora {
            guard server == nil, rds == nil else {
                throw PortError(.rejected, "\(key): write only one of aurora, rds and server")
            }
            try aurora.own.validate(at: "\(key).aurora", aurora.shared)
        }
        if let rds {
            guard server == nil else {
                throw PortError(.rejected, "\(key).server: RDS has no server on this host; remove server or rds")
            }
            try rds.own.validate(at: "\(key).rds", rds.shared)
        }
        if rds == nil || hasPlace { try place.validate(at: key, "dsn") }
        guard let server else { return }
        for (name, command) in [("stop", server.stop), ("start", server.start)] where command.words.isEmpty {
            throw PortError(.rejected, "\(key).server.\(name): write a command and its arguments, as a list")
        }
        try server.source?.validate(at: "\(key).server", "source_dsn")
    }
}

extension DatabaseDefinition.Place {
    fileprivate func validate(at key: String, _ name: String) throws(PortError) {
        guard (file == nil) != (variable == nil) else {
            throw PortError(.rejected, "\(key): write one of \(name)_file or \(name)_env")
        }
        // Hooks are started by shells, which drop variables with other names.
        guard let variable, variable.wholeMatch(of: /[A-Za-z_][A-Za-z0-9_]*/) == nil else { return }
        let remedy = "\(variable) is not the name of a variable; use one such as MAIN_DSN"
        throw PortError(.rejected, "\(key).\(name)_env: \(remedy)")
    }
}
