import AgentCommands
import ServiceDriver
import DriverFactory
import Driver
import Fences
import ConfigurationFile
import Domain
import FoundationEssentials
import Glibc
import Host
import LineTransport
import Logging
import Ports
import TLS

/// holdfast-agent --check: tries what agent.yaml names, and starts nothing.
///
/// An agent that runs with the same file is not disturbed: no fence is touched, no lock is taken, and no hello is sent
/// to a controller.
struct AgentCheck {
    private let path: String
    private let clock = SystemTime()
    private let environment = ProcessInfo.processInfo.environment
    private let quiet = Logger(label: "holdfast-agent") { _ in SwiftLogNoOpLogHandler() }

    init(of path: String) { self.path = path }

    /// Prints a line for each thing.
    ///
    /// - Returns: whether an agent can work by this file.
    func run() async -> Bool {
        var report = SetupReport(of: path)
        let file: AgentConfiguration
        do throws(PortError) { file = try ConfigurationFile.read(AgentConfiguration.self, from: path) } catch {
            report.add(.error(error.message))
            return false
        }
        report.add(.configuration(path))
        report.add(ConfigurationFile.warnings(in: path))
        // A user who can write the state is the agent's own, as in a container.
        if geteuid() != 0,
            SetupFinding.directory("state_dir", file.fencing.directories.state, heldBy: nil).verdict != .ok
        {
            report.add(
                .warning("this user is not root, as which the agent's unit runs it: sudo holdfast-agent --check")
            )
        }
        var tls: (cluster: String, context: TLSContext)?
        await report.add { () throws(PortError) in
            let certificates = file.certificates(beside: path)
            let agent = try certificates.agent(file.own.id, of: file.own.region, in: file.own.cluster)
            let (context, findings) = certificates.tried(of: "agent \(agent.region) \(agent.id)", at: clock.wall)
            tls = context.map { (agent.cluster, $0) }
            return findings
        }
        let directories = file.fencing.directories
        let running = directories.areInUse ? "a running agent" : nil
        report.add(.directory("state_dir", directories.state, heldBy: running))
        report.add(.directory("runtime_dir", directories.runtime, heldBy: running))
        await report.add { () throws(PortError) in
            let address = try file.statusAddress
            _ = try file.guarantorAddresses
            return [.address("status_listen", address, heldBy: running, requireFree: address.requireFree)]
        }
        await report.add { () async throws(PortError) in
            let addresses = try file.controllerAddresses
            guard let tls else { return [.warning("controllers: not tried without a certificate that works")] }
            return await controllers(
                at: addresses,
                ControllerProbe(cluster: tls.cluster, tls: tls.context, clock: clock)
            )
        }
        await checkCapabilities(of: file, &report)
        await report.add { () async throws(PortError) in try await RoleResources(file).findings(in: environment) }
        return !report.hasErrors
    }

    // MARK: Controllers

    private func controllers(at addresses: [NetworkAddress], _ probe: ControllerProbe) async -> [SetupFinding] {
        let responses = await withTaskGroup(of: (NetworkAddress, Result<ControllerProbe.Response, PortError>).self) {
            group in
            for address in addresses {
                group.addTask {
                    // Awaited first: optimised by Swift 6.3, a task's tuple is spoilt by an `await` within it.
                    let response: Result<ControllerProbe.Response, PortError>
                    do throws(PortError) { response = .success(try await probe.query(at: address)) } catch {
                        response = .failure(error)
                    }
                    return (address, response)
                }
            }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        var seen: [ControllerID: NetworkAddress] = [:]
        return addresses.compactMap { address in
            switch responses[address] {
            case .success(let response):
                if let other = seen.updateValue(address, forKey: response.controller) {
                    return .error(
                        "controllers: \(other) and \(address) are both \(response.controller): remove one of them"
                    )
                }
                return finding(response, at: address)
            case .failure(let error): return .error("controllers: \(address): \(error.message)")
            case nil: return nil
            }
        }
    }

    private func finding(_ response: ControllerProbe.Response, at address: NetworkAddress) -> SetupFinding {
        let name = "controllers: \(address) is \(response.controller) and lets this agent in"
        let lead = response.clockLead.components.seconds
        // It sends whole seconds, and the handshake takes time.
        guard abs(lead) > 5 else { return .ok("\(name); the clocks agree") }
        let difference = "\(Duration.seconds(abs(lead)).text) \(lead < 0 ? "behind" : "ahead of") this host's"
        return .warning("\(name), but its clock is \(difference): synchronise both, for example with chrony")
    }

    // MARK: Fences, hooks and what else runbooks use

    private func checkCapabilities(of file: AgentConfiguration, _ report: inout SetupReport) async {
        let supervision = await file.supervision(watchdog: nil)
        for (application, definition) in (file.fencing.fences ?? [:]).sorted(by: { $0.key < $1.key }) {
            await report.add { () async throws(PortError) in
                let fence = try definition.makeFence(for: application, supervision: supervision, log: quiet)
                let findings = await definition.findings(of: fence, in: environment)
                guard definition.closesPorts else { return findings }
                let databases = (try? file.databaseDefinitions) ?? [:]
                let audit = FenceAudit(
                    of: fence,
                    definition,
                    databases: databases,
                    environment: environment,
                    directories: file.fencing.directories
                )
                return await findings + audit.obstacles().map { .error("fences.\(application): \($0)") }
            }
        }
        await report.add { () async throws(PortError) in
            var findings: [SetupFinding] = []
            // Invalid backups are reported below.
            guard (try? file.backupDefinitions) != nil else { return findings }
            for project in try FencedProject.all(in: file, environment: environment) {
                guard let fence = file.fencing.fences?[project.application] else { continue }
                for gap in try await project.gaps(in: fence) {
                    findings.append(.error("fences.\(project.application): \(gap)"))
                }
            }
            return findings
        }
        await report.add { () throws(PortError) in
            try file.hookDefinitions.sorted { $0.key < $1.key }.map { $1.finding(named: $0, in: environment) }
        }
        await report.add { () async throws(PortError) in
            var findings: [SetupFinding] = []
            for (name, database) in try file.databaseDefinitions.sorted(by: { $0.key < $1.key }) {
                let driver = database.makeDriver(named: name, environment: environment)
                findings += await driver.findings(hostHasFence: file.fencing.fences?.isEmpty == false)
            }
            return findings
        }
        await report.add { () async throws(PortError) in
            var findings: [SetupFinding] = []
            for (name, backup) in try file.backupDefinitions.sorted(by: { $0.key < $1.key }) {
                findings += await backup.findings(of: name)
                guard backup.actions.contains(.switchOver) else { continue }
                let driver: any BackupDriver = backup.makeDriver(
                    named: name,
                    databases: (try? file.databaseDefinitions) ?? [:],
                    protecting: file.protectedPaths(in: path)
                )
                if let defect = await driver.switchDefect() { findings.append(.warning(defect)) }
            }
            for (name, parameter) in try file.parameterDefinitions.sorted(by: { $0.key < $1.key }) {
                findings.append(await parameter.finding(named: name))
            }
            for (name, service) in try file.serviceDefinitions.sorted(by: { $0.key < $1.key }) {
                let context = StepContext(name.rawValue, environment: environment) { _ in }
                findings.append(await service.finding(of: context))
            }
            return findings
        }
    }
}
