import AgentCommands
import AgentFile
import AgentState
import CLI
import Client
import Controller
import DNSProviders
import Decision
import Domain
import Driver
import Glibc
import HTTP
import Host
import Logging
import Notifiers
import OperatorAPI
import PlanFile
import Ports
import Program
import Runbook
import StoreSQLite

/// The controller and the agents of a standalone run, in this process.
actor EmbeddedCluster: StandaloneEngine {
    private let paths: StandalonePaths
    private let application: ApplicationID
    private let store: SQLiteCoordinationStore
    private let copy: StateCopy?
    private let gateway: InProcessGateway
    private let controller: Controller
    private let logger: Logger
    private var agents: [EmbeddedAgent] = []
    private var scheduledBackups: [RegionID: [BackupName]] = [:]
    private var uncached: [(set: BackupName, restic: ResticDefinition)] = []
    private var hasHeartbeat: Bool = false
    private let starting: WorkQueue<EmbeddedAgent> = WorkQueue()

    /// Keeps the journal's lock, or its copy, until ``run()`` returns.
    init(_ paths: StandalonePaths, application: ApplicationID, access: JournalAccess) throws(PortError) {
        var paths: StandalonePaths = paths
        var dns: any DNSProviderFactory = DNSGroupProviderFactory(time: SystemTime())
        _ = Self.logging
        let notifiers: any NotifierFactory
        switch access {
        case .exclusive:
            (store, copy) = (try Self.lockJournal(paths), nil)
            notifiers = ChannelNotifierFactory(time: SystemTime(), logger: Logger(label: "holdfast"))
        case .copy:
            try Self.requireOwnState(paths)
            let made: StateCopy = try .make(of: paths)
            (store, copy) = (made.store, made)
            paths.agents = made.agents
            dns = ReadOnlyDNS(base: dns)
            notifiers = MutedNotifiers()
        }
        gateway = InProcessGateway(runsHooks: access == .exclusive)
        var logger = Logger(label: "holdfast")
        logger.logLevel = .critical
        var settings = ControllerSettings(id: InProcessGateway.controller, region: "standalone")
        settings.isStandalone = true
        let ports = ControllerPorts(
            time: SystemTime(),
            store: store,
            gateway: gateway,
            plans: StandalonePlans(),
            dns: dns,
            notifiers: notifiers,
            web: NetworkWebProbe()
        )
        controller = Controller(settings: settings, ports: ports, logger: logger)
        (self.paths, self.application, self.logger) = (paths, application, logger)
    }

    /// A process may bootstrap it only once.
    private static let logging: Void = LoggingSystem.bootstrapHoldfast()

    private static func lockJournal(_ paths: StandalonePaths) throws(PortError) -> SQLiteCoordinationStore {
        try DurableFile.createDirectory(paths.reports)
        let journal = StoreDirectory(paths.journal)
        let store: SQLiteCoordinationStore
        do throws(PortError) {
            store = try SQLiteCoordinationStore(journal, controller: InProcessGateway.controller)
        } catch {
            guard journal.isInUse else { throw error }
            throw PortError(.conditionFailed, "another holdfast is using \(paths.state); wait until it has finished")
        }
        try requireOwnState(paths)
        try DurableFile.update("\(paths.state)/\(StandalonePaths.planPointer)", to: paths.planName)
        try paths.prepareState()
        return store
    }

    /// Two plans of one application, such as those of staging and production, must not resume each other's runs.
    private static func requireOwnState(_ paths: StandalonePaths) throws(PortError) {
        let pointer: String = "\(paths.state)/\(StandalonePaths.planPointer)"
        let name: String = paths.planName
        if let owner = try? Client.TextFile.read(pointer), owner != name,
            Client.TextFile.exists("\(paths.directory)/\(owner)")
        {
            throw PortError(
                .conditionFailed,
                "\(paths.state) belongs to \(owner); give \(name) another application name, or its own --state-dir"
            )
        }
    }

    nonisolated var isUsedElsewhere: Bool { copy?.snapshot.wasInUse ?? false }
    nonisolated var isOutdated: Bool { copy?.snapshot.isOutdated ?? false }

    func run() async throws {
        defer { copy?.remove() }
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { do { try await self.controller.run() } catch is CancellationError {} }
            for await agent in starting.items {
                group.addTask { do { try await agent.run() } catch is CancellationError {} }
            }
        }
        let cluster: ClusterState? = await controller.committedState
        if let state = cluster?.applications[application] { _ = reconcileLastMove(with: state) }
        try await store.close()
        // A new server could not resume a run of this one.
        if copy == nil, let plan = cluster?.applications[application]?.plan,
            cluster?.openExecution(of: application) == nil
        {
            paths.storeJournal(of: plan)
        }
        guard copy == nil, access(paths.journal, F_OK) != 0, errno == ENOENT else { return }
        throw PortError(
            .damaged,
            "\(paths.state) was deleted during this run, so later runs will not know of it or of any failover: "
                + "check which region the plan calls active, and use --state-dir to keep the journal out of your hooks' way"
        )
    }

    // MARK: Agents

    func connectAgents(for plan: Plan) async throws(PortError) {
        guard agents.isEmpty else { return }
        let file = try CommandsFile(paths, of: plan)
        hasHeartbeat = file.heartbeatFile != nil
        if copy == nil, plan.isSingleSite, let home = plan.home,
            !Client.TextFile.exists("\(paths.agent(of: home))/restores")
        {
            uncached = file.repositories
        }
        for region in plan.regions.map(\.id) {
            try copy?.copyBackupRecords(of: region)
            let capabilities: AgentCapabilities = try file.capabilities(in: region)
            scheduledBackups[region] = capabilities.periodicBackups.map(\.schedule.name)
            agents.append(
                try await EmbeddedAgent(
                    capabilities,
                    in: paths.agent(of: region),
                    link: gateway.connect(region),
                    logger: logger
                )
            )
        }
    }

    /// A new host must fetch every snapshot once, which can take longer than a check may.
    func startAgents() async {
        let repositories: [(set: BackupName, restic: ResticDefinition)] = uncached
        uncached = []
        // The checks report a failure.
        for (set, restic) in repositories { _ = try? await Restic(restic).backups(of: set, within: .seconds(300)) }
        agents.forEach(starting.add)
    }

    func hasResults(of checks: [CheckID], in regions: [RegionID]) async -> Bool {
        var isComplete: Bool = true
        for agent in agents where regions.contains(agent.link.region) {
            agent.link.requestReport()
            if await !agent.hasProbedSteps || agent.link.unreportedChecks?.contains(where: checks.contains) != false {
                isComplete = false
            }
            // A status must show a database that is down, but a recovery must not wait for it.
            if copy != nil, await !agent.hasProbedDatabases { isComplete = false }
        }
        return isComplete
    }

    func scheduleStatus(in region: RegionID) -> ScheduleStatus {
        ScheduleStatus(
            backups: scheduledBackups[region] ?? [],
            lastRun: ScheduleRecord.read(paths).lastRun,
            hasHeartbeat: hasHeartbeat
        )
    }

    nonisolated var isGuardedOnThisHost: Bool? {
        if access(AgentDirectories().leaseFile(application), F_OK) == 0 { return true }
        return errno == EACCES ? nil : false
    }

    // MARK: The controller

    func state() async throws(PortError) -> StandaloneState? {
        let cluster: ClusterState = try await committedState()
        return cluster.applications[application].map { state in
            var found = StandaloneState(
                plan: state.plan,
                source: state.source,
                active: state.assignment.region,
                lastExecution: cluster.executions[state.executionID(state.executionCount)],
                nextExecution: state.executionID(state.executionCount + 1),
                isMoveProposed: state.openProposal != nil,
                unfinishedMove: cluster.unfinishedMove(of: state),
                vacated: state.vacatedRegions
            )
            found.forgottenMove = reconcileLastMove(with: state)
            return found
        }
    }

    /// Notes a move outside the journal. If the journal knows of none, it returns the note that contradicts it.
    private func reconcileLastMove(with state: ApplicationState) -> StandaloneState.ForgottenMove? {
        let active: RegionID = state.assignment.region
        guard state.assignment.epoch.rawValue <= 1 else {
            // A full disk or a missing home directory must not stop a recovery.
            if copy == nil, (try? DurableFile.createDirectory(paths.permanent)) != nil {
                try? DurableFile.update(paths.lastMove, to: active.rawValue)
            }
            return nil
        }
        guard let noted = try? RegionID(Client.TextFile.read(paths.lastMove)), noted != active,
            state.plan.region(noted) != nil
        else { return nil }
        return (noted, paths.lastMove, paths.state)
    }

    func ownership(of group: DNSGroup) async -> DNSOwnership {
        guard let state = try? await committedState().applications[application] else {
            return .unusable(reason: "the journal cannot be read", pointingTo: nil)
        }
        return await controller.ownership(of: group, state)
    }

    func resume(_ execution: ExecutionID) async { await controller.resume(execution) }

    func hold(secrets: [String: String], of scenario: ScenarioID, _ application: ApplicationID) async {
        await controller.hold(secrets: secrets, of: scenario, application)
    }

    /// It counts attempts, not time, which also passes while a laptop is closed.
    private func committedState() async throws(PortError) -> ClusterState {
        for attempt in 0..<6000 {
            if let state = await controller.committedState { return state }
            if attempt > 300, let disk = DiskSpace(at: paths.journal), disk.free < 1 << 20 { break }
            do { try await Task.sleep(for: .milliseconds(10)) } catch { throw PortError(.rejected, "interrupted") }
        }
        throw PortError(.unavailable, "the journal in \(paths.journal) cannot be written; check the free disk space")
    }

    nonisolated var address: String { paths.journal }

    func isFound(within limit: Duration) -> Bool { true }

    func ask(_ body: [UInt8], timeLimit: Duration) async throws(PortError) -> [UInt8] {
        try await gateway.ask(body, as: Self.operatorName)
    }

    /// The login name, also under sudo.
    private static let operatorName: OperatorName = {
        let names: [String?] = [getenv("SUDO_USER").map { String(cString: $0) }, Account(id: geteuid())?.name]
        return names.compactMap { $0.map { OperatorName($0) } }.first(where: \.isWellFormed)
            ?? OperatorName("uid-\(geteuid())")
    }()
}

private struct StandalonePlans: PlanParser {
    func parse(text: String, fileName: String) -> PlanReading {
        var reading: PlanReading = PlanFile().parse(text: text, fileName: fileName)
        reading.plan = reading.plan?.forStandalone
        return reading
    }
}
