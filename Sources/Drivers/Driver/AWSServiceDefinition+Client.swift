import AWS
import AgentFile
import HTTP

extension AWSServiceDefinition {
    /// - Parameters:
    ///   - service: as AWS names it in signatures, such as `s3`.
    ///   - web: the client for its requests.
    /// - Returns: a client of it.
    package func makeClient(of service: String, over web: WebClient) -> AWSClient {
        let credentials = credentialsFile.map { AWSCredentialSource.file($0.path, profile: profile ?? "default") }
        return AWSClient(service, in: regionCode, credentials ?? .environment, trustFile: trust?.path, over: web)
    }
}
