/// What `holdfast-agent patroni describe` finds on a host, for `holdfast init --patroni`.
package struct PatroniSurvey: Hashable, Sendable, Codable {
    /// A member of the cluster, as Patroni lists it.
    package struct Member: Hashable, Sendable, Codable {
        package let name: String
        /// Where other servers connect to it.
        package let host: String
        package let port: UInt16
        package let isLeader: Bool

        package init(name: String, host: String, port: UInt16, isLeader: Bool) {
            (self.name, self.host, self.port, self.isLeader) = (name, host, port, isLeader)
        }
    }

    /// This host's member, and the path of its configuration.
    package var name: String = ""
    package var config: String = ""
    package var user: String = ""
    /// The directory of PostgreSQL's programs.
    package var programs: String = ""
    /// Whether Patroni reaches its own server by TCP.
    package var usesTCP: Bool = false
    /// The identifier that all copies of the data share.
    package var system: String = ""
    package var isStandbyCluster: Bool = false
    package var usesSlots: Bool = true
    /// The slot that a standby cluster streams from.
    package var slot: String?
    package var members: [Member] = []
    /// The databases that clients can use.
    package var databases: [String] = []

    package init() {}
}
