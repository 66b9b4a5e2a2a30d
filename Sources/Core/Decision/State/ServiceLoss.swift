import Domain
import Runbook

/// Whether an application is available to customers, according to the journal.
private enum Service {
    case works
    case lost
    /// Nothing new is known.
    case uncertain
}

// Tracks when an outage may have begun. It ends only when service is certain to be restored.
extension ClusterState {
    /// Updates the outage state after a change whose first symptom appeared at `time`.
    mutating func noteService(of application: ApplicationID, since time: Timestamp) {
        guard let state = applications[application] else { return }
        switch state.service {
        case .works: applications[application]?.lossSince = nil
        case .lost: applications[application]?.lossSince = state.lossSince ?? time
        case .uncertain: break
        }
    }
}

extension ApplicationState {
    fileprivate var service: Service {
        guard assignment.isActivated else { return .lost }
        switch verdicts[assignment.region] {
        case .healthy: return .works
        case .failed, .unreachable, .degraded: return .lost
        // Without grants or promises the region fences itself.
        case .isolated, .unknown: return failsClosed && guarantors == nil ? .lost : .uncertain
        case nil: return .uncertain
        }
    }
}

extension ClusterState {
    /// The open incidents that cover the application's current outage.
    func losses(of state: ApplicationState) -> [Incident] {
        guard state.lossSince != nil else { return [] }
        return openIncidents.filter { $0.subject.isLossOfService && isAbout($0, state) }
    }

    /// The incident's applications that are unavailable. Once one has moved, the incident only concerns repairing the
    /// region.
    func unavailableApplications(in incident: Incident) -> [ApplicationState] {
        guard !isSuperseded(incident) else { return [] }
        return (incident.subject.application.map { [$0] } ?? incident.members).compactMap { applications[$0] }
            .filter { $0.lossSince != nil && isAbout(incident, $0) }
    }

    /// Whether the incident is about the application's current outage, and not about a region that it has left.
    private func isAbout(_ incident: Incident, _ state: ApplicationState) -> Bool {
        let application = state.plan.application
        switch incident.subject {
        case .region(let region, application):
            // Answers about announcements name this incident, even if the move belongs to the one that superseded it.
            return region == state.assignment.region || recovers(incident, state)
                || openIncident(about: incident.subject).map { recovers($0, state) } == true
        case .verdict(let region, _):
            return incident.members.contains(application)
                && (region == state.assignment.region || recovers(incident, state))
        case .execution(let id, application):
            return executions[id]?.state.header.epoch == state.assignment.epoch
        case _: return false
        }
    }

    /// Whether the application's open recovery or unfinished move belongs to this incident.
    private func recovers(_ incident: Incident, _ state: ApplicationState) -> Bool {
        let open = openRecovery(of: state.plan.application)?.state.header ?? unfinishedMove(of: state)
        return open?.incident == incident.id
    }

    /// The last move of an application, if it ended before it activated the application, and nothing else is under way.
    package func unfinishedMove(of state: ApplicationState) -> ExecutionHeader? {
        guard !state.assignment.isActivated, !state.isHeld, state.openProposal == nil,
            openRecovery(of: state.plan.application) == nil
        else { return nil }
        return presentMove(of: state)?.state.header
    }

    /// The last move of an application to where it is active, whether it has ended or not.
    func presentMove(of state: ApplicationState) -> Execution? {
        executions.values.filter {
            let header = $0.state.header
            return header.application == state.plan.application && header.epoch == state.assignment.epoch
                && header.isMove
        }.max { ($0.state.startedAt?.milliseconds ?? 0) < ($1.state.startedAt?.milliseconds ?? 0) }
    }
}

extension IncidentSubject {
    /// Whether the application may be unavailable to customers.
    var isLossOfService: Bool {
        switch self {
        case .region, .verdict, .execution: true
        case _: false
        }
    }
}
