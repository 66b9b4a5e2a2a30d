/// A notification to operators.
package struct Notification: Hashable, Codable, Sendable {
    package enum Severity: String, Hashable, Codable, Sendable, CaseIterable {
        /// Pages the on-call operator.
        case page
        /// An operator is working on the paged problem.
        case acknowledged
        /// Informational.
        case note
        /// The paged problem is resolved.
        case resolved
    }

    /// The same for all notifications about one problem, so receivers can deduplicate.
    package var deduplicationKey: String
    package var severity: Severity
    package var application: ApplicationID?
    package var incident: IncidentID?
    /// One line.
    package var title: String
    /// Reasons and figures, one a line.
    package var details: [String]
    package var at: Timestamp
    /// Whether it comes from a drill or is about one: the application itself is fine.
    package var drill: Bool
    /// The URL for acknowledging it; `nil` except for pages, and if the controllers have no links configured.
    package var link: String?

    /// The prefix of titles about drills.
    package static let drillMark = "Drill: "

    package init(
        deduplicationKey: String,
        severity: Severity,
        application: ApplicationID?,
        incident: IncidentID?,
        title: String,
        details: [String],
        at time: Timestamp,
        drill: Bool = false
    ) {
        self.deduplicationKey = deduplicationKey
        self.severity = severity
        self.application = application
        self.incident = incident
        self.title = title
        self.details = details
        at = time
        self.drill = drill
    }
}

/// An operator's acknowledgement of a page.
package struct Acknowledgement: Hashable, Sendable {
    package var by: OperatorName
    package var at: Timestamp

    package init(by operatorName: OperatorName, at time: Timestamp) {
        by = operatorName
        at = time
    }
}

/// Identifies a question to operators.
package struct QuestionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A decision that waits for an operator.
package struct Question: Hashable, Codable, Sendable {
    /// What a question decides.
    package enum Subject: Hashable, Codable, Sendable {
        /// Whether a scenario in approval mode may run, and to which region.
        case scenario(ScenarioID, target: RegionID)
        /// Whether a runbook may pass its approval step.
        case step(ExecutionID, StepID)
        /// Whether an incident may be announced to customers on a channel.
        case announcement(IncidentID, ChannelID)
        /// Whether a due drill may run.
        case drill(DrillID)
    }

    package var id: QuestionID
    package var application: ApplicationID
    package var subject: Subject
    /// What the operator is asked.
    package var text: String
    /// The text without the loss at the time it was asked; `nil` unless it is about a scenario, and from earlier releases.
    package var title: String?
    package var incident: IncidentID?
    /// What an approval confirms; `nil` except for a manual step.
    package var checklist: [String]?
    /// The values that an approval must supply; `nil` for none.
    package var inputs: [ScenarioInput]?

    /// The command that answers yes.
    package var approval: String { "holdfast approve \(id)\(inputs?.requiredOptions ?? "")" }

    package init(
        id: QuestionID,
        application: ApplicationID,
        subject: Subject,
        text: String,
        title: String? = nil,
        incident: IncidentID?
    ) {
        self.id = id
        self.application = application
        self.subject = subject
        self.text = text
        self.title = title
        self.incident = incident
    }
}
