import AWS
import AgentFile
import HTTP

/// Asks Amazon CloudFront about one distribution.
struct DistributionClient: Sendable {
    let distribution: CloudFrontDistribution
    private let client: AWSClient

    init(of id: String, at service: AWSServiceDefinition) {
        distribution = CloudFrontDistribution(id, endpoint: service.origin)
        var global = service
        global.region = CloudFrontDistribution.region
        client = global.makeClient(of: "cloudfront", over: WebClient())
    }

    func state() async throws(AWSFailure) -> CloudFrontDistribution.State {
        try distribution.state(in: try await ask(distribution.reading))
    }

    func ask(_ request: AWSRequest) async throws(AWSFailure) -> [UInt8] {
        try await client.ask(request) { distribution.refusal(status: $0.status ?? 0, $0.body) }
    }
}
