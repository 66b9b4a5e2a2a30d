import Cryptography
import Domain
import FoundationEssentials

/// A request to a service of AWS, before it is signed.
package struct AWSRequest: Hashable, Sendable {
    package enum Method: String, Hashable, Sendable {
        case get = "GET"
        /// As `get`, without the body of the response.
        case head = "HEAD"
        case post = "POST"
        case put = "PUT"
        case delete = "DELETE"
    }

    package struct Pair: Hashable, Sendable {
        package let name: String
        package let value: String

        package init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    package let method: Method
    /// Scheme and host, with the port where it is not the usual one.
    package let origin: String
    /// Not percent-encoded. It begins with `/`.
    package let path: String
    package let query: [Pair]
    /// Without `Host`.
    package var headers: [Pair]
    package let body: [UInt8]

    package init(
        _ method: Method = .get,
        origin: String,
        path: String,
        query: [Pair] = [],
        headers: [Pair] = [],
        body: [UInt8] = []
    ) {
        self.method = method
        self.origin = origin
        self.path = path
        self.query = query
        self.headers = headers
        self.body = body
    }

    /// An action of a service that takes it as a form (AWS General Reference, "Query API requests").
    init(form pairs: [Pair], to origin: String) {
        self.init(
            .post,
            origin: origin,
            path: "/",
            headers: [Pair("content-type", "application/x-www-form-urlencoded; charset=utf-8")],
            body: Array(AWSRequest(origin: origin, path: "/", query: pairs).encodedQuery.utf8)
        )
    }

    /// The domain of the services in a region (AWS General Reference, "Service endpoints").
    static func domain(of region: String) -> String {
        region.hasPrefix("cn-") ? "amazonaws.com.cn" : region.hasPrefix("eusc-") ? "amazonaws.eu" : "amazonaws.com"
    }

    /// Where it is sent.
    package var url: String { origin + encodedPath + (encodedQuery.isEmpty ? "" : "?\(encodedQuery)") }

    /// As in the `Host` header.
    var host: Substring { origin.drop { $0 != "/" }.dropFirst(2) }

    var encodedPath: String { PercentEncoding.encode(path, keeping: UInt8(ascii: "/")) }

    /// In the order in which they are signed.
    var encodedQuery: String {
        query.map { Pair(PercentEncoding.encode($0.name), PercentEncoding.encode($0.value)) }
            .sorted { ($0.name, $0.value) < ($1.name, $1.value) }
            .map { "\($0.name)=\($0.value)" }
            .joined(separator: "&")
    }
}

extension Timestamp {
    /// Reads a time as services write it. Some leave out the milliseconds, and programs may write it in another time zone.
    init?(ofAWS text: String) {
        guard let time = Timestamp(text) ?? Timestamp("\(text.prefix { $0 != "Z" && $0 != "." }).000Z") else {
            guard let date = try? Date(text.replacing(/\.[0-9]+/, with: ""), strategy: .iso8601) else { return nil }
            self.init(milliseconds: Int64(date.timeIntervalSince1970 * 1000))
            return
        }
        self = time
    }
}
