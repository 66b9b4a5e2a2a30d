import ProviderSettings
import AWS
import DNS
import Domain
import FoundationEssentials
import HTTP
import Ports
import Synchronization

/// Changes records in a hosted zone of Amazon Route 53.
///
/// The fence is the change batch itself. It deletes the records and their token exactly as they were read, and creates
/// the new ones. Route 53 applies the batch atomically, and rejects it if any of them has changed.
final class Route53Provider: PreflightProvider {
    let settings: Route53Settings
    let service: Route53
    let client: AWSClient
    let web = WebClient()
    let time: any TimeSource
    let memory = Mutex(Memory())

    /// What is kept between requests.
    struct Memory {
        var zone: String?
        /// Our last change, until all name servers of Route 53 have it.
        var change: SentChange?
        var seen: SeenValues?
        var steered: [Route53Steering.Key: Route53Steering.Memory] = [:]
    }

    struct SentChange {
        let id: String
        let changes: [DNSChange]
        /// When its status was last polled.
        var asked: Instant?
    }

    /// The values that were read last.
    struct SeenValues {
        let values: [DNSRecordKey: [String]]
        let time: Instant
    }

    init(_ settings: Route53Settings, time: any TimeSource) {
        self.settings = settings
        self.time = time
        let environment = ProcessInfo.processInfo.environment
        let region = environment["AWS_REGION"] ?? environment["AWS_DEFAULT_REGION"] ?? ""
        service = Route53(for: region, endpoint: settings.endpoint)
        client = AWSClient("route53", in: service.region, settings.credentials, trustFile: nil, over: web)
    }

    // MARK: Changing

    func replace(_ changes: [DNSChange]) async throws(PortError) {
        _ = try changes.recordSets(in: settings.zone)
        if changes.contains(where: { $0.expected.token == nil }) { try requireThatTheyCanMove(changes) }
        let deadline = time.now.instant + settings.timeout * 3
        var pause = Duration.milliseconds(500)
        let zone = try await zone()
        var batch = try await batch(for: changes)
        while let refusal = try await send(
            service.change(in: zone, deleting: batch.old, creating: batch.new),
            of: changes
        ) {
            switch refusal.kind {
            case .busy:
                let next = time.now.instant + pause
                guard next < deadline, (try? await time.sleep(until: next)) != nil else {
                    throw PortError(.unavailable, "Route 53: \(refusal.failure.message)", retryAfter: Self.busyPause)
                }
                pause = pause * 2
            case .batch:
                // Route 53 reports every invalid batch alike. If values or tokens have changed, rebuilding the batch
                // throws.
                let next = try await self.batch(for: changes)
                // A different TTL or spelling is not a conflict: retry with the rebuilt batch.
                guard next.old != batch.old, time.now.instant < deadline else {
                    throw PortError(.rejected, "Route 53: \(refusal.failure.message)")
                }
                batch = next
            case .broken: throw PortError(.outcomeUnknown, "Route 53: \(refusal.failure.message)")
            case .credentials: throw PortError(.unavailable, "Route 53: \(refusal.failure.message)")
            case .other:
                memory.withLock { $0.zone = nil }
                throw PortError(.rejected, "Route 53: \(refusal.failure.message)")
            }
        }
    }

    /// - Returns: `nil` if the change was made.
    func send(_ request: AWSRequest, of changes: [DNSChange]) async throws(PortError) -> Route53Refusal? {
        let answer: WebResponse?
        do throws(AWSFailure) {
            answer = try await client.send(request, longest: Self.maxResponseSize, within: settings.timeout)
        } catch {
            throw PortError(.unavailable, "Route 53: \(error.message)")
        }
        guard let answer else {
            throw PortError(.outcomeUnknown, "Route 53 did not answer the change of \(settings.zone)")
        }
        guard answer.status == 200 else { return Route53Refusal(status: answer.status ?? 0, answer.body) }
        memory.withLock { memory in
            memory.change = Route53.change(in: answer.body).map { SentChange(id: $0.id, changes: changes) }
            memory.seen = nil
        }
        return nil
    }

