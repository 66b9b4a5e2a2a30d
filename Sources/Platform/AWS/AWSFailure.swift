import FoundationEssentials

/// Why a service of AWS refused a request.
package struct AWSFailure: Error, Hashable, Sendable {
    /// A one-line error message.
    package var message: String
    /// The cause is this host or its configuration, so nothing is known about the requested resource.
    package var isOurs: Bool
    /// The failure is transient: the same request may succeed a moment later.
    package var isTransient: Bool
    /// The object exists, but must be restored from an archive before it can be read.
    package var isArchived = false
    /// The service's error code, if it rejected the request.
    package private(set) var code: String?
    /// Where the bucket is, if the request has named another region.
    package internal(set) var region: String?

    package init(_ message: String, isOurs: Bool = false, isTransient: Bool = false) {
        self.message = message
        self.isOurs = isOurs
        self.isTransient = isTransient
    }

    /// Parses an error response of any service.
    ///
    /// - Parameters:
    ///   - code: as the service names it.
    ///   - words: the service's own message.
    ///   - status: of the response.
    ///   - rights: the permissions that the request needs.
    init(code: String, _ words: String?, status: Int, needing rights: String) {
        let words = words.map { ": \($0.prefix(200))" } ?? ""
        switch code {
        case "ExpiredToken", "ExpiredTokenException", "TokenRefreshRequired":
            self.init("the credentials have expired (\(code)): renew them", isOurs: true)
        case "AccessDenied", "AccessDeniedException", "AllAccessDisabled", "NotAuthorized":
            self.init("the credentials do not allow this (\(code)): \(rights) are needed\(words)", isOurs: true)
        case _ where status == 401 || status == 403 || Self.refusedSignatures.contains(code):
            let remedy = "check the access key, its secret and the clock of this host"
            self.init("the credentials are refused (\(code)): \(remedy)", isOurs: true)
        case _:
            let isTransient = status >= 500 || status == 429 || Self.transientCodes.contains(code)
            self.init("the service answers \(code)\(words)", isTransient: isTransient)
        }
        self.code = code
    }

    /// Parses an error response in XML.
    init(xml response: [UInt8], status: Int, needing rights: String) {
        let error = XMLNode(response)?.first("Error")
        self.init(code: error?["Code"] ?? "status \(status)", error?["Message"], status: status, needing: rights)
    }

    /// Throttled, still applying an earlier change, or the request was corrupted in transit.
    private static let transientCodes = [
        "Throttling", "ThrottlingException", "TooManyUpdates", "TooManyInvalidationsInProgress",
        "ResourceConflictException", "RequestTimeout", "BadDigest", "ScalingActivityInProgress",
        "ConcurrentUpdateException",
    ]

    /// Authentication errors that services return with status 400 (Systems Manager API Reference, "Common Errors";
    /// Amazon S3 API Reference, "Error responses").
    private static let refusedSignatures = [
        "IncompleteSignature", "InvalidClientTokenId", "InvalidSignatureException", "UnrecognizedClientException",
        "RequestExpired", "InvalidToken", "AuthorizationHeaderMalformed",
    ]
}

/// The error response of a JSON service.
struct JSONRefusal {
    let code: String
    let message: String?

    /// - Parameters:
    ///   - response: the body of the response.
    ///   - status: of the response.
    ///   - type: what the response says in `x-amzn-errortype`, where it names the code there.
    init(_ response: [UInt8], status: Int, type: String? = nil) {
        let body = try? JSONDecoder().decode(Body.self, from: Data(response))
        // Some services write `com.amazonaws.ssm#ParameterNotFound`, and some `ResourceNotFoundException:http://…`.
        let name = (type ?? body?.type)?.split(separator: "#").last?.prefix { $0 != ":" }
        code = name.map { String($0) } ?? "status \(status)"
        message = body?.message ?? body?.sameMessage
    }

    private struct Body: Decodable {
        var type: String?
        var message: String?
        /// Some services use this spelling.
        var sameMessage: String?

        private enum CodingKeys: String, CodingKey {
            case type = "__type"
            case message
            case sameMessage = "Message"
        }
    }
}
