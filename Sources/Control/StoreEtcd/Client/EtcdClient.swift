import FoundationEssentials
import HTTP
import Ports
import Synchronization
import TLS

/// An etcd client that uses one member at a time.
///
/// It speaks to the HTTP/JSON gateway that every etcd since 3.0 has on its client port, not gRPC: each request that is needed
/// here is one small JSON document, and a gRPC library would be a large dependency with an HTTP/2 stack of its own, on the path
/// that safety rests on. What it costs is base64 and one decoding. The
/// gateway calls its own member as a client, with that member's certificate, so that users by certificate (the common name)
/// do not work through it, and where users have passwords it takes no client certificate that has one.
///
/// Every request makes its member fail if it has no leader (`hasleader`), so that a member without a quorum fails fast
/// and another one can be tried. A response from a different cluster than the first is rejected: endpoints of two
/// clusters in one list would be two stores.
final class EtcdClient: Sendable {
    /// The meaning of a missing response.
    enum Kind: Sendable {
        /// Nothing was changed.
        case read
        /// It may have been done. Such a request must be safe to repeat: conditional on what it changes, or
        /// harmless when done twice.
        case write
    }

    /// The timeout for one member. Long enough for a loaded disk; short enough that a leader lost with its region, or
    /// etcd's own election, does not delay a successor for long.
    static let defaultRequestTimeout = Duration.seconds(2)

    struct State {
        /// The index of the member to use.
        var preferred = 0
        var token: String?
        /// In-flight token requests, by member.
        var renewals: [String: TokenRenewal] = [:]
        var cluster: Int64?
        var isStarved: Bool = false
    }

    let settings: EtcdSettings
    let timeLimit: Duration
    let web = WebClient()
    /// `nil` if no endpoint is encrypted.
    private let tls: ReloadableTLS?
    let state = Mutex(State())

    /// A response is the state without the journal, or at most a page of records.
    private static let maxResponseSize = 32 << 20

    /// - Throws: ``PortError`` `.rejected` for certificate files that cannot be used.
    init(_ settings: EtcdSettings, timeLimit: Duration? = nil) throws(PortError) {
        self.settings = settings
        self.timeLimit = timeLimit ?? settings.timeLimit
        do {
            tls = try settings.tls.map { ReloadableTLS(try TLSContext($0)) }
        } catch {
            throw Self.unusable(error)
        }
    }

    /// A timeout or a polling interval, which is longer while this process lacks CPU time. Each timeout costs a TLS
    /// handshake, which would make the next request time out too.
    func extended(_ duration: Duration) -> Duration { state.withLock { $0.isStarved } ? duration * 5 : duration }

    /// Closes the pooled connections.
    func close() { web.close() }

    /// Whether a certificate file has changed since it was read.
    var hasNewerFiles: Bool { tls?.current.hasNewerFiles ?? false }

    /// Reads the certificate files again; every request from now on uses them.
    ///
    /// - Throws: ``PortError`` `.rejected` for files that cannot be used; the old certificate then stays in use.
    func reloadFiles() throws(PortError) {
        do { try tls?.reload() } catch { throw Self.unusable(error) }
    }

    private static func unusable(_ error: any Error) -> PortError {
        PortError(.rejected, "the certificate files for etcd cannot be used: \(error)")
    }

    var trust: WebClient.Request.Trust { tls.map { .context($0.current) } ?? .file(nil) }

    /// A request to one member, with the headers that every request needs.
    func question(
        _ endpoint: String,
        _ path: String,
        _ body: [UInt8],
        _ token: String?,
        keepsConnection: Bool = true
    ) -> WebClient.Request {
        WebClient.Request(
            .POST,
            url: "\(endpoint)/v3/\(path)",
            headers: [("content-type", "application/json"), ("grpc-metadata-hasleader", "true")]
                + (token.map { [("authorization", $0)] } ?? []),
            body: body,
            trust: trust,
            // Three round trips of 150 ms and some margin: a member in a dead region must not hold up the others.
            connectLimit: extended(timeLimit / 2),
            maxBodySize: Self.maxResponseSize,
            keepsConnection: keepsConnection
        )
    }
}

