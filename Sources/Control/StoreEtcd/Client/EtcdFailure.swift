import FoundationEssentials
import Ports

/// Why a request to one etcd member failed, classified by what may be done next.
enum EtcdFailure: Error, Sendable {
    /// It certainly did nothing: there was no connection, or this member refused before it proposed anything. Another
    /// member may be tried.
    case notDone(String)
    /// As `notDone`, from a member that responds but has no quorum.
    case noLeader(String)
    /// It was sent, and its result is unknown.
    case unanswered(String)
    /// The auth token is invalid or has expired. A new one may be requested.
    case tokenEnded(String)
    /// The response exceeds the size limit. Only for read-only requests.
    case tooLong
    case leaseEnded
    /// It was refused permanently, or the whole cluster cannot do it now. Nothing was done.
    case refused(PortError)
}

extension EtcdFailure {
    /// The meaning of a response other than 200. Unless it is known to have done nothing, the request may have been
    /// applied.
    init(status: Int, _ bytes: some Sequence<UInt8>, from endpoint: String) {
        let bytes = Array(bytes)
        if let response = try? JSONDecoder().decode(ErrorAnswer.self, from: Data(bytes)) {
            self.init(response, status: status, from: endpoint)
        } else {
            self.init(wordless: status, Self.line(String(decoding: bytes, as: UTF8.self)), from: endpoint)
        }
    }

    /// The meaning of an error in a response.
    init(_ response: ErrorAnswer, status: Int, from endpoint: String) {
        guard let code = response.grpcCode ?? response.code else {
            self.init(wordless: status, Self.line(response.message ?? response.error ?? ""), from: endpoint)
            return
        }
        let message = Self.line(response.message ?? response.error ?? "status \(code)")
        switch (code, message) {
        case (_, "etcdserver: no leader"): self = .noLeader("\(endpoint) says: \(message)")
        case (_, "etcdserver: not capable"), (_, "etcdserver: too many requests"):
            self = .notDone("\(endpoint) says: \(message)")
        case (16, _), (_, "etcdserver: invalid auth token"), (_, "etcdserver: revision of auth store is old"):
            self = .tokenEnded(message)
        case (5, "etcdserver: requested lease not found"): self = .leaseEnded
        case (8, "etcdserver: mvcc: database space exceeded"):
            self = .refused(PortError(.unavailable, Self.outOfSpace(endpoint)))
        case (3, "etcdserver: too many operations in txn request"):
            self = .refused(PortError(.rejected, Self.tooManyOperations))
        case (3, "etcdserver: request is too large"):
            self = .refused(
                PortError(.rejected, "a record is larger than etcd takes: start etcd with a larger --max-request-bytes")
            )
        case (3, "etcdserver: user name is empty"):
            self = .refused(
                PortError(.rejected, "\(endpoint) requires authentication: name user and password_file under etcd:")
            )
        case (7, _):
            self = .refused(
                PortError(
                    .rejected,
                    "\(endpoint) allows too little (\(message)): name user and password_file under etcd:, and grant that user "
                        + "everything below /holdfast/"
                )
            )
        case (11, _):
            // The requested revision is compacted already.
            self = .refused(PortError(.conditionFailed, "\(endpoint) refuses: \(message)"))
        case (3, _), (9, _), (12, _):
            self = .refused(PortError(.rejected, "\(endpoint) refuses: \(message)"))
        case (_, _): self = .unanswered("\(endpoint) says: \(message)")
        }
    }

    /// A response without a gRPC code: from a failing server (RFC 9110, 15.6), or from one that is not etcd. An etcd without
    /// its gateway answers 404 with a message, so an empty one proves nothing.
    private init(wordless status: Int, _ message: String, from endpoint: String) {
        guard status < 500, status != 408, status != 429, status != 404 || !message.isEmpty else {
            let detail = message.isEmpty ? "" : " (\(message))"
            self = .unanswered("\(endpoint) cannot answer now: status \(status)\(detail)")
            return
        }
        self = .refused(PortError(.rejected, Self.noGateway(endpoint, status, message)))
    }

    private static func noGateway(_ endpoint: String, _ status: Int, _ message: String) -> String {
        // embed/serve.go of etcd: otherwise the name in the certificate would be used as a user, and there is none.
        if message.contains("CommonName of client") {
            return "\(endpoint) takes no client certificate with a common name (CN) beside users with passwords: issue "
                + "etcd.certificate without one"
        }
        return
            "\(endpoint) answers \(status): no etcd of version 3.4 or newer with its JSON gateway is there (\(message)); an "
            + "etcd with a configuration file needs enable-grpc-gateway: true in it"
    }

    private static func outOfSpace(_ endpoint: String) -> String {
        "etcd has no space left (asked: \(endpoint)), nothing was written: compact and defragment it, then etcdctl alarm disarm"
    }

    private static var tooManyOperations: String {
        "etcd refuses so many changes in one transaction: start every etcd without --max-txn-ops, or with 128 or more"
    }

    private static func line(_ text: String) -> String {
        String(text.prefix(200)).split(separator: "\n").joined(separator: " ")
    }
}
