import Domain
import FoundationEssentials
import Ports

/// Probes each etcd member individually. The client fails over between members silently, so nothing else notices a dead
/// one.
///
/// Only the configured endpoints are contacted. What it has learned of the members stays known while there is no quorum.
struct MemberProber {
    /// What is known of one configured endpoint.
    private struct Endpoint: Sendable {
        let url: String
        /// How often its metrics are read while they show nothing wrong.
        let metricsEvery: Duration
        var state = StoreMember.State.unreachable
        var failure: String?
        /// The member that last responded there.
        var member: WireNumber?
        /// The response to the last read, if any, and how far this host's clock was ahead.
        var answer: RangeResponse?
        var clockOffset: Duration?
        var metrics: MemberMetrics?
        var metricsDue = Instant.boot
    }

    private let client: EtcdClient
    private let key: Data
    private let time: any TimeSource
    private var endpoints: [Endpoint]
    private var roster: [MemberListResponse.Member] = []
    private var alarms: [AlarmResponse.Alarm] = []

    /// Metrics are large: those of the first endpoint, which is near, are read more often.
    private static let metricsEvery = (near: Duration.seconds(10), far: Duration.seconds(60))
    /// A failed read is repeated once after this pause, in which etcd can elect a leader.
    private static let pause = Duration.seconds(1)

    /// - Parameters:
    ///   - client: has the endpoints.
    ///   - key: what is read of each member.
    ///   - time: the clock that is compared with theirs.
    init(_ client: EtcdClient, reading key: Data, time: any TimeSource) {
        (self.client, self.key, self.time) = (client, key, time)
        endpoints = client.settings.endpoints.enumerated().map { index, url in
            Endpoint(url: url, metricsEvery: index == 0 ? Self.metricsEvery.near : Self.metricsEvery.far)
        }
    }

    /// The responses of the last round.
    var answers: [RangeResponse] { endpoints.compactMap(\.answer) }
    var clockOffsets: [Duration] { endpoints.compactMap(\.clockOffset) }

    /// One round, at all endpoints at once.
    mutating func probe() async {
        let before = self
        await withTaskGroup(of: (Int, Endpoint).self) { group in
            for (index, endpoint) in before.endpoints.enumerated() {
                group.addTask { (index, await before.probed(endpoint)) }
            }
            for await (index, endpoint) in group { endpoints[index] = endpoint }
        }
        guard let url = endpoints.first(where: { $0.state == .healthy })?.url else { return }
        roster = (try? await client.members(at: url)) ?? roster
        alarms = (try? await client.alarms(at: url)) ?? alarms
    }

    private func probed(_ before: Endpoint) async -> Endpoint {
        var endpoint = await read(before)
        if endpoint.state != .healthy, (try? await time.sleep(until: time.now.instant + Self.pause)) != nil {
            endpoint = await read(before)
        }
        guard endpoint.state == .healthy else {
            (endpoint.metrics, endpoint.metricsDue) = (nil, .boot)
            return endpoint
        }
        let isWrong = endpoint.metrics?.overuse != nil || !disconnectedPeers(of: endpoint).isEmpty
        if isWrong || endpoint.metricsDue <= time.now.instant {
            endpoint.metrics = await client.metrics(at: endpoint.url)
            endpoint.metricsDue = time.now.instant + client.extended(endpoint.metricsEvery)
        }
        return endpoint
    }

    private func read(_ before: Endpoint) async -> Endpoint {
        var endpoint = before
        do throws(EtcdFailure) {
            let (response, clock) = try await client.read(key, at: endpoint.url)
            (endpoint.state, endpoint.failure, endpoint.answer) = (.healthy, nil, response)
            endpoint.member = response.header?.memberID
            endpoint.clockOffset = clock.map { .seconds((time.now.wall - $0).components.seconds) }
        } catch {
            (endpoint.answer, endpoint.clockOffset) = (nil, nil)
            (endpoint.state, endpoint.failure) =
                switch error {
                case .noLeader: (.partitioned, nil)
                case .notDone(let reason), .unanswered(let reason): (.unreachable, reason)
                case .tokenEnded(let reason): (.refusing, reason)
                case .refused(let refusal): (.refusing, refusal.message)
                case .tooLong, .leaseEnded: (.refusing, "\(endpoint.url) does not answer like an etcd")
                }
        }
        return endpoint
    }

    /// Considers only healthy members: nothing is connected to a dead one.
    private func disconnectedPeers(of endpoint: Endpoint) -> [String] {
        guard let peers = endpoint.metrics?.peers else { return [] }
        let others = endpoints.filter { $0.state == .healthy && $0.member != endpoint.member }
        return Set(others.compactMap(\.member?.hexadecimal)).subtracting(peers).sorted()
    }

