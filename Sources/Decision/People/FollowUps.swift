import Domain
import OperatorAPI

/// A promised action, and what became of it.
package struct ActionState: Hashable, Sendable {
    var action: PromisedAction
    var remindedAt: Timestamp?
}

/// How the reviews of one application's plan stand.
package struct ReviewState: Hashable, Sendable {
    /// The last one, or the first plan.
    var since: Timestamp
    var version: PlanVersion?
    var by: OperatorName?
    /// When customers were last without the application: that is to be learned from.
    var outageEndedAt: Timestamp?
    var remindedAt: Timestamp?
    /// The infrastructure at the last review.
    var seen: Infrastructure
    /// What has become of it since.
    private(set) var changes: [String] = []
    /// When it changed; `nil` again when people have been reminded, which is done once.
    var changedAt: Timestamp?

    /// After an outage or a change of the infrastructure the plan is reviewed soon.
    func due(every interval: Duration) -> Timestamp {
        let lesson = outageEndedAt.flatMap { $0 > since ? $0 : nil }
        return [lesson, changedAt].compactMap { $0.map { $0 + Self.soon } }.reduce(since + interval, min)
    }

    mutating func compare(_ present: Infrastructure, at time: Timestamp) {
        // What was there already is no change when it is heard of first.
        seen.equipment = seen.equipment ?? present.equipment
        let newer = present.changes(since: seen)
        guard newer != changes else { return }
        changes = newer
        changedAt = newer.isEmpty ? nil : changedAt ?? time
    }

    /// What has changed, in one line; `nil` if nothing has.
    fileprivate var news: String? {
        guard !changes.isEmpty else { return nil }
        let rest = changes.count - Self.mostNamed
        let more = rest > 0 ? ["and \(rest) more: holdfast actions"] : []
        let before = version.map { "version \($0) was reviewed" } ?? "the first plan"
        return "changed since \(before): " + (changes.prefix(Self.mostNamed) + more).joined(separator: "; ")
    }

    private static let soon = Duration.seconds(7 * 86_400)
    /// As many as a page can show.
    private static let mostNamed = 10
}

// What people have promised, and the reviews of plans: they are reminded until it is done, and no one is woken.
extension ControllerTurn {
    mutating func remindOfFollowUps() {
        for reminder in machine.reminders where reminder.due <= now.wall {
            record(.followUp(.reminded(reminder.followUp)))
            let notification = Notification(
                deduplicationKey: reminder.key,
                severity: .note,
                application: reminder.application,
                incident: reminder.incident,
                title: reminder.title,
                details: [reminder.news, reminder.remedy].compactMap { $0 },
                at: now.wall
            )
            for channel in channels(for: reminder.application) {
                order(.notify(PendingNotification(notification: notification, channel: channel)))
            }
        }
    }

    mutating func promise(
        _ text: String,
        _ owner: String,
        _ due: Timestamp,
        _ incident: IncidentID?,
        _ application: ApplicationID?,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let about = incident.flatMap { machine.cluster.incidents[$0] }
        guard incident == nil || about != nil else { return answer(request, .usage, "there is no such incident") }
        if let refusal = machine.refusalOfNewRecords { return answer(request, .refused, refusal) }
        guard application.map({ machine.cluster.applications[$0] != nil }) ?? true else {
            return answer(request, .usage, "there is no such application")
        }
        let action = PromisedAction(
            id: ActionID("A-\(machine.cluster.actions.count + 1)"),
            text: text,
            owner: owner,
            due: due,
            application: application ?? about?.applications.first,
            incident: incident
        )
        record(.followUp(.promised(action, by: name)))
        answer(request, .done, "\(action.id) is noted; people are reminded of it from \(due.text) on")
    }

    mutating func finish(_ id: ActionID, _ reason: String, for request: RequestNumber, by name: OperatorName) {
        if let refusal = machine.refusalOfNewRecords { return answer(request, .refused, refusal) }
        guard let action = machine.cluster.actions[id]?.action else {
            return answer(request, .usage, "there is no action \(id); see holdfast actions --all")
        }
        if action.doneBy == nil { record(.followUp(.done(action: id, by: name, reason: reason))) }
        answer(request, .done, "\(id) is done")
    }

    mutating func review(
        _ application: ApplicationID,
        _ reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        if let refusal = machine.refusalOfNewRecords { return answer(request, .refused, refusal) }
        guard let state = machine.cluster.applications[application] else {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        let version = state.planVersion
        record(.followUp(.reviewed(application: application, version: version, by: name, reason: reason)))
        let next = state.plan.reviews.map { "; the next review is due at \(now.wall + $0)" } ?? ""
        answer(request, .done, "version \(version) of the plan of \(application) is reviewed\(next)")
    }
}

extension ControllerMachine {
    /// Something that people are told of when it is due, and then every week.
    struct Reminder {
        var followUp: FollowUp
        var due: Timestamp
        var application: ApplicationID?
        var incident: IncidentID?
        var title: String
        /// What has led to it.
        var news: String?
        var remedy: String

        var key: String {
            switch followUp {
            case .action(let id): "holdfast/action/\(id)"
            case .review(let application): "holdfast/\(application)/review"
            }
        }
    }

    var reminders: [Reminder] {
        let actions = cluster.actions.values.filter { $0.action.doneBy == nil }.map { state in
            Reminder(
                followUp: .action(state.action.id),
                due: Self.next(after: state.remindedAt, from: state.action.due),
                application: state.action.application,
                incident: state.action.incident,
                title: "action \(state.action.id) of \(state.action.owner) is due: \(state.action.text)",
                remedy: "when it is done: holdfast actions done \(state.action.id)"
            )
        }
        let reviews = cluster.applications.values.compactMap { state -> Reminder? in
            guard let interval = state.plan.reviews, let review = state.review else { return nil }
            let application = state.plan.application
            return Reminder(
                followUp: .review(application),
                due: Self.next(after: review.remindedAt, from: review.due(every: interval)),
                application: application,
                title: "the plan of \(application) is to be reviewed",
                news: review.news,
                remedy: "when that is done: holdfast plan review \(application) --reason …"
            )
        }
        return actions.sorted { $0.key < $1.key } + reviews
    }

    private static func next(after reminder: Timestamp?, from due: Timestamp) -> Timestamp {
        max(due, reminder.map { $0 + .seconds(7 * 86_400) } ?? due)
    }

    func followUps(includeDone: Bool) -> FollowUpsView {
        let actions = cluster.actions.values.filter { includeDone || $0.action.doneBy == nil }
            .sorted { ($0.action.due, $0.action.id) < ($1.action.due, $1.action.id) }
        return FollowUpsView(
            actions: actions.map(\.action),
            reviews: cluster.applications.values.map { state in
                FollowUpsView.Review(
                    application: state.plan.application,
                    version: state.planVersion,
                    reviewedVersion: state.review?.version,
                    reviewedBy: state.review?.by,
                    reviewedAt: state.review?.version == nil ? nil : state.review?.since,
                    due: state.plan.reviews.flatMap { state.review?.due(every: $0) },
                    changes: state.review?.changes ?? []
                )
            }
        )
    }
}