// MARK: - Requests

extension EtcdClient {
    func range(_ request: RangeRequest) async throws(PortError) -> RangeResponse {
        try await call("kv/range", request, .read).answer
    }

    /// - Returns: the response, and whether an earlier try at another member may have been carried out too.
    func transact(
        _ request: TransactionRequest,
        _ kind: Kind
    ) async throws(PortError) -> (answer: TransactionResponse, isDoubtful: Bool) {
        try await call("kv/txn", request.grouped, kind)
    }

    func compact(to revision: Int64) async throws(PortError) {
        let _: (HeaderResponse, Bool) = try await call(
            "kv/compaction",
            CompactionRequest(revision: WireNumber(revision)),
            .write
        )
    }

    func grantLease(seconds: Int64) async throws(PortError) -> LeaseResponse {
        try await call("lease/grant", LeaseGrantRequest(seconds: WireNumber(seconds)), .write).answer
    }

    func revoke(_ lease: WireNumber) async throws(PortError) {
        let _: (HeaderResponse, Bool) = try await call("lease/revoke", LeaseRequest(id: lease), .write)
    }

    /// - Returns: whether the lease is still alive.
    func keepAlive(_ lease: WireNumber) async throws(PortError) -> Bool {
        let (line, _): (StreamLine<LeaseResponse>, Bool) = try await call(
            "lease/keepalive",
            LeaseRequest(id: lease),
            .write
        )
        return (line.result?.seconds?.value ?? 0) > 0
    }

    /// Tries members in turn, starting with the one that responded last.
    private func call<Answer: EtcdAnswer>(
        _ path: String,
        _ request: some Encodable & Sendable,
        _ kind: Kind
    ) async throws(PortError) -> (answer: Answer, isDoubtful: Bool) {
        var failures: [String] = []
        var mayBeDone = false
        for _ in settings.endpoints {
            let (index, endpoint) = preferred
            do throws(EtcdFailure) {
                let body = try Self.encode(request)
                let response: Answer = try await authenticated(endpoint) { token throws(EtcdFailure) in
                    try await self.ask(endpoint, path, body, token)
                }
                return (response, mayBeDone)
            } catch {
                prefer(not: index)
                switch error {
                case .refused(let refusal): throw mayBeDone ? Self.unknown([refusal.message]) : refusal
                case .leaseEnded: throw mayBeDone ? Self.unknown(failures) : PortError(.unavailable, Self.leaseEnded)
                case .tooLong: throw kind == .read ? PortError(.rejected, Self.tooLong) : Self.unknown([Self.tooLong])
                case .tokenEnded(let message): failures.append("\(endpoint) does not take its own token: \(message)")
                case .notDone(let message), .noLeader(let message): failures.append(message)
                case .unanswered(let message):
                    failures.append(message)
                    mayBeDone = mayBeDone || kind != .read
                }
            }
        }
        throw mayBeDone ? Self.unknown(failures) : PortError(.unavailable, "\(Self.noQuorum): \(Self.line(failures))")
    }

    private static func unknown(_ failures: [String]) -> PortError {
        PortError(.outcomeUnknown, "etcd did not answer, so it may have been written: \(line(failures))")
    }

    private static func line(_ failures: [String]) -> String { failures.joined(separator: "; ") }

    static let noQuorum = "etcd has no quorum, or cannot be reached"

    /// What to do about an etcd that has lost writes (safety contract, 3.1 rule 8).
    static let rollbackRemedy =
        "stop every controller, save the newest journal with holdfast journal export, start an empty etcd, and run holdfast control-plane restore"

    /// The message of the error for a response that is too long.
    static let tooLong = "an answer of etcd is longer than \(maxResponseSize >> 20) MiB"
    /// The message of the error for a lease that has expired.
    static let leaseEnded = "the session with etcd has ended"
}

// MARK: - One request to one member

