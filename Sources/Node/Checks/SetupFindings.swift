import AWS
import AgentFile
import CloudServices
import ConfigurationFile
import Databases
import Domain
import Fences
import HTTP
import Host
import Ports
import PostgreSQL

// What `--check` reports about the databases, backups, parameters and services of agent.yaml. It changes nothing.

extension DatabaseDefinition {
    /// Connects once. Where this host has a fence, that may be what refuses the connection.
    package func findings(
        of name: DatabaseName,
        in environment: [String: String],
        beside fences: [ApplicationID: FenceDefinition]
    ) async -> [SetupFinding] {
        var source: [SetupFinding] = []
        if let rds {
            let client = RDSClient(rds.own.instance, at: rds.shared, over: WebClient())
            let found = await client.finding(at: "databases.\(name)")
            source = [await sourceClient?.finding(at: "databases.\(name).rds.source")].compactMap { $0 }
            guard found.verdict != .error else { return [found] + source }
            guard hasPlace else {
                let advice = """
                    databases.\(name) has no dsn_file: an idle replica counts as up to 7 minutes behind, which may hold a failover, and \
                    planned moves cannot wait for the last write
                    """
                return [found, .warning(advice)] + source
            }
        }
        // The agent's unit may set what this shell does not.
        let unset = [place.variable, server?.source?.variable].compactMap { $0 }.filter { environment[$0] == nil }
        let complete = environment.merging(unset.map { ($0, "") }) { old, _ in old }
        let defects =
            source
            + unset.map {
                SetupFinding.warning("databases.\(name): \($0) is not set here; the agent's unit must set it")
            }
            + defects(of: name, in: complete).map { .error($0) }
        let text: String
        do throws(PortError) { text = try place.connectionString(of: name, in: environment) } catch { return defects }
        let answer = await DedicatedThread.run { () -> Result<ServerState, PostgresFailure> in
            Result { () throws(PostgresFailure) in try ServerState(of: text, writes: false, within: Self.patience) }
        }
        switch answer {
        case .success(let state):
            let mistake = await DedicatedThread.run { server?.mistakenData(of: text, named: name) }
            let trouble = await server?.troubleWithSource(of: name, at: text, in: environment).map { trouble in
                switch trouble {
                case .mistake(let text): SetupFinding.error(text)
                case .missingRights(let text), .silence(let text): SetupFinding.warning(text)
                }
            }
            return defects + [mistake.map { .error($0) }, trouble].compactMap { $0 }
                + [.ok("databases.\(name): \(state.isStandby ? "standby" : "primary")")]
        case .failure(let failure) where !fences.isEmpty && !failure.isOurs:
            let reason = "this is normal while this host's fence is closed"
            return defects + [.warning("databases.\(name): \(failure.message); \(reason)")]
        case .failure(let failure): return defects + [.error("databases.\(name): \(failure.message)")]
        }
    }

    private static var patience: Duration { .seconds(5) }
}

extension RDSClient {
    fileprivate func finding(at key: String) async -> SetupFinding {
        do throws(AWSFailure) { return .ok("\(key): \(try await state().summary)") } catch {
            return .error("\(key): \(error.message)")
        }
    }
}

extension BackupDefinition {
    /// How they are, and why a test could not log in to what it restores.
    package func findings(of name: BackupName) async -> [SetupFinding] {
        let web = WebClient()
        defer { web.close() }
        var findings: [SetupFinding] = []
        do throws(PortError) { _ = try rds?.own.login(of: name) } catch { findings = [.error(error.message)] }
        switch await BackupInspector([name: self], over: web).judge(name, by: BackupLimits(), within: .seconds(10)) {
        case .failure(let trouble): findings.append(.error("backups.\(name): \(trouble.message)"))
        case .success(let judgement):
            let complaint = judgement.complaints.first.map { SetupFinding.warning("backups.\(name): \($0)") }
            findings.append(complaint ?? .ok("backups.\(name): \(judgement.summary)"))
        }
        return findings
    }
}

extension ParameterDefinition {
    package func finding(named name: ParameterName) async -> SetupFinding {
        let key = "parameters.\(name)"
        if let reason = await DedicatedThread.run({ defect() }) { return .error("\(key): \(reason)") }
        guard parameterStore != nil else { return .ok(key) }
        do throws(PortError) { _ = try await place.has("") } catch { return .error("\(key): \(error.message)") }
        return .ok(key)
    }
}

extension ServiceDefinition {
    package func finding(of order: ServiceRequest) async -> SetupFinding {
        let key = "services.\(order.service)"
        do throws(PortError) {
            for action in actions { try await work(action, by: order).rehearse() }
            return .ok("\(key): \(actions.map(\.rawValue).joined(separator: ", "))")
        } catch {
            return .error("\(key): \(error.message)")
        }
    }
}
