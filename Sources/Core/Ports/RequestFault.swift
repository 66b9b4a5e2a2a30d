/// Why a web server refuses a request before the program that it serves has seen it.
package enum RequestFault: Hashable, Sendable, CustomStringConvertible {
    /// The limit is in bytes.
    case bodyTooLarge(limit: Int)
    /// The request line and the headers; the limit is in bytes.
    case headTooLarge(limit: Int)
    case malformed

    package var description: String {
        switch self {
        case .bodyTooLarge(let limit): "the body of a request may have \(limit) bytes"
        case .headTooLarge(let limit): "too many or too long headers: with the URL they may have \(limit) bytes"
        case .malformed: "the request is not valid HTTP/1.1"
        }
    }
}