extension EtcdClient {
    static func encode(_ request: some Encodable) throws(EtcdFailure) -> [UInt8] {
        do { return Array(try JSONEncoder().encode(request)) } catch {
            throw .refused(PortError(.rejected, "a request to etcd cannot be written as JSON: \(error)"))
        }
    }

    func ask<Answer: EtcdAnswer>(
        _ endpoint: String,
        _ path: String,
        _ bytes: [UInt8],
        _ token: String?,
        timeLimit: Duration? = nil
    ) async throws(EtcdFailure) -> Answer {
        let response = try await send(
            question(endpoint, path, bytes, token),
            to: endpoint,
            within: timeLimit ?? self.timeLimit
        )
        return try read(response.body, status: response.status ?? 0, from: endpoint)
    }

    func send(_ request: WebClient.Request, to endpoint: String, within limit: Duration) async throws(EtcdFailure)
        -> WebResponse
    {
        let response: WebResponse
        do throws(WebFailure) {
            response = try await web.ask(request, within: extended(limit))
        } catch {
            let message = "\(endpoint): \(error.message)"
            throw error.mayHaveArrived ? .unanswered(message) : .notDone(message)
        }
        guard !response.isCut else { throw .tooLong }
        return response
    }

    func read<Answer: EtcdAnswer>(
        _ bytes: [UInt8],
        status: Int,
        from endpoint: String
    ) throws(EtcdFailure) -> Answer {
        guard status == 200 else {
            throw EtcdFailure(status: status, bytes, from: endpoint)
        }
        let response: Answer
        do { response = try JSONDecoder().decode(Answer.self, from: Data(bytes)) } catch {
            throw .unanswered("\(endpoint) answers what cannot be read: \(error)")
        }
        if let failure = response.failure { throw EtcdFailure(failure, status: status, from: endpoint) }
        if let refusal = clusterMismatch(response.header, from: endpoint) { throw .refused(refusal) }
        return response
    }

    /// Refuses answers of a second cluster.
    private func clusterMismatch(_ header: ResponseHeader?, from endpoint: String) -> PortError? {
        guard let cluster = header?.clusterID?.value else { return nil }
        let first = state.withLock { state in
            if state.cluster == nil { state.cluster = cluster }
            return state.cluster
        }
        guard first != cluster else { return nil }
        return PortError(
            .rejected,
            "\(endpoint) belongs to another cluster of etcd than the one that answered first: name members of one cluster only. "
                + "If etcd was restored from a snapshot, it is older than the controllers: \(Self.rollbackRemedy)"
        )
    }
}

// Member selection.
extension EtcdClient {
    var preferred: (index: Int, endpoint: String) {
        let index = state.withLock { $0.preferred }
        return (index, settings.endpoints[index])
    }

    /// Switches to the next member, unless another request has done so already.
    func prefer(not index: Int) {
        state.withLock { state in
            if state.preferred == index { state.preferred = (index + 1) % settings.endpoints.count }
        }
    }

    /// Switches back to the first member once it responds again: it is the nearest, and a member in another region
    /// would cost a timeout when that region is lost.
    ///
    /// - Parameter request: the read that it must serve. A member reports its status even when it can neither read nor
    ///   write.
    func returnToFirst(_ request: RangeRequest) async {
        guard preferred.index != 0, await isAnswering(settings.endpoints[0], request) else { return }
        state.withLock { $0.preferred = 0 }
    }

    private func isAnswering(_ endpoint: String, _ request: RangeRequest) async -> Bool {
        do throws(EtcdFailure) {
            let body = try Self.encode(request)
            let _: RangeResponse = try await authenticated(endpoint) { token throws(EtcdFailure) in
                try await self.ask(endpoint, "kv/range", body, token)
            }
            return true
        } catch {
            return false
        }
    }
}

// If etcd requires users with passwords, a token replaces the password: every member accepts it, until it expires after
// some minutes or the member restarts. Checking a password is slow by design (bcrypt), and many requests find at the
// same moment that their token has expired: one of them requests a new one, and all wait for that.
extension EtcdClient {
    /// Checking the passwords of several controllers is slow on a busy member.
    private static let authenticationTimeout = Duration.seconds(5)

