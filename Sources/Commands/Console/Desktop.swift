import Cryptography
import Ports

/// The operator's own machine, as far as the console needs it.
package struct Desktop: Sendable {
    package typealias Answer = @Sendable (PageRequest) async -> PageReply
    /// Serves HTTP on that port of 127.0.0.1, or on any free one for 0, until the program ends. Returns the port.
    package typealias Serve = @Sendable (_ port: Int, _ answer: @escaping Answer) async throws(PortError) -> Int

    let serve: Serve
    /// Shows an address in a browser, if there is one.
    let open: @Sendable (_ address: String) -> Void

    package init(serve: @escaping Serve, open: @escaping @Sendable (_ address: String) -> Void) {
        self.serve = serve
        self.open = open
    }
}

/// What a browser asks for.
package struct PageRequest: Sendable {
    let method: String
    /// Its parts, decoded.
    let path: [String]
    /// By their names in small letters.
    let headers: [String: String]
    /// Those of the form for a POST, and those of the query otherwise.
    let fields: [String: String]

    package init(method: String, target: String, headers: [String: String], body: [UInt8]) {
        let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        let form = method == "POST" ? String(decoding: body, as: UTF8.self) : String(parts.dropFirst().first ?? "")
        let pairs = form.split(separator: "&").compactMap { pair -> (String, String)? in
            let sides = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .compactMap { PercentEncoding.decode($0.replacing("+", with: " ")) }
            return sides.count == 2 ? (sides[0], sides[1]) : nil
        }
        self.method = method
        path = (parts.first ?? "").split(separator: "/").map { PercentEncoding.decode($0) ?? String($0) }
        self.headers = headers
        fields = Dictionary(pairs) { first, _ in first }
    }
}

/// What a browser gets.
package struct PageReply: Sendable {
    package var status: Int
    package var type = "text/html; charset=utf-8"
    package var headers: [String: String] = [:]
    package var body = ""

    static func seeOther(_ place: String) -> PageReply { PageReply(status: 303, headers: ["location": place]) }

    static func text(_ status: Int, _ line: String) -> PageReply {
        PageReply(status: status, type: "text/plain; charset=utf-8", body: line + "\n")
    }
}
