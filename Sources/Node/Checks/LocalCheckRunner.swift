import DriverFactory
import Driver
import Hooks
import StatusEndpoint
import AgentFile
import AgentState
import Domain
import FileDriver
import HTTP
import Ports

/// Runs all kinds of checks that agents know.
package struct LocalCheckRunner: CheckRunner {
    let web: WebClient
    private let probe: any WebProbe
    private let dialer: Dialer
    private let hooks: [HookName: HookDefinition]
    private let databases: [DatabaseName: any DatabaseDriver]
    let backups: [BackupName: BackupSet]
    private let scheduledBackups: [BackupName]
    let protectedDatabases: [any BackupSubject]
    /// For how long a backup may stop each application.
    private let pauses: [ApplicationID: Duration]
    var coverage: BackupCoverage = .shared
    let services: [ServiceName: ServiceDefinition]
    let parameters: [ParameterName: ParameterDefinition]
    private let replicas: [Replica]
    private let supervisors: [any DatabaseSupervisor]
    let serials = KnownSerials()
    private(set) var status: StatusServer?
    private(set) var cluster: String?

    /// - Parameters:
    ///   - hooks: those that agent.yaml defines; a check can run no others.
    ///   - databases: those that agent.yaml defines; a check can ask no others.
    ///   - backups: likewise.
    ///   - services: likewise.
    ///   - parameters: likewise.
    ///   - replicas: likewise.
    ///   - supervisors: those of the databases whose servers run on this host.
    ///   - directories: where the agent keeps its state.
    ///   - environment: variables that may contain connection strings.
    ///   - dialer: opens the connections.
    package init(
        hooks: [HookName: HookDefinition] = [:],
        databases: [DatabaseName: DatabaseDefinition] = [:],
        backups: [BackupName: BackupDefinition] = [:],
        services: [ServiceName: ServiceDefinition] = [:],
        parameters: [ParameterName: ParameterDefinition] = [:],
        replicas: [Replica] = [],
        supervisors: [any DatabaseSupervisor] = [],
        directories: AgentDirectories? = nil,
        environment: [String: String] = [:],
        dialer: Dialer = Dialer()
    ) {
        let web = WebClient(dialer: dialer)
        self.web = web
        self.databases = databases.reduce(into: [:]) {
            $0[$1.key] = $1.value.makeDriver(named: $1.key, environment: environment, over: web)
        }
        self.backups = backups.reduce(into: [:]) {
            $0[$1.key] = BackupSet($1.value.makeDriver(named: $1.key, databases: databases, over: web), in: directories)
        }
        scheduledBackups = backups.filter { $0.value.take?.every != nil }.keys.sorted()
        protectedDatabases = backups.sorted { $0.key < $1.key }.compactMap {
            $0.value.subject(named: $0.key, among: databases, environment: environment)
        }
        pauses = backups.values.reduce(into: [:]) { pauses, backup in
            guard let application = backup.take?.application, let compose = backup.compose, compose.holdsServices
            else { return }
            pauses[application] = max(pauses[application] ?? .zero, compose.downtimeLimit)
        }
        self.services = services
        self.parameters = parameters
        self.replicas = replicas
        self.supervisors = supervisors
        self.hooks = hooks
        self.dialer = dialer
        probe = NetworkWebProbe(over: web)
    }

    /// The same runner for a running agent, whose status some checks publish.
    package func knowing(_ status: StatusServer, in cluster: String) -> LocalCheckRunner {
        var runner = self
        runner.status = status
        runner.cluster = cluster
        return runner
    }

    package func run(_ check: AssignedCheck) async -> Observation {
        if case .backup? = check.uses.kind, let name = check.with["backup"]?.scalarText {
            coverage.recordCheck(of: BackupName(name), every: check.every + check.timeout)
        }
        var observation: Observation = await observe(check)
        // Without a cluster, the scheduler itself pages.
        guard cluster != nil else { return observation }
        // `holdfast ready` shows the notes of every check.
        let warnings: [String] = scheduledBackups.compactMap { coverage.warning(about: $0) } + pauseWarnings(for: check)
        if !warnings.isEmpty { observation.notes = (observation.notes ?? []) + warnings }
        return observation
    }

    /// Other agents cannot distinguish a backup's downtime from an outage, so the check must tolerate it.
    private func pauseWarnings(for check: AssignedCheck) -> [String] {
        guard let pause = pauses[check.application], check.every > .zero,
            check.uses.kind == .http || check.uses.kind == .tcp && check.with["allow_refused"] != .flag(true)
        else { return [] }
        let needed = Int(((pause + Self.restartTime) / check.every).rounded(.up)) + 1
        guard check.downAfter < needed else { return [] }
        return [
            "a backup may stop the application for \(pause.text), which would count as an outage; set down_after and up_after of \(check.check) to \(needed), or lower compose.max_downtime"
        ]
    }

    /// What services usually need at most to start again after a backup.
    private static let restartTime: Duration = .seconds(60)

    private func observe(_ check: AssignedCheck) async -> Observation {
        switch check.uses.kind {
        case .http: await probeHTTP(check)
        case .tcp: await connect(check)
        case .dns: await probeNameServer(check)
        case .hook: await runHook(check)
        case .postgres: await observeDatabase(of: check) { await $0.observeServer(for: check) }
        case .postgresReplication: await observeDatabase(of: check) { await $0.observeReplication(for: check) }
        case .filesReplication: await observeDirectory(of: check)
        case .backup: await checkBackupsAndSource(check)
        case .cloudWatchAlarm: await checkAlarm(check)
        case .cloudWatchMetric: await checkMetric(check)
        case .cloudWatchLogs: await searchLogs(check)
        case .cloudFront: await checkDistribution(check)
        case .manifest: await compareWithManifest(check)
        case .bucket: await checkBucket(check)
        case .parameter: await checkParameter(check)
        case .cloudFormation: await compareStack(check)
        case .steering: await publishActivity(check)
        case .kubernetes: await checkWorkload(check)
        case nil: .notRun("this agent does not know the check \(check.uses): update the agent")
        }
    }

    /// Whether a database accepts writes now, as shown by a test write.
    package func describe(_ name: DatabaseName, of application: ApplicationID?) async -> DatabaseDescription {
        await databases[name]?.describe(for: application) ?? DatabaseDescription(name: name, application: application)
    }

    /// Whether another member of the region's database takes its writes.
    package func isStandingBy(_ name: DatabaseName) -> Bool { databases[name]?.isStandingBy == true }

    /// The problems of a database's workload. It may take seconds.
    package func symptoms(of name: DatabaseName, checkIsFailing: Bool, quotesLogs: Bool, clients: ClientProbe) async
        -> [Symptom]
    {
        async let missing: [Symptom] = missingDatabases(of: name)
        let workload: [Symptom] =
            await databases[name]?.symptoms(checkIsFailing: checkIsFailing, quotesLogs: quotesLogs, clients: clients)
            ?? []
        return await missing + workload
    }

    /// A symptom for each database that Holdfast backs up, and that its server no longer has. `nil` asks all servers.
    package func missingDatabases(of server: DatabaseName? = nil) async -> [Symptom] {
        var symptoms: [Symptom] = []
        for database in protectedDatabases where server == nil || database.serverName == server {
            if let symptom = await database.symptom() { symptoms.append(symptom) }
        }
        return symptoms
    }

    /// Call this every few seconds: the replication check reports what it has found.
    package func diagnoseReplication() async {
        for driver in databases.values { await driver.diagnoseReplication() }
    }

    private func observeDatabase(
        of check: AssignedCheck,
        _ observe: (any DatabaseDriver) async -> Observation
    ) async -> Observation {
        guard let name = check.with["database"]?.scalarText else { return .notRun("the check names no database") }
        guard let driver = databases[DatabaseName(name)] else {
            return .notRun("agent.yaml on this host defines no database \(name)")
        }
        let observation: Observation = await observe(driver)
        return await supervisors.first { $0.name.rawValue == name }?.annotate(observation, of: check) ?? observation
    }

    private func observeDirectory(of check: AssignedCheck) async -> Observation {
        let name: String = check.with["directory"]?.scalarText ?? ""
        let replica: Replica? = replicas.first {
            $0.name.rawValue == name && $0.definition.application == check.application
        }
        return await replica?.observe()
            ?? .notRun("agent.yaml on this host defines no directory \(name) of \(check.application)")
    }

    func definition(of hook: HookName) -> HookDefinition? { hooks[hook] }

    private func probeHTTP(_ check: AssignedCheck) async -> Observation {
        guard let request = WebRequest(check.with, timeout: check.timeout) else {
            return .notRun("the check names no url")
        }
        let observation = await probe.probe(request, pinnedAddress: nil)
        // The server is alive and refuses only the agents: another region would do the same.
        guard observation.outcome == .failed, observation.figures["status"] == 429 else { return observation }
        return observation.warning(
            "status 429: agents ask too often; exempt their addresses from the limit, or raise `every`"
        )
    }

    private func connect(_ check: AssignedCheck) async -> Observation {
        guard let list = check.with["any_of"]?.scalarText else {
            return await connect(check, to: check.with["address"]?.scalarText)
        }
        // A task group would wait for a lost host's timeout.
        let addresses: [String] = list.fields(separatedBy: ",")
        let (results, sink): (AsyncStream<Observation>, AsyncStream<Observation>.Continuation) =
            AsyncStream.makeStream()
        for address in addresses { Task { sink.yield(await connect(check, to: address.trimmed)) } }
        var others: [Observation] = []
        for await result in results.prefix(addresses.count) {
            if result.outcome == .passed { return result }
            others.append(result)
        }
        // An address that could not be tried may be the one that works.
        return others.first { $0.outcome == .notRun } ?? others.last ?? .notRun("the check names no host and port")
    }

    private func connect(_ check: AssignedCheck, to address: String?) async -> Observation {
        let place = address.flatMap { HostAndPort($0) }
        let portText = check.with["port"]?.scalarText
        guard let host = place?.host ?? check.with["host"]?.scalarText,
            let port = place?.port ?? portText.flatMap({ UInt16($0) })
        else { return .notRun("the check names no host and port") }
        let start = ContinuousClock.now
        switch await dialer.connect(to: host, port: port, within: check.timeout) {
        case .success(let connection):
            // MySQL blocks a host after too many connections that end without a login.
            let found = port == MySQLLogin.port ? await MySQLLogin.run(on: connection, within: check.timeout) : nil
            connection.channel.close(promise: nil)
            var figures = ["connect_ms": connection.connect.inMilliseconds]
            figures["dns_ms"] = connection.lookUp?.inMilliseconds
            return Observation(
                outcome: .passed,
                summary: found ?? "connected to \(connection.address)",
                took: ContinuousClock.now - start,
                figures: figures
            )
        case .failure(let failure) where failure.isRefused && check.with["allow_refused"] == .flag(true):
            let summary = "\(host) is reachable, and nothing listens on port \(port)"
            return Observation(outcome: .passed, summary: summary, took: ContinuousClock.now - start)
        case .failure(let failure):
            return Observation(
                outcome: failure.isOurs ? .notRun : .failed,
                summary: failure.message,
                took: ContinuousClock.now - start
            )
        }
    }
}
