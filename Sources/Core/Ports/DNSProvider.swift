import Domain

/// Changes the records of one zone under the fencing token (safety contract, 3.4).
package protocol DNSProvider: Sendable {
    /// The current state at the primary: the set and the token of each record.
    func read(_ records: [DNSRecordKey]) async throws(PortError) -> [DNSRecordSnapshot]

    /// Records of other types at the same names that also route traffic: addresses and services.
    func neighbours(of records: [DNSRecordKey]) async throws(PortError) -> [DNSNeighbour]

    /// Writes all changes in one message, on condition that the zone still shows exactly the snapshots.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when a snapshot no longer holds, `.rejected` when the server refuses,
    ///   `.outcomeUnknown` when no answer came.
    func replace(_ changes: [DNSChange]) async throws(PortError)

    /// How far the primary's clock is ahead of this machine's, if its signatures depend on that; otherwise zero.
    ///
    /// - Throws: ``PortError`` `.unavailable` without an answer, `.rejected` when the server does not accept the key.
    func clockSkew() async throws(PortError) -> Duration

    /// The current answers of every authoritative server of the zone, in the order of the plan.
    func answers(for record: DNSRecordKey) async -> [DNSServerAnswer]
}

/// Makes the provider of a plan's DNS group.
package protocol DNSProviderFactory: Sendable {
    func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider

    /// The steering backend of the group if its records are steered; otherwise `nil`.
    func steering(of group: DNSGroup, for application: ApplicationID) throws(PortError) -> (any DNSSteering)?
}

extension DNSProviderFactory {
    package func steering(of group: DNSGroup, for application: ApplicationID) -> (any DNSSteering)? { nil }
}

/// Records that no move changes: their name servers follow the status that each region's agents report (safety
/// contract, 3.4).
package protocol DNSSteering: Sendable {
    /// Creates the records and everything they depend on. The token names the active region.
    ///
    /// - Parameters:
    ///   - token: of the committed epoch.
    ///   - override: the fingerprint of the records that an operator saw and approved for replacement.
    /// - Throws: why customers are not steered yet.
    func adopt(under token: DNSToken, override: DNSFingerprint?) async throws(PortError)

    /// Drift from the adopted state, one line each.
    func defects() async throws(PortError) -> [String]

    /// The region to which customers are routed now; `nil` where the records are not steered. It queries only name
    /// servers.
    func answeredRegion() async throws(PortError) -> RegionID?

    /// Why customers are routed elsewhere, if that has lasted longer than the name servers need to follow.
    func deviation(from active: RegionID) async throws(PortError) -> String?
}

/// The answer of one authoritative server.
package struct DNSServerAnswer: Hashable, Sendable {
    package var server: String
    /// The values, sorted, or the reason why there are none.
    package var result: Result<[String], PortError>

    package init(server: String, result: Result<[String], PortError>) {
        self.server = server
        self.result = result
    }
}
