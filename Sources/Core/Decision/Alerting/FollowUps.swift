import Domain
import OperatorAPI

// Action items and plan reviews. Operators get reminders until they are done, never pages.
extension Alerting {
    mutating func remindOfFollowUps() {
        for reminder in reminders where reminder.due <= now.wall {
            record(.followUp(.reminded(reminder.followUp)))
            let notification = Notification(
                deduplicationKey: reminder.key,
                severity: .note,
                application: reminder.application,
                incident: reminder.incident,
                title: reminder.title,
                details: [reminder.changeSummary, reminder.remedy].compactMap { $0 },
                at: now.wall
            )
            for channel in channels(for: reminder.application) {
                emit(.notify(PendingNotification(notification: notification, channel: channel)))
            }
        }
    }

    /// Creates an action item for the post-mortem of a recovery's incident, if the plan asks for one.
    ///
    /// - Returns: the summary for the team; empty if it was sent before.
    mutating func promisePostMortem(after recovery: ExecutionHeader) -> [String] {
        guard let delay = cluster.applications[recovery.application]?.plan.communications.postMortem,
            recovery.drill == nil,
            let incident = recovery.incident.flatMap({ cluster.incidents[$0] })
        else { return [] }
        guard !cluster.actions.values.contains(where: { $0.isPostMortem && $0.action.incident == incident.id }) else {
            return []
        }
        let action = PromisedAction(
            id: cluster.nextAction,
            text: "hold the post-mortem of \(incident.id)",
            owner: (incident.commander ?? incident.acknowledgedBy)?.rawValue ?? "the team",
            due: now.wall + delay,
            application: recovery.application,
            incident: incident.id
        )
        record(.followUp(.promised(action, by: ActionState.automaticAuthor)))
        return [
            "summary of \(incident.id): \(incident.headline), from \(incident.openedAt.text) on; \(recovery.scenario) had ended after \((now.wall - incident.openedAt).brief.text)",
            "its report: holdfast report \(incident.id)",
            "the post-mortem is due by \(action.due.text) (\(action.id)); to send invitations: holdfast report \(incident.id) --invitation",
        ]
    }

    /// A failover is not held by findings, so each harmful one becomes an action item, of which operators are reminded
    /// until they mark it as done.
    ///
    /// - Returns: a line for each.
    mutating func promiseRepairs(after move: ExecutionHeader) -> [String] {
        var lines: [String] = []
        for finding in move.findings ?? [] where finding.blocks(.plannedMove) {
            let action = PromisedAction(
                id: cluster.nextAction,
                text: "check what \(move.id) has left: \(finding.text)",
                owner: "the team",
                due: now.wall + .day,
                application: move.application,
                incident: move.incident
            )
            record(.followUp(.promised(action, by: ActionState.automaticAuthor)))
            lines.append("\(finding.text) (\(action.id))")
        }
        return lines
    }

    /// A reminder, sent when it is due and then weekly.
    struct Reminder {
        var followUp: FollowUp
        var due: Timestamp
        var application: ApplicationID?
        var incident: IncidentID?
        var title: String
        /// What has led to it.
        var changeSummary: String?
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
                changeSummary: review.changeSummary,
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

// The resources on the agents' hosts are journalled when they change, so that every later leader can compare.
extension Alerting {
    /// Runs infrequently, so that a host that is being set up has reported everything by then.
    mutating func watchInfrastructure() {
        guard now.instant >= infrastructureDueAt else { return }
        infrastructureSeenAt = now.instant
        let (found, silent) = capabilities
        for (application, state) in cluster.applications where state.plan.reviews != nil {
            let reported = found[application, default: []].sorted()
            guard reported != state.capabilities, state.plan.regions.allSatisfy({ !silent.contains($0.id) }) else {
                continue
            }
            record(.followUp(.equipped(application: application, with: reported)))
        }
    }

    /// The resources of hosts that serve only one application (on shared hosts the owner is uncertain), and the regions
    /// with an agent that has not said hello to this controller yet.
    private var capabilities: (found: [ApplicationID: Set<String>], silent: Set<RegionID>) {
        let everyone = Set(cluster.applications.keys)
        var found: [ApplicationID: Set<String>] = [:]
        var silent: Set<RegionID> = []
        for agent in monitoring.agents.values where agent.isDrained || agent.isExpected(at: now.instant) {
            guard let hello = agent.hello else {
                if !agent.isDrained { silent.insert(agent.region) }
                continue
            }
            let guarded = Set(hello.fences.map(\.application))
            let served = guarded.isEmpty ? everyone : guarded
            guard served.count == 1, let application = served.first else { continue }
            found[application, default: []].formUnion(hello.capabilities.map { "\($0) in \(agent.region)" })
        }
        return (found, silent)
    }

    /// The first check is late, so that a new leader has heard from every agent.
    var infrastructureDueAt: Instant {
        infrastructureSeenAt.map { $0 + .seconds(600) } ?? (context.leadsSince ?? context.startedAt) + .seconds(3600)
    }
}

extension AgentHello {
    fileprivate var capabilities: [String] {
        [AgentNoun.database, .backup, .parameter, .service].flatMap { noun in
            noun.names(in: hooks).map { "\(noun.rawValue) \($0)" }
        }
    }
}

extension ClusterState {
    var nextAction: ActionID { ActionID("A-\(actions.count + 1)") }
}