    // MARK: From endpoints to members

    /// By name. Until etcd has listed its members, each endpoint stands for one.
    var members: [StoreMember] {
        guard !roster.isEmpty else {
            return endpoints.map { member($0.member?.hexadecimal ?? $0.url, named: $0.url, at: $0) }
        }
        // An endpoint that has never answered, under another name than its member advertises.
        var strays = endpoints.filter { endpoint in
            endpoint.state != .healthy && !roster.contains { serves(endpoint, $0) }
        }
        let members = roster.map { listed in
            let (id, own) = (listed.id.hexadecimal, endpoints.filter { serves($0, listed) })
            let name = listed.name ?? id
            if let endpoint = own.first(where: { $0.state == .healthy }) ?? own.first ?? strays.popLast() {
                return member(id, named: name, at: endpoint)
            }
            let url = listed.clientURLs?.first ?? listed.peerURLs?.first ?? ""
            guard listed.name == nil else { return StoreMember(id: id, name: name, url: url, state: .unlisted) }
            return StoreMember(
                id: id,
                name: name,
                url: url,
                state: .unreachable,
                detail: "it was added, and has never started"
            )
        }
        return withAlarms(members.sorted { ($0.name, $0.id) < ($1.name, $1.id) })
    }

    /// A member that was replaced has another ID at the same address.
    private func serves(_ endpoint: Endpoint, _ listed: MemberListResponse.Member) -> Bool {
        if let id = endpoint.member, roster.contains(where: { $0.id == id }) { return id == listed.id }
        return listed.clientURLs?.contains(endpoint.url) ?? false
    }

    private func member(_ id: String, named name: String, at endpoint: Endpoint) -> StoreMember {
        let overuse = endpoint.metrics?.overuse
        return StoreMember(
            id: id,
            name: name,
            url: endpoint.url,
            state: overuse == nil ? endpoint.state : .almostFull,
            detail: overuse ?? endpoint.failure,
            disconnectedPeers: disconnectedPeers(of: endpoint),
            isPreferred: endpoint.url == endpoints.first?.url
        )
    }

    /// An alarm blocks all writes, even one raised by a dead or removed member; it is then shown on a responding
    /// member.
    private func withAlarms(_ members: [StoreMember]) -> [StoreMember] {
        var members = members
        let answering = members.indices.filter { members[$0].state.isInQuorum }
        for alarm in alarms {
            let own = answering.first { members[$0].id == alarm.memberID?.hexadecimal }
            guard let index = own ?? answering.first else { continue }
            (members[index].state, members[index].detail) = (.alarm, alarm.alarm)
        }
        return members
    }
}

extension EtcdCoordinationStore {
    /// Probes every member, until it is cancelled.
    ///
    /// - Parameter directory: where this controller's copy of the journal is, whose disk is measured too.
    /// - Throws: `CancellationError`.
    package func probeMembers(besideCopyIn directory: String? = nil) async throws {
        var prober = MemberProber(client, reading: keys.key(.journalEnd), time: time)
        while true {
            let known = warm.withLock { $0.image }
            await prober.probe()
            for response in prober.answers {
                // The failure is recorded, and published below.
                try? requireNoRollback(
                    from: known,
                    to: response.header,
                    journalEnd: response.kvs?.first?.modRevision?.value ?? 0
                )
            }
            let disk = directory.flatMap(DiskSpace.init(at:))
            let isFull = disk.map { $0.free < Self.minimumFreeSpace || $0.percentLeft == 0 } ?? false
            let probe = StoreProbe(
                members: prober.members,
                clockOffsets: prober.clockOffsets,
                fullDirectory: isFull ? directory : nil
            )
            warm.withLock { $0.probe = probe }
            let isWell = probe.members.allSatisfy { $0.state == .healthy }
            let interval: Duration = isWell ? Self.probeEvery : Self.probeEveryWhileWrong
            try await time.sleep(until: time.now.instant + client.extended(interval))
        }
    }

    package var probe: StoreProbe? {
        warm.withLock { warm in
            var probe = warm.probe
            probe?.damage = warm.damage?.message
            return probe
        }
    }

    private static var probeEvery: Duration { .seconds(5) }
    private static var probeEveryWhileWrong: Duration { .seconds(2) }
    /// Enough for the records of hundreds of failovers.
    private static var minimumFreeSpace: UInt64 { 8 << 20 }
}
