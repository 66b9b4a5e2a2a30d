import Client
import Domain
import OperatorAPI

/// Renders the current cost of a failover next to the plan's objectives.
package enum ObjectivesText {
    package static func lines(_ views: [ObjectivesView]) -> [StyledText] {
        guard !views.isEmpty else { return [StyledText("no plan is applied", .faint)] }
        var table = Table("APPLICATION", "ACTIVE", "OBJECTIVE", "ALLOWED", "NOW")
        for view in views {
            for target in view.targets {
                table.add(
                    StyledText(view.application.rawValue, .strong),
                    StyledText(view.active.rawValue),
                    StyledText("data lost"),
                    allowed(view.objectives.rpo),
                    loss(in: target, view)
                )
            }
            for (name, limit) in [
                ("recovery", view.objectives.rto), ("downtime", view.objectives.maxTolerableDowntime),
            ] {
                table.add("", "", StyledText(name), allowed(limit), recovery(view.recovery, within: limit))
            }
        }
        return table.lines() + views.flatMap { view in view.divergences.flatMap { lines($0, of: view.application) } }
    }

    private static func allowed(_ limit: Duration?) -> StyledText {
        limit.map { StyledText($0.text) } ?? StyledText("–", .faint)
    }

    /// Repeats in text what the colour indicates.
    private static func excess(_ ink: Ink) -> StyledText {
        ink == .bad ? StyledText(" – more than allowed", .bad) : StyledText()
    }

    package static func loss(in target: ObjectivesView.Target, _ view: ObjectivesView) -> StyledText {
        let place = StyledText("to \(target.region): ")
        guard let loss = target.loss else {
            return place + (view.isLossMeasured ? StyledText("unknown", .bad) : StyledText("not measured", .faint))
        }
        let ink = ink(loss.loss, within: view.objectives.rpo)
        return place + StyledText("at most \(loss.summary)", ink) + excess(ink)
    }

    // MARK: Recovery

    package static func recovery(_ view: RecoveryView?, within limit: Duration?) -> StyledText {
        guard let view else { return StyledText("no upper bound", .warning) }
        let most = StyledText("at most \(view.longest.text)", view.ink(within: limit))
        let operatorTime = StyledText(view.waitsForPeople ? ", plus operator response time" : "")
        guard view.steps.contains(where: \.isMeasured) else {
            return most + operatorTime + excess(view.ink(within: limit))
        }
        let ink = ink(view.expected, within: limit)
        let expected = StyledText("about \(TimeText.short(view.expected))", ink)
        return expected + StyledText(" (\(view.basis)), ", .faint) + most + operatorTime + excess(ink)
    }

    package static func ink(_ value: Duration, within limit: Duration?) -> Ink {
        limit.map { value > $0 ? .bad : .good } ?? .good
    }

    // MARK: Divergences

    private static func lines(_ divergence: DivergenceView, of application: ApplicationID) -> [StyledText] {
        [
            StyledText(),
            StyledText(application.rawValue, .strong) + StyledText(": \(divergence.summary)", .warning),
            StyledText("  \(divergence.remedy.text)", .accent),
        ]
    }
}

extension RecoveryView {
    /// The basis of the estimate.
    fileprivate var basis: String {
        let estimated = steps.filter { !$0.isMeasured }.map(\.step.rawValue)
        return estimated.isEmpty ? "measured" : "measured except \(estimated.joined(separator: ", "))"
    }

    /// An upper bound above the objective is only a warning while the measured time is within it.
    fileprivate func ink(within limit: Duration?) -> Ink {
        let isSurelyWithin = limit.map { longest <= $0 } ?? true
        if isSurelyWithin { return .good }
        return steps.allSatisfy(\.isMeasured) && limit.map { expected <= $0 } ?? true ? .warning : .bad
    }
}

extension ObjectivesHistoryView.Recovery {
    package var place: String { source == target ? "in \(source)" : "\(source) → \(target)" }
}
