import AgentCommands
import Agent
import Fences
import Hooks
import StatusEndpoint
import ConfigurationFile
import Domain
import Evidence
import Glibc
import Host
import LineTransport
import Logging
import Ports
import TLS

/// Takes up a changed agent.yaml while the agent works (SIGHUP): all of it, or nothing if there is a mistake in it.
///
/// Fences can only be added. An existing one may hold a lease, and only the same definition reliably closes what it has
/// opened: with another port, the rules for the old one would be gone, and writes would continue there after the lease
/// ends. So a fence that the file changes or removes stays as it is until the agent is restarted. A new one has opened
/// nothing yet, and starts closed like every fence of a starting agent.
actor AgentReload {
    /// What survives a reload.
    struct Parts {
        let identity: CertifiedAgent
        let agent: Agent
        let client: AgentClient
        let hooks: LocalHookRunner
        let status: StatusServer
        let symptoms: SymptomMonitor
    }

    /// What is in force.
    private var present: AgentConfiguration
    private var hello: AgentHello
    private var fences: [any Fence]
    private(set) var capabilities: AgentCapabilities
    /// Of the built-in hooks, and of the commands in its file.
    private var hookDefects: [HookName: String] = [:]
    private var hookWarnings: [HookName: String] = [:]
    private var commandDefects: [HookName: String] = [:]
    private var commandWarnings: [HookName: String] = [:]
    private var audits: [ApplicationID: FenceAudit]?
    private var findings: [ApplicationID: FenceAudit.Findings] = [:]
    private var projectFindings: [ApplicationID: FenceAudit.Findings] = [:]
    private var databases: [DatabaseDescription] = []
    private var resourceTracker = ResourceTracker()
    private var shortages: [Shortage] = []
    private var symptoms: [Symptom] = []
    private var configurationDefect: String?
    /// Whether it was started with a file that it rejected, and has not been reloaded since.
    private var hasStartedOnCopy: Bool
    /// When hooks are checked again.
    private var nextCheck = ContinuousClock.now
    private let path: String
    private let parts: Parts
    private let logger: Logger

    init(
        of file: AgentConfiguration,
        in path: String,
        _ parts: Parts,
        fences: [any Fence],
        capabilities: AgentCapabilities,
        hello: AgentHello,
        _ logger: Logger
    ) {
        present = file
        self.hello = hello
        configurationDefect = hello.configurationDefect
        hasStartedOnCopy = hello.configurationDefect != nil
        self.fences = fences
        self.capabilities = capabilities
        self.path = path
        self.parts = parts
        self.logger = logger
    }

    /// - Throws: why nothing was changed, with file and line.
    func run() async throws {
        let lastGood: AgentConfiguration.LastGood = AgentConfiguration.lastGood(of: path)
        defer { introduce() }
        do {
            try await adopt(try lastGood.current())
        } catch let error as PortError {
            let located: PortError = ConfigurationFile.located(error, in: path)
            configurationDefect = lastGood.place(of: located)
            throw located
        }
    }

    /// Goes on with the trial of a changed file. It returns when the agent has to exit, so that its service manager restarts it on
    /// the other configuration.
    func runUntilAnotherConfigurationWins() async throws {
        while true {
            try await Task.sleep(for: .seconds(3))
            guard let change = await ConfigurationTrial(of: path, log: logger).review(hasClosedFence: hasClosedFence)
            else { continue }
            guard change == .adopt, !hasStartedOnCopy else {
                return logger.warning("restarting to change the configuration")
            }
            do { try await run() } catch { logger.error("not reloaded", metadata: ["reason": "\(error)"]) }
        }
    }

    private var hasClosedFence: Bool {
        fences.contains { parts.status.leaseHolder(of: $0.description.application)?.isOpen != true }
    }

    private func adopt(_ choice: AgentConfiguration.LastGood.Choice) async throws {
        let file: AgentConfiguration = choice.value
        let certificates = file.certificates(beside: path)
        let identity = try certificates.agent(file.own.id, of: file.own.region, in: file.own.cluster)
        guard identity == parts.identity else {
            throw PortError(
                .rejected,
                "\(path) is now that of \(identity), and this is \(parts.identity): restart the agent"
            )
        }
        // An agent that starts by this file must find no mistake either.
        _ = try file.controllerAddresses
        try file.validateHost(changedFrom: present)
        let capabilities = try AgentCapabilities(file, in: path)
        try await file.fencing.requireClosingCommands()
        if let rejection = await ConfigurationTrial(of: path, log: logger).judge(choice, hasClosedFence: hasClosedFence)
        {
            throw rejection
        }
        var newer = file
        let waiting = newer.keepWhatARestartChanges(of: present)
        let supervision = await newer.supervision(watchdog: ServiceNotifier().watchdogInterval)
        let added = try file.fencing.makeFences(in: identity.region, supervision: supervision, log: logger)
            .filter { present.fencing.fences?[$0.description.application] == nil }
        try newer.fencing.keep()
        try parts.client.reloadTLS(certificates.mutualTLS)
        // From here on nothing can fail.
        AgentConfiguration.keep(choice, of: path, log: logger)
        (configurationDefect, hasStartedOnCopy) = (nil, false)
        present = newer
        parts.hooks.adopt(capabilities.hooks)
        fences += added
        self.capabilities = capabilities
        (nextCheck, audits) = (.now, nil)
        introduce()
        let promotions = capabilities.promotions(behind: newer.fencing.fences ?? [:])
        await parts.agent.adopt(
            checks: capabilities.watch(
                capabilities.checks.knowing(parts.status, in: identity.cluster),
                with: parts.symptoms
            ),
            fences: added,
            promotions: promotions
        )
        capabilities.reportDefects(to: logger)
        logger.reportDefects(of: added)
        logger.notice("configuration reloaded", metadata: ["new_fences": "\(added.map(\.description.application))"])
        guard !waiting.isEmpty else { return }
        logger.warning(
            "these changes need a restart of the agent",
            metadata: ["keys": "\(waiting.joined(separator: ", "))"]
        )
    }

    /// Notifies controllers when a fence becomes usable or unusable: a fence in a database depends on what is installed there.
    func monitorFences() async throws {
        while true {
            // An operator may just have saved a hook's file with a Windows editor.
            (commandDefects, commandWarnings) = await DedicatedThread.run { [capabilities] in
                let certain: [HookName: String] = capabilities.hooks.compactMapValues {
                    $0.startDefect(in: capabilities.environment)
                }
                let likely: [HookName: String] = capabilities.defectsOfCommands.filter { certain[$0.key] == nil }
                return (certain, likely)
            }
            try await Task.sleep(for: .seconds(5))
            introduce()
        }
    }

    /// Carries out `holdfast-agent fence open`.
    func serveOpenRequests() async throws {
        while true {
            try await Task.sleep(for: .seconds(2))
            for application in fences.map(\.description.application)
            where unlink(present.fencing.directories.openRequest(application)) == 0 {
                let isDeposed: Bool = parts.status.leaseHolder(of: application)?.isDeposed == true
                logger.critical(
                    isDeposed
                        ? "the fence is not opened: another region is active"
                        : "an operator opens the fence without a lease",
                    metadata: ["application": "\(application)"]
                )
                if !isDeposed { await parts.agent.forceOpen(application) }
            }
        }
    }

    /// Keeps the fences complete inside the servers, and reports gaps and any server that has committed behind one.
    func keepFencesVerified() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { try await self.auditFences() }
            group.addTask { try await self.maintainFences() }
        }
    }

    /// Apart from the audits, because an installation of triggers can take seconds.
    private func maintainFences() async throws {
        while true {
            try await Task.sleep(for: audits?.isEmpty == true ? .seconds(2) : .milliseconds(500))
            await withDiscardingTaskGroup { [audits] group in
                for audit in (audits ?? [:]).values { group.addTask { await audit.maintain() } }
            }
        }
    }

    private func auditFences() async throws {
        while true {
            let audits = audits ?? makeAudits()
            self.audits = audits
            await withTaskGroup(of: (ApplicationID, FenceAudit.Findings).self) { group in
                for (application, audit) in audits {
                    group.addTask {
                        let found = await audit.run()
                        return (application, found)
                    }
                }
                for await (application, found) in group { take(found, of: application) }
            }
            try await Task.sleep(for: audits.isEmpty ? .seconds(2) : .milliseconds(500))
        }
    }

    /// Reports what the fences in force do not cover of their Compose projects.
    func auditProjects() async throws {
        while true {
            var all: [ApplicationID: FenceAudit.Findings] = [:]
            for project in capabilities.fencedProjects {
                guard let fence = present.fencing.fences?[project.application] else { continue }
                var found: FenceAudit.Findings = all[project.application] ?? FenceAudit.Findings()
                do throws(PortError) { found.gaps += try await project.gaps(in: fence) } catch {
                    found.gaps = (found.gaps + (projectFindings[project.application]?.gaps ?? [])).unique
                    found.blindSpots.append(
                        "the fence is not verified for its containers: \(error.message.prefix(300))"
                    )
                }
                all[project.application] = found
            }
            projectFindings = all
            introduce()
            // A standby reads the repository each time.
            try await Task.sleep(for: .seconds(60))
        }
    }

    private func makeAudits() -> [ApplicationID: FenceAudit] {
        let guarding = FenceAudit.Guarding(log: logger) { [status = parts.status] in status.leaseHolder(of: $0) }
        return fences.reduce(into: [:]) { audits, fence in
            let application = fence.description.application
            audits[application] = present.fencing.fences?[application].map {
                FenceAudit(
                    of: fence,
                    $0,
                    databases: capabilities.databases,
                    environment: capabilities.environment,
                    directories: present.fencing.directories,
                    guarding: guarding
                )
            }
        }
    }

    private func take(_ newer: FenceAudit.Findings, of application: ApplicationID) {
        let older = findings[application] ?? FenceAudit.Findings()
        var found = newer
        found.breach = newer.breach ?? older.breach
        guard found != older else { return }
        findings[application] = found
        let metadata = { (reason: String) -> Logger.Metadata in
            ["application": "\(application)", "reason": "\(reason)"]
        }
        for gap in found.gaps where !older.gaps.contains(gap) {
            logger.error("clients can get around a fence", metadata: metadata(gap))
        }
        for reason in found.blindSpots where !older.blindSpots.contains(reason) {
            logger.warning("a fence cannot be verified", metadata: metadata(reason))
        }
        if let breach = found.breach, breach != older.breach {
            logger.critical("split brain", metadata: metadata(breach.summary))
        }
        introduce()
    }

    /// Reports which databases accept writes. A move has succeeded only when those of its target do.
    func monitorDatabases() async throws {
        var quickRounds: Int = 0
        while true {
            let described: [DatabaseDescription] = Array(await capabilities.describeDatabases().prefix(Self.maxDefects))
            // After a promotion, the move waits for the first commit of a client.
            if zip(databases, described).contains(where: { $0.takesWrites == false && $1.takesWrites == true }) {
                quickRounds = 20
            }
            databases = described
            introduce()
            quickRounds = max(quickRounds - 1, 0)
            try await Task.sleep(for: quickRounds > 0 ? .milliseconds(250) : .seconds(2))
        }
    }

    /// Examines the database servers whose checks have failed, each independently of the others.
    func superviseServers() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            while true {
                try await Task.sleep(for: capabilities.supervisors.isEmpty ? .seconds(5) : .milliseconds(200))
                for supervisor in capabilities.supervisors where supervisor.isDue {
                    group.addTask { [status = parts.status, logger] in
                        await supervisor.examine {
                            status.leaseHolder(of: supervisor.application)?.mayRestartServers(at: SystemTime().instant)
                                == true
                        } report: { reason in
                            logger.error(
                                "repairing a database server",
                                metadata: ["database": "\(supervisor.name)", "reason": "\(reason)"]
                            )
                        }
                    }
                }
            }
        }
    }

    /// Lets checks say why a standby gets nothing from its source.
    func monitorStreams() async throws {
        while true {
            try await Task.sleep(for: .seconds(5))
            await capabilities.checks.diagnoseReplication()
        }
    }

    /// Reports which resources of this host are running low.
    func monitorShortages() async throws {
        while true {
            let resources = await capabilities.resourceMonitor.sample()
            parts.status.show(resources)
            shortages = Array(resourceTracker.shortages(of: resources).prefix(Self.maxDefects))
            introduce()
            // An operator may be about to free some.
            try await Task.sleep(for: .seconds(shortages.isEmpty ? 30 : 5))
        }
    }

    func report(_ newer: [Symptom]) {
        symptoms = newer
        introduce()
    }

    /// Reports what operators have to correct: hooks that may lack a permission or a replica.
    func monitorDefects() async throws {
        while true {
            if ContinuousClock.now >= nextCheck {
                nextCheck = .now + capabilities.probeInterval
                async let warnings: [HookName: String] = capabilities.findBuiltinActionWarnings()
                (hookDefects, hookWarnings) = await (capabilities.findBuiltinActionDefects(), warnings)
                // An operator may be about to remove the cause, and planned moves are refused until it is known to be gone.
                if !capabilities.optionalHooks.isSuperset(of: hookDefects.keys) {
                    nextCheck = min(nextCheck, .now + .seconds(10))
                }
                introduce()
            }
            try await Task.sleep(for: .seconds(5))
        }
    }

    /// A hello has at most 64 KiB.
    private static let maxDefects = 64
    private static let maxWarnings: Int = 16

    /// Controllers run only hooks, and grant leases only to fences, that they know about.
    private func introduce() {
        var changed = hello
        changed.hooks = parts.hooks.hooks
        changed.fences = fences.map { fence in
            var description = fence.description
            let found = findings[description.application]
            let project: FenceAudit.Findings? = projectFindings[description.application]
            (description.gap, description.breach) = (found?.summaryOfGaps ?? project?.summaryOfGaps, found?.breach)
            description.warning = description.warning ?? found?.blindSpots.first ?? project?.blindSpots.first
            return description
        }
        let optional: Set<HookName> = capabilities.optionalHooks
        func rank(_ hook: HookName) -> (Int, HookName) { (optional.contains(hook) ? 1 : 0, hook) }
        let all: [HookName: String] = commandWarnings.merging(hookWarnings) { $1 }
        let warnings: [HookName] = Array(all.keys.sorted { rank($0) < rank($1) }.prefix(Self.maxWarnings))
        changed.hookWarnings = all.filter { warnings.contains($0.key) }.mapValues { String($0.prefix(400)) }
        let defects = commandDefects.merging(hookDefects) { $1 }.sorted { rank($0.key) < rank($1.key) }.prefix(
            Self.maxDefects
        )
        changed.hookDefects = Dictionary(uniqueKeysWithValues: defects.map { ($0, String($1.prefix(400))) })
        changed.databases = databases
        changed.shortages = shortages
        changed.symptoms = symptoms
        changed.configurationDefect = configurationDefect
        // With each hello the leader asks again about the hooks that run.
        guard changed != hello else { return }
        hello = changed
        parts.client.introduce(changed)
    }
}

