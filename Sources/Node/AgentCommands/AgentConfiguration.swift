import DriverFactory
import Fences
import Hooks
import AgentFile
import ConfigurationFile
import Domain
import FoundationEssentials
import Host
import LineTransport
import Ports

/// agent.yaml. Its resources, and what closes fences, stand in parts of their own, which some processes read alone.
package typealias AgentConfiguration = SideBySide<AgentKeys, SideBySide<ConfiguredResources, FencingConfiguration>>

/// What only the agent itself needs of it.
package struct AgentKeys: Codable {
    /// What the agent's certificate says too.
    package var cluster: String?
    package var id: AgentID?
    package var region: RegionID?
    /// One address of each controller.
    package var controllers: [String]
    package var tls: CertificateSection?
    /// The address for `/active` and `/lease`.
    package var statusListen: String?
    /// The address at which guardians of other regions ask for promises.
    package var guarantorListen: String?
    /// The address by which they reach that, if it is translated.
    package var guarantorAdvertise: String?
    /// The systemd unit that supervises this agent. Its settings determine the bound of a command fence.
    package var unit: ConfiguredPath?
    package var hooks: [HookName: HookDefinition]?
    package var directories: [DirectoryName: DirectoryDefinition]?
    /// The systemd units that run only where each application is active.
    package var jobs: [ApplicationID: [String]]?
    /// How long they may take to stop before they are killed.
    package var jobsStopTimeout: ConfiguredDuration?
    /// Whether evidence may quote log lines and queries; it may by default.
    package var logExcerpts: Bool?

    private enum CodingKeys: String, CodingKey {
        case cluster, id, region, controllers, tls, hooks, unit
        case directories, jobs
        case jobsStopTimeout = "jobs_stop_timeout"
        case logExcerpts = "log_excerpts"
        case statusListen = "status_listen"
        case guarantorListen = "guarantor_listen"
        case guarantorAdvertise = "guarantor_advertise"
    }
}

/// Each part is validated only when it is needed: a mistake in another one must not keep a fence from closing.
extension AgentConfiguration {
    package static var defaultPath: String { "/etc/holdfast/agent.yaml" }

    /// That of an embedded agent, which has neither controllers nor fences.
    package init(_ resources: ConfiguredResources, stateDirectory: String) {
        let directory = ConfiguredPath(stateDirectory)
        let fencing = FencingConfiguration(
            stateDirectory: directory,
            runtimeDirectory: directory,
            fences: [:]
        )
        self.init(AgentKeys(controllers: []), Shared(resources, fencing))
    }

    /// Reads the file and takes from it what is needed. A mistake is reported with its line.
    package static func read<Value>(
        _ path: String,
        _ take: (AgentConfiguration) throws(PortError) -> Value
    ) throws(PortError) -> Value {
        // A runbook must not fail on a typo. An operator at a shell expects the edited file to count.
        if ProcessInfo.processInfo.environment["HOLDFAST_EXECUTION"] != nil, let copy = lastGood(replacing: path) {
            return try take(copy.value)
        }
        let file = try ConfigurationFile.read(AgentConfiguration.self, from: path)
        do throws(PortError) { return try take(file) } catch { throw ConfigurationFile.located(error, in: path) }
    }

    /// The part that a process needs which only closes fences.
    package var fencing: FencingConfiguration {
        get { shared.shared }
        set { shared.shared = newValue }
    }

    private var resources: ConfiguredResources { shared.own }

    /// Those that it names, and the usual ones beside it.
    package func certificates(beside path: String) -> CertificateFiles {
        CertificateFiles(own.tls, of: "agent", beside: path, state: fencing.directories.state)
    }

    package var controllerAddresses: [NetworkAddress] {
        get throws(PortError) {
            var addresses: [NetworkAddress] = []
            for text in own.controllers { addresses.append(try NetworkAddress(text, of: "controllers")) }
            guard !addresses.isEmpty else {
                throw PortError(.rejected, "controllers: name the address of at least one controller")
            }
            return addresses
        }
    }

