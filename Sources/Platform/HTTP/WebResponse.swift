import Domain
import NIOCore
import NIOHTTP1
import TLS

/// The response of a web server, as far as it arrived.
package struct WebResponse: Sendable {
    /// How long the TLS handshake took.
    package internal(set) var handshake: Duration?
    /// When the server's certificate expires.
    package internal(set) var certificateEnd: Timestamp?
    /// From sending the request to the first byte of the response.
    package internal(set) var firstByte: Duration?
    package var status: Int?
    var headers = HTTPHeaders()
    /// The request was sent, so the server may have acted on it.
    var mayHaveArrived = false
    /// The beginning of the body, up to the limit.
    package var body: [UInt8] = []
    /// The body is longer than that.
    package var isCut = false
    /// Why the body is incomplete; `nil` if it is complete or reached the limit.
    var failure: (any Error)?

    /// The first value of a header; its name may be written in any case.
    package func header(_ name: String) -> String? { headers.first(name: name) }

    /// All headers whose names begin with this, in lower case.
    package func headers(beginningWith prefix: String) -> [(name: String, value: String)] {
        headers.map { ($0.name.lowercased(), $0.value) }.filter { $0.0.hasPrefix(prefix) }
    }

    /// Why the response is incomplete; `nil` if it is complete.
    ///
    /// - Parameter limit: how long it was waited for.
    /// - Returns: the error message.
    package func transferFailure(within limit: Duration) -> WebFailure? {
        guard let failure else { return nil }
        guard failure is TimedOut else { return WebFailure(failure, mayHaveArrived: mayHaveArrived) }
        let what = status.map { "status \($0), but no complete answer" } ?? "no answer"
        return WebFailure("\(what) within \(limit.text)", mayHaveArrived: mayHaveArrived)
    }
}

/// Why a request was not sent, or got no complete response.
package struct WebFailure: Error, Hashable, Sendable {
    /// A one-line error message.
    package let message: String
    /// Something on this host failed, which says nothing about the server.
    package let isOurs: Bool
    /// The request was sent, so it is unknown what the server did. If false, the server has certainly done nothing.
    package let mayHaveArrived: Bool

    init(_ message: String, isOurs: Bool = false, mayHaveArrived: Bool = false) {
        self.message = message
        self.isOurs = isOurs
        self.mayHaveArrived = mayHaveArrived
    }

    init(_ error: any Error, mayHaveArrived: Bool = false) {
        switch error {
        case let failure as WebFailure: self = failure
        case let failure as Dialer.Failure: self.init(failure.message, isOurs: failure.isOurs)
        case let error as TLSError where error.code == .configuration: self.init(error.message, isOurs: true)
        case is ConnectionEnded, HTTPParserError.invalidEOFState:
            self.init("the server closed the connection before its answer was complete", mayHaveArrived: mayHaveArrived)
        case let error: self.init(error.reason, mayHaveArrived: mayHaveArrived)
        }
    }
}
