import AgentFile
import ConfigurationFile
import Domain
import Driver
import DriverFactory
import Fences
import FoundationEssentials
import Host
import LineTransport
import Logging
import Ports
import Synchronization
import TLS

/// Runs the probes of `--check` on two versions of agent.yaml, for the parts that differ and on which a lease or a database depends:
/// controllers, certificates, fences and databases. It changes nothing.
final class ConfigurationComparison: Sendable {
    enum Outcome: Hashable, Sendable {
        case works
        /// The file has this error, and the copy works.
        case worse(String)
        /// Neither is known to work. The file is better if one of its parts works and the copy's does not.
        case undecided(isBetter: Bool)
    }

    private enum Health: Hashable {
        case works
        case fails(String)
        /// It has not answered yet, or may be behind a closed fence.
        case unknown

        init(_ findings: [SetupFinding]) {
            let error: SetupFinding? = findings.first { $0.verdict == .error }
            self = error.map { .fails($0.message) } ?? (findings.contains { $0.verdict == .ok } ? .works : .unknown)
        }
    }

    private enum Side: Hashable {
        case file, copy
    }

    /// A controller's address with the certificates of one side. Both sides share a probe where they agree.
    private struct Route: Hashable {
        let address: NetworkAddress
        let certificates: CertificateFiles
    }

    private struct Results {
        var parts: [String: [Side: Health]] = [:]
        var routes: [Route: Result<ControllerID, PortError>] = [:]
        var unfinished: Int = 0
    }

    private let versions: [Side: AgentConfiguration]
    private let routes: [Side: [Route]]
    private let hasClosedFence: Bool
    private let environment: [String: String] = ProcessInfo.processInfo.environment
    private let results = Mutex(Results())

    init(of file: AgentConfiguration, with copy: AgentConfiguration, in path: String, hasClosedFence: Bool) {
        (versions, self.hasClosedFence) = ([.file: file, .copy: copy], hasClosedFence)
        let routes: [Side: [Route]] = versions.mapValues { version in
            ((try? version.controllerAddresses) ?? []).map {
                Route(address: $0, certificates: version.certificates(beside: path))
            }
        }
        self.routes = Set(routes[.file] ?? []) == Set(routes[.copy] ?? []) ? [:] : routes
    }

    /// Returns as soon as the file is known to work. Probes may block a thread, so those that exceed the limit are not awaited.
    func run(within limit: Duration) async -> Outcome {
        let deadline: ContinuousClock.Instant = .now + limit
        let probes: [@Sendable () async -> Void] = controllerProbes() + fenceProbes() + databaseProbes()
        results.withLock { $0.unfinished = probes.count }
        let tasks: [Task<Void, Never>] = probes.map { probe in
            Task {
                await probe()
                results.withLock { $0.unfinished -= 1 }
            }
        }
        defer { for task in tasks { task.cancel() } }
        while true {
            let (outcome, isComplete): (Outcome, Bool) = results.withLock { (self.outcome(of: $0), $0.unfinished == 0) }
            if outcome == .works || isComplete || ContinuousClock.now >= deadline || Task.isCancelled { return outcome }
            try? await Task.sleep(for: .milliseconds(10))
        }
    }

    // MARK: Verdict

    private func outcome(of results: Results) -> Outcome {
        var parts: [(file: Health, copy: Health)] = results.parts.sorted { $0.key < $1.key }.map {
            ($1[.file] ?? .unknown, $1[.copy] ?? .unknown)
        }
        if lacksFences {
            parts.append((.fails("fences: it is missing; to remove every fence, write fences: {}"), .works))
        }
        if !routes.isEmpty { parts.append(healthOfControllers(by: results.routes)) }
        if parts.allSatisfy({ $0.file == .works }) { return .works }
        if parts.allSatisfy({ $0.copy == .works }) {
            for case (.fails(let reason), _) in parts { return .worse(reason) }
        }
        return .undecided(isBetter: parts.contains { $0.file == .works && ![.works, .unknown].contains($0.copy) })
    }

    /// As in a file that was cut short. No agent would renew the fences that the copy has installed.
    private var lacksFences: Bool {
        versions[.file]?.fencing.fences == nil && versions[.copy]?.fencing.fences?.isEmpty == false
    }