    package var statusAddress: NetworkAddress {
        get throws(PortError) { try NetworkAddress(own.statusListen ?? "127.0.0.1:7422", of: "status_listen") }
    }

    /// Where it takes requests for promises, and how others reach that; `nil` for the defaults.
    package var guarantorAddresses: (listen: NetworkAddress?, advertised: NetworkAddress?) {
        get throws(PortError) {
            func read(_ text: String?, _ key: String) throws(PortError) -> NetworkAddress? {
                guard let text else { return nil }
                return try NetworkAddress(text, of: key, defaultPort: PromiseServer.defaultPort)
            }
            return (
                try read(own.guarantorListen, "guarantor_listen"),
                try read(own.guarantorAdvertise, "guarantor_advertise")
            )
        }
    }

    /// The supervision on which commands that close a fence can rely, given the watchdog interval that this process got
    /// at its start, if any.
    package func supervision(watchdog: Duration?) async -> Result<Supervision, SupervisionDefect> {
        guard (fencing.fences ?? [:]).values.contains(where: \.needsSupervision) else {
            return .failure(SupervisionDefect("no fence relies on it"))
        }
        if let defect = await HostView.defect() { return .failure(SupervisionDefect(defect)) }
        // A shell may belong to a service too, which does not supervise an agent that is started there.
        let running = watchdog == nil ? nil : ServiceUnit.own
        let path = own.unit?.path ?? running ?? ServiceUnit.defaultPath
        guard let unitInForce = await ServiceUnit.inForce(path) else {
            return .failure(SupervisionDefect("the unit \(path) cannot be read: name the agent's as `unit`"))
        }
        return Supervision.promised(by: unitInForce, watchdog: watchdog)
    }

    package var hookDefinitions: [HookName: HookDefinition] {
        get throws(PortError) {
            let hooks = own.hooks ?? [:]
            if let taken = hooks.keys.sorted().first(where: \.isReserved) {
                let prefix = taken.rawValue.prefix { $0 != "." }
                throw PortError(
                    .rejected,
                    "hooks.\(taken): the agent's own hooks have names that begin with \(prefix).; rename it"
                )
            }
            return hooks
        }
    }

    package var databaseDefinitions: [DatabaseName: DatabaseDefinition] {
        get throws(PortError) {
            var databases = resources.databases ?? [:]
            for (name, database) in databases.sorted(by: { $0.key < $1.key }) {
                let key = "databases.\(name)"
                if let patroni = database.patroni {
                    databases[name]?.patroni?.application = try fence(of: patroni, at: "\(key).patroni")
                }
                try require(DatabaseAction.allCases.flatMap { $0.hooks(for: name) }, at: key)
                if let application = database.server?.application, fencing.fences?[application] == nil,
                    !mayBeUnfenced(database)
                {
                    let remedy =
                        "name one of this file's fences, under whose lease the server takes writes; for fencing: none, write fences: {}"
                    throw PortError(.rejected, "\(key).server.application: \(application) has no fence; \(remedy)")
                }
                if let application = database.server?.application {
                    try refuseStatelessFence(of: application, storedIn: key)
                }
                try database.validate(at: key)
            }
            return databases
        }
    }

    /// `nil` with an explicit `fences: {}`.
    private func fence(of patroni: PatroniDefinition, at key: String) throws(PortError) -> ApplicationID? {
        if fencing.fences?.isEmpty == true { return patroni.application }
        let fenced: [ApplicationID] = Array((fencing.fences ?? [:]).keys)
        guard let application = patroni.application ?? (fenced.count == 1 ? fenced.first : nil),
            fenced.contains(application)
        else {
            let remedy: String = "name the fence of this file under whose lease the cluster takes writes"
            throw PortError(.rejected, "\(key).application: \(remedy); for fencing: none, write fences: {}")
        }
        try refuseStatelessFence(of: application, storedIn: key)
        return application
    }

