/// Records about an incident.
package enum IncidentEvent: Hashable, Codable, Sendable {
    /// An incident was opened. Journal formats 1 to 3 have no `keys` and no `map`.
    /// - Parameter title: what happened, in one line.
    /// - Parameter keys: the facts that the title reports.
    case opened(
        id: IncidentID,
        subject: IncidentSubject,
        title: String,
        keys: [IncidentKey]? = nil,
        map: SystemMap? = nil
    )
    /// The incident also affects this application.
    case joined(id: IncidentID, application: ApplicationID)
    /// The incident is over for this application.
    case left(id: IncidentID, application: ApplicationID, reason: String)
    /// A note was added to the timeline.
    /// - Parameter text: the note.
    /// - Parameter keys: the facts that it reports; `nil` for an operator's note.
    case noted(id: IncidentID, text: String, by: OperatorName?, keys: [IncidentKey]? = nil)
    /// The incident was acknowledged. With a channel, the name is as claimed by that service or by the user; without
    /// one, it is verified by an operator's certificate.
    case acknowledged(id: IncidentID, by: OperatorName, channel: ChannelID? = nil)
    /// Another operator takes over as incident commander.
    /// - Parameter to: the new commander.
    case handedOver(id: IncidentID, to: OperatorName, by: OperatorName)
    /// Nobody acknowledged it, so these channels are paged too.
    /// - Parameter to: the channels that are paged.
    case escalated(id: IncidentID, application: ApplicationID, to: [ChannelID])
    /// The incident, or its resolution, was announced to customers.
    /// - Parameter text: the announcement.
    /// - Parameter isOver: whether it announces the resolution.
    case announced(id: IncidentID, application: ApplicationID, channel: ChannelID, text: String, isOver: Bool)
    /// The incident was resolved.
    case resolved(id: IncidentID, by: OperatorName?, reason: String)
}

extension IncidentEvent {
    var incident: IncidentID {
        switch self {
        case .opened(let id, _, _, _, _), .joined(let id, _), .left(let id, _, _), .noted(let id, _, _, _),
            .acknowledged(let id, _, _), .handedOver(let id, _, _), .escalated(let id, _, _),
            .announced(let id, _, _, _, _),
            .resolved(let id, _, _):
            id
        }
    }

    var author: OperatorName? {
        switch self {
        case .opened, .joined, .left, .escalated, .announced: nil
        case .noted(_, _, let by, _): by
        case .acknowledged(_, let by, _), .handedOver(_, _, let by): by
        case .resolved(_, let by, _): by
        }
    }

    var summary: String {
        switch self {
        case .opened(let id, _, let title, _, _): "incident \(id): \(title)"
        case .joined(let id, let application): "incident \(id) concerns \(application)"
        case .left(let id, let application, let reason): "incident \(id) is over for \(application): \(reason)"
        case .noted(let id, let text, let by?, _): "note by \(by) on \(id): \(text)"
        case .noted(let id, let text, nil, _): "incident \(id): \(text)"
        case .acknowledged(let id, let by, let channel):
            "incident \(id) acknowledged by \(by)" + (channel.map { " through \($0)" } ?? "")
        case .handedOver(let id, let operatorName, let by): "incident \(id) handed over to \(operatorName) by \(by)"
        case .escalated(let id, _, let channels):
            "incident \(id) escalated to \(channels.map(\.rawValue).joined(separator: ", "))"
        case .announced(let id, _, let channel, let text, _):
            "incident \(id): customers are notified on \(channel): \(text)"
        case .resolved(let id, let by, let reason): "incident \(id) resolved\(by.byline): \(reason)"
        }
    }
}

