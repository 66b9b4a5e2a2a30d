import Domain

/// Tells people something over one channel.
package protocol Notifier: Sendable {
    /// Delivers the notification once.
    ///
    /// - Throws: ``PortError`` when it was not delivered, or may not have been.
    func deliver(_ notification: Notification) async throws(PortError)
}

/// Makes the notifier of a plan's channel.
package protocol NotifierFactory: Sendable {
    func notifier(for channel: Channel) throws(PortError) -> any Notifier
    /// `nil` for a channel that does not tell acknowledgements.
    func acknowledgementReader(for channel: Channel) throws(PortError) -> (any AcknowledgementReader)?
}

extension NotifierFactory {
    package func acknowledgementReader(for channel: Channel) throws(PortError) -> (any AcknowledgementReader)? { nil }
}

/// Tells which people have acknowledged a page where it was sent.
package protocol AcknowledgementReader: Sendable {
    /// - Parameter page: its deduplication key.
    /// - Returns: the first one first, and none of those that programs have sent.
    /// - Throws: ``PortError`` when that cannot be told now.
    func acknowledgements(of page: String) async throws(PortError) -> [Acknowledgement]
}

/// Makes the links in pages, by which people acknowledge them.
package protocol LinkMaker: Sendable {
    /// - Parameters:
    ///   - incident: where it leads.
    ///   - begin: when the incident began: after a restore of the controllers, a new one may get the id of an old one.
    ///   - channel: where people read it.
    /// - Returns: a URL that no one can guess; `nil` for names that no URL can have.
    func link(to incident: IncidentID, since begin: Timestamp, on channel: ChannelID) -> String?
}

/// Serves people who open such a link.
package protocol LinkHandler: Sendable {
    /// What to show; `nil` for an incident that is not known, or not yet.
    func linkedIncident(_ id: IncidentID, on channel: ChannelID) async -> LinkedIncident?
    /// How it stands now, as a page would say it: the title, and the lines below. Nothing for an incident that is over.
    func briefing(of id: IncidentID, on channel: ChannelID) async -> [String]
    /// Someone has pressed the button. The `name` is what they say of themselves; `nil` if nothing.
    func acknowledge(_ id: IncidentID, on channel: ChannelID, by name: OperatorName?) async
}

/// Tells who is on call.
package protocol RotaReader: Sendable {
    /// - Returns: whose turn it is at that time, and until when.
    /// - Throws: ``PortError`` when the rota cannot be read, or names no contact.
    func turn(by rota: Rota, among contacts: [Contact], at time: Timestamp) async throws(PortError) -> Turn
}

/// Makes of a token what the journal has of it.
package typealias TokenDigest = @Sendable (_ token: String) -> String
