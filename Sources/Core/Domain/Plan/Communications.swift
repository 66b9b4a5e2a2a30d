/// Who is notified of what, and how.
package struct Communications: Hashable, Codable, Sendable {
    /// Where notifications are sent.
    package var channels: [Channel]
    /// How often status updates are sent while an incident is open; `nil` for never.
    package var updates: Duration?
    /// The channels that get those updates; `nil` for all that get pages.
    package var updatesTo: [ChannelID]?
    /// How long after a recovery its post-mortem is due; `nil` if no reminder is sent.
    package var postMortem: Duration?
    /// The people with a role in the plan.
    package var contacts: [Contact]
    /// The on-call rotation, whose current contacts get every page at once; `nil` if only channels do.
    package var onCall: Rota?
    /// Who is paged next while an outage is unacknowledged, earliest first.
    package var escalation: [Escalation]
    /// Customer announcements of an outage.
    package var announcements: [Announcement]

    package init(
        channels: [Channel] = [],
        updates: Duration? = nil,
        contacts: [Contact] = [],
        onCall: Rota? = nil,
        escalation: [Escalation] = [],
        announcements: [Announcement] = []
    ) {
        self.channels = channels
        self.updates = updates
        self.contacts = contacts
        self.onCall = onCall
        self.escalation = escalation
        self.announcements = announcements
    }

    /// The channels that get every page and note: all except customer-facing and personal ones.
    package var staffChannels: [Channel] {
        let others = Set(escalation.flatMap(\.to) + contacts.compactMap { $0.channel?.rawValue })
        return channels.filter { !isForCustomers($0) && !others.contains($0.id.rawValue) }
    }

    /// Whether customers read it: then it gets no pages, no tests, and nothing of drills.
    package func isForCustomers(_ channel: Channel) -> Bool {
        channel.uses.kind?.isPublic == true || announcements.contains { $0.channel == channel.id }
    }

    /// The channel with that name, or the one by which the contact with that name is reached; `nil` if there is neither.
    package func channel(to name: String) -> Channel? {
        channels.first { $0.id.rawValue == name } ?? contacts.first { $0.id.rawValue == name }.flatMap(channel(to:))
    }

    /// A contact has a channel, or an address to which the plan's e-mail goes.
    private func channel(to contact: Contact) -> Channel? {
        if let own = contact.channel { return channels.first { $0.id == own } }
        let mail = channels.first { $0.uses.kind == .email && !isForCustomers($0) }
        guard let email = contact.email, var channel = mail else { return nil }
        channel.id = ChannelID(contact.id.rawValue)
        channel.with["to"] = .text(email)
        return channel
    }
}

/// A notification channel.
package struct Channel: Hashable, Codable, Sendable {
    package var id: ChannelID
    package var uses: Use<ChannelKind>
    package var with: Parameters

    package init(id: ChannelID, uses: Use<ChannelKind>, with parameters: Parameters = [:]) {
        self.id = id
        self.uses = uses
        with = parameters
    }

    /// Whether its service can be asked who has acknowledged a page.
    package var reportsAcknowledgements: Bool { uses.kind == .pagerDuty && with["token_file"] != nil }
}

/// Who is paged when an outage has not been acknowledged for some time.
package struct Escalation: Hashable, Codable, Sendable {
    /// Names of contacts and channels.
    package var to: [String]
    /// Counted from the beginning of the incident.
    package var after: Duration

    package init(to names: [String], after delay: Duration) {
        to = names
        after = delay
    }
}

