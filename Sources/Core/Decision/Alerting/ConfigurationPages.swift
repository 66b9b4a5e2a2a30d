import Domain

// A program that runs on its last good configuration looks healthy, although an operator's change is not in effect.
extension Alerting {
    private struct Fallback {
        var program: String
        var place: String
        var remedy: String

        var title: String { "\(program) runs on its last good configuration" }
        var text: String { "\(title), because of an error in \(place); on its host, \(remedy)" }
        var fact: IncidentFact { .hostFault(program) }
    }

    /// Pages once for each program, and resolves the incident when all have accepted their files.
    mutating func pageAboutConfigurations() {
        let found: [Fallback] = fallbacks(among: monitoring.agents.all { $0.hello?.configurationDefect != nil })
        let unpaged: [Fallback] = found.filter { !cluster.hasReported($0.fact, about: .configurations) }
        if let first = unpaged.first {
            let more: String = unpaged.count == 1 ? "" : ", like \(unpaged.count - 1) more"
            raise(.configurations, first.title + more, details: unpaged.map(\.text), facts: unpaged.map(\.fact))
        }
        guard found.isEmpty, let incident = cluster.openIncident(about: .configurations) else { return }
        let unheard: [String] =
            monitoring.agents.all { $0.hello == nil && !$0.isDrained }.map { Self.program($0.id) }
            + snapshot.controllerSet.everyone.filter { monitoring.health(of: $0) == nil }.map(Self.program)
        guard !unheard.contains(where: { incident.facts.contains(.hostFault($0)) }) else { return }
        settle(.configurations, "every configuration file is in effect again")
    }

    /// One line for each of the application's agents, and each controller, that ignores its file.
    func configurationProblems(of state: ApplicationState) -> [String] {
        fallbacks(among: monitoring.agents(of: state.plan)).map(\.text)
    }

    private func fallbacks(among agents: [AgentView]) -> [Fallback] {
        let ofAgents: [Fallback] = agents.compactMap { agent in
            guard !agent.isDrained, let place = agent.hello?.configurationDefect else { return nil }
            let remedy: String = "fix what holdfast-agent --check reports, then: systemctl reload holdfast-agent"
            return Fallback(program: Self.program(agent.id), place: place, remedy: remedy)
        }
        let ofControllers: [Fallback] = snapshot.controllerSet.everyone.compactMap { controller in
            guard let place = monitoring.health(of: controller)?.configurationDefect else { return nil }
            let remedy: String =
                "fix what holdfast-controller --check reports, then: systemctl restart holdfast-controller"
            return Fallback(program: Self.program(controller), place: place, remedy: remedy)
        }
        return ofAgents + ofControllers
    }

    private static func program(_ agent: AgentID) -> String { "agent \(agent)" }
    private static func program(_ controller: ControllerID) -> String { "controller \(controller)" }
}
