import Domain

/// Delivers notifications over one channel.
package protocol Notifier: Sendable {
    /// Delivers the notification once.
    ///
    /// - Throws: ``PortError`` when it was not delivered, or may not have been.
    func deliver(_ notification: Notification) async throws(PortError)
}

/// Makes the notifier of a plan's channel.
package protocol NotifierFactory: Sendable {
    func notifier(for channel: Channel) throws(PortError) -> any Notifier
    /// `nil` for a channel that does not report acknowledgements.
    func acknowledgementReader(for channel: Channel) throws(PortError) -> (any AcknowledgementReader)?
}

extension NotifierFactory {
    package func acknowledgementReader(for channel: Channel) throws(PortError) -> (any AcknowledgementReader)? { nil }
}

/// Reads who has acknowledged a page in the service it was sent to.
package protocol AcknowledgementReader: Sendable {
    /// - Parameter page: its deduplication key.
    /// - Returns: the acknowledgements, oldest first, excluding those sent by programs.
    /// - Throws: ``PortError`` when that cannot be determined now.
    func acknowledgements(of page: String) async throws(PortError) -> [Acknowledgement]
}

/// Creates the acknowledgement links in pages.
package protocol LinkMaker: Sendable {
    /// - Parameters:
    ///   - incident: where it leads.
    ///   - begin: when the incident began: after a restore of the controllers, a new one may get the id of an old one.
    ///   - channel: where the page is sent.
    /// - Returns: a URL that no one can guess; `nil` for names that no URL can have.
    func link(to incident: IncidentID, since begin: Timestamp, on channel: ChannelID) -> String?
}

/// Handles requests to acknowledgement links.
package protocol LinkHandler: Sendable {
    /// What to show; `nil` for an incident that is not known, or not yet.
    func linkedIncident(_ id: IncidentID, on channel: ChannelID) async -> LinkedIncident?
    /// The current status, worded as in a page: the title, then the details. Empty for a resolved incident.
    func briefing(of id: IncidentID, on channel: ChannelID) async -> [LinkedIncident.Line]
    /// Handles the acknowledge button. `name` is self-reported; `nil` if none was given.
    func acknowledge(_ id: IncidentID, on channel: ChannelID, by name: OperatorName?) async
}

/// Determines who is on call.
package protocol RotaReader: Sendable {
    /// - Returns: who is on call at that time, and until when.
    /// - Throws: ``PortError`` when the rota cannot be read, or names no contact.
    func turn(by rota: Rota, among contacts: [Contact], at time: Timestamp) async throws(PortError) -> Turn
}

/// Computes the digest of a token that the journal stores.
package typealias TokenDigest = @Sendable (_ token: String) -> String
