import ConfigurationFile
import Domain
import Ports

/// A replicated directory, as agent.yaml defines it on one host of each region.
package struct DirectoryDefinition: Hashable, Sendable, Codable {
    package struct Address: Hashable, Sendable, CustomStringConvertible {
        package let host: String
        package let port: UInt16

        package var description: String { "\(host) port \(port)" }
    }

    /// The application whose active region is the source.
    package var application: ApplicationID
    package var path: ConfiguredPath
    /// Where the agent with each region's copy listens. Only agents of these regions may read it.
    package var hosts: [RegionID: String]
    /// Patterns of rsync for what is neither copied nor deleted.
    package var exclude: [String]?
    /// Files and directories that each host provides itself, so that links to them need no replicated target.
    package var external: [ConfiguredPath]?
    private var every: ConfiguredDuration?

    /// The time from the end of one pass to the start of the next.
    package var interval: Duration { every?.value ?? .seconds(5) }

    /// `nil` for a region that has no copy.
    package func address(in region: RegionID) -> Address? {
        hosts[region].flatMap { HostAndPort($0) }.map { Address(host: $0.host, port: $0.port ?? 7427) }
    }

    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at key: String) throws(PortError) {
        guard hosts.count > 1 else {
            let example: String = "{east: 10.1.0.5, west: 10.2.0.5}"
            throw PortError(.rejected, "\(key).hosts: name the host in each region, this one too, such as \(example)")
        }
        if let region = hosts.keys.sorted().first(where: { address(in: $0) == nil }) {
            throw PortError(.rejected, "\(key).hosts.\(region): write a host name or address, optionally with :port")
        }
        guard interval >= .seconds(1) else { throw PortError(.rejected, "\(key).every: write at least 1s") }
        guard (exclude ?? []).allSatisfy({ !$0.isEmpty && !$0.contains(where: \.isNewline) }) else {
            throw PortError(.rejected, "\(key).exclude: write each pattern as one line, such as /cache or \"*.tmp\"")
        }
    }
}
