import Domain

/// What customers read on one channel about one application: that they are without it, or that this is over.
package struct AnnouncementState: Hashable, Sendable {
    var incident: IncidentID
    var text: String
    var isOver: Bool
    /// Since when they were without it.
    var lossSince: Timestamp
    /// When it was decided. The same time makes a repetition the same message.
    var since: Timestamp
    var isDelivered = false
}

/// Whether a person has allowed customers to read of an incident.
package struct AnnouncementAnswer: Hashable, Sendable {
    var incident: IncidentID
    var isApproved: Bool
}

extension AnnouncementState {
    /// Each message has its own: services post nothing twice under one key.
    func key(of application: ApplicationID) -> String {
        "\(ClusterState.customers(of: application))\(since.milliseconds)"
    }
}

extension ClusterState {
    fileprivate static func customers(of application: ApplicationID) -> String { "holdfast/\(application)/customers/" }

    func isForCustomers(_ notification: Notification) -> Bool {
        notification.application.map { notification.deduplicationKey.hasPrefix(Self.customers(of: $0)) } ?? false
    }

    /// Whether customers are still to read it: later news replaces what was not delivered.
    func isOwedToCustomers(_ notification: Notification, on channel: ChannelID) -> Bool {
        guard let application = notification.application,
            let present = applications[application]?.announcements[channel]
        else { return false }
        return !present.isDelivered && present.key(of: application) == notification.deduplicationKey
    }

    mutating func noteAnnouncement(
        of application: ApplicationID,
        on channel: ChannelID,
        in incident: IncidentID,
        _ text: String,
        isOver: Bool,
        at time: Timestamp
    ) {
        guard let state = applications[application] else { return }
        applications[application]?.announcements[channel] = AnnouncementState(
            incident: incident,
            text: text,
            isOver: isOver,
            lossSince: state.lossSince ?? state.announcements[channel]?.lossSince ?? time,
            since: time
        )
    }

    mutating func noteDelivery(of key: String, on channel: ChannelID) {
        guard key.contains("/customers/") else { return }
        for (application, state) in applications where state.announcements[channel]?.key(of: application) == key {
            applications[application]?.announcements[channel]?.isDelivered = true
        }
    }
}

extension ApplicationState {
    /// The channels on which customers read that they are without it, or have not heard that this is over.
    var standingAnnouncements: [ChannelID] {
        announcements.keys.sorted().filter { channel in
            announcements[channel].map { !$0.isOver || !$0.isDelivered } ?? false
        }
    }
}
