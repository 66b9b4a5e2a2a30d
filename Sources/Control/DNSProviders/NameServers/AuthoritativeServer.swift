import DNS
import Domain
import Ports

/// One address of one of a zone's name servers.
struct AuthoritativeServer: Hashable, Sendable, CustomStringConvertible {
    /// As the plan or the zone names it.
    let name: DNSServerAddress
    /// A numeric address, or why the name has none.
    let address: Result<DNSServerAddress, PortError>
    /// Whether only an NS record names it. It may then be a lame delegation, which resolvers skip.
    var isDiscovered: Bool = false

    var host: String? { try? address.get().host }
    var isIPv6: Bool { host?.contains(":") == true }
    var isLoopback: Bool { host == "::1" || host?.hasPrefix("127.") == true }

    var description: String {
        guard let host, host != name.host else { return name.description }
        return "\(name) (\(host))"
    }

    /// One for each address of each name, since the addresses of a name may belong to different servers.
    static func resolving(_ names: [DNSServerAddress], by client: DNSClient) async -> [AuthoritativeServer] {
        await inParallel(names) { name -> [AuthoritativeServer] in
            do throws(PortError) {
                return try await client.addresses(of: name).map { Self(name: name, address: .success($0)) }
            } catch {
                return [Self(name: name, address: .failure(error))]
            }
        }.flatMap(\.self)
    }
}
