import Domain

/// Requests a URL once, from the controller's host.
package protocol WebProbe: Sendable {
    /// - Parameters:
    ///   - request: the request and the expected answer.
    ///   - pinnedAddress: where to connect instead, an address or the name of another host; name and certificate are still those of the URL.
    /// - Returns: the observation; never throws, since a URL that cannot be reached is an observation too.
    func probe(_ request: WebRequest, pinnedAddress: String?) async -> Observation
}

/// A request to a web server and what its answer must be like.
package struct WebRequest: Hashable, Sendable {
    package var url: String
    package var timeout: Duration
    /// Accepted status codes; empty for any 2xx.
    package var statuses: [Int]
    /// A text that the body must contain.
    package var bodyContains: String?
    /// The file with the authorities to trust; `nil` for the system's.
    package var trustFile: String?
    /// The file with the credentials for the server; `nil` if it needs none.
    package var credentialsFile: String?
    /// Fewer days left on the certificate than this are a warning.
    package var certificateDaysLeft: Int?

    package init(
        url: String,
        timeout: Duration,
        statuses: [Int] = [],
        bodyContains: String? = nil,
        trustFile: String? = nil,
        credentialsFile: String? = nil,
        certificateDaysLeft: Int? = nil
    ) {
        self.url = url
        self.timeout = timeout
        self.statuses = statuses
        self.bodyContains = bodyContains
        self.trustFile = trustFile
        self.credentialsFile = credentialsFile
        self.certificateDaysLeft = certificateDaysLeft
    }
}

extension WebRequest {
    /// The request that a check or a step of a plan describes; `nil` if it names no URL.
    package init?(_ parameters: Parameters, timeout: Duration) {
        guard let url = parameters["url"]?.scalarText else { return nil }
        self.init(
            url: url,
            timeout: timeout,
            statuses: parameters["statuses"]?.numbers ?? [],
            bodyContains: parameters["contains"]?.scalarText,
            trustFile: parameters["trust_file"]?.scalarText,
            credentialsFile: parameters["credentials_file"]?.scalarText,
            certificateDaysLeft: parameters["certificate_days_left"]?.numbers.first
        )
    }
}

extension Parameter {
    /// The integers of a list, or the single integer.
    fileprivate var numbers: [Int] {
        let items = if case .list(let items) = self { items } else { [self] }
        return items.compactMap { $0.scalarText.flatMap { Int($0) } }
    }
}
