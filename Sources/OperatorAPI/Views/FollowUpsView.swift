import Domain

/// What people have promised, and how the reviews of the plans stand.
package struct FollowUpsView: Hashable, Codable, Sendable {
    package struct Review: Hashable, Codable, Sendable {
        package var application: ApplicationID
        /// The applied version.
        package var version: PlanVersion
        /// What was reviewed last; `nil` if nothing was.
        package var reviewedVersion: PlanVersion?
        package var reviewedBy: OperatorName?
        package var reviewedAt: Timestamp?
        /// `nil` where the plan asks for no reviews.
        package var due: Timestamp?
        /// How the infrastructure has changed since the last review, or since the first plan; `nil` from an older controller.
        package var changes: [String]?

        package init(
            application: ApplicationID,
            version: PlanVersion,
            reviewedVersion: PlanVersion?,
            reviewedBy person: OperatorName?,
            reviewedAt time: Timestamp?,
            due: Timestamp?,
            changes: [String]? = nil
        ) {
            self.application = application
            self.version = version
            self.reviewedVersion = reviewedVersion
            reviewedBy = person
            reviewedAt = time
            self.due = due
            self.changes = changes
        }
    }

    package var actions: [PromisedAction]
    package var reviews: [Review]

    package init(actions: [PromisedAction], reviews: [Review]) {
        self.actions = actions
        self.reviews = reviews
    }
}
