/// What the clients of a primary do. A move compares that of its target with that of its source (safety contract, 3.20).
///
/// Each list is sorted. Its databases are those inside the server, not those of agent.yaml.
package struct ClientActivity: Hashable, Codable, Sendable {
    /// The databases in whose tables clients have committed since the server began to take writes.
    package var committed: [String]
    /// Those in which they commit so regularly that a pause would be unusual.
    package var steady: [String]
    /// The roles that were recently seen writing.
    package var writers: [String]
    /// The roles whose logins are being refused, and that have no session.
    package var refused: [String]
    /// The roles that had a login refused in the last ten minutes.
    package var suspect: [String]

    package init(
        committed: [String] = [],
        steady: [String] = [],
        writers: [String] = [],
        refused: [String] = [],
        suspect: [String] = []
    ) {
        func list(_ names: [String]) -> [String] { Array(Set(names).sorted().prefix(Self.maxNames)) }
        (self.committed, self.steady) = (list(committed), list(steady))
        (self.writers, self.refused, self.suspect) = (list(writers), list(refused), list(suspect))
    }

    /// What two agents have seen of one server. Only the one on its host can read the refusals in its log.
    package func merging(_ other: ClientActivity) -> ClientActivity {
        ClientActivity(
            committed: committed + other.committed,
            steady: steady + other.steady,
            writers: writers + other.writers,
            refused: refused + other.refused,
            suspect: suspect + other.suspect
        )
    }

    /// The steady databases in which no client has committed on the other server. A full list may lack any.
    package func databases(missingOn other: ClientActivity?) -> [String] {
        let seen: [String] = other?.committed ?? []
        return seen.count < Self.maxNames ? steady.filter { !seen.contains($0) } : []
    }

    /// For each list. It is in every hello of an agent.
    package static let maxNames: Int = 64
}