    /// What to delete, as Route 53 spells it, and what to create.
    ///
    /// - Throws: ``PortError`` `.conditionFailed` if the zone is no longer as expected.
    private func batch(for changes: [DNSChange]) async throws(PortError) -> Batch {
        var ids: [DNSRecordSetID] = []
        for change in changes { ids.append(try DNSRecordSetID(change.expected.key, in: settings.zone)) }
        let standing = try await records(at: ids)
        var (old, new) = ([RecordSet](), [RecordSet]())
        var tokens: [DNSName: RecordSet] = [:]
        for (change, id) in zip(changes, ids) {
            guard standing.are(change.expected, at: id) else {
                let why = "\(id) or its token is no longer what was read; nothing was written"
                throw PortError(.conditionFailed, "Route 53: \(why)")
            }
            let (type, ttl) = (change.expected.key.type, change.ttl.components.seconds)
            old += standing.sets(at: id.name, type.rawValue)
            new.append(RecordSet(at: id.name, type, ttl: change.ttl, values: change.values))
            // The record sets of one name share its token.
            if tokens[id.tokenName] == nil { old += standing.sets(at: id.tokenName, "TXT") }
            let shortest = min(ttl, tokens[id.tokenName]?.ttl ?? ttl)
            tokens[id.tokenName] = RecordSet(
                name: "\(id.tokenName)",
                type: "TXT",
                ttl: shortest,
                values: ["\"\(change.token)\""]
            )
        }
        return Batch(old: old, new: new + tokens.values.sorted { $0.name < $1.name })
    }

    private struct Batch {
        let old: [RecordSet]
        let new: [RecordSet]
    }

    /// Route 53 itself tracks whether its name servers have a change.
    func preflight(_ changes: [DNSChange], into findings: inout PreflightFindings) async throws(PortError) {
        try requireThatTheyCanMove(changes)
        await findDelegations(over: changes, into: &findings)
    }

    /// A failover batch is larger than an adoption, since it also deletes tokens. An oversized one must be detected
    /// now, not during a region outage.
    private func requireThatTheyCanMove(_ changes: [DNSChange]) throws(PortError) {
        let tokens = Dictionary(grouping: changes, by: \.expected.key.name).values.compactMap(
            \.first?.token.description
        )
        let values = changes.flatMap(\.values) + tokens.map { "\"\($0)\"" }
        guard values.count * 2 <= Self.maxValues, values.reduce(0, { $0 + $1.count }) * 2 <= Self.maxCharacters else {
            throw PortError(
                .rejected,
                "\(changes.count) records cannot move at once: Route 53 takes \(Self.maxValues) values and \(Self.maxCharacters) "
                    + "characters in one change; make most of the names CNAMEs of one that moves, and leave them out of the plan"
            )
        }
    }

    /// Route 53 names no end of its throttling, which lasts while other clients of the account use up the rate limit.
    static let busyPause: Duration = .seconds(10)

    /// The limits of one batch (Amazon Route 53 Developer Guide, "Quotas").
    private static let maxValues = 1000
    private static let maxCharacters = 32_000
    /// A page of 100 record sets, each with a few long values.
    static let maxResponseSize = 4 << 20

    // MARK: The clock

    /// How far the service's clock is ahead of this machine's, to the second. Beyond 5 minutes it refuses every request.
    func clockSkew() async throws(PortError) -> Duration {
        let answer: WebResponse?
        do throws(AWSFailure) {
            answer = try await client.send(zoneRequest, longest: Self.maxResponseSize, within: settings.timeout)
        } catch {
            throw PortError(error.isTransient ? .unavailable : .rejected, "Route 53: \(error.message)")
        }
        guard let answer else { throw PortError(.unavailable, "Route 53 did not answer") }
        let refusal = answer.status == 200 ? nil : Route53Refusal(status: answer.status ?? 0, answer.body)
        let skew = answer.header("date").flatMap(HTTPDate.seconds).map { server in
            Duration.seconds(server - Int64(time.now.wall.wholeSeconds))
        }
        guard let refusal else {
            _ = try await zone()
            return skew ?? .zero
        }
        if let skew, refusal.kind == .credentials, max(skew, .zero - skew) > Self.suspectSkew { return skew }
        let isTransient = refusal.kind == .busy || refusal.kind == .broken
        throw PortError(isTransient ? .unavailable : .rejected, "Route 53: \(refusal.failure.message)")
    }

