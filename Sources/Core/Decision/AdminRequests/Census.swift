import Domain
import OperatorAPI

// Counts and filters agents, of which there may be thousands.
extension Monitoring {
    var census: CensusView {
        var regions: SortedDictionary<RegionID, CensusView.Region> = [:]
        var reporting: [AgentView] = []
        let silence = minSilence
        for agent in agents.values {
            let state = state(of: agent, silence)
            let count: WritableKeyPath<CensusView.Region, Int> =
                switch state {
                case .well: \.well
                case .troubled, .notWell: \.troubled
                case .silent: \.silent
                case .drained: \.drained
                }
            regions[agent.region, default: CensusView.Region(agent.region)][keyPath: count] += 1
            if state == .well || state == .troubled { reporting.append(agent) }
        }
        return CensusView(regions: regions.values, checks: Self.checksDown(at: reporting))
    }

    private static func checksDown(at agents: [AgentView]) -> [CensusView.Check] {
        var checks: [AgentView.SeenCheck: CensusView.Check] = [:]
        for report in agents.filter(\.hasFault).flatMap({ $0.report?.checks ?? [] }) where report.status == .down {
            var check = checks[AgentView.SeenCheck(report)] ?? CensusView.Check(report)
            if check.down == 0 || report.badFor ?? .zero > check.badFor ?? .zero {
                (check.summary, check.badFor) = (report.latest.summary, report.badFor)
            }
            check.down += 1
            checks[AgentView.SeenCheck(report)] = check
        }
        guard !checks.isEmpty else { return [] }
        for agent in agents {
            for report in agent.report?.checks ?? [] { checks[AgentView.SeenCheck(report)]?.reported += 1 }
        }
        return checks.values.sorted {
            (-$0.down, $0.application, $0.check, $0.subject) < (-$1.down, $1.application, $1.check, $1.subject)
        }
    }

    func agents(chosenBy filter: AgentFilter) -> [AgentView] {
        let silence = minSilence
        let chosen = (filter.region.map { agents.all(in: [$0]) } ?? agents.values).filter { agent in
            let state = state(of: agent, silence)
            return filter.after.map { $0 < agent.id } ?? true
                && filter.state.map { $0 == .notWell ? state != .well : $0 == state } ?? true
                && filter.find.map(agent.isFound) ?? true
        }
        return Array(chosen.prefix(max(filter.limit ?? .max, 0)))
    }

    func state(of agent: AgentView, _ silence: Duration) -> AgentFilter.State {
        if agent.isDrained { return .drained }
        guard agent.isHeard(within: silence, at: now.instant) else { return .silent }
        return agent.hasFault || agent.hello?.fences.contains { $0.defect != nil } == true ? .troubled : .well
    }
}

extension AgentView {
    fileprivate func isFound(by text: String) -> Bool {
        guard text.contains("/") else { return id.rawValue.lowercased().contains(text.lowercased()) }
        return report?.checks.contains { $0.status == .down && "\($0.application)/\($0.check)" == text } ?? false
    }
}