    /// A lease needs a majority. A controller that is down under both of its addresses counts against neither side.
    private func healthOfControllers(by answers: [Route: Result<ControllerID, PortError>]) -> (
        file: Health, copy: Health
    ) {
        let (new, old): ([Route], [Route]) = (routes[.file] ?? [], routes[.copy] ?? [])
        func reached(by routes: [Route]) -> Int { Set(routes.compactMap { try? answers[$0]?.get() }).count }
        func failure(among routes: [Route]) -> Health? {
            routes.firstNonNil { route -> Health? in
                switch answers[route] {
                case .success: nil
                case .failure(let error): .fails(error.message)
                case nil: .fails("controllers: \(route.address) does not answer")
                }
            }
        }
        let noMajority: Health = .fails("controllers: they are fewer than a majority; list each controller once")
        let copy: Health = reached(by: old) > old.count / 2 ? .works : failure(among: old) ?? noMajority
        let changed: Health? = failure(among: new.filter { !old.contains($0) })
        guard reached(by: new) > new.count / 2 else { return (changed ?? failure(among: new) ?? noMajority, copy) }
        return (changed.map { reached(by: old) > reached(by: new) ? $0 : .unknown } ?? .works, copy)
    }

    // MARK: Probes

    private func controllerProbes() -> [@Sendable () async -> Void] {
        var probes: [Route: @Sendable () async -> Void] = [:]
        for (side, version) in versions {
            for route in routes[side] ?? [] {
                probes[route] = { [self] in
                    let answer: Result<ControllerID, PortError>
                    do throws(PortError) { answer = .success(try await Self.query(route, of: version)) } catch {
                        answer = .failure(error)
                    }
                    results.withLock { $0.routes[route] = answer }
                }
            }
        }
        return Array(probes.values)
    }

    private static func query(_ route: Route, of version: AgentConfiguration) async throws(PortError) -> ControllerID {
        let clock = SystemTime()
        let agent: CertifiedAgent = try route.certificates.agent(
            version.own.id,
            of: version.own.region,
            in: version.own.cluster
        )
        let (context, findings): (TLSContext?, [SetupFinding]) = route.certificates.tried(
            of: "agent \(agent.region) \(agent.id)",
            at: clock.wall
        )
        guard let context else { throw PortError(.rejected, "tls: \(findings.map(\.message).joined(separator: "; "))") }
        do throws(PortError) {
            return try await ControllerProbe(cluster: agent.cluster, tls: context, clock: clock).query(
                at: route.address
            ).controller
        } catch {
            throw PortError(error.code, "controllers: \(route.address): \(error.message)")
        }
    }

    private func fenceProbes() -> [@Sendable () async -> Void] {
        probes(of: "fences", in: { $0.fencing.fences ?? [:] }) { [environment] application, definition, version in
            let quiet = Logger(label: "holdfast-agent") { _ in SwiftLogNoOpLogHandler() }
            let supervision: Result<Supervision, SupervisionDefect> = await version.supervision(watchdog: nil)
            guard let fence = try? definition.makeFence(for: application, supervision: supervision, log: quiet) else {
                return []
            }
            let findings: [SetupFinding] = await definition.findings(of: fence, in: environment)
            guard definition.closesPorts else { return findings }
            let databases: [DatabaseName: DatabaseDefinition] = (try? version.databaseDefinitions) ?? [:]
            let audit = FenceAudit(
                of: fence,
                definition,
                databases: databases,
                environment: environment,
                directories: version.fencing.directories
            )
            return await findings + audit.obstacles().map { .error("fences.\(application): \($0)") }
        }
    }

    private func databaseProbes() -> [@Sendable () async -> Void] {
        probes(of: "databases", in: { (try? $0.databaseDefinitions) ?? [:] }) {
            [environment, hasClosedFence] name, definition, _ in
            await definition.makeDriver(named: name, environment: environment).findings(hostHasFence: hasClosedFence)
        }
    }

    /// A probe of each side for every entry of a section that both have, with different settings.
    private func probes<Name: Hashable & Sendable, Definition: Encodable & Sendable>(
        of section: String,
        in entries: (AgentConfiguration) -> [Name: Definition],
        _ check: @escaping @Sendable (Name, Definition, AgentConfiguration) async -> [SetupFinding]
    ) -> [@Sendable () async -> Void] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys]
        let all: [Side: [Name: Definition]] = versions.mapValues(entries)
        var probes: [@Sendable () async -> Void] = []
        for (name, new) in all[.file] ?? [:] {
            guard let old = all[.copy]?[name], (try? encoder.encode(new)) != (try? encoder.encode(old)) else {
                continue
            }
            let key: String = "\(section).\(name)"
            results.withLock { $0.parts[key] = [:] }
            for (side, version) in versions {
                probes.append { [self] in
                    var health = Health(await check(name, side == .file ? new : old, version))
                    // The key gives the error its line.
                    if case .fails(let reason) = health, !reason.hasPrefix(key) { health = .fails("\(key): \(reason)") }
                    results.withLock { $0.parts[key]?[side] = health }
                }
            }
        }
        return probes
    }
}
