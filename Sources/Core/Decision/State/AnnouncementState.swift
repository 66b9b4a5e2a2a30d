import Domain

/// The current customer announcement for one application on one channel: an outage, or its end.
package struct AnnouncementState: Hashable, Sendable {
    var incident: IncidentID
    var text: String
    var isOver: Bool
    /// When the outage began.
    var lossSince: Timestamp
    /// When the announcement was decided. A retry keeps this time, so it is the same message.
    var since: Timestamp
    var isDelivered = false
}

/// Whether an operator has approved announcing an incident to customers.
package struct AnnouncementAnswer: Hashable, Sendable {
    var incident: IncidentID
    var isApproved: Bool
}

extension AnnouncementState {
    /// Unique per message: services post only once per key.
    func key(of application: ApplicationID) -> String {
        "\(ClusterState.customers(of: application))\(since.milliseconds)"
    }
}

extension ClusterState {
    fileprivate static func customers(of application: ApplicationID) -> String { "holdfast/\(application)/customers/" }

    func isForCustomers(_ notification: Notification) -> Bool {
        notification.application.map { notification.deduplicationKey.hasPrefix(Self.customers(of: $0)) } ?? false
    }

    /// Whether the announcement still needs delivery. A newer one supersedes one that was not delivered.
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
    /// The channels that show an outage, or have not yet received its end.
    var standingAnnouncements: [ChannelID] {
        announcements.keys.sorted().filter { channel in
            announcements[channel].map { !$0.isOver || !$0.isDelivered } ?? false
        }
    }
}
