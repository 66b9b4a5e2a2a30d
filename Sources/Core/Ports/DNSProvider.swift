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

    /// The current answers of every authoritative server of the zone. A server that a move skips has the error
    /// `.unavailable`.
    func answers(for record: DNSRecordKey) async -> [DNSServerAnswer]
}

/// Makes the provider of a plan's DNS group.
package protocol DNSProviderFactory: Sendable {
    func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider

    /// The steering backend of the group if its records are steered; otherwise `nil`.
    func steering(of group: DNSGroup, for application: ApplicationID) throws(PortError) -> (any DNSSteering)?

    /// What would keep changes like these from reaching every name server of the group. It changes no value.
    ///
    /// A provider may make a test write: always before a move, and otherwise rarely.
    ///
    /// - Returns: one line for each finding; `nil` if the provider has no such checks.
    func preflight(_ changes: [DNSChange], in group: DNSGroup, isBeforeMove: Bool) async -> (
        obstacles: [String], warnings: [String]
    )?

    /// The tokens that DNS shows without credentials, by the name of their record. Finding none proves nothing.
    func publicTokens(of group: DNSGroup) async -> [String: DNSToken]
}

extension DNSProviderFactory {
    package func steering(of group: DNSGroup, for application: ApplicationID) -> (any DNSSteering)? { nil }

    package func preflight(_ changes: [DNSChange], in group: DNSGroup, isBeforeMove: Bool) async -> (
        obstacles: [String], warnings: [String]
    )? { nil }

    package func publicTokens(of group: DNSGroup) async -> [String: DNSToken] { [:] }
}

/// Records that a move need not change: their name servers follow the status that each region's agents report (safety
/// contract, 3.4). Every change is conditional on the records as they were read, and refuses a newer token.
package protocol DNSSteering: Sendable {
    /// Creates the records and everything they depend on. The token names the active region.
    ///
    /// - Parameters:
    ///   - token: of the committed epoch.
    ///   - override: the fingerprint of the records that an operator saw and approved for replacement.
    /// - Throws: why customers are not steered yet.
    func adopt(under token: DNSToken, override: DNSFingerprint?) async throws(PortError)

    /// Makes the token's region the one that adopted records lead to unless only the other reports that it is active.
    /// It needs nothing in either region.
    func prefer(under token: DNSToken) async throws(PortError)

    /// Replaces the records with plain ones for the token's region.
    func fallBack(under token: DNSToken, _ authority: DNSAuthority) async throws(PortError)

    /// How the records compare with the plan. It changes nothing.
    func state(under token: DNSToken) async throws(PortError) -> DNSSteeringState

    /// Verifies what the records depend on, and adapts them to the token and to what the regions report.
    ///
    /// - Returns: whether the records were rewritten.
    func refresh(under token: DNSToken) async throws(PortError) -> Bool

    /// Where customers are routed now. It queries only name servers.
    func route(under token: DNSToken) async throws(PortError) -> DNSRoute
}

/// What permits a change of records.
package enum DNSAuthority: Hashable, Sendable {
    /// Their token, which must be ours and not newer.
    case token
    /// An operator's command, with the fingerprint of any foreign records that it may replace.
    case command(override: DNSFingerprint?)
}

/// The state of a group that the plan steers.
package enum DNSSteeringState: Hashable, Sendable {
    /// Recently verified under this token.
    case intact(warnings: [String])
    /// The records are the plan's, and need ``DNSSteering/refresh(under:)``.
    case due
    /// Drift that only an adoption repairs, one line each.
    case damaged([String])
    /// The records are not steered: before the adoption, or after a fallback.
    case plain
}

/// A resolver's answer for a group that the plan steers.
package struct DNSRoute: Hashable, Sendable {
    /// `nil` if the answer has no token of the application.
    package var region: RegionID?
    /// Whether the answer comes from plain records.
    package var isPlain: Bool
    /// How long this controller has seen no answer for the token's region.
    package var misroutedFor: Duration

    package init(region: RegionID?, isPlain: Bool, misroutedFor: Duration) {
        (self.region, self.isPlain, self.misroutedFor) = (region, isPlain, misroutedFor)
    }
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
