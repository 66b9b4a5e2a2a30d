import ParameterDriver
import ServiceDriver
import DriverFactory
import Driver
import AgentFile
import ConfigurationFile
import Domain
import FileDriver
import HTTP
import Host
import Ports

/// The agent's own actions are hooks like any other: each runs this same program with its name. So it has a ledger, a
/// time limit and an inspection, can be ended at any time, and outlives the agent.
package struct BuiltinActions: Sendable {
    private let program: [String]
    private let configuration: String

    /// - Parameters:
    ///   - program: the agent's program, with the arguments that come before a command.
    ///   - configuration: the path of its configuration file.
    package init(program: [String], configuration: String) {
        self.program = program
        self.configuration = configuration
    }

    /// One for each action on each database, service and set of backups, and one for each parameter, to set it.
    ///
    /// A set of backups gets no hooks for restores if their names would be too long, or if there would be more than
    /// `limit` hooks: controllers would reject the agent, and it would lose its leases.
    package func definitions(
        databases: [DatabaseName: DatabaseDefinition],
        backups: [BackupName: BackupDefinition],
        parameters: [ParameterName: ParameterDefinition],
        services: [ServiceName: ServiceDefinition],
        directories: [DirectoryName] = [],
        limit: Int
    ) -> [HookName: HookDefinition] {
        var hooks: [HookName: HookDefinition] = [:]
        for (name, database) in databases {
            for action in database.actions {
                hooks[database.engine.hook(action, for: name)] = hook("database", action.rawValue, name.rawValue)
            }
        }
        for name in backups.keys {
            var test = hook(.test, of: name)
            // An interrupted test leaves no effect to inspect.
            test.inspect = nil
            hooks[BackupAction.test.hook(for: name)] = test
        }
        for name in directories { hooks[name.promoteHook] = hook("files", "promote", name.rawValue) }
        for name in parameters.keys { hooks[name.setHook] = hook("parameter", "set", name.rawValue) }
        for (name, service) in services {
            for action in service.actions {
                hooks[action.hook(for: name)] = hook("service", action.verb, name.rawValue)
            }
        }
        for (name, backup) in backups.sorted(by: { $0.key < $1.key }) {
            let actions: [BackupAction] = backup.actions.filter { $0 != .test }
            guard hooks.count + actions.count <= limit, actions.allSatisfy({ $0.hook(for: name).isWellFormed }) else {
                continue
            }
            for action in actions { hooks[action.hook(for: name)] = hook(action, of: name) }
        }
        for name in backups.filter({ $1.take != nil }).keys.sorted() where hooks.count < limit {
            hooks[name.takeHook] = hook("backup", "take", name.rawValue)
            hooks[name.takeHook]?.inspect = nil
        }
        return hooks
    }

    /// The command line of a built-in hook.
    package func command(_ words: [String]) -> [String] { program + words + ["--config", configuration] }

    private func hook(_ action: BackupAction, of name: BackupName) -> HookDefinition {
        var definition: HookDefinition = hook("backup", action.rawValue, name.rawValue)
        // It first stops its servers, and removes temporary files.
        definition.stopGrace = ConfiguredDuration(.seconds(120))
        return definition
    }

    private func hook(_ words: String...) -> HookDefinition {
        let command: [String] = command(words)
        return HookDefinition(
            command: ConfiguredCommand(command),
            timeout: ConfiguredDuration(CommandLimits.day),
            inspect: ConfiguredCommand(command + ["--inspect"])
        )
    }

    /// Why hooks would fail if they ran now, by hook name. It changes nothing, and omits what cannot be determined now.
    package static func defects(
        databases: [DatabaseName: DatabaseDefinition],
        backups: [BackupName: BackupDefinition] = [:],
        protecting paths: [ProtectedPath] = [],
        parameters: [ParameterName: ParameterDefinition],
        services: [ServiceName: ServiceDefinition],
        in environment: [String: String]
    ) async -> [HookName: String] {
        // A step needs the API server, so here it is a defect if that cannot be asked.
        async let dryRuns: [HookName: String] = probe(services.filter { $1.kubernetes != nil }, in: environment) {
            work in
            do throws(PortError) { try await work.rehearse() } catch { return error.message }
            return nil
        }
        var defects: [HookName: String] = [:]
        for (name, database) in databases {
            for (action, defect) in await database.makeDriver(named: name, environment: environment).defects() {
                defects[database.engine.hook(action, for: name)] = defect
            }
        }
        for (name, backup) in backups where backup.actions.contains(.restore) {
            let web = WebClient()
            defer { web.close() }
            let driver: any BackupDriver = backup.makeDriver(
                named: name,
                databases: databases,
                protecting: paths,
                over: web
            )
            let defect: String? = await driver.restoreDefect()
            for action in [BackupAction.test, .restore] { defects[action.hook(for: name)] = defect }
            if defect == nil { defects[BackupAction.test.hook(for: name)] = await driver.testDefect() }
            guard backup.actions.contains(.switchOver) else { continue }
            defects[BackupAction.switchOver.hook(for: name)] = await driver.switchDefect()
        }
        for (name, parameter) in parameters { defects[name.setHook] = await parameter.defectNow() }
        for (name, service) in services where service.kubernetes == nil {
            let context = StepContext(name.rawValue, environment: environment) { _ in }
            for action in service.actions {
                defects[action.hook(for: name)] = await PortError.defect { () async throws(PortError) in
                    try await service.work(action, by: context).rehearse()
                }
            }
        }
        return defects.merging(await dryRuns) { $1 }
    }

    /// What may undo the effect of hooks, by hook name.
    package static func warnings(
        databases: [DatabaseName: DatabaseDefinition],
        services: [ServiceName: ServiceDefinition],
        in environment: [String: String]
    ) async -> [HookName: String] {
        var warnings: [HookName: String] = await probe(services, in: environment) { await $0.warning() }
        for (name, database) in databases {
            for (action, warning) in await database.makeDriver(named: name, environment: environment).warnings() {
                warnings[database.engine.hook(action, for: name)] = warning
            }
        }
        return warnings
    }

    /// Probes several steps at once, because each waits for its timeout if its API hangs.
    private static func probe(
        _ services: [ServiceName: ServiceDefinition],
        in environment: [String: String],
        _ probe: @escaping @Sendable (any ServiceWork) async -> String?
    ) async -> [HookName: String] {
        await withTaskGroup(of: (HookName, String?).self) { group in
            var results: [HookName: String] = [:]
            var started: Int = 0
            for (name, service) in services {
                let context = StepContext(name.rawValue, environment: environment) { _ in }
                for action in service.actions {
                    guard let work = try? service.work(action, by: context) else { continue }
                    if started >= maxConcurrentProbes, let (hook, result) = await group.next() {
                        results[hook] = result
                    }
                    group.addTask { (action.hook(for: name), await probe(work)) }
                    started += 1
                }
            }
            for await (hook, result) in group { results[hook] = result }
            return results
        }
    }

    private static let maxConcurrentProbes: Int = 16
}

extension ParameterDefinition {
    fileprivate func defectNow() async -> String? {
        let known = await DedicatedThread.run { defect() }
        guard known == nil, parameterStore != nil else { return known }
        return await PortError.defect { () async throws(PortError) in try await place.rehearse() }
    }
}
