import Domain

/// An incident with its timeline.
package struct IncidentView: Hashable, Codable, Sendable {
    /// One event of the timeline.
    package struct Entry: Hashable, Codable, Sendable {
        /// When it happened.
        package var at: Timestamp
        package var by: OperatorName?
        /// What happened.
        package var text: String

        package init(at time: Timestamp, by name: OperatorName?, text: String) {
            at = time
            by = name
            self.text = text
        }
    }

    package var id: IncidentID
    /// The application that it is about; `nil` if it concerns several, or none.
    package var application: ApplicationID?
    /// All that it concerns or has concerned.
    package var applications: [ApplicationID]
    /// What happened, in one line.
    package var title: String
    /// When it was opened.
    package var openedAt: Timestamp
    /// Who acknowledged it; `nil` if nobody has.
    package var acknowledgedBy: OperatorName?
    /// The incident commander: whoever acknowledged it first, or took it over.
    package var commander: OperatorName?
    /// When it was resolved; `nil` while it is open.
    package var resolvedAt: Timestamp?
    /// Its events, oldest first; empty where incidents are listed.
    package var timeline: [Entry]
    /// The system when it was opened; `nil` where incidents are listed, and where none was recorded.
    package var map: SystemMap?

    package init(
        id: IncidentID,
        application: ApplicationID?,
        applications: [ApplicationID]? = nil,
        title: String,
        openedAt: Timestamp,
        acknowledgedBy: OperatorName?,
        commander: OperatorName? = nil,
        resolvedAt: Timestamp?,
        timeline: [Entry],
        map: SystemMap? = nil
    ) {
        self.id = id
        self.application = application
        self.applications = applications ?? application.map { [$0] } ?? []
        self.title = title
        self.openedAt = openedAt
        self.acknowledgedBy = acknowledgedBy
        self.commander = commander
        self.resolvedAt = resolvedAt
        self.timeline = timeline
        self.map = map
    }
}

/// Action items, and the status of plan reviews.
package struct FollowUpsView: Hashable, Codable, Sendable {
    /// The review status of one plan.
    package struct Review: Hashable, Codable, Sendable {
        package var application: ApplicationID
        /// The applied version.
        package var version: PlanVersion
        /// What was reviewed last; `nil` if nothing was.
        package var reviewedVersion: PlanVersion?
        /// Who reviewed it last.
        package var reviewedBy: OperatorName?
        /// When it was reviewed last.
        package var reviewedAt: Timestamp?
        /// When the next review is due; `nil` where the plan asks for no reviews.
        package var due: Timestamp?
        /// How the infrastructure has changed since the last review, or since the first plan.
        package var changes: [String]

        package init(
            application: ApplicationID,
            version: PlanVersion,
            reviewedVersion: PlanVersion?,
            reviewedBy operatorName: OperatorName?,
            reviewedAt time: Timestamp?,
            due: Timestamp?,
            changes: [String] = []
        ) {
            self.application = application
            self.version = version
            self.reviewedVersion = reviewedVersion
            reviewedBy = operatorName
            reviewedAt = time
            self.due = due
            self.changes = changes
        }
    }

    /// The action items.
    package var actions: [PromisedAction]
    /// The review status of each plan.
    package var reviews: [Review]

    package init(actions: [PromisedAction], reviews: [Review]) {
        self.actions = actions
        self.reviews = reviews
    }
}
