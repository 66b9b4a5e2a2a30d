import Cryptography
import Domain

/// Signs requests to AWS (IAM User Guide, "AWS Signature Version 4 for API requests").
package struct SignatureV4: Sendable {
    package let credentials: AWSCredentials
    package let region: String
    /// As AWS names it in signatures, such as `s3`.
    package let service: String

    package init(credentials: AWSCredentials, region: String, service: String) {
        self.credentials = credentials
        self.region = region
        self.service = service
    }

    /// The request with the headers that prove its sender, valid for some minutes.
    ///
    /// - Throws: ``CryptographyError`` when the system's policy forbids the algorithm.
    package func sign(_ request: AWSRequest, at time: Timestamp) throws(CryptographyError) -> AWSRequest {
        let moment = Self.text(of: time)
        var signed = request
        signed.headers.append(AWSRequest.Pair("x-amz-date", moment))
        if let token = credentials.sessionToken {
            signed.headers.append(AWSRequest.Pair("x-amz-security-token", token.text))
        }
        let (names, signature) = try signature(of: signed, at: moment)
        let credential = "\(credentials.accessKey)/\(scope(at: moment))"
        let proof = "Credential=\(credential), SignedHeaders=\(names), Signature=\(signature)"
        signed.headers.append(AWSRequest.Pair("authorization", "\(Self.algorithm) \(proof)"))
        return signed
    }

    /// The URL of a request without headers and body, by which anybody can make it in the sender's name.
    ///
    /// - Parameters:
    ///   - request: the request.
    ///   - time: the beginning of its validity.
    ///   - validity: how long it can be made.
    /// - Returns: the URL.
    /// - Throws: ``CryptographyError`` when the system's policy forbids the algorithm.
    package func presign(
        _ request: AWSRequest,
        at time: Timestamp,
        for validity: Duration
    ) throws(CryptographyError) -> String {
        let moment = Self.text(of: time)
        var proof = [
            AWSRequest.Pair("X-Amz-Algorithm", Self.algorithm),
            AWSRequest.Pair("X-Amz-Credential", "\(credentials.accessKey)/\(scope(at: moment))"),
            AWSRequest.Pair("X-Amz-Date", moment),
            AWSRequest.Pair("X-Amz-Expires", "\(validity.components.seconds)"),
            AWSRequest.Pair("X-Amz-SignedHeaders", "host"),
        ]
        if let token = credentials.sessionToken { proof.append(AWSRequest.Pair("X-Amz-Security-Token", token.text)) }
        let whole = AWSRequest(origin: request.origin, path: request.path, query: request.query + proof)
        return "\(whole.url)&X-Amz-Signature=\(try signature(of: whole, at: moment).text)"
    }

    private func scope(at moment: String) -> String { "\(moment.prefix(8))/\(region)/\(service)/aws4_request" }

    private func signature(
        of request: AWSRequest,
        at moment: String
    ) throws(CryptographyError) -> (names: String, text: String) {
        let scope = scope(at: moment)
        let (names, text) = Self.canonical(request)
        let toSign = "\(Self.algorithm)\n\(moment)\n\(scope)\n\(SHA256(of: text.utf8).hex)"
        var key = Secret("AWS4" + credentials.secretKey.text)
        for part in scope.split(separator: "/") { key = Secret(try Self.code(of: String(part), key)) }
        return (names, Hex.encode(try Self.code(of: toSign, key)))
    }

    /// The canonical form that both sides hash, and the names of its headers.
    private static func canonical(_ request: AWSRequest) -> (names: String, text: String) {
        let headers = (request.headers + [AWSRequest.Pair("host", String(request.host))])
            .map { AWSRequest.Pair($0.name.lowercased(), $0.value.split(separator: " ").joined(separator: " ")) }
            .sorted { $0.name < $1.name }
        let names = headers.map(\.name).joined(separator: ";")
        let lines = headers.map { "\($0.name):\($0.value)\n" }.joined()
        let target = "\(request.method.rawValue)\n\(request.encodedPath)\n\(request.encodedQuery)"
        return (names, "\(target)\n\(lines)\n\(names)\n\(digest(of: request.body))")
    }

    private static let algorithm = "AWS4-HMAC-SHA256"

    static func digest(of body: [UInt8]) -> String { body.isEmpty ? emptyBody : SHA256(of: body).hex }

    static let emptyBody = SHA256(of: []).hex

    private static func code(of text: String, _ key: Secret) throws(CryptographyError) -> [UInt8] {
        try HMAC.code(of: Array(text.utf8), key: key, using: .sha256)
    }

    /// Such as `20150830T123600Z`.
    private static func text(of time: Timestamp) -> String {
        time.description.prefix { $0 != "." }.filter { $0 != "-" && $0 != ":" } + "Z"
    }
}
