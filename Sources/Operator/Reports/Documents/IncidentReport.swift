import Client
import Domain
import OperatorAPI

/// The incident report, for the post-incident review and for those who were not involved. Its authors add the root
/// cause and the action items.
package struct IncidentReport {
    let incident: IncidentView
    /// The executions that it triggered, oldest first.
    let executions: [ExecutionView]
    /// What their hooks printed.
    let output: [ExecutionID: [OutputLine]]
    let histories: [ObjectivesHistoryView]
    /// The applications as they are now.
    let applications: [ApplicationView]
    /// Its action items.
    let actions: [PromisedAction]

    package var document: Document {
        Document(
            title: "\(incident.id): \(incident.title)",
            blocks: summary + impact + system + timeline + recovery + problems + review + afterwards
        )
    }

    private var summary: [Document.Block] {
        let end =
            incident.resolvedAt.map { "\($0), after \(($0 - incident.openedAt).roundedText)" } ?? "it is still open"
        let rows = [
            ("Applications", incident.applications.map(\.rawValue).joined(separator: ", ")),
            ("Began", "\(incident.openedAt)"), ("Ended", end),
            ("Acknowledged by", incident.acknowledgedBy?.rawValue ?? "no one"),
            ("Led by", incident.commander?.rawValue ?? "no one"),
        ]
        return [.heading(2, "Summary"), .table(["", ""], rows: rows.map { [[.text($0)], [.text($1)]] })]
    }

    private var impact: [Document.Block] {
        let ids = Set(executions.map(\.id))
        let items = histories.flatMap { history in
            history.recoveries.filter { ids.contains($0.execution) }.reversed().map { recovery -> Document.Prose in
                let met: String = recovery.claim?.isConfirmed == false ? "not verified" : "met"
                let objective = (recovery.rto ?? history.objectives.rto).map {
                    "; the objective of \($0.text) was \(recovery.took > $0 ? "missed" : met)"
                }
                let took: String = recovery.range ?? recovery.took.roundedText
                return [
                    .text("\(history.application) was recovered in \(recovery.target) after \(took)"),
                    .text("\(objective ?? ""). The first symptom was at \(recovery.began)."),
                ]
            }
        }
        let recovered = Set(histories.flatMap(\.recoveries).map(\.execution))
        let others = executions.filter { !recovered.contains($0.id) }.map { execution -> Document.Prose in
            let took = execution.took.map { " after \($0.roundedText)" } ?? ""
            return [.text("\(execution.id) is \(execution.outcome?.text.plain ?? "under way")\(took)")]
        }
        let none = Document.Block.paragraph(["No application had to be recovered."])
        return [
            .heading(2, "Impact"), (items + others).isEmpty ? none : .list(items + others),
            Self.gap("What customers saw, and which data was lost"),
        ]
    }

    private var system: [Document.Block] {
        guard let map = incident.map else { return [] }
        let rows: [[Document.Prose]] = map.causes.map { cause in
            let effects: [String] = map.consequences(of: cause.id).compactMap(\.problem)
            return [[cause.problem ?? cause.title], cause.evidence, effects].map { [.text($0.joined(separator: "\n"))] }
        }
        return [
            .heading(2, "The system at the time of the failure"),
            .paragraph([.text("\(map.application) was active in \(map.active) at \(map.at).")]), .map(map),
        ] + (rows.isEmpty ? [] : [.table(["Diagnosed cause", "Evidence", "Effects"], rows: rows)])
    }

    private var timeline: [Document.Block] {
        let rows = incident.timeline.map { entry -> [Document.Prose] in
            [[.text("\(entry.at)")], [.text(entry.by?.rawValue ?? "Holdfast")], [.text(entry.text)]]
        }
        return [.heading(2, "Timeline"), .table(["When", "Who", "What"], rows: rows)]
    }

    private var recovery: [Document.Block] {
        executions.isEmpty ? [] : [.heading(2, "Recovery")] + executions.flatMap(blocks)
    }

    private func blocks(of execution: ExecutionView) -> [Document.Block] {
        let way =
            execution.source == execution.target
            ? "in \(execution.source)" : "\(execution.source) → \(execution.target)"
        let took = execution.took.map { " after \($0.roundedText)" } ?? ""
        let end =
            "\(execution.outcome?.text.plain ?? "still under way")\(took)\(execution.reason.map { ": \($0)" } ?? "")"
        let rows = execution.steps.map { step -> [Document.Prose] in
            let outputs = step.outputs.sorted { $0.key < $1.key }.map { "\($0)=\($1)" }
            let details = ([step.reason].compactMap { $0 } + outputs).filter { !$0.isEmpty }.joined(separator: "; ")
            return [
                [.text("\(step.id)")], [.text(step.state.text.plain)], [.text(step.took?.roundedText ?? "–")],
                [.text(details)],
            ]
        }
        return [
            .heading(3, "\(execution.id): \(execution.scenario) (\(execution.occasion)), \(way)"),
            .paragraph([.text("Result: \(end)")]),
            .table(["Step", "Result", "Took", "Details"], rows: rows),
        ] + execution.steps.flatMap { printed(by: $0, of: execution) }
    }

    /// Limited to what the journal retains, so that every controller produces the same report at any time.
    private func printed(by step: StepView, of execution: ExecutionView) -> [Document.Block] {
        let lines = output[execution.id, default: []].filter { $0.step == step.id }
        return Set(lines.map(\.attempt)).sorted().flatMap { attempt -> [Document.Block] in
            let end = PrintedEnd(lines.filter { $0.attempt == attempt }.map(\.text))
            return [
                .paragraph([.text("\(step.id) printed\(step.attempt > 1 ? " in attempt \(attempt)" : ""):")]),
                .printed(end.lines.map { StyledText($0).plain }),
            ]
        }
    }

    /// The failed and slow steps, which the review should examine first.
    private var problems: [Document.Block] {
        let steps = executions.flatMap { execution in
            execution.steps.map { (name: "\($0.id) of \(execution.id)", step: $0) }
        }
        let failed = steps.filter {
            $0.step.wasRetried || $0.step.attempt > 2 || [.failed, .inDoubt].contains($0.step.state)
        }.map {
            name,
            step -> Document.Prose in
            let undo: String = step.compensation == nil ? "" : ", including those to undo it"
            let attempts: String = step.attempt > 1 ? " after \(step.attempt) attempts\(undo)" : ""
            return [.text("\(name): \(step.state.text.plain)\(attempts)")]
        }
        let slowest = steps.max { $0.step.took ?? .zero < $1.step.took ?? .zero }.flatMap { name, step in
            step.took.map { took -> Document.Prose in [.text("\(name) took longest: \(took.roundedText)")] }
        }
        let items = failed + (slowest.map { [$0] } ?? [])
        return items.isEmpty ? [] : [.heading(2, "What was slow or failed"), .list(items)]
    }

    private var review: [Document.Block] {
        let rows = actions.map { action -> [Document.Prose] in
            let due = action.doneBy == nil ? String(action.due.description.prefix(10)) : "done"
            return [[.text("\(action.id): \(action.text)")], [.text(action.owner)], [.text(due)]]
        }
        let table: Document.Block =
            rows.isEmpty
            ? .paragraph([
                "To be agreed. Note each with ", .code("holdfast actions add"), ", so that it is not forgotten.",
            ])
            : .table(["Action", "Owner", "Due"], rows: rows)
        return [
            .heading(2, "Root cause"), Self.gap("The cause, and why it was not noticed before"), .heading(2, "Actions"),
            table,
        ]
    }

    /// As the disaster recovery plan asks for it after every recovery.
    private var afterwards: [Document.Block] {
        let states = applications.map { view -> Document.Prose in
            let verdict =
                view.regions.first { $0.region == view.activeRegion }?.verdict?.predicate ?? "is not judged yet"
            let place = "\(view.application) is active in \(view.activeRegion), which \(verdict)"
            return [.text(view.isActivated ? place : "\(view.application) does not serve customers yet")]
        }
        let tasks = [
            "run the whole suite of tests", "verify that the data is consistent", "check the integrations",
            "tell customers that service is restored", "hold the review, and bring the plan up to date",
        ]
        return [.heading(2, "Follow-up"), .list(states + tasks.map { [.text("To do: \($0)")] })]
    }

    private static func gap(_ what: String) -> Document.Block { .paragraph([.text("To be written: \(what).")]) }
}
