import Domain
import OperatorAPI

// How journal events open, change and resolve incidents.
extension ClusterState {
    mutating func apply(_ event: IncidentEvent, at time: Timestamp) {
        switch event {
        case .opened(let id, let subject, let title, let keys, let map):
            var incident = Incident(id: id, subject: subject, title: title, openedAt: time, timeline: [])
            incident.facts.add(keys, text: title, at: 0)
            incident.titleFacts = incident.facts
            incident.map = map
            incidents[id] = incident
            unresolved[subject, default: []].insert(id)
            if let application = subject.application { join(application, id, at: time) }
        case .joined(let id, let application): join(application, id, at: time)
        case .left(let id, let application, _):
            incidents[id]?.members.removeAll { $0 == application }
            resetRecoveryAttempts(of: application)
        case .noted(let id, let text, let by, let keys):
            guard by == nil, let position = incidents[id]?.timeline.count else { return }
            if incidents[id]?.cause == nil { incidents[id]?.cause = text }
            incidents[id]?.facts.add(keys, text: text, at: position)
        case .acknowledged(let id, let by, _):
            let commander = incidents[id]?.commander ?? by
            incidents[id]?.acknowledgedBy = by
            incidents[id]?.commander = commander
        case .handedOver(let id, let operatorName, let by):
            let first = incidents[id]?.acknowledgedBy ?? by
            incidents[id]?.acknowledgedBy = first
            incidents[id]?.commander = operatorName
        case .escalated(let id, let application, let channels):
            incidents[id]?.escalatedTo[application, default: []].formUnion(channels)
        case .announced(let id, let application, let channel, let text, let isOver):
            noteAnnouncement(of: application, on: channel, in: id, text, isOver: isOver, at: time)
        case .resolved(let id, let by, _):
            incidents[id]?.resolvedBy = by
            resolve(id, at: time)
        }
    }

    private mutating func join(_ application: ApplicationID, _ id: IncidentID, at time: Timestamp) {
        guard var incident = incidents[id], !incident.members.contains(application) else { return }
        incident.members.append(application)
        if !incident.applications.contains(application) { incident.applications.append(application) }
        incident.joinedAt[application] = incident.joinedAt[application] ?? time
        incidents[id] = incident
    }

    private mutating func resolve(_ id: IncidentID, at time: Timestamp) {
        incidents[id]?.resolvedAt = time
        if let subject = incidents[id]?.subject {
            unresolved[subject]?.remove(id)
            if unresolved[subject]?.isEmpty == true { unresolved[subject] = nil }
        }
        if let incident = incidents[id], incident.subject.isLossOfService {
            for application in incident.applications { applications[application]?.review?.outageEndedAt = time }
        }
        switch incidents[id]?.subject {
        case .region, .verdict:
            guard incidents[id].map(isSuperseded) == false else { return }
            for application in incidents[id]?.members ?? [] { resetRecoveryAttempts(of: application) }
        case .dns, .dnsNeighbours, .execution, .leases, .guardians, .fence, .check, .drill, .exposure, .obstacles,
            .restored, .fenceClosings,
            .verdicts, .controller, .store, .quorum, .certificates, .shortages, .configurations, nil:
            break
        }
    }

    /// Attempts, holds and questions of an earlier incident do not carry over to the next one.
    mutating func resetRecoveryAttempts(of application: ApplicationID) {
        applications[application]?.attempted = []
        applications[application]?.askedToFence = []
        applications[application]?.heldBy = []
        applications[application]?.approved = nil
        forgetScenarioQuestions(of: application)
    }

    /// Adds the events of an application to the timelines of its open incidents.
    mutating func noteInTimeline(_ event: JournalEvent, at time: Timestamp) {
        let entry = IncidentView.Entry(at: time, by: event.author, text: event.summary)
        // Avoids copying the incident, which would also copy its timeline.
        for id in event.incident.map({ [$0] }) ?? Array(unresolved.values.joined())
        where incidents[id].map({ isPart(event, of: $0) }) == true {
            incidents[id]?.timeline.append(entry)
        }
    }

    private func isPart(_ event: JournalEvent, of incident: Incident) -> Bool {
        if let id = event.incident { return id == incident.id }
        // An incident about failover obstacles does not collect the applications' other events.
        guard incident.resolvedAt == nil, incident.subject != .obstacles,
            let application = event.application ?? event.execution.flatMap({ executions[$0]?.state.header.application })
        else { return false }
        return incident.members.contains(application)
    }
}
