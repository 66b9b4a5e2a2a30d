import Domain
import OperatorAPI
import Runbook

/// Sets of backups that one runbook switches to, and that are too far apart in time: rows would refer to files that are
/// missing (safety contract, 3.7).
struct BackupSkew {
    private let restores: [AnnouncedRestore]
    private let scenario: Scenario
    private let limit: Duration

    /// `nil` if those with a known recovery point lie within the scenario's `skew`.
    init?(of all: [AnnouncedRestore], in scenario: Scenario) {
        restores = all.filter { $0.view.replacesProduction && $0.selection != nil }
        (self.scenario, limit) = (scenario, scenario.skew ?? Scenario.defaultSkew)
        guard restores.compactMap(\.selection).spread > limit else { return nil }
    }

    var summary: String {
        let times: [String] = restores.compactMap { restore in
            restore.selection.map { "\(restore.view.name) to \($0.reaches.text)" }
        }
        let spread: Duration = restores.compactMap(\.selection).spread
        return """
            scenario \(scenario.id) would take \(times.joined(separator: " and ")), which are \(spread.roundedText) apart; its skew is \
            \(limit.text)
            """
    }

    /// How to get sets that match.
    fileprivate var remedy: String {
        guard let time = newestMatch else { return "no listed backups match" }
        // A move always restores the latest.
        guard !scenario.movesRegion else { return "they last matched at \(time)" }
        let inputs: [String] = restores.compactMap(\.step.targetInput)
        let choice: String =
            inputs.count == restores.count
            ? inputs.unique.map { "--input \($0)=\(time)" }.joined(separator: " ")
            : "to: \"\(time)\" in each backup.restore step"
        return "the newest that match are restored with \(choice)"
    }

    /// The newest time for which all sets have a recovery point within the limit, and none a later one than was asked for.
    private var newestMatch: Timestamp? {
        let lists: [RecoveryPointList] = restores.compactMap(\.list)
        let asked: Timestamp? = restores.compactMap(\.selection?.end).max()
        let times: [Timestamp] = lists.flatMap(\.points).map { max($0.latest, $0.ended ?? $0.time) }
        return times.filter { $0 <= asked ?? $0 }.sorted(by: >).first { time in
            let target: RecoveryTarget = .time(time)
            let selections: [RecoveryTarget.Selection] = lists.filter { !$0.mayOmit(target) }.compactMap {
                try? target.select(from: $0.points)
            }
            return selections.count == lists.count && selections.spread <= limit
        }
    }
}

extension RecoveryTarget.Selection {
    /// It has no write from after this time.
    fileprivate var end: Timestamp { max(reaches, point.ended ?? reaches) }
}

extension [RecoveryTarget.Selection] {
    /// The time that a backup takes is no skew.
    fileprivate var spread: Duration {
        guard let last = map(\.reaches).max(), let first = map(\.end).min() else { return .zero }
        return last - first
    }
}

extension GateEvaluator {
    func skewDenials(_ skew: BackupSkew?, overrides: [GateOverride]) -> [Denial] {
        guard let skew, !overrides.contains(.skew) else { return [] }
        let reason: String =
            "\(skew.summary); \(skew.remedy) (to restore these anyway: --override \(GateOverride.skew.rawValue))"
        return [Denial(.dataLoss, reason, code: .backupsSkewed, override: .skew)]
    }

    /// The restores in place that would be denied for their newest backups.
    func skewObstacles(_ state: ApplicationState) -> [FoundObstacle] {
        state.plan.scenarios.filter { !$0.movesRegion && $0.runbook.switchedBackups.count > 1 }.compactMap { scenario in
            var scope: TemplateScope = state.scope(of: scenario, inputs: nil)
            for input in scenario.runbook.compactMap(\.targetInput) { scope.inputs[input] = "latest" }
            let occasion = RestoreOccasion(runbook: scenario.runbook, scope: scope)
            guard let skew = BackupSkew(of: announceRestores(occasion, state), in: scenario) else { return nil }
            let remedy: Remedy = .manual("back them up together, or raise scenarios.\(scenario.id).skew")
            return FoundObstacle(.gate(.dataLoss), .init(skew.summary, code: .backupsSkewed, remedy: remedy))
        }
    }
}
