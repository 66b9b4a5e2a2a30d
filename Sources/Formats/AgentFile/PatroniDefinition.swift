import ConfigurationFile
import Domain
import Ports

/// This host's member of a Patroni cluster, as agent.yaml defines it.
package struct PatroniDefinition: Hashable, Sendable, Codable {
    /// The other region's cluster, which this one follows while it is a standby cluster.
    package struct Source: Hashable, Sendable, Codable {
        /// All of its members.
        package var hosts: [String]
        var port: UInt16?
        /// The permanent slot that the primary cluster keeps for the standby cluster; `nil` for none.
        package var slot: String?

        package init(hosts: [String], port: UInt16?) { (self.hosts, self.port) = (hosts, port) }

        package var serverPort: UInt16 { port ?? 5432 }
    }

    /// The application whose data it has. It may be left out if agent.yaml has one fence.
    package var application: ApplicationID?
    /// Patroni's own configuration file or directory, with the address of its API and its logins.
    package var config: ConfiguredPath
    package var source: Source
    /// The user that Patroni runs as.
    var user: String?

    package init(config: ConfiguredPath, source: Source, user: String) {
        (self.config, self.source, self.user) = (config, source, user)
    }

    package var owner: String { user ?? "postgres" }

    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at key: String) throws(PortError) {
        guard !source.hosts.isEmpty, source.hosts.allSatisfy({ HostAndPort($0).map { $0.port == nil } == true }) else {
            throw PortError(.rejected, "\(key).source.hosts: list the other region's members, without ports")
        }
        guard let slot = source.slot, slot.wholeMatch(of: /[a-z0-9_]{1,63}/) == nil else { return }
        throw PortError(.rejected, "\(key).source.slot: write up to 63 lower-case letters, digits and underscores")
    }
}