    func refuseStatelessFence(of application: ApplicationID, storedIn key: String) throws(PortError) {
        guard fencing.fences?[application]?.isStateless == true else { return }
        throw PortError(
            .rejected,
            "fences.\(application).kind: \(application) is not stateless, since \(key) has its data; write postgres, nftables or command"
        )
    }

    /// At a single site nothing is fenced. A replicated server needs an explicit `fences: {}`.
    private func mayBeUnfenced(_ database: DatabaseDefinition) -> Bool {
        fencing.fences?.isEmpty ?? (database.server?.source == nil)
    }

    package var backupDefinitions: [BackupName: BackupDefinition] {
        get throws(PortError) {
            var backups = resources.backups?.mapValues(\.definition) ?? [:]
            for (name, backup) in backups.sorted(by: { $0.key < $1.key }) {
                let key = "backups.\(name)"
                try require([BackupAction.test.hook(for: name)], at: key)
                try backup.validate(at: key)
                if let take = backup.take {
                    let owner: ApplicationID? = backup.restore?.replaces.flatMap {
                        resources.databases?[$0]?.application
                    }
                    backups[name]?.take?.application = try fence(for: take, owner: owner, at: "\(key).take.application")
                }
                try requireReplaceable(by: backup, at: "\(key).restore")
            }
            return backups
        }
    }

    /// A connection string is enough only for the dumps of one database.
    private func requireReplaceable(by backup: BackupDefinition, at key: String) throws(PortError) {
        guard let name = backup.restore?.replaces else { return }
        guard let database = resources.databases?[name] else {
            throw PortError(.rejected, "\(key).replaces: there is no database \(name); define it under databases")
        }
        guard database.server == nil else { return }
        guard !database.isManaged else {
            throw PortError(.rejected, "\(key).replaces: name an entry with a server, or with only a connection string")
        }
        guard backup.pgbackrest == nil, backup.log == nil else {
            throw PortError(
                .rejected,
                "\(key).replaces: a switch must stop and start \(name); add databases.\(name).server"
            )
        }
        guard backup.restore?.database != nil else {
            throw PortError(
                .rejected,
                "\(key).database is missing: name the database to replace, or add databases.\(name).server"
            )
        }
    }

    /// The application whose lease shows that this host has the production data; `nil` on a host without fences.
    private func fence(for take: TakeDefinition, owner: ApplicationID?, at key: String) throws(PortError)
        -> ApplicationID?
    {
        let fenced: [ApplicationID] = Array((fencing.fences ?? [:]).keys)
        if fenced.isEmpty, take.application == nil { return nil }
        if let chosen = take.application ?? owner ?? (fenced.count == 1 ? fenced.first : nil), fenced.contains(chosen) {
            return chosen
        }
        throw PortError(.rejected, "\(key): name the entry under fences whose data this is; without fences, remove it")
    }

    package var parameterDefinitions: [ParameterName: ParameterDefinition] {
        get throws(PortError) {
            let parameters = resources.parameters ?? [:]
            for (name, parameter) in parameters.sorted(by: { $0.key < $1.key }) {
                let key = "parameters.\(name)"
                try require([name.setHook], at: key)
                try parameter.validate(at: key)
            }
            return parameters
        }
    }

    package var serviceDefinitions: [ServiceName: ServiceDefinition] {
        get throws(PortError) {
            let services = resources.services ?? [:]
            for (name, service) in services.sorted(by: { $0.key < $1.key }) {
                let key = "services.\(name)"
                try require(ServiceAction.allCases.map { $0.hook(for: name) }, at: key)
                try service.validate(at: key)
            }
            return services
        }
    }

    /// These names become part of the names of hooks.
    private func require(_ hooks: [HookName], at key: String) throws(PortError) {
        guard !hooks.allSatisfy(\.isWellFormed) else { return }
        throw PortError(.rejected, "\(key): is not a valid name; use at most 40 letters, digits, '-', '_' or '.'")
    }
}
