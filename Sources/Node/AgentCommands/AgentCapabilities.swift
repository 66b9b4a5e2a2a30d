import ParameterDriver
import Fences
import Checks
import Hooks
import AgentFile
import AgentProtocol
import Domain
import Driver
import DriverFactory
import Evidence
import FileDriver
import FoundationEssentials
import Logging
import Ports

/// What agent.yaml gives to runbooks and checks on this host, without mistakes.
package struct AgentCapabilities: Sendable {
    /// Those of the file, and the agent's own for databases, backups, parameters and services.
    package let hooks: [HookName: HookDefinition]
    package let checks: LocalCheckRunner
    package let supervisors: [any DatabaseSupervisor]
    package let roleResources: RoleResources
    package let fencedProjects: [FencedProject]
    package let scheduledBackups: [ScheduledBackup]
    package let resourceMonitor: ResourceMonitor
    package let environment = ProcessInfo.processInfo.environment
    package let databases: [DatabaseName: DatabaseDefinition]
    private let backups: [BackupName: BackupDefinition]
    private let protectedPaths: [ProtectedPath]
    private let parameters: [ParameterName: ParameterDefinition]
    private let services: [ServiceName: ServiceDefinition]
    private let evidence: EvidenceSettings

    /// - Parameters:
    ///   - file: its contents.
    ///   - path: the file itself, which the built-in hooks read too.
    ///   - subcommand: the arguments by which this program reaches ``StepCommands``.
    /// - Throws: ``PortError/Code/rejected`` naming the key to correct.
    package init(_ file: AgentConfiguration, in path: String, subcommand: [String] = []) throws(PortError) {
        databases = try file.databaseDefinitions
        parameters = try file.parameterDefinitions
        backups = try file.backupDefinitions
        protectedPaths = file.protectedPaths(in: path)
        let hooks = try file.hookDefinitions
        services = try file.serviceDefinitions
        evidence = EvidenceSettings(
            units: services.values.compactMap(\.unit) + (file.own.jobs ?? [:]).values.flatMap(\.self),
            fencedPorts: (file.fencing.fences ?? [:]).values.flatMap { $0.ports ?? [] },
            quotesLogs: file.own.logExcerpts ?? true
        )
        fencedProjects = try FencedProject.all(in: file, environment: environment)
        roleResources = try RoleResources(file, projects: fencedProjects)
        let program = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe"))
        let builtinActions = BuiltinActions(
            program: [program ?? CommandLine.arguments[0]] + subcommand,
            configuration: URL(filePath: path).path
        )
        self.hooks = hooks.merging(
            builtinActions.definitions(
                databases: databases,
                backups: backups,
                parameters: parameters,
                services: services,
                directories: roleResources.replicas.map(\.name),
                limit: ProtocolLimits.maxNames - hooks.count
            )
        ) { first, _ in first }
        scheduledBackups = backups.sorted { $0.key < $1.key }.compactMap { [databases] name, backup in
            guard let take = backup.take else { return nil }
            let places: [String] = backup.makeDriver(named: name, databases: databases).taker?.places ?? []
            return ScheduledBackup(
                schedule: TakeSchedule(name, take, places: places, in: file.fencing.directories),
                command: builtinActions.command(["backup", "take", name.rawValue, "--if-due"]),
                isCompose: backup.compose != nil,
                source: backup.restore?.replaces
            )
        }
        resourceMonitor = ResourceMonitor(of: file.fencing.directories, databases: databases, environment: environment)
        let fenced: Set<ApplicationID> = Set((file.fencing.fences ?? [:]).filter(\.value.survivesServerStart).keys)
        supervisors = databases.compactMap { [environment] in
            $1.makeSupervisor(named: $0, environment: environment, fenced: fenced)
        }
        checks = LocalCheckRunner(
            hooks: hooks,
            databases: databases,
            backups: backups,
            services: services,
            parameters: parameters,
            replicas: roleResources.replicas,
            supervisors: supervisors,
            directories: file.fencing.directories,
            environment: environment
        )
    }

    /// Has the monitor watch these databases, and the checks that run through the returned runner.
    package func watch(_ runner: LocalCheckRunner, with monitor: SymptomMonitor) -> any CheckRunner {
        monitor.watch(runner, evidence, databases: Array(databases.keys)) { [evidence] in
            await runner.symptoms(of: $0, checkIsFailing: $1, quotesLogs: evidence.quotesLogs, clients: $2)
        }
    }

    /// Why the built-in hooks would fail if they ran now, by hook name. It changes nothing, here or in other services.
    package func findBuiltinActionDefects() async -> [HookName: String] {
        await BuiltinActions.defects(
            databases: databases,
            backups: backups,
            protecting: protectedPaths,
            parameters: parameters,
            services: services,
            in: environment
        ).merging(roleResources.defects(in: environment)) { $1 }.filter { hooks[$0.key] != nil }
    }

    /// What may undo the effect of the built-in hooks, by hook name.
    package func findBuiltinActionWarnings() async -> [HookName: String] {
        await BuiltinActions.warnings(databases: databases, services: services, in: environment)
    }

    /// How often to look for both. Admission webhooks and field owners change with every deployment.
    package var probeInterval: Duration {
        let usesKubernetes: Bool =
            services.values.contains { $0.kubernetes != nil } || databases.values.contains { $0.cnpg != nil }
        return .seconds(usesKubernetes ? 30 : 1800)
    }

    /// Hooks whose defects are normal, because a least-privilege Role allows them only if a plan uses them.
    package var optionalHooks: Set<HookName> {
        Set(
            services.filter { $1.kubernetes != nil }.keys.flatMap { name in
                [ServiceAction.restart, .rollback].map { $0.hook(for: name) }
            }
        )
    }

    /// A warning for each set of backups whose hooks for restores exceed a limit of the protocol.
    private var omittedRestoreHooks: [String] {
        backups.sorted { $0.key < $1.key }.compactMap { name, backup in
            let hook: HookName = BackupAction.restore.hook(for: name)
            guard backup.actions.contains(.restore), hooks[hook] == nil else { return nil }
            let remedy: String =
                hook.isWellFormed
                ? "an agent has at most \(ProtocolLimits.maxNames) hooks, so move them to another agent"
                : "shorten the name to 40 characters"
            return "backups.\(name): runbooks cannot restore these backups; \(remedy)"
        }
    }

    /// Hooks whose command cannot start now, as their files show.
    package var defectsOfCommands: [HookName: String] {
        hooks.compactMapValues { $0.defect(in: environment) }
    }

    /// For each application, the hooks of promotions that its fence stays closed for.
    package func promotions(behind fences: [ApplicationID: FenceDefinition]) -> [ApplicationID: Set<HookName>] {
        var promotions: [ApplicationID: Set<HookName>] = [:]
        for (name, database) in databases {
            guard let application = database.application, let fence = fences[application],
                database.isPromoted(behind: fence, named: name, in: environment)
            else { continue }
            promotions[application, default: []].insert(database.engine.hook(.promote, for: name))
        }
        return promotions
    }

    /// What each database of the file is like now, by a write.
    package func describeDatabases() async -> [DatabaseDescription] {
        let described = await withTaskGroup(of: DatabaseDescription.self) { group in
            for (name, database) in databases {
                group.addTask { await checks.describe(name, of: database.application) }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        return described.sorted { $0.name < $1.name }
    }

    /// Logs what this host lacks of it.
    package func reportDefects(to logger: Logger) {
        for (name, database) in databases.sorted(by: { $0.key < $1.key }) {
            for defect in database.defects(named: name, environment: environment) {
                logger.warning("\(defect)")
            }
        }
        for warning in omittedRestoreHooks { logger.warning("\(warning)") }
        for (name, parameter) in parameters { parameter.reportDefect(of: name, to: logger) }
    }
}

extension Logger {
    /// Logs the fences that get no lease.
    package func reportDefects(of fences: [any Fence]) {
        for fence in fences.map(\.description) {
            guard let defect = fence.defect else { continue }
            error("fence cannot be used", metadata: ["application": "\(fence.application)", "reason": "\(defect)"])
        }
    }
}
