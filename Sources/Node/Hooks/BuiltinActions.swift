import ParameterDriver
import ServiceDriver
import DriverFactory
import Driver
import AgentFile
import ConfigurationFile
import Domain
import HTTP
import Host
import Ports

/// The agent's own actions are hooks like any other: each runs this same program with its name. So it has a ledger, a
/// time limit and an inspection, can be ended at any time, and outlives the agent.
package struct BuiltinActions: Sendable {
    private let program: String
    private let configuration: String

    /// - Parameters:
    ///   - program: the path of the agent's program.
    ///   - configuration: the path of its configuration file.
    package init(program: String, configuration: String) {
        self.program = program
        self.configuration = configuration
    }

    /// One for each action on each database and service, one for each set of backups, to test it, and one for each
    /// parameter, to set it.
    package func definitions(
        databases: [DatabaseName: DatabaseDefinition],
        backups: [BackupName: BackupDefinition],
        parameters: [ParameterName: ParameterDefinition],
        services: [ServiceName: ServiceDefinition]
    ) -> [HookName: HookDefinition] {
        var hooks: [HookName: HookDefinition] = [:]
        for (name, database) in databases {
            for action in database.actions {
                hooks[database.engine.hook(action, for: name)] = hook("database", action.rawValue, name.rawValue)
            }
        }
        for name in backups.keys {
            var test = hook("backup", "test", name.rawValue)
            // An interrupted test leaves no effect to inspect.
            test.inspect = nil
            // It first removes what it has restored.
            test.stopGrace = ConfiguredDuration(.seconds(120))
            hooks[BackupAction.test.hook(for: name)] = test
        }
        for name in parameters.keys { hooks[name.setHook] = hook("parameter", "set", name.rawValue) }
        for (name, service) in services {
            for action in service.actions {
                hooks[action.hook(for: name)] = hook("service", action.verb, name.rawValue)
            }
        }
        return hooks
    }

    private func hook(_ words: String...) -> HookDefinition {
        let command = [program] + words + ["--config", configuration]
        return HookDefinition(
            command: ConfiguredCommand(command),
            timeout: ConfiguredDuration(CommandLimits.day),
            inspect: ConfiguredCommand(command + ["--inspect"])
        )
    }

    /// Why hooks would fail if they ran now, by hook name. It changes nothing, and omits what cannot be determined now.
    package static func defects(
        databases: [DatabaseName: DatabaseDefinition],
        parameters: [ParameterName: ParameterDefinition],
        services: [ServiceName: ServiceDefinition],
        in environment: [String: String]
    ) async -> [HookName: String] {
        var defects: [HookName: String] = [:]
        for (name, database) in databases {
            for (action, defect) in await database.makeDriver(named: name, environment: environment).defects() {
                defects[database.engine.hook(action, for: name)] = defect
            }
        }
        for (name, parameter) in parameters { defects[name.setHook] = await parameter.defectNow() }
        for (name, service) in services {
            let request = ServiceRequest(name, [:], environment: environment) { _ in }
            for action in service.actions {
                defects[action.hook(for: name)] = await PortError.defect { () async throws(PortError) in
                    try await service.work(action, by: request).rehearse()
                }
            }
        }
        return defects
    }
}

extension ParameterDefinition {
    fileprivate func defectNow() async -> String? {
        let known = await DedicatedThread.run { defect() }
        guard known == nil, parameterStore != nil else { return known }
        return await PortError.defect { () async throws(PortError) in _ = try await place.has("") }
    }
}
