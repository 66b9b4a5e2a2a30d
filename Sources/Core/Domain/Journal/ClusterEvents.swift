/// Records about the controllers themselves.
package enum ControllersEvent: Hashable, Codable, Sendable {
    /// A controller became the leader.
    case leaderElected(controller: ControllerID)
    /// A change of the set began, or has ended: in the new set, or back in the old one (safety contract, 3.1 rule 7).
    /// `by` is `nil` where the leader completes what an operator began.
    case setChanged(ControllerSetDescription, by: OperatorName?, reason: String)
    /// The records after this one continue from a backup that ended with the record before it (rule 8).
    case restored(Restoration)
}

extension ControllersEvent {
    var author: OperatorName? {
        switch self {
        case .leaderElected: nil
        case .setChanged(_, let by, _): by
        case .restored(let restoration): restoration.by.first
        }
    }

    var summary: String {
        switch self {
        case .leaderElected(let controller): "\(controller) leads"
        case .setChanged(let set, let by, let reason): "controllers are \(set.summary)\(by.byline): \(reason)"
        case .restored(let restoration):
            "restored up to the record before this one by \(restoration.by.map(\.rawValue).joined(separator: " and ")), controllers are \(restoration.controllers.summary): \(restoration.reason)"
        }
    }
}

/// Records about agents and their fences.
package enum AgentEvent: Hashable, Codable, Sendable {
    /// An agent connected for the first time.
    case enrolled(agent: AgentID, region: RegionID)
    /// An agent was drained, or returned to service.
    /// - Parameter isDrained: `false` if it was returned to service.
    case drained(agent: AgentID, isDrained: Bool, by: OperatorName, reason: String)
    /// An agent reported on one of its fences.
    case fence(agent: AgentID, application: ApplicationID, FenceEvent)
    /// A pause or a fail-open fence changed.
    case failOpen(application: ApplicationID, FailOpenEvent)
    /// The guarantors of an application changed.
    case guarantors(application: ApplicationID, GuarantorEvent)
    /// The primary of the active region was seen with a new lineage.
    /// - Parameter check: the check that measures its database.
    case lineage(application: ApplicationID, region: RegionID, check: CheckID, WALLineage)
}

extension AgentEvent {
    var application: ApplicationID? {
        switch self {
        case .enrolled, .drained: nil
        case .fence(_, let application, _), .failOpen(let application, _), .guarantors(let application, _),
            .lineage(let application, _, _, _):
            application
        }
    }

    var author: OperatorName? {
        switch self {
        case .enrolled, .fence, .guarantors, .lineage: nil
        case .drained(_, _, let by, _): by
        case .failOpen(_, let event): event.author
        }
    }

    var summary: String {
        switch self {
        case .enrolled(let agent, let region): "agent \(agent) of \(region) enrolled"
        case .drained(let agent, let isDrained, let by, let reason):
            "agent \(agent) \(isDrained ? "drained" : "back in use") by \(by): \(reason)"
        case .failOpen(let application, let event): "\(application): \(event.summary)"
        case .guarantors(let application, let event): "\(application): \(event.summary)"
        case .lineage(let application, let region, let check, let lineage):
            "\(application): check \(check) sees the primary in \(region) on timeline \(lineage.timeline)"
        case .fence(let agent, let application, let event):
            "the fence of agent \(agent) for \(application) \(event.summary)"
        }
    }
}

/// Records about a plan.
package indirect enum PlanEvent: Hashable, Codable, Sendable {
    /// A plan was applied.
    /// - Parameter source: the text of the plan file.
    case applied(version: PlanVersion, plan: Plan, source: String, by: OperatorName, reason: String)
    /// A plan was removed. The application's epoch and version numbers stay in the store, for a later plan of the same
    /// name.
    case removed(application: ApplicationID, by: OperatorName, reason: String)
    /// A watch-only plan would have acted.
    case watched(application: ApplicationID, decision: WatchedDecision)
}

extension PlanEvent {
    var application: ApplicationID {
        switch self {
        case .applied(_, let plan, _, _, _): plan.application
        case .removed(let application, _, _), .watched(let application, _): application
        }
    }

    var author: OperatorName? {
        switch self {
        case .applied(_, _, _, let by, _), .removed(_, let by, _): by
        case .watched: nil
        }
    }

    var summary: String {
        switch self {
        case .applied(let version, let plan, _, let by, let reason):
            "plan of \(plan.application) version \(version) applied by \(by): \(reason)"
        case .removed(let application, let by, let reason): "plan of \(application) removed by \(by): \(reason)"
        case .watched(let application, let decision): "\(application) is watch-only: \(decision.summary)"
        }
    }
}
