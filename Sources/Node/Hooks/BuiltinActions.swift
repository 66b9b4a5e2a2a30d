import AWS
import AgentFile
import CloudServices
import ConfigurationFile
import Databases
import Domain
import HTTP
import Host
import Ports
import PostgreSQL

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
            // An interrupted test has no effect that could be looked for.
            test.inspect = nil
            // It first removes what it has restored.
            test.stopGrace = ConfiguredDuration(.seconds(120))
            hooks[name.testHook] = test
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

    /// Why hooks would fail if they were ordered now, by their names. It only looks; what cannot be found out now is left out.
    package static func defects(
        databases: [DatabaseName: DatabaseDefinition],
        parameters: [ParameterName: ParameterDefinition],
        services: [ServiceName: ServiceDefinition],
        in environment: [String: String]
    ) async -> [HookName: String] {
        var defects: [HookName: String] = [:]
        for (name, database) in databases {
            for action in database.actions {
                defects[database.engine.hook(action, for: name)] = database.defect(
                    of: name,
                    for: action,
                    in: environment
                )
            }
            let more = await database.liveDefects(of: name, in: environment)
            defects.merge(more) { first, _ in first }
        }
        for (name, parameter) in parameters { defects[name.setHook] = await parameter.defectNow() }
        for (name, service) in services {
            let order = ServiceRequest(name, [:], environment: environment) { _ in }
            for action in service.actions {
                defects[action.hook(for: name)] = await defect { () async throws(PortError) in
                    try await service.work(action, by: order).rehearse()
                }
            }
        }
        return defects
    }

    /// Why RDS will not tell of the instance.
    fileprivate static func defect(of client: RDSClient, named name: DatabaseName) async -> String? {
        await defect { () async throws(PortError) in
            do throws(AWSFailure) { _ = try await client.state() } catch { throw PortError(error, about: "\(name)") }
        }
    }

    /// Why the look would fail again; `nil` also where that is unknown.
    fileprivate static func defect(_ look: () async throws(PortError) -> Void) async -> String? {
        do throws(PortError) { try await look() } catch { return error.code == .rejected ? error.message : nil }
        return nil
    }
}

extension DatabaseDefinition {
    /// What only a running server or RDS can tell.
    fileprivate func liveDefects(
        of name: DatabaseName,
        in environment: [String: String]
    ) async -> [HookName: String] {
        if let rds {
            let client = RDSClient(rds.own.instance, at: rds.shared, over: WebClient())
            if let defect = await BuiltinActions.defect(of: client, named: name) {
                return Dictionary(uniqueKeysWithValues: actions.map { (engine.hook($0, for: name), defect) })
            }
        }
        var defects = await serverDefects(of: name, in: environment)
        if let client = sourceClient, let defect = await BuiltinActions.defect(of: client, named: name) {
            defects[engine.hook(.rejoin, for: name)] = defect
        }
        if rds != nil, hasPlace, let text = try? place.connectionString(of: name, in: environment) {
            defects[engine.hook(.fence, for: name)] = await RDSFence.defect(at: text)
        }
        if rds == nil, await lacksRightToPromote(of: name, in: environment) {
            defects[engine.hook(.promote, for: name)] = ReplicationState.Standby.missingRight
        }
        return defects
    }

    /// Of the hooks that work on the server itself.
    fileprivate func serverDefects(of name: DatabaseName, in environment: [String: String]) async -> [HookName: String]
    {
        guard let server, let text = try? place.connectionString(of: name, in: environment) else { return [:] }
        let mistake = await DedicatedThread.run { server.mistakenData(of: text, named: name) }
        let trouble = mistake == nil ? await server.troubleWithSource(of: name, at: text, in: environment) : nil
        guard let (defect, concerned) = mistake.map({ ($0, [.fence, .unfence, .rejoin, .follow]) }) ?? trouble?.defect
        else { return [:] }
        return Dictionary(
            uniqueKeysWithValues: actions.filter(concerned.contains).map { (engine.hook($0, for: name), defect) }
        )
    }

    fileprivate func lacksRightToPromote(of name: DatabaseName, in environment: [String: String]) async -> Bool {
        guard hasPlace, let text = try? place.connectionString(of: name, in: environment) else { return false }
        let state = await DedicatedThread.run { () -> ReplicationState? in
            try? ReplicationState(of: text, within: .seconds(10))
        }
        guard case .standby(let standby)? = state else { return false }
        return !standby.mayBePromoted
    }
}

extension ParameterDefinition {
    fileprivate func defectNow() async -> String? {
        let known = await DedicatedThread.run { defect() }
        guard known == nil, parameterStore != nil else { return known }
        return await BuiltinActions.defect { () async throws(PortError) in _ = try await place.has("") }
    }
}
