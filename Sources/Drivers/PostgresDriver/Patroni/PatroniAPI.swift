import Cryptography
import Domain
import FoundationEssentials
import HTTP
import Ports
import TLS

/// Calls the REST API of this host's Patroni, and of the other members of its cluster (Patroni 4.1, "REST API").
///
/// A refused login or request is `rejected`. Everything else may pass, and every request is safe to repeat.
struct PatroniAPI: Sendable {
    struct Endpoint: Sendable {
        let url: String
        let authorization: Secret?
        let tls: TLSContext?
    }

    /// One member, as the cluster's store has it.
    struct Member: Hashable, Sendable {
        let name: String
        let url: String
        let host: String
        let port: UInt16
        let isLeader: Bool
        let isSynchronous: Bool
        let isRunning: Bool
        let isStarting: Bool
        /// It is not tagged to stay out of elections.
        let mayLead: Bool

        fileprivate init?(_ json: JSON) {
            guard let name = json["name"]?.string, let url = json["api_url"]?.string else { return nil }
            let (role, tags): (String?, JSON?) = (json["role"]?.string, json["tags"])
            (self.name, self.url) = (name, url.replacing(/\/patroni$/, with: ""))
            (host, port) = (json["host"]?.string ?? "", json["port"]?.int.flatMap { UInt16(exactly: $0) } ?? 5432)
            isLeader = role == "leader" || role == "standby_leader"
            isSynchronous = role == "sync_standby" || role == "quorum_standby"
            isRunning = ["running", "streaming", "in archive recovery"].contains(json["state"]?.string)
            isStarting = json["state"] == "starting"
            mayLead = tags?["nofailover"] != true && tags?["failover_priority"]?.int ?? 1 > 0
        }
    }

    /// What one member says about itself.
    struct Status: Hashable, Sendable {
        /// Such as `running`, `starting` or `creating replica`; `unknown` if Patroni cannot query its server.
        let state: String
        let isLeader: Bool
        /// Whether any member holds the leader's lock, or leads in `failsafe_mode` without it.
        let isLocked: Bool
        let isPaused: Bool
        let replayed: LogPosition?
        /// When it last reached the cluster's store.
        let storeSeenAt: Timestamp?
        let system: String?

        fileprivate init(_ json: JSON) {
            state = json["state"]?.string ?? "unknown"
            let leads: Bool = ["master", "primary", "standby_leader"].contains(json["role"]?.string)
            isLocked = json["cluster_unlocked"] != true || json["failsafe_mode_is_active"] == true
            isLeader = leads && isLocked
            isPaused = json["pause"] == true
            replayed = json["xlog"]?["replayed_location"]?.int.map { LogPosition(bytes: UInt64(clamping: $0)) }
            storeSeenAt = json["dcs_last_seen"]?.int.map { Timestamp(milliseconds: Int64(UInt32(clamping: $0)) * 1000) }
            system = json["database_system_identifier"]?.string
        }

        var isRunning: Bool { state == "running" }
    }

    let endpoint: Endpoint
    let web: WebClient

    /// Of this host's member by default.
    func status(of member: Member? = nil) async throws(PortError) -> Status {
        // Without a running server, the status is 503 and the body the same.
        Status(try await json(.GET, "patroni", at: member, accepting: [200, 503], within: .seconds(2)))
    }

    /// It reads the cluster's store.
    func members() async throws(PortError) -> [Member] {
        try await json(.GET, "cluster")["members"]?.elements.compactMap(Member.init) ?? []
    }

    func configuration() async throws(PortError) -> PatroniConfiguration {
        PatroniConfiguration(try await json(.GET, "config"))
    }

    /// Only the member that gets the request acts on it at once.
    func patch(_ change: JSON, at member: Member? = nil) async throws(PortError) {
        _ = try await send(.PATCH, "config", at: member, body: change)
    }

    /// Saves the member up to `loop_wait` seconds. Removing a key that does not exist changes nothing.
    func wake(_ member: Member? = nil) async { try? await patch(["holdfast_wake": .null], at: member) }

    /// Returns when the candidate leads.
    func switchOver(from leader: Member, to candidate: String) async throws(PortError) {
        let request: JSON = ["leader": .text(leader.name), "candidate": .text(candidate)]
        _ = try await send(.POST, "switchover", at: leader, body: request, within: .seconds(60))
    }

    /// Replaces a replica's data with a copy of its leader's, unless Patroni is still working on it.
    func reinitialize(_ member: Member? = nil) async throws(PortError) {
        _ = try await send(.POST, "reinitialize", at: member, body: ["force": false])
    }

    private func json(
        _ method: WebClient.Request.Method,
        _ path: String,
        at member: Member? = nil,
        accepting statuses: [Int] = [200],
        within limit: Duration = timeout
    ) async throws(PortError) -> JSON {
        let body: [UInt8] = try await send(method, path, at: member, accepting: statuses, within: limit)
        guard let json = try? JSONDecoder().decode(JSON.self, from: Data(body)) else {
            throw PortError(.unavailable, "Patroni at \(member?.url ?? endpoint.url) sent no JSON for /\(path)")
        }
        return json
    }

    private func send(
        _ method: WebClient.Request.Method,
        _ path: String,
        at member: Member?,
        body: JSON? = nil,
        accepting statuses: [Int] = [200],
        within limit: Duration = timeout
    ) async throws(PortError) -> [UInt8] {
        let url: String = member?.url ?? endpoint.url
        var request = WebClient.Request(
            method,
            url: "\(url)/\(path)",
            trust: endpoint.tls.map { .context($0) } ?? .file(nil),
            connectLimit: .seconds(2),
            maxBodySize: 1 << 20
        )
        if let body, let bytes = try? JSONEncoder().encode(body) {
            request.body = Array(bytes)
            request.headers = [("content-type", "application/json")]
            if let authorization = endpoint.authorization {
                request.headers.append(("authorization", authorization.text))
            }
        }
        let response: WebResponse
        do throws(WebFailure) { response = try await web.ask(request, within: limit) } catch {
            throw PortError(.unavailable, "Patroni at \(url) does not answer: \(error.message)")
        }
        let status: Int = response.status ?? 0
        if statuses.contains(status) { return response.body }
        let text: String = String(decoding: response.body.prefix(200), as: UTF8.self)
        let reason: String = text.hasPrefix("<") ? "" : ": \(text.oneLine(atMost: 200))"
        throw PortError(
            [400, 401, 403].contains(status) ? .rejected : .unavailable,
            "Patroni at \(url) answers \(method.rawValue) /\(path) with status \(status)\(reason)"
        )
    }

    /// Patroni retries its store for 10 s. Giving up sooner would pile up requests in it.
    private static let timeout: Duration = .seconds(15)
}

extension [PatroniAPI.Member] {
    var leader: PatroniAPI.Member? { first(where: \.isLeader) }
}
