import FoundationEssentials
import HTTP

/// Calls the actions of one service in one region. Transient failures are retried, so each call must be idempotent.
package struct RegionalAPI: Sendable {
    /// Creates one for a service name such as `ecs`.
    package typealias Factory = (String) -> RegionalAPI

    private let service: String
    private let origin: String
    private let client: AWSClient

    /// For services that have the same name in host names, signatures and IAM actions. `endpoint` is `nil` for AWS itself.
    package init(_ service: String, in region: String, endpoint: String?, client: AWSClient) {
        (self.service, self.client) = (service, client)
        origin = endpoint ?? "https://\(service).\(region).\(AWSRequest.domain(of: region))"
    }

    /// Calls an action of the Query protocol.
    func query(_ action: String, version: String, _ fields: [String: String]) async throws(AWSFailure) -> XMLNode {
        let all: [String: String] = fields.merging(["Action": action, "Version": version]) { $1 }
        let request = AWSRequest(form: all.map { AWSRequest.Pair($0, $1) }, to: origin)
        let body: [UInt8] = try await client.ask(request, longest: Self.maxResponseSize) {
            AWSFailure(xml: $0.body, status: $0.status ?? 0, needing: rights(action))
        }
        guard let root = XMLNode(body) else { throw foreignResponse }
        return root
    }

    /// Calls an action of the JSON protocol.
    func json<Response: Decodable>(
        _ action: String,
        target: String,
        _ input: some Encodable
    ) async throws(AWSFailure) -> Response {
        let headers: [AWSRequest.Pair] = [
            AWSRequest.Pair("content-type", "application/x-amz-json-1.1"),
            AWSRequest.Pair("x-amz-target", "\(target).\(action)"),
        ]
        // Encoding strings and integers cannot fail.
        let encoded: [UInt8] = (try? JSONEncoder().encode(input)).map { Array($0) } ?? []
        let request = AWSRequest(.post, origin: origin, path: "/", headers: headers, body: encoded)
        let body: [UInt8] = try await client.ask(request, longest: Self.maxResponseSize) {
            let refusal = JSONRefusal($0.body, status: $0.status ?? 0)
            return AWSFailure(code: refusal.code, refusal.message, status: $0.status ?? 0, needing: rights(action))
        }
        guard let response = try? JSONDecoder().decode(Response.self, from: Data(body)) else { throw foreignResponse }
        return response
    }

    /// A response whose content is not needed.
    struct Ignored: Decodable {}

    var foreignResponse: AWSFailure {
        AWSFailure("the response is not from \(service): correct endpoint in agent.yaml", isOurs: true)
    }

    private func rights(_ action: String) -> String { "\(service):\(action) and the others from holdfast plan iam" }

    /// An Auto Scaling group is described with all its instances, at about 600 bytes each.
    private static let maxResponseSize: Int = 16 << 20
}

extension XMLNode {
    /// The items of a list in a Query response.
    func members(_ list: String) -> [XMLNode] { (all(list).first ?? first(list))?.all("member") ?? [] }
}
