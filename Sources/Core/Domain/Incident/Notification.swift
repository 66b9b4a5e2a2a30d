/// Something people have to know.
package struct Notification: Hashable, Codable, Sendable {
    package enum Severity: String, Hashable, Codable, Sendable {
        /// Wakes a person.
        case page
        /// A person works on the trouble of a page.
        case acknowledged
        /// Good to know.
        case note
        /// The trouble of a page is over.
        case resolved
    }

    /// The same for everything about one trouble, so that receivers fold repetitions into one.
    package var deduplicationKey: String
    package var severity: Severity
    package var application: ApplicationID?
    package var incident: IncidentID?
    /// One line.
    package var title: String
    /// Reasons and figures, one a line.
    package var details: [String]
    package var at: Timestamp
    /// Whether it is of a drill, or about one: nothing is wrong with the application.
    package var drill: Bool
    /// Where people can acknowledge it; `nil` for all but pages, and where the controllers have no links.
    package var link: String?

    /// The beginning of titles about drills.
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

/// A person has taken on the trouble of a page.
package struct Acknowledgement: Hashable, Sendable {
    package var by: OperatorName
    package var at: Timestamp

    package init(by person: OperatorName, at time: Timestamp) {
        by = person
        at = time
    }
}

/// Names a question to people.
package struct QuestionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A decision that waits for a person.
package struct Question: Hashable, Codable, Sendable {
    package enum Subject: Hashable, Codable, Sendable {
        /// Whether a scenario in approval mode may run, and to which region.
        case scenario(ScenarioID, target: RegionID)
        /// Whether a runbook may pass its approval step.
        case step(ExecutionID, StepID)
        /// Whether customers may read of an incident on a channel.
        case announcement(IncidentID, ChannelID)
        /// Whether a drill may run that is due.
        case drill(DrillID)
    }

    package var id: QuestionID
    package var application: ApplicationID
    package var subject: Subject
    package var text: String
    package var incident: IncidentID?

    package init(
        id: QuestionID,
        application: ApplicationID,
        subject: Subject,
        text: String,
        incident: IncidentID?
    ) {
        self.id = id
        self.application = application
        self.subject = subject
        self.text = text
        self.incident = incident
    }
}
