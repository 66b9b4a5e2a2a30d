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

// What `--check` reports about the backups, parameters and services of agent.yaml. It changes nothing.

extension BackupDefinition {
    /// Their state, and why a restore test could not log in to what it restores.
    package func findings(of name: BackupName) async -> [SetupFinding] {
        let web = WebClient()
        defer { web.close() }
        let driver = makeDriver(named: name, over: web)
        var findings: [SetupFinding] = await driver.restoreDefect().map { [.error($0)] } ?? []
        switch await BackupSet(driver).judge(by: BackupLimits(), within: .seconds(10)) {
        case .failure(let fault): findings.append(.error("backups.\(name): \(fault.message)"))
        case .success(let judgement):
            let problem = judgement.problems.first.map { SetupFinding.warning("backups.\(name): \($0)") }
            findings.append(problem ?? .ok("backups.\(name): \(judgement.summary)"))
        }
        return findings
    }
}

extension ParameterDefinition {
    package func finding(named name: ParameterName) async -> SetupFinding {
        let key = "parameters.\(name)"
        if let reason = await DedicatedThread.run({ defect() }) { return .error("\(key): \(reason)") }
        guard parameterStore != nil else { return .ok(key) }
        do throws(PortError) { try await place.rehearse() } catch { return .error("\(key): \(error.message)") }
        return .ok(key)
    }
}

extension ServiceDefinition {
    package func finding(of context: StepContext) async -> SetupFinding {
        let key = "services.\(context.subject)"
        var failures: [(action: ServiceAction, reason: String)] = []
        for action in actions {
            do throws(PortError) { try await work(action, by: context).rehearse() } catch {
                failures.append((action, error.message))
                // A least-privilege Role allows only the actions that plans use.
                guard kubernetes != nil, error.code == .rejected, failures.count < actions.count else {
                    return .error("\(key): \(failures[0].reason)")
                }
            }
        }
        guard let first = failures.first else {
            return .ok("\(key): \(actions.map(\.rawValue).joined(separator: ", "))")
        }
        return .warning(
            "\(key): plans cannot use \(failures.map(\.action.rawValue).joined(separator: " or ")): \(first.reason)"
        )
    }
}
