import Domain

// A pause mutes the alerts that maintenance causes, and reminds operators when it is overdue (safety contract, 3.9).
extension Alerting {
    /// An incident that operators were paged about before the pause keeps its updates. A store that has rolled back is never expected.
    func isMuted(_ incident: Incident) -> Bool {
        incident.subject.isExpectedInMaintenance && incident.pagedChannels.isEmpty
            && cluster.areMuted(incident.applications, at: now.wall)
            && incident.applications.allSatisfy { monitoring.unknownEpochs(of: $0).isEmpty }
    }

    var pauseDues: [Timestamp] {
        cluster.applications.values.flatMap { [$0.failOpen.mutedUntil, $0.failOpen.reminderDue].compactMap(\.self) }
    }

    mutating func reviewPauses() {
        for incident in mutedIncidents.sorted().compactMap({ cluster.incidents[$0] }) where !isMuted(incident) {
            mutedIncidents.remove(incident.id)
            guard incident.resolvedAt == nil else { continue }
            notify(
                .page,
                incident.subject,
                incident.id,
                incident.headline,
                [incident.cause].compactMap(\.self),
                to: channels(of: incident)
            )
        }
        for (application, state) in cluster.applications {
            guard let pause = state.failOpen.pause, let due = state.failOpen.reminderDue, due <= now.wall else {
                continue
            }
            record(.agent(.failOpen(application: application, .reminded)))
            let reminder = Notification(
                deduplicationKey: "holdfast/\(application)/pause",
                severity: .note,
                application: application,
                incident: nil,
                title: "\(application) is still paused, and would not fail over",
                details: [
                    "since \(pause.since), \(pause.summary)", "to end it: holdfast resume \(application) --reason …",
                ],
                at: now.wall
            )
            for channel in channels(for: application) {
                emit(.notify(PendingNotification(notification: reminder, channel: channel)))
            }
        }
    }
}

extension IncidentSubject {
    fileprivate var isExpectedInMaintenance: Bool {
        switch self {
        case .region, .verdict, .leases, .guardians, .check, .exposure, .obstacles, .verdicts, .controller,
            .quorum:
            true
        case _: false
        }
    }
}
