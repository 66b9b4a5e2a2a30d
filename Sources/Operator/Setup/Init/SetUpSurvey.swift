import Client
import Domain
import OperatorAPI
import PlanFile
import Runbook

/// The set-up state, collected from the cluster, its hosts and this machine.
struct SetUpSurvey {
    private(set) var progress = SetUpProgress()
    /// Problems with steps that are already done.
    private(set) var obstacles: [ReadinessView.Obstacle] = []
    private(set) var notes: [String] = []
    /// Why ssh fails, for each such host.
    private(set) var unreachable: [String] = []
    private(set) var isSingleSite: Bool = false
    private(set) var isWatchOnly: Bool = false

    init(of setUp: SetUp, in directory: ClusterDirectory, _ environment: CommandEnvironment)
        async throws(CommandFailure)
    {
        let cluster = try ConnectionOptions.only(config: directory.operatorFile).cluster(in: environment)
        // The controllers may not be running yet.
        let controllers = try? await cluster.ask(.controllers).controllers.filter(\.isThere).map(\.id)
        let agents = controllers == nil ? [] : try await cluster.ask(.agents).filter(\.isConnected).map(\.agent)
        let silent = setUp.hosts.filter { host in
            !(host.agent.map(agents.contains) ?? true)
                || !(host.controller.map { controllers?.contains($0) == true } ?? true)
        }
        for host in setUp.hosts where !silent.contains(host) { note(Set(Marker.allCases), on: host, setUp) }
        if setUp.aws == nil, setUp.kubernetes == nil {
            for (host, answer) in await Self.ask(silent, environment) {
                note(answer, from: host, setUp, controllers ?? [])
            }
        } else {
            obstacles = silent.map { host in
                let remedy: String =
                    setUp.kubernetes?.inspection(of: host)
                    ?? "\(ShellText.word(directory.stackScript)) logs \(host.address)"
                return .init("\(host.address) is not connected", code: .notConnected, remedy: .inspect(remedy))
            }
        }
        var ready =
            controllers == nil ? nil : try await cluster.ask(.ready).first { $0.application == setUp.application }
        if let inherited = setUp.standalone?.planVersion, ready != nil,
            try await cluster.ask(.plan(of: setUp.application)).version == inherited
        {
            // The controller still has the plan of the last standalone run.
            ready = nil
        }
        if setUp.hasFences, ready?.isWatchOnly == true,
            try await cluster.ask(.plan(of: setUp.application)).plan.checks.isEmpty
        {
            let view: ApplicationView? = try await cluster.ask(.status).applications.first {
                $0.application == setUp.application
            }
            progress.isPrimaryPrepared =
                progress.isPrimaryPrepared && setUp.kubernetes == nil
                || view?.regions.contains { $0.guardiansOpen > 0 } == true
            (progress.hasProvisionalPlan, ready) = (true, nil)
        }
        if let ready { note(ready) }
        progress.isPlanValid = ready != nil || Self.isValid(directory.planFile(setUp.application))
        let own = try? ConnectionSettings(.only(config: nil), in: environment)
        progress.isOperatorSetUp = own.map(directory.isTrusted) ?? false
        if setUp.hosts.count(where: { $0.controller != nil }) == 1 { notes.append(setUp.singleController) }
        notes += directory.bundleWarnings(environment.times)
    }

    /// Marker files that show a host's set-up progress.
    private enum Marker: CaseIterable {
        case agentPackage, controllerPackage, agent, controller, postgres, journal

        var file: String {
            switch self {
            case .agentPackage: "/usr/bin/holdfast-agent"
            case .controllerPackage: "/usr/bin/holdfast-controller"
            case .agent: "/etc/systemd/system/multi-user.target.wants/holdfast-agent.service"
            case .controller: "/etc/systemd/system/multi-user.target.wants/holdfast-controller.service"
            case .postgres: PostgresSetUp.mark
            case .journal: StandaloneHistory.database
            }
        }
    }

    private static func ask(
        _ hosts: [SetUp.Host],
        _ environment: CommandEnvironment
    ) async -> [(SetUp.Host, HostAnswer)] {
        let script = "ls -d \(Marker.allCases.map(\.file).joined(separator: " ")) 2>/dev/null || true"
        return await withTaskGroup(of: (Int, HostAnswer).self) { group in
            for (index, host) in hosts.enumerated() {
                group.addTask { (index, await environment.onHost(host.address, script)) }
            }
            var answers: [(Int, HostAnswer)] = []
            for await answer in group { answers.append(answer) }
            return answers.sorted { $0.0 < $1.0 }.map { (hosts[$0.0], $0.1) }
        }
    }

    private mutating func note(_ answer: HostAnswer, from host: SetUp.Host, _ setUp: SetUp, _ online: [ControllerID]) {
        guard answer.hasSucceeded else {
            unreachable.append("ssh root@\(host.address) fails: \(answer.lastLine)")
            return notes.append("ssh root@\(host.address) fails, so its steps count as not done: \(answer.lastLine)")
        }
        note(Set(Marker.allCases.filter { answer.lines.contains($0.file) }), on: host, setUp)
        guard progress.setUp.contains(host.address) else { return }
        let program = host.controller.map(online.contains) == false ? "holdfast-controller" : "holdfast-agent"
        let remedy = "ssh root@\(host.address) '\(program) --check; systemctl status \(program)'"
        let obstacle = ReadinessView.Obstacle(
            "\(program) on \(host.address) is not connected",
            code: .notConnected,
            remedy: .inspect(remedy)
        )
        // Controllers come first, because no agent can connect without them.
        obstacles.insert(obstacle, at: program == "holdfast-controller" ? 0 : obstacles.count)
    }

    private mutating func note(_ markers: Set<Marker>, on host: SetUp.Host, _ setUp: SetUp) {
        if markers.contains(.agentPackage) { progress.withAgentPackage.insert(host.address) }
        if markers.contains(.controllerPackage) { progress.withControllerPackage.insert(host.address) }
        if host.address == setUp.primary, markers.contains(.postgres) { progress.isPrimaryPrepared = true }
        if host.controller != nil, markers.contains(.journal) { progress.isHistoryInstalled = true }
        if host.agent == nil || markers.contains(.agent), host.controller == nil || markers.contains(.controller) {
            progress.setUp.insert(host.address)
        }
    }

    private mutating func note(_ ready: ReadinessView) {
        progress.isPlanApplied = true
        isSingleSite = ready.isSingleSite == true
        isWatchOnly = ready.isWatchOnly == true
        guard !isWatchOnly else { return notes += ready.obstacles.map(\.reason) }
        let (adoptions, others) = (ready.obstacles.filter(\.isAdoption), ready.obstacles.filter { !$0.isAdoption })
        progress.isDNSAdopted = adoptions.isEmpty
        obstacles +=
            adoptions + others
            + (ready.doubt.map { [.init($0, code: .readinessUnknown, remedy: .inspect("holdfast ready"))] } ?? [])
        notes += ready.notes
    }

    private static func isValid(_ file: String) -> Bool {
        guard let text = try? TextFile.read(file), let plan = PlanFile.read(text: text, fileName: file).plan else {
            return false
        }
        return !Lint.findings(in: plan).contains { $0.severity == .error }
    }
}

extension ReadinessView.Obstacle {
    fileprivate var isAdoption: Bool { unadopted != nil }
}
