import Domain
import Runbook

// Which promotions the fences of a move's target stay closed for (``AwaitedPromotions``).
extension ClusterState {
    /// The promotion hooks that are still to run before the application is activated.
    ///
    /// - Parameters:
    ///   - state: the application.
    ///   - assignment: as the snapshot has it, which may be ahead of the journal that this controller has read.
    /// - Returns: none unless a move is under way.
    func awaitedPromotions(of state: ApplicationState, under assignment: Assignment) -> [HookName] {
        guard state.assignment.epoch >= assignment.epoch else {
            return state.plan.scenarios.filter(\.movesRegion).flatMap(\.runbook.firstPromotions).compactMap(
                \.action.hook
            ).unique
        }
        guard let move = openExecution(of: state.plan.application)?.state, move.header.isMove else { return [] }
        return move.header.runbook.firstPromotions.filter { move.progress(of: $0.id)?.isDone == false }
            .compactMap(\.action.hook).unique
    }
}

extension [Step] {
    /// The promotions that wait for nothing which may need the fenced ports, such as a hook that queries the standby.
    fileprivate var firstPromotions: [Step] {
        let graph = StepGraph(self)
        return filter { step in
            guard step.action.databaseAction == .promote else { return false }
            let before = graph.upstream(of: step.id)
            return !contains { before.contains($0.id) && $0.mayUseTarget }
        }
    }
}

extension Step {
    fileprivate var mayUseTarget: Bool {
        guard action.uses.kind?.entry.mayUseFencedPorts == true else { return false }
        let region = action.with["region"]?.scalarText.flatMap { try? Template($0) }
        return region?.onlyPath != .region(.source)
    }
}