    /// Sends the request with the token, and retries once with a new one if etcd rejects it.
    func authenticated<Answer: Sendable>(
        _ endpoint: String,
        _ body: (String?) async throws(EtcdFailure) -> Answer
    ) async throws(EtcdFailure) -> Answer {
        guard let account = settings.account else { return try await body(nil) }
        let token = try await token(of: account, at: endpoint, insteadOf: nil)
        do throws(EtcdFailure) {
            return try await body(token)
        } catch {
            guard case .tokenEnded = error else { throw error }
        }
        return try await body(try await self.token(of: account, at: endpoint, insteadOf: token))
    }

    /// The token is not used again, unless there is a newer one already.
    func forget(_ ended: String?) { state.withLock { if $0.token == ended { $0.token = nil } } }

    /// Asks a member that left a request unanswered for a new token, without waiting for it. A token contains the Raft index at which
    /// it was issued, and etcd holds a request until it has reached that index: after a restore from a snapshot, perhaps for days.
    /// A member that is really down issues none, so the old token stays in use with the others.
    func replaceIfStale(_ stale: String?, at endpoint: String) {
        guard let account = settings.account else { return }
        _ = tokenSource(of: account, at: endpoint, insteadOf: stale)
    }

    /// The cached token, unless it is the one that expired; otherwise a new one.
    private func token(
        of account: EtcdSettings.Account,
        at endpoint: String,
        insteadOf ended: String?
    ) async throws(EtcdFailure) -> String {
        switch tokenSource(of: account, at: endpoint, insteadOf: ended) {
        case .known(let token): token
        case .renewal(let renewal): try await renewal.value.get()
        }
    }

    /// Starts a renewal if one is needed and none is in flight.
    private func tokenSource(of account: EtcdSettings.Account, at endpoint: String, insteadOf ended: String?)
        -> TokenSource
    {
        state.withLock { state -> TokenSource in
            if let token = state.token, token != ended { return .known(token) }
            let renewal = state.renewals[endpoint] ?? Task { await self.renewToken(of: account, at: endpoint) }
            state.renewals[endpoint] = renewal
            return .renewal(renewal)
        }
    }

    private func renewToken(of account: EtcdSettings.Account, at endpoint: String) async -> Result<String, EtcdFailure>
    {
        let result: Result<String, EtcdFailure>
        do throws(EtcdFailure) {
            result = .success(try await authenticate(account, at: endpoint))
        } catch {
            result = .failure(error)
        }
        state.withLock { state in
            state.renewals[endpoint] = nil
            if case .success(let token) = result { state.token = token }
        }
        return result
    }

    private func authenticate(
        _ account: EtcdSettings.Account,
        at endpoint: String
    ) async throws(EtcdFailure) -> String {
        let request = AuthenticateRequest(name: account.user, password: account.password.text)
        do throws(EtcdFailure) {
            let body = try Self.encode(request)
            let timeLimit = max(timeLimit, Self.authenticationTimeout)
            let response: AuthenticateResponse = try await ask(
                endpoint,
                "auth/authenticate",
                body,
                nil,
                timeLimit: timeLimit
            )
            guard let token = response.token else { throw .notDone("\(endpoint) answers without a token") }
            return token
        } catch {
            switch error {
            // The request for a token may have had any result; the actual request was not sent.
            case .notDone(let message), .unanswered(let message): throw .notDone(message)
            case .refused(let refusal):
                throw .refused(
                    PortError(refusal.code, "\(refusal.message); check etcd.user and etcd.password_file")
                )
            case .noLeader, .tokenEnded, .leaseEnded, .tooLong: throw error
            }
        }
    }
}

/// The request for a token at one member; other requests wait for its response.
typealias TokenRenewal = Task<Result<String, EtcdFailure>, Never>

private enum TokenSource {
    case known(String)
    case renewal(TokenRenewal)
}