    /// With this much clock skew, a rejected signature is attributed to the skew.
    private static let suspectSkew = Duration.seconds(240)
}

extension RecordSet {
    /// With values as a plan writes them.
    init(at name: DNSName, _ type: DNSRecordType, ttl: Duration, values: [String]) {
        if let alias = values.first.flatMap({ DNSAlias($0) }) {
            self.init(name: "\(name)", type: type.rawValue, alias: Alias(of: "\(alias.name)", in: alias.zone))
        } else {
            let values = Set(values.compactMap(type.canonical)).sorted()
            self.init(name: "\(name)", type: type.rawValue, ttl: ttl.components.seconds, values: values)
        }
    }
}

/// One provider for each zone: it remembers its changes until they have propagated.
final class Route53Providers: Sendable {
    private let time: any TimeSource
    /// Bounded by the zones that plans name.
    private let providers = Mutex<[Route53Settings: Route53Provider]>([:])

    init(time: any TimeSource) { self.time = time }

    /// - Throws: ``PortError`` `.rejected` that names the parameter, or the file.
    func provider(for group: DNSGroup) throws(PortError) -> Route53Provider {
        let settings = try Route53Settings(group.with, of: "dns.\(group.id)")
        return providers.withLock { providers in
            let provider = providers[settings] ?? Route53Provider(settings, time: time)
            providers[settings] = provider
            return provider
        }
    }
}

/// The settings of the `route53` provider, from the plan's `with:`.
struct Route53Settings: Hashable, Sendable {
    let zone: DNSName
    /// `nil` to find the public zone of that name.
    let zoneID: String?
    let credentials: AWSCredentialSource
    /// Another URL of the service, without a final slash.
    let endpoint: String?
    /// The resolver used to observe steered records; `nil` for this host's resolvers.
    let resolver: DNSServerAddress?
    /// The timeout for one request.
    let timeout: Duration

    private static let defaultTimeout = Duration.seconds(10)

    /// - Parameters:
    ///   - parameters: the plan's `with:`.
    ///   - place: what they belong to, for errors.
    /// - Throws: ``PortError`` `.rejected` that names the parameter, or the file.
    init(_ parameters: Parameters, of place: String) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: DNSProviderKind.route53, place)
        guard let zone = try parameters.text("zone").flatMap({ DNSName($0) }), zone != .root else {
            throw parameters.wrong("zone", "is not a domain name")
        }
        self.zone = zone
        // Accepts the API's form too, with the /hostedzone/ prefix.
        zoneID = try parameters.text("zone_id").map { String($0.split(separator: "/").last ?? "") }
        guard zoneID?.wholeMatch(of: /[A-Z0-9]+/) != nil || zoneID == nil else {
            throw parameters.wrong("zone_id", "is not the id of a hosted zone, such as Z0123456789ABC")
        }
        let (file, profile) = (try parameters.text("credentials_file"), try parameters.text("profile"))
        if let file { _ = try SmallFile.contents(file) }
        guard file != nil || profile == nil else {
            throw parameters.wrong("profile", "is one of a credentials_file; name that too")
        }
        credentials = file.map { .file($0, profile: profile ?? "default") } ?? .environment
        endpoint = try parameters.origin("endpoint")
        resolver = try parameters.text("resolver").flatMap { DNSServerAddress($0) }
        timeout = try parameters.timeout(usually: Self.defaultTimeout)
    }
}
