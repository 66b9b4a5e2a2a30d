/// What the clients of a primary do. A move compares that of its target with that of its source (safety contract, 3.20).
package struct ClientActivity: Hashable, Codable, Sendable {
    /// Whether any has committed to a table since the server began to take writes.
    package var hasCommitted: Bool
    /// Whether they commit so regularly that a pause would be unusual.
    package var isSteady: Bool
    /// The roles that were recently seen writing, in order.
    package var writers: [String]
    /// The roles whose logins are being refused, and that have no session, in order.
    package var refused: [String]
    /// The roles that had a login refused in the last ten minutes, in order.
    package var suspect: [String]

    package init(
        hasCommitted: Bool = false,
        isSteady: Bool = false,
        writers: [String] = [],
        refused: [String] = [],
        suspect: [String] = []
    ) {
        (self.hasCommitted, self.isSteady) = (hasCommitted, isSteady)
        self.writers = Array(Set(writers).sorted().prefix(Self.maxRoles))
        self.refused = Array(Set(refused).sorted().prefix(Self.maxRoles))
        self.suspect = Array(Set(suspect).sorted().prefix(Self.maxRoles))
    }

    /// What two agents have seen of one server. Only the one on its host can read the refusals in its log.
    package func merging(_ other: ClientActivity) -> ClientActivity {
        ClientActivity(
            hasCommitted: hasCommitted || other.hasCommitted,
            isSteady: isSteady || other.isSteady,
            writers: writers + other.writers,
            refused: refused + other.refused,
            suspect: suspect + other.suspect
        )
    }

    /// For each list. It is in every hello of an agent.
    package static let maxRoles: Int = 64
}
