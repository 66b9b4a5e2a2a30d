import Domain
import OperatorAPI

// An obstacle says which gate a failover would not pass. The dependency graph says why, and what repairs it.
extension DependencyGraph {
    func rootCauses(of obstacle: FoundObstacle, from active: RegionID) -> [Node] {
        let regions: [RegionID] = obstacle.regions
        let symptoms: [NodeID] =
            switch obstacle.kind {
            case .gate(.targetHealth): ids(of: .region, .agent, .database, .service, .networkPath, in: regions)
            case .gate(.readiness): ids(of: .region, .database, .service, .replication, in: regions)
            case .gate(.dataLoss): sourcesOfRecovery
            case .gate(.fencing): ids(of: .agent, in: [active])
            case .votes where obstacle.view.code == .agentsUnheard,
                .controllers where obstacle.view.code == .etcdUnreachable:
                cutLinks()
            // An observer abstains when it is silent itself, or sees no third region.
            case .votes: nodes.filter { $0.kind == .networkPath && $0.from.map(regions.contains) == true }.map(\.id)
            case .runbook:
                obstacle.view.code == .hookUnavailable
                    ? ids(of: .agent, in: regions) : ids(of: .region, .database, in: regions)
            case .fence: ids(of: .fence, in: regions).filter { self[$0]?.state == .degraded }
            case .store: ids(of: .etcdMember, .store)
            case .controllers: ids(of: .controller, in: regions)
            case .shortfall: ids(of: .dns) + ids(of: .controller).filter { self[$0]?.state == .degraded }
            case .adoption, .unfinishedMove, .lastGrant, .finding, .gate(.restored), .gate(.freeze), .gate(.plan),
                .gate(.mode),
                .gate(.coolDown),
                .gate(.otherExecution), .gate(.simultaneousFailovers), .gate(.targetHealthier):
                []
            }
        return rootCauses(of: symptoms)
    }
}

extension Recovery {
    /// The readiness, with the root causes as notes, and their repairs on the obstacles that they explain.
    func explainedReadiness(of state: ApplicationState) -> ReadinessView {
        var view: ReadinessView = readiness(of: state)
        let reasons: [String] = view.obstacles.map(\.reason)
        view.notes = view.notes.filter { !reasons.contains($0) } + gates.acceptedFindings(state)
        guard view.doubt == nil else { return view }
        let graph: DependencyGraph = alerting.diagnosis.graph(of: state)
        view.obstacles = causes(of: view.obstacles, in: graph, state).map { obstacle, causes in
            guard obstacle.fix?.isRepair != true, let repair = causes.compactMap(\.remedy).first(where: \.isRepair)
            else { return obstacle }
            return ReadinessView.Obstacle(obstacle.reason, code: obstacle.code, remedy: repair)
        }
        view.notes =
            graph.rootCauses.map { cause in
                let repair: [String] = cause.remedy.map { $0.isRepair ? [$0.text] : [] } ?? []
                return ([cause.problem ?? cause.name] + cause.evidence.prefix(2) + repair).joined(separator: "; ")
            } + view.notes
        return view
    }

    func causes(of shown: [ReadinessView.Obstacle], in graph: DependencyGraph, _ state: ApplicationState) -> [(
        obstacle: ReadinessView.Obstacle, causes: [Node]
    )] {
        let found: [FoundObstacle] =
            shown.isEmpty || graph.rootCauses.isEmpty ? [] : gates.obstacles(toFailoverOf: state).found
        return shown.map { view in
            (
                view,
                found.first { $0.view == view }.map { graph.rootCauses(of: $0, from: state.assignment.region) } ?? []
            )
        }
    }
}
