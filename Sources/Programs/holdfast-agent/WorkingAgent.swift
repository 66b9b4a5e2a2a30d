import AgentCommands
import Agent
import Hooks
import StatusEndpoint
import AgentState
import CertificateRenewal
import ConfigurationFile
import Domain
import Evidence
import FoundationEssentials
import Host
import LineTransport
import Logging
import Ports
import Program
import TLS

/// The agent at work, from its start to its end, by one file.
struct WorkingAgent {
    private let path: String
    private let logger: Logger

    init(by path: String, _ logger: Logger) {
        self.path = path
        self.logger = logger
    }

    func run() async throws {
        do {
            try await work(try await AgentConfiguration.choose(path, log: logger))
        } catch let error as PortError {
            throw ConfigurationFile.located(error, in: path)
        }
    }

    private func work(_ choice: AgentConfiguration.LastGood.Choice) async throws {
        let file: AgentConfiguration = choice.value
        let certificates = file.certificates(beside: path)
        let identity = try certificates.agent(file.own.id, of: file.own.region, in: file.own.cluster)
        try await file.fencing.requireClosingCommands()
        let fences = try file.fencing.makeFences(
            in: identity.region,
            supervision: await file.supervision(watchdog: ServiceNotifier().watchdogInterval),
            log: logger
        )
        let memory = LeaseStateFiles(file.fencing.directories)
        let savedState = try await memory.recall()
        try file.fencing.keep()
        let capabilities = try AgentCapabilities(file, in: path)
        capabilities.reportDefects(to: logger)
        if let defect = await HostView.defect() {
            logger.error("hooks do not reach the host", metadata: ["reason": "\(defect)"])
        }
        let hooks = try await LocalHookRunner(
            definitions: capabilities.hooks,
            ledger: file.fencing.directories.state + "/hooks",
            log: logger
        )
        logger.reportDefects(of: fences)
        let tls = ReloadableTLS(try TLSContext(certificates.mutualTLS))
        let addresses: (listen: NetworkAddress?, advertised: NetworkAddress?) = try file.guarantorAddresses
        let promises: PromiseServer = try await PromiseServer(
            at: addresses.listen,
            cluster: identity.cluster,
            tls: tls,
            log: logger
        )
        var hello = AgentHello(
            process: savedState.process,
            version: ProgramVersion.text,
            hooks: hooks.hooks,
            fences: fences.map(\.description),
            ledger: hooks.ledger,
            configurationDefect: choice.rejection.map(AgentConfiguration.lastGood(of: path).place),
            configurationFile: URL(filePath: path).path
        )
        hello.guarantorAddress = (addresses.advertised ?? promises.address).description
        logger.warn(of: tls)
        // Reports, grants and timers pass through this thread alone, so that a lease is renewed however busy the others are.
        let leaseThread = PriorityThread(named: "hf-lease")
        if !fences.isEmpty, await !leaseThread.hasPriority {
            logger.warning(
                "leases are renewed at ordinary priority, so a busy host may close its fences: grant CAP_SYS_NICE"
            )
        }
        let client = AgentClient(
            AgentClient.Configuration(cluster: identity.cluster, controllers: try file.controllerAddresses),
            tls: tls,
            clock: SystemTime(),
            random: SystemRandomNumberGenerator(),
            logger: logger,
            on: leaseThread.loop,
            hello: hello
        )
        let status = StatusServer { tls.current.certificate?.notAfter }
        let manager = SystemdServiceManager()
        let symptoms: SymptomMonitor = SymptomMonitor(in: identity.region)
        let agent = Agent(
            id: identity.id,
            region: identity.region,
            savedState: savedState,
            ports: AgentPorts(
                time: leaseThread,
                link: client,
                guarantors: PromiseClient(
                    cluster: identity.cluster,
                    tls: tls,
                    clock: SystemTime(),
                    on: leaseThread.loop
                ),
                checks: capabilities.watch(capabilities.checks.knowing(status, in: identity.cluster), with: symptoms),
                fences: fences,
                hooks: hooks,
                memory: memory,
                status: status,
                supervisor: manager,
                promotions: capabilities.promotions(behind: file.fencing.fences ?? [:]),
                workExecutor: globalConcurrentExecutor
            ),
            controllerCount: client.configuration.controllers.count,
            logger: logger
        )
        let page = try file.statusAddress
        let reload = AgentReload(
            of: file,
            in: path,
            AgentReload.Parts(
                identity: identity,
                agent: agent,
                client: client,
                hooks: hooks,
                status: status,
                symptoms: symptoms
            ),
            fences: fences,
            capabilities: capabilities,
            hello: hello,
            logger
        )
        AgentConfiguration.keep(choice, of: path, log: logger)
        client.connect()
        try await untilStopped(
            run: {
                async let _ = ProgramText.settleAfterStart()
                // Outside the group: a restart must finish within the lease, even while a log's disk hangs.
                let watching: Task<Void, Never> = Task { await symptoms.run { await reload.report($0) } }
                defer { watching.cancel() }
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask(executorPreference: leaseThread) { try await agent.run() }
                    group.addTask(executorPreference: leaseThread) {
                        await promises.run { await agent.answer($0, of: $1) }
                    }
                    group.addTask { try await reload.keepFencesVerified() }
                    group.addTask { try await reload.auditProjects() }
                    group.addTask { try await reload.runUntilAnotherConfigurationWins() }
                    group.addTask { try await reload.monitorFences() }
                    group.addTask { try await reload.serveOpenRequests() }
                    group.addTask {
                        try await AgentCertificates(of: client, tls: tls, clock: SystemTime(), logger: logger).run()
                    }
                    group.addTask {
                        await RoleFollower(identity, tls, logger, leaseHolder: status.leaseHolder)
                            .run { await reload.capabilities.roleResources }
                    }
                    group.addTask {
                        await BackupScheduler(in: identity.cluster, logger, leaseHolder: status.leaseHolder).run {
                            await reload.capabilities
                        }
                    }
                    group.addTask { try await reload.monitorDefects() }
                    group.addTask { try await reload.monitorDatabases() }
                    group.addTask { try await reload.superviseServers() }
                    group.addTask { try await reload.monitorShortages() }
                    group.addTask { try await reload.monitorStreams() }
                    group.addTask {
                        try await status.run(address: page.host, port: page.port)
                    }
                    try await group.next()
                    group.cancelAll()
                }
            },
            reload: {
                try await reload.run()
                logger.warn(of: tls)
            },
            logger: logger
        )
        manager.stopping()
        await agent.sendBye(backWithin: .seconds(60))
        await client.close()
    }
}
