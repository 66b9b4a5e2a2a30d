import DNS
import Domain
import NIOCore
import NIOPosix
import Ports

/// Makes the provider of each kind of DNS group.
package struct DNSGroupProviderFactory: DNSProviderFactory {
    private let time: any TimeSource
    private let eventLoops: any EventLoopGroup
    private let route53: Route53Providers

    /// - Parameters:
    ///   - time: its wall clock goes into signatures.
    ///   - eventLoops: carry the sockets.
    package init(time: any TimeSource, eventLoops: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton) {
        self.time = time
        self.eventLoops = eventLoops
        route53 = Route53Providers(time: time)
    }

    /// - Throws: ``PortError`` `.rejected` that names the parameter, or the file and line.
    package func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider {
        switch group.uses.kind {
        case .rfc2136: return try RFC2136Provider(for: group, eventLoops: eventLoops, time: time)
        case .route53: return try route53.provider(for: group)
        case .cloudflare: throw PortError(.rejected, "dns.\(group.id): this build cannot change Cloudflare DNS")
        case nil:
            let remedy = group.uses.name.remedy(among: DNSProviderKind.knownNames)
            throw PortError(.rejected, "dns.\(group.id): unknown provider \(group.uses); \(remedy)")
        }
    }

    package func steering(of group: DNSGroup, for application: ApplicationID) throws(PortError) -> (any DNSSteering)? {
        guard group.isSteered else { return nil }
        let provider = try route53.provider(for: group)
        let resolvers = DNSClient(eventLoops: eventLoops, time: time, timeout: .seconds(3))
        return try Route53Steering(of: group, for: application, by: provider, asking: resolvers)
    }
}