/// What is announced to customers on one channel during an outage, and when it is over.
package struct Announcement: Hashable, Codable, Sendable {
    package var channel: ChannelID
    /// The text for the outage.
    package var text: String
    /// The text for when service is restored.
    package var over: String
    /// How long the outage must have lasted.
    package var after: Duration
    /// Whether an operator must approve it first.
    package var needsApproval: Bool
    /// How long to wait for approval before publishing anyway; `nil` to wait indefinitely.
    package var publishAfter: Duration?

    package init(
        channel: ChannelID,
        text: String,
        over: String,
        after delay: Duration = .zero,
        needsApproval: Bool = false,
        publishAfter: Duration? = nil
    ) {
        self.channel = channel
        self.text = text
        self.over = over
        after = delay
        self.needsApproval = needsApproval
        self.publishAfter = publishAfter
    }

    /// The text that customers read.
    ///
    /// - Parameters:
    ///   - application: fills in `{{application}}`.
    ///   - isOver: whether service is restored.
    ///   - downtime: how long the outage has lasted; fills in `{{downtime}}`.
    /// - Returns: the text, of one line or more.
    package func sentence(about application: ApplicationID, isOver: Bool, downtime: Duration) -> String {
        let length = max(downtime.brief, .seconds(60))
        return (isOver ? over : text).replacing("{{application}}", with: application.rawValue)
            .replacing("{{downtime}}", with: length.text)
    }
}

// Plans in older journals lack these. The compiler picks these overloads when it synthesises the conformances.
extension KeyedDecodingContainer {
    func decode(_ type: [Contact].Type, forKey key: Key) throws -> [Contact] {
        try decodeIfPresent(type, forKey: key) ?? []
    }

    func decode(_ type: [Escalation].Type, forKey key: Key) throws -> [Escalation] {
        try decodeIfPresent(type, forKey: key) ?? []
    }

    func decode(_ type: [Announcement].Type, forKey key: Key) throws -> [Announcement] {
        try decodeIfPresent(type, forKey: key) ?? []
    }
}

/// A contact with a role in the plan.
package struct Contact: Hashable, Codable, Sendable {
    package var id: ContactID
    /// The contact's full name.
    package var name: String?
    /// Such as `DevOps Lead`.
    package var role: String?
    /// The contact's responsibilities in an incident.
    package var duties: String?
    /// The contact's phone number.
    package var phone: String?
    /// The contact's e-mail address.
    package var email: String?
    /// The contact's personal channel, if it is not e-mail.
    package var channel: ChannelID?

    package init(
        id: ContactID,
        name: String? = nil,
        role: String? = nil,
        phone: String? = nil,
        email: String? = nil,
        channel: ChannelID? = nil
    ) {
        self.id = id
        self.name = name
        self.role = role
        self.phone = phone
        self.email = email
        self.channel = channel
    }

    /// Contact details in one line: `Jane Smith, Incident Commander, +1-555-123-4567`.
    package var card: String {
        [name ?? (role == nil ? id.rawValue : nil), role, phone ?? email].compactMap { $0 }.joined(separator: ", ")
    }

    /// The words of the name, for matching calendar events.
    package var nameWords: [String] { Self.words(of: name ?? "") }

    /// The lower-cased words of a text, without separators.
    package static func words(of text: String) -> [String] {
        text.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }
}

/// The on-call rotation: shifts of equal length, or a calendar.
package struct Rota: Hashable, Codable, Sendable {
    /// The contacts, in the order of their shifts.
    package var turns: [ContactID]
    /// How long each shift lasts.
    package var every: Duration
    /// When the first shift began, in the zone's local time, such as `2026-12-21T09:00`.
    package var from: String?
    /// The name of a time zone, such as `America/New_York`; `nil` for UTC.
    package var zone: String?
    /// A file, or the address, of an iCalendar whose events name the contacts.
    package var calendar: String?

    package init(
        turns: [ContactID] = [],
        every: Duration = .seconds(7 * 86_400),
        from: String? = nil,
        zone: String? = nil,
        calendar: String? = nil
    ) {
        self.turns = turns
        self.every = every
        self.from = from
        self.zone = zone
        self.calendar = calendar
    }
}

/// An on-call shift.
package struct Turn: Hashable, Sendable {
    /// Empty while no one is.
    package var contacts: [ContactID]
    /// When the next shift begins; `nil` if that is unknown.
    package var until: Timestamp?
    /// Why the match may be ambiguous, and the edit that resolves it.
    package var doubt: String?

    package init(_ contacts: [ContactID], until end: Timestamp?, doubt: String? = nil) {
        self.contacts = contacts
        until = end
        self.doubt = doubt
    }
}