extension AgentConfiguration {
    /// Undoes the changes that a running agent cannot take up.
    ///
    /// - Parameter present: what is in force.
    /// - Returns: their keys.
    fileprivate mutating func keepWhatARestartChanges(of present: AgentConfiguration) -> [String] {
        let isSame = [
            ("controllers", own.controllers == present.own.controllers),
            ("state_dir", fencing.directories.state == present.fencing.directories.state),
            ("runtime_dir", fencing.directories.runtime == present.fencing.directories.runtime),
            ("status_listen", (try? statusAddress) == (try? present.statusAddress)),
            ("guarantor_listen", own.guarantorListen == present.own.guarantorListen),
            ("guarantor_advertise", own.guarantorAdvertise == present.own.guarantorAdvertise),
            ("unit", own.unit == present.own.unit),
        ]
        let (newer, old) = (fencing.fences ?? [:], present.fencing.fences ?? [:])
        let changedFences = old.filter { newer[$0.key] != $0.value }.keys.sorted().map { "fences.\($0)" }
        own.controllers = present.own.controllers
        own.statusListen = present.own.statusListen
        (own.guarantorListen, own.guarantorAdvertise) = (present.own.guarantorListen, present.own.guarantorAdvertise)
        own.unit = present.own.unit
        fencing = present.fencing
        fencing.fences = newer.merging(old) { _, old in old }
        return isSame.filter { !$0.1 }.map(\.0) + changedFences
    }
}
