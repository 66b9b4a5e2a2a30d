import DNS
import Domain
import NIOCore
import NIOPosix
import Ports

/// Makes the provider of each kind of DNS group.
package struct DNSGroupProviderFactory: DNSProviderFactory {
    private let time: any TimeSource
    private let cluster: String?
    private let eventLoops: any EventLoopGroup
    private let limiter = UpdateLimiter()
    private let testWrites = TestWriteSchedule()
    private let route53: Route53Providers
    private let cloudflare = CloudflareAPI.Shared()

    /// - Parameters:
    ///   - time: its wall clock goes into signatures.
    ///   - cluster: whose agents steer records; `nil` in a standalone run.
    ///   - eventLoops: carry the sockets.
    package init(
        time: any TimeSource,
        cluster: String? = nil,
        eventLoops: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) {
        self.time = time
        self.cluster = cluster
        self.eventLoops = eventLoops
        route53 = Route53Providers(time: time)
    }

    /// - Throws: ``PortError`` `.rejected` that names the parameter, or the file and line.
    package func provider(for group: DNSGroup) throws(PortError) -> any DNSProvider { try makeProvider(for: group) }

    private func makeProvider(for group: DNSGroup) throws(PortError) -> any PreflightProvider {
        switch group.uses.kind {
        case .rfc2136:
            var provider = try RFC2136Provider(for: group, limiter: limiter, eventLoops: eventLoops, time: time)
            provider.testWrites = testWrites
            return provider
        case .route53: return try route53.provider(for: group)
        case .cloudflare:
            let settings = try CloudflareSettings(group.with, of: "dns.\(group.id)")
            return CloudflareProvider(
                api: CloudflareAPI(settings: settings, shared: cloudflare, time: time),
                asking: client
            )
        case nil:
            let remedy = group.uses.name.remedy(among: DNSProviderKind.knownNames)
            throw PortError(.rejected, "dns.\(group.id): unknown provider \(group.uses); \(remedy)")
        }
    }

    package func steering(of group: DNSGroup, for application: ApplicationID) throws(PortError) -> (any DNSSteering)? {
        guard group.isSteered, let cluster else { return nil }
        let provider = try route53.provider(for: group)
        return try Route53Steering(of: group, for: application, in: cluster, by: provider, asking: client)
    }

    package func preflight(_ changes: [DNSChange], in group: DNSGroup, isBeforeMove: Bool) async -> (
        obstacles: [String], warnings: [String]
    )? {
        var findings = PreflightFindings()
        do throws(PortError) {
            if group.isSteered {
                try await route53.provider(for: group).findDelegations(over: changes, into: &findings)
            } else if !changes.isEmpty {
                let provider: any PreflightProvider = try makeProvider(for: group)
                try await provider.preflight(changes, into: &findings)
                // Last, or the secondaries would be found behind it.
                try await provider.testWrite(changes, isBeforeMove: isBeforeMove)
            }
        } catch {
            findings.obstacles.append(error.message)
        }
        return (findings.obstacles, findings.warnings)
    }

    package func publicTokens(of group: DNSGroup) async -> [String: DNSToken] {
        await PublicTokens(group: group, client: client).read()
    }

    private var client: DNSClient { DNSClient(eventLoops: eventLoops, time: time, timeout: .seconds(3)) }
}
