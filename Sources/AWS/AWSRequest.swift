import Domain
import FoundationEssentials

/// A request to a service of AWS, before it is signed.
package struct AWSRequest: Hashable, Sendable {
    package enum Method: String, Hashable, Sendable {
        case get = "GET"
        /// As `get`, without the body of the answer.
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
    /// As people write it, not encoded. It begins with `/`.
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

    var encodedPath: String { Self.encode(path, keeping: UInt8(ascii: "/")) }

    /// In the order in which they are signed.
    var encodedQuery: String {
        query.map { Pair(Self.encode($0.name), Self.encode($0.value)) }
            .sorted { ($0.name, $0.value) < ($1.name, $1.value) }
            .map { "\($0.name)=\($0.value)" }
            .joined(separator: "&")
    }

    /// Every byte but letters, digits and `-._~` becomes `%XY`.
    package static func encode(_ text: String, keeping kept: UInt8? = nil) -> String {
        let bytes = text.utf8.flatMap { byte -> [UInt8] in
            isUnreserved(byte) || byte == kept
                ? [byte] : [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func isUnreserved(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "a")...UInt8(ascii: "z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"),
            UInt8(ascii: "~"):
            true
        default: false
        }
    }

    private static let digits = Array("0123456789ABCDEF".utf8)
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
