import Domain

/// Who is on call for each application, as this controller has last read it.
struct OnCallWatch: Sendable {
    /// With the rota by which it was read: a new plan may have another one.
    fileprivate var turns: [ApplicationID: (rota: Rota, turn: Turn)] = [:]
}

extension Alerting {
    /// While a rota cannot be read, the last known contacts stay on call until their shift ends. After that, or if the
    /// rota was read but does not say who is on call, everyone is.
    mutating func note(_ turn: Turn?, by rota: Rota, of application: ApplicationID, failure: DeliveryFailure?) {
        guard cluster.applications[application]?.plan.communications.onCall == rota else { return }
        if let turn { return onCall.turns[application] = (rota, turn) }
        let isOver = onCall.turns[application]?.turn.until.map { $0 <= now.wall } ?? false
        if isOver || failure?.mayRetry != true { onCall.turns[application] = nil }
    }

    // MARK: Escalation

    /// Pages the next escalation level while an outage is unacknowledged.
    mutating func escalate() {
        for escalation in escalations where escalation.due <= now.wall {
            guard let incident = cluster.incidents[escalation.incident] else { continue }
            // Plans of several applications may name the same person.
            let paged = incident.escalatedTo.flatMap { application, names in
                let plan = cluster.applications[application]?.plan.communications
                return names.compactMap { plan?.channel(to: $0.rawValue) }
            }
            let waited = (now.wall - escalation.since).brief
            let lines = [
                "no one has acknowledged it for \(waited.roundedText)",
                "acknowledge it: holdfast incidents ack \(incident.id)",
            ]
            let ids = escalation.to.map(\.id)
            record(.incident(.escalated(id: incident.id, application: escalation.application, to: ids)))
            let next = escalation.to.filter { !paged.contains($0) }
            notify(.page, incident.subject, incident.id, incident.headline, lines, to: next)
        }
    }

    /// The contacts on call for an application. If they are unknown or none can be paged, this is everyone in the rota;
    /// likewise in a calendar gap if no other channel can page. Paging one too many is better than paging no one.
    func onCallContacts(for application: ApplicationID) -> [Contact] {
        guard let communications = cluster.applications[application]?.plan.communications,
            let rota = communications.onCall
        else { return [] }
        let everyone: [Contact] = communications.contactsOnRota
        guard let (source, turn) = onCall.turns[application], source == rota else { return everyone }
        if turn.contacts.isEmpty { return communications.staffChannels.contains(where: \.canPage) ? [] : everyone }
        let present = communications.contacts.filter { turn.contacts.contains($0.id) }
        return present.contains { communications.channel(to: $0.id.rawValue) != nil } ? present : everyone
    }

    /// The channels that get every page and note about an application, with those of the on-call contacts.
    func pagers(of application: ApplicationID) -> [Channel] {
        guard let communications = cluster.applications[application]?.plan.communications else { return [] }
        return communications.pagers(with: onCallContacts(for: application))
    }

    /// An escalation step of an incident, and when it is due.
    struct DueEscalation {
        var incident: IncidentID
        var application: ApplicationID
        /// When the application's outage began, within this incident.
        var since: Timestamp
        var due: Timestamp
        var to: [Channel]
    }

    var escalations: [DueEscalation] {
        cluster.openIncidents.filter { $0.acknowledgedBy == nil && !isMuted($0) }.flatMap { incident in
            applicationsAtRisk(in: incident).flatMap { escalations(of: incident, for: $0) }
        }
    }

    private func applicationsAtRisk(in incident: Incident) -> [ApplicationState] {
        if incident.subject.isLossOfService { return cluster.unavailableApplications(in: incident) }
        if let alert = incident.subject.databaseAlert, alert.isOutage, symptomWatch.resolvesAt[alert] == nil {
            return cluster.applications[alert.application].map { [$0] } ?? []
        }
        guard incident.subject == .verdicts, let otherSite else { return [] }
        return cluster.applications.values.filter { $0.assignment.region == otherSite }
    }

    private func escalations(of incident: Incident, for state: ApplicationState) -> [DueEscalation] {
        let (application, communications) = (state.plan.application, state.plan.communications)
        let pagedChannels = incident.escalatedTo[application, default: []]
        var pagedAt: Timestamp = incident.unmutedAt(for: application) ?? incident.openedAt
        // Superseding an unacknowledged incident does not postpone its escalation.
        if case .verdict(let region, _) = incident.subject,
            let earlier = cluster.ownIncident(about: .region(region, application)), earlier.acknowledgedBy == nil
        {
            pagedAt = min(pagedAt, earlier.openedAt)
        }
        let since = max(pagedAt, state.lossSince ?? pagedAt)
        return communications.escalation.compactMap { step in
            let channels = step.to.compactMap(communications.channel(to:)).filter { !pagedChannels.contains($0.id) }
            guard !channels.isEmpty else { return nil }
            return DueEscalation(
                incident: incident.id,
                application: application,
                since: since,
                due: since + step.after,
                to: channels
            )
        }
    }
}

extension Channel {
    /// Every channel but the controller's log can.
    fileprivate var canPage: Bool { uses.kind != .log }
}

extension ClusterState {
    /// Whom to page about all applications before any rota has been read, when everyone on it counts as on call.
    package var allPagers: [Channel] {
        applications.values.map(\.plan.communications).flatMap { $0.pagers(with: $0.contactsOnRota) }.unique
    }
}

extension Communications {
    fileprivate var contactsOnRota: [Contact] {
        guard let onCall else { return [] }
        return contacts.filter { onCall.turns.isEmpty || onCall.turns.contains($0.id) }
    }

    fileprivate func pagers(with onCall: [Contact]) -> [Channel] {
        (staffChannels + onCall.compactMap { channel(to: $0.id.rawValue) }).unique
    }
}
