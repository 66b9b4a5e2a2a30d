import Cryptography
import Domain
import Ports

/// The local facilities that the console and the API need: an HTTP server and a browser.
package struct Desktop: Sendable {
    package typealias Answer = @Sendable (PageRequest) async -> PageReply
    /// Serves HTTP until the program ends. Returns the port.
    package typealias Serve = @Sendable (_ place: Listener, _ answer: @escaping Answer) async throws(PortError) -> Int

    package let serve: Serve
    /// Opens a URL in a browser, if there is one.
    package let open: @Sendable (_ address: String) -> Void

    package init(serve: @escaping Serve, open: @escaping @Sendable (_ address: String) -> Void) {
        self.serve = serve
        self.open = open
    }
}

/// Where HTTP is served.
package struct Listener: Sendable {
    package var host: String
    /// 0 for any free one.
    package var port: Int
    /// PEM files; `nil` for plain HTTP.
    package var tls: (certificate: String, key: String)?

    package init(host: String = "127.0.0.1", port: Int) {
        self.host = host
        self.port = port
    }
}

/// An HTTP request from a browser or an API client.
package struct PageRequest: Sendable {
    package let method: String
    /// The percent-decoded path segments.
    package let path: [String]
    package let query: [(name: String, value: String)]
    /// Keyed by lowercase name.
    package let headers: [String: String]
    package let body: [UInt8]
    /// The client's IP address.
    package let peer: String

    package init(method: String, target: String, headers: [String: String], body: [UInt8], peer: String = "") {
        let parts = target.fields(separatedBy: "?", maxSplits: 1)
        path = parts[0].fields(separatedBy: "/").filter { !$0.isEmpty }.map { PercentEncoding.decode($0) ?? $0 }
        query = Self.pairs(in: parts.dropFirst().first ?? "")
        (self.method, self.headers, self.body, self.peer) = (method, headers, body, peer)
    }

    /// The form fields of a POST, or otherwise the query parameters.
    package var fields: [String: String] {
        let pairs = method == "POST" ? Self.pairs(in: String(decoding: body, as: UTF8.self)) : query
        return Dictionary(pairs.map { ($0.name, $0.value) }) { first, _ in first }
    }

    private static func pairs(in form: String) -> [(name: String, value: String)] {
        form.fields(separatedBy: "&").filter { !$0.isEmpty }.map { pair in
            let sides = pair.fields(separatedBy: "=", maxSplits: 1)
                .map { PercentEncoding.decode($0.escaping(["+": " "])) ?? $0 }
            return (sides[0], sides.dropFirst().first ?? "")
        }
    }
}

/// An HTTP response.
package struct PageReply: Sendable {
    package var status: Int
    package var type: String
    package var headers: [String: String]
    package var body: String
    /// For a streamed response, returns further chunks of the body until it returns `nil`.
    package var more: (@Sendable () async -> String?)?

    package init(
        status: Int,
        type: String = "text/html; charset=utf-8",
        headers: [String: String] = [:],
        body: String = "",
        more: (@Sendable () async -> String?)? = nil
    ) {
        self.status = status
        self.type = type
        self.headers = headers
        self.body = body
        self.more = more
    }

    package static func seeOther(_ place: String) -> PageReply { PageReply(status: 303, headers: ["location": place]) }

    package static func text(_ status: Int, _ line: String) -> PageReply {
        PageReply(status: status, type: "text/plain; charset=utf-8", body: line + "\n")
    }
}
