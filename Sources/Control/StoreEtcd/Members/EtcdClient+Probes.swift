import Domain
import FoundationEssentials
import HTTP

// Requests about the members themselves. None needs etcd's user root, which `maintenance/status` does in some versions.
extension EtcdClient {
    /// A new connection to a remote member is slow on a busy host.
    private static let probeTimeout = Duration.seconds(3)
    /// The metrics of a member are about 150 KB.
    private static let maxMetricsSize = 4 << 20

    /// A linearisable read at one member, which only a member in a quorum can answer. It takes a new connection: an open one outlives
    /// a closed port and an expired certificate.
    ///
    /// - Returns: the response, and the member's time if it reports it.
    func read(_ key: Data, at endpoint: String) async throws(EtcdFailure) -> (answer: RangeResponse, clock: Timestamp?)
    {
        let body = try Self.encode(RangeRequest(key: key, keysOnly: true))
        return try await authenticated(endpoint) { token throws(EtcdFailure) in
            var request = self.question(endpoint, "kv/range", body, token, keepsConnection: false)
            request.connectLimit = nil
            let response: WebResponse
            do throws(EtcdFailure) {
                response = try await self.send(request, to: endpoint, within: Self.probeTimeout)
            } catch {
                if case .unanswered = error { self.replaceIfStale(token, at: endpoint) }
                throw error
            }
            let clock = response.header("date").flatMap(HTTPDate.seconds).map { Timestamp(milliseconds: $0 * 1000) }
            return (try self.read(response.body, status: response.status ?? 0, from: endpoint), clock)
        }
    }

    /// The voting members.
    func members(at endpoint: String) async throws(EtcdFailure) -> [MemberListResponse.Member] {
        let list: MemberListResponse = try await ask(endpoint, "cluster/member/list")
        return (list.members ?? []).filter { $0.isLearner != true }
    }

    /// The alarms of all members.
    func alarms(at endpoint: String) async throws(EtcdFailure) -> [AlarmResponse.Alarm] {
        let list: AlarmResponse = try await ask(endpoint, "maintenance/alarm")
        return list.alarms ?? []
    }

    /// An empty request lists; for alarms that is the action `GET`.
    private func ask<Answer: EtcdAnswer>(_ endpoint: String, _ path: String) async throws(EtcdFailure) -> Answer {
        try await authenticated(endpoint) { token throws(EtcdFailure) in
            try await self.ask(endpoint, path, Array("{}".utf8), token)
        }
    }

    /// - Returns: `nil` if the member does not serve them.
    func metrics(at endpoint: String) async -> MemberMetrics? {
        let request = WebClient.Request(url: "\(endpoint)/metrics", trust: trust, maxBodySize: Self.maxMetricsSize)
        guard let answer = try? await send(request, to: endpoint, within: Self.probeTimeout), answer.status == 200
        else {
            return nil
        }
        return MemberMetrics(String(decoding: answer.body, as: UTF8.self))
    }
}

struct MemberListResponse: EtcdAnswer {
    struct Member: Codable, Sendable {
        var id: WireNumber
        /// Like ``clientURLs``, missing until the member has started once.
        var name: String?
        var peerURLs: [String]?
        var clientURLs: [String]?
        var isLearner: Bool?

        private enum CodingKeys: String, CodingKey {
            case name, peerURLs, clientURLs, isLearner
            case id = "ID"
        }
    }

    var header: ResponseHeader?
    var members: [Member]?
}

struct AlarmResponse: EtcdAnswer {
    struct Alarm: Codable, Sendable {
        /// Missing where etcd cannot determine which member is corrupt.
        var memberID: WireNumber?
        /// `NOSPACE` or `CORRUPT`.
        var alarm: String?
    }

    var header: ResponseHeader?
    var alarms: [Alarm]?
}

extension WireNumber {
    /// As etcd's logs and metrics write the ID of a member.
    var hexadecimal: String { String(UInt64(bitPattern: value), radix: 16) }
}

/// Values that every etcd version exposes only in a member's metrics.
struct MemberMetrics: Sendable {
    /// The IDs of the members to which it is connected; `nil` if it does not say, and for the leader, whose connections every read
    /// proves.
    private(set) var peers: Set<String>?
    private var size = 0.0
    private var quota = 0.0

    /// With the default quota of 2 GB, the remainder lasts for days.
    private static let maxUsedFraction = 0.9

    /// Reads Prometheus' text format.
    init(_ text: String) {
        var isLeader = false
        for line in text.utf8.split(separator: UInt8(ascii: "\n")) where line.starts(with: "etcd_".utf8) {
            let fields = Substring(line).split(separator: " ")
            guard fields.count == 2, let value = Double(fields[1]), value.isFinite else { continue }
            switch fields[0] {
            case "etcd_server_is_leader": isLeader = value == 1
            case "etcd_mvcc_db_total_size_in_bytes": size = value
            case "etcd_server_quota_backend_bytes": quota = value
            case let series where series.hasPrefix("etcd_network_active_peers{"):
                guard let label = series.firstRange(of: "Remote=\"") else { continue }
                let peer = String(series[label.upperBound...].prefix { $0 != "\"" })
                peers = (peers ?? []).union(value > 0 ? [peer] : [])
            case _: break
            }
        }
        if isLeader { peers = nil }
    }

    /// How much of its quota is used, if that is too much. A negative quota is none.
    var overuse: String? {
        guard quota > 0, size >= quota * Self.maxUsedFraction else { return nil }
        return "\(Int(min(size / quota, 1) * 100)) % of its quota are used"
    }
}
