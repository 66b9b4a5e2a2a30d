import Domain
import OperatorAPI

/// An operator who does what a remedy says, and nothing else.
struct OnCallOperator {
    enum Result: Equatable {
        case done
        case noEffect
        /// Holdfast has recommended something that cannot be done.
        case refused(String)
    }

    let world: World

    /// Asks the leader, or else the first controller that can answer.
    func ask(_ command: OperatorCommand) -> OperatorAnswer? {
        let candidates: [ControllerHost] = [world.leader].compactMap(\.self) + world.controllers
        var last: OperatorAnswer?
        for controller in candidates where controller.isUp && reaches(controller.region) {
            var answer: OperatorAnswer?
            controller.ask(command, by: "grace") { answer = $0 }
            world.scheduler.run(until: world.scheduler.now + .seconds(10)) { answer == nil }
            // A controller that is waiting for the store knows no application yet.
            if case .status(let status)? = answer?.body, status.applications.isEmpty { continue }
            guard answer?.outcome == .noQuorumOrLeader, answer?.body == nil else { return answer }
            last = answer
        }
        return last
    }

    var status: ApplicationView? {
        guard case .status(let status)? = ask(.status)?.body else { return nil }
        return status.applications.first
    }

    var isReady: Bool {
        guard case .readiness(let views)? = ask(.ready)?.body else { return false }
        return views.first?.isReady == true
    }

    private func reaches(_ region: RegionID) -> Bool {
        world.services.hasPower(region) && world.network.canTalk(.customers, .region(region))
    }

    // MARK: Repairs

    /// A command undoes only what it would on that host. Advice in words undoes the faults of the node that it is about, unless a known
    /// command is needed.
    func follow(remedyOf node: SystemMap.Node, on map: SystemMap) -> Result {
        guard let infrastructure = world.infrastructure, let remedy = node.remedy else {
            return .refused("there is none")
        }
        defer { infrastructure.reconcile() }
        if let host = remedy.host.flatMap(world.agent),
            remedy.command?.hasPrefix("holdfast-agent database rejoin \(PostgresServers.name)") == true
        {
            return rejoin(on: host, infrastructure)
        }
        let advised: [NodeFault] = infrastructure.faults.filter {
            remedy.explanation != nil && !$0.needsCommand && $0.isNamed(by: node, on: map, among: infrastructure.faults)
        }
        let repaired: [NodeFault] = (faults(undoneBy: remedy, of: node) ?? advised).filter(infrastructure.repair)
        let typed: Result = remedy.command.map { submit($0) } ?? .noEffect
        return typed == .noEffect && !repaired.isEmpty ? .done : typed
    }

    /// `nil` unless the remedy starts a service or renews a certificate.
    private func faults(undoneBy remedy: Remedy, of node: SystemMap.Node) -> [NodeFault]? {
        let agents: [AgentHost] = world.agents.filter { reaches($0.region) }
        let hosts: [AgentHost] = agents.filter { $0.id == remedy.host }
        let controllers: [ControllerID] = world.controllers.filter { reaches($0.region) && $0.id.rawValue == node.name }
            .map(\.id)
        switch remedy.command {
        case "systemctl start holdfast-agent":
            let startsHost: Bool = remedy.effect?.contains("starting the host") == true
            return hosts.flatMap { [.agentStopped($0.id)] + (startsHost ? [.hostDown($0.id)] : []) }
        case "systemctl start holdfast-controller": return controllers.map { .controllerStopped($0) }
        case "systemctl start holdfast-etcd": return controllers.map { .memberStopped($0) }
        case PostgresServers.startCommand: return hosts.filter(hasDatabase).map { .databaseStopped($0.region) }
        case let command? where command.hasPrefix("holdfast pki "):
            return agents.filter { command == "holdfast pki issue agent \($0.region) \($0.id) --renew" }.map {
                .certificateRevoked($0.id)
            }
        case _: return nil
        }
    }

    private func hasDatabase(_ host: AgentHost) -> Bool {
        host.isPowered && PostgresServers.hosts[host.region] == host.id
    }

    /// A rejoin also creates the slot, and starts the server.
    private func rejoin(on host: AgentHost, _ infrastructure: Infrastructure) -> Result {
        let region: RegionID = host.region
        guard reaches(region), hasDatabase(host) else { return .refused("no database can be reached on that host") }
        guard !world.setting.applications.contains(where: { world.activeRegion(of: $0) == region }) else {
            return .refused("it is the active database")
        }
        guard infrastructure.servers.follow(in: region) else { return .refused("no primary answers") }
        for fault: NodeFault in [.standbyPromoted(region), .databaseStopped(region), .slotDropped(region)] {
            infrastructure.repair(fault)
        }
        return .done
    }

    // MARK: The command line

    /// Submits a `holdfast` command to the controllers. Other commands, and those that only read, have no effect.
    func submit(_ line: String) -> Result {
        let words: [String] = line.split(separator: " ").map(String.init)
        guard words.first == "holdfast", !line.hasPrefix("holdfast pki ") else { return .noEffect }
        guard let command = Self.command(Array(words.dropFirst())) else {
            return .refused("the simulated operator does not know it")
        }
        let answer: OperatorAnswer? = ask(command)
        // Queries report bad news by their outcome too.
        if command.isQuestion, words[1] != "failover", answer?.body != nil { return .noEffect }
        return answer?.outcome == .done ? .done : .refused(answer?.message ?? "no answer")
    }

    private static func command(_ words: [String]) -> OperatorCommand? {
        func word(_ index: Int) -> String { words.dropFirst(index).first ?? "" }
        func values(of option: String) -> [String] { words.indices.filter { words[$0] == option }.map { word($0 + 1) } }
        let reason: String = values(of: "--reason").first ?? ""
        return switch (word(0), word(1)) {
        case ("status", _): .status
        case ("ready", _): .ready
        case ("agents", ""): .someAgents(AgentFilter())
        case ("controllers", ""): .controllers
        case ("objectives", _): .objectives
        case ("recovery-points", let application): .recoveryPoints(ApplicationID(application))
        case ("explain", let region): .explain(region: RegionID(region))
        case ("incidents", "show"): .incident(IncidentID(word(2)))
        case ("executions", "show"), ("executions", "follow"): .execution(ExecutionID(word(2)), outputFrom: 0)
        case ("executions", "retry"): .retry(ExecutionID(word(2)), step: StepID(word(3)), reason: reason)
        case ("notify", "test"):
            .testChannel(ChannelID(word(2)), application: values(of: "--application").first.map { ApplicationID($0) })
        case ("failover", let application):
            .move(
                MoveRequest(
                    kind: .failover,
                    application: ApplicationID(application),
                    target: values(of: "--to").first.map { RegionID($0) },
                    reason: reason,
                    acceptedLoss: values(of: "--accept-loss").first.flatMap { Duration(text: $0) },
                    overrides: values(of: "--override").compactMap(GateOverride.init),
                    dryRun: words.contains("--dry-run")
                )
            )
        case _: nil
        }
    }
}