/// Records about the delivery of notifications.
package enum NotificationEvent: Hashable, Codable, Sendable {
    /// A notification was delivered. Earlier releases recorded neither the severity nor the incident.
    /// - Parameter title: its title.
    /// - Parameter severity: how urgent it is.
    case delivered(
        deduplicationKey: String,
        channel: ChannelID,
        title: String,
        severity: Notification.Severity? = nil,
        incident: IncidentID? = nil
    )
    /// A notification could not be delivered.
    /// - Parameter title: its title.
    case failed(
        deduplicationKey: String,
        channel: ChannelID,
        title: String,
        reason: String,
        incident: IncidentID? = nil
    )
}

extension NotificationEvent {
    var incident: IncidentID? {
        switch self {
        case .delivered(_, _, _, _, let incident), .failed(_, _, _, _, let incident): incident
        }
    }

    var summary: String {
        switch self {
        case .delivered(_, let channel, let title, _, _): "notified \(channel): \(title)"
        case .failed(_, let channel, let title, let reason, _): "could not notify \(channel): \(title) (\(reason))"
        }
    }
}

/// Records about a question to operators.
package enum QuestionEvent: Hashable, Codable, Sendable {
    /// A question was put to operators.
    case asked(Question)
    /// An operator answered.
    /// - Parameter isApproved: `false` for a rejection.
    /// - Parameter inputs: the values given with the approval.
    case answered(
        question: QuestionID,
        isApproved: Bool,
        by: OperatorName,
        reason: String,
        inputs: [String: String]? = nil
    )
    /// The question no longer needs an answer.
    case withdrawn(question: QuestionID, reason: String)
}

extension QuestionEvent {
    /// Only the question itself names its application.
    var application: ApplicationID? {
        switch self {
        case .asked(let question): question.application
        case .answered, .withdrawn: nil
        }
    }

    var author: OperatorName? {
        switch self {
        case .answered(_, _, let by, _, _): by
        case .asked, .withdrawn: nil
        }
    }

    var summary: String {
        switch self {
        case .asked(let question): "question \(question.id): \(question.text)"
        case .answered(let question, let isApproved, let by, let reason, _):
            "question \(question) \(isApproved ? "approved" : "rejected") by \(by): \(reason)"
        case .withdrawn(let question, let reason): "question \(question) withdrawn: \(reason)"
        }
    }
}

/// Records about follow-ups: action items and plan reviews.
package enum FollowUpEvent: Hashable, Codable, Sendable {
    /// An action item was added.
    case promised(PromisedAction, by: OperatorName)
    /// An action item was completed.
    /// - Parameter action: its ID.
    case done(action: ActionID, by: OperatorName, reason: String)
    /// A plan was reviewed.
    case reviewed(application: ApplicationID, version: PlanVersion, by: OperatorName, reason: String)
    /// Operators were reminded of a task.
    case reminded(FollowUp)
    /// The databases, backups, parameters and services on the application's hosts have changed.
    /// - Parameter with: what the hosts have now.
    case equipped(application: ApplicationID, with: [String])
}

extension FollowUpEvent {
    var application: ApplicationID? {
        switch self {
        case .promised(let action, _): action.application
        case .reviewed(let application, _, _, _), .reminded(.review(let application)), .equipped(let application, _):
            application
        case .done, .reminded(.action): nil
        }
    }

    var author: OperatorName? {
        switch self {
        case .promised(_, let by), .done(_, let by, _), .reviewed(_, _, let by, _): by
        case .reminded, .equipped: nil
        }
    }

    var summary: String {
        switch self {
        case .promised(let action, let by): "action \(action.id) of \(action.owner) noted by \(by): \(action.text)"
        case .done(let action, let by, let reason): "action \(action) is done, says \(by): \(reason)"
        case .reviewed(let application, let version, let by, let reason):
            "plan of \(application) version \(version) reviewed by \(by): \(reason)"
        case .reminded(.action(let action)): "operators were reminded of action \(action)"
        case .reminded(.review(let application)): "operators were reminded to review the plan of \(application)"
        case .equipped(let application, let capabilities):
            "hosts of \(application) have \(capabilities.isEmpty ? "no databases or services" : capabilities.joined(separator: ", "))"
        }
    }
}
