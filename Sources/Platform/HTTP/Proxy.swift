import Cryptography
import Domain
import FoundationEssentials
import NIOCore

/// The web proxies in the environment of this host: `HTTPS_PROXY`, `HTTP_PROXY`, `NO_PROXY`.
package struct Proxies: Hashable, Sendable {
    private let encrypted: String?
    private let plain: String?
    private let exceptions: [Substring]

    /// Names in lower case are accepted too and have priority, as in curl.
    package init(_ environment: [String: String]) {
        func value(_ name: String) -> String? {
            let value = environment[name.lowercased()] ?? environment[name]
            return value?.isEmpty == false ? value : nil
        }
        encrypted = value("HTTPS_PROXY")
        plain = value("HTTP_PROXY")
        exceptions = (value("NO_PROXY") ?? "").split { $0 == "," || $0 == " " }
    }

    /// The proxy for the URL; `nil` if it is reached directly.
    ///
    /// - Throws: ``WebFailure`` for an invalid proxy.
    func proxy(for url: WebURL) throws(WebFailure) -> Proxy? {
        guard let text = url.isEncrypted ? encrypted : plain, !exceptions.contains(where: { Self.covers($0, url) })
        else { return nil }
        guard let proxy = Proxy(text) else {
            let name = url.isEncrypted ? "HTTPS_PROXY" : "HTTP_PROXY"
            throw WebFailure("\(name) in the environment is not a proxy: write http://HOST:PORT", isOurs: true)
        }
        return proxy
    }

    /// An exception is `*`, a domain with everything below it, an address, or a network such as `10.0.0.0/8`. With a
    /// port it applies to that only.
    private static func covers(_ exception: Substring, _ url: WebURL) -> Bool {
        if exception == "*" { return true }
        if let address = InternetAddress(url.host), exception.contains("/") { return isIn(exception, address) }
        guard let place = HostAndPort(exception.drop { $0 == "." }), place.port == nil || place.port == url.port else {
            return false
        }
        return url.host == place.host || url.host.hasSuffix(".\(place.host)")
    }

    private static func isIn(_ network: Substring, _ address: InternetAddress) -> Bool {
        let parts = network.split(separator: "/", maxSplits: 1)
        guard parts.count == 2, let base = InternetAddress(parts[0]), let length = Int(parts[1]),
            base.octets.count == address.octets.count, (0...base.octets.count * 8).contains(length)
        else { return false }
        return zip(base.octets, address.octets).enumerated().allSatisfy { index, pair in
            let bits = min(8, max(0, length - index * 8))
            return (pair.0 ^ pair.1) >> (8 - bits) == 0
        }
    }
}

/// A web proxy that is reached over plain HTTP.
struct Proxy: Hashable, Sendable {
    let host: String
    let port: UInt16
    /// The value of `Proxy-Authorization` (RFC 7617), where the proxy requires a user.
    let authorization: String?

    /// Parses `http://USER:PASSWORD@HOST:PORT`; everything except the host is optional.
    init?(_ text: String) {
        let parts = text.components(separatedBy: "://")
        let authority = (parts.last ?? "").prefix(before: "/?#")
        let fields = authority.fields(separatedBy: "@")
        let place = fields.last ?? ""
        guard parts.count == 1 || parts[0].lowercased() == "http", let url = WebURL("http://\(place)") else {
            return nil
        }
        host = url.host
        port = url.port
        let user = PercentEncoding.decode(fields.dropLast().joined(separator: "@")) ?? ""
        authorization = user.isEmpty ? nil : Authorization.basic(user)
    }
}

/// Values of the header `Authorization`.
package enum Authorization {
    /// For `USER:PASSWORD` (RFC 7617).
    static func basic(_ user: String) -> String { "Basic \(Base64.encode(Array(user.utf8)))" }

    /// For the first line of a file: `USER:PASSWORD`, or the whole header.
    package static func value(in file: [UInt8]) -> String {
        // Windows editors prepend a byte-order mark.
        let text = file.trimmingPrefix([0xEF, 0xBB, 0xBF])
        let line = String(decoding: text.prefix { $0 != 0x0A && $0 != 0x0D }, as: UTF8.self)
        let name = "authorization:"
        return line.lowercased().hasPrefix(name) ? String(line.dropFirst(name.count).drop { $0 == " " }) : basic(line)
    }
}

/// Asks a proxy for a tunnel (RFC 9110, 9.3.6), and leaves the pipeline when it is open.
final class TunnelHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let request: String
    private let promise: EventLoopPromise<Void>
    private var answer = ByteBuffer()

    /// A refusal of the proxy may contain a page, but its head is shorter.
    private static let maxHeadSize = 16 << 10

    /// - Parameters:
    ///   - authority: host and port of the server.
    ///   - proxy: the proxy.
    ///   - promise: succeeds when the tunnel is open.
    init(to authority: String, over proxy: Proxy, _ promise: EventLoopPromise<Void>) {
        let authorization = proxy.authorization.map { "Proxy-Authorization: \($0)\r\n" } ?? ""
        request = "CONNECT \(authority) HTTP/1.1\r\nHost: \(authority)\r\n\(authorization)\r\n"
        self.promise = promise
    }

    func handlerAdded(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: request)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        answer.writeBuffer(&bytes)
        let head = String(buffer: answer)
        guard let end = head.firstRange(of: "\r\n\r\n") else {
            if answer.readableBytes > Self.maxHeadSize { fail("it does not speak HTTP") }
            return
        }
        let status = head.prefix { $0 != "\r\n" }
        guard status.split(separator: " ").dropFirst().first?.hasPrefix("2") == true else {
            return fail("it answers \(status.prefix(200))")
        }
        // The server speaks only after its client, so nothing follows the head.
        guard end.upperBound == head.endIndex else { return fail("it sends more than an answer") }
        context.pipeline.syncOperations.removeHandler(self).cascade(to: promise)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(error.reason) }

    func channelInactive(context: ChannelHandlerContext) {
        fail("it closed the connection")
        context.fireChannelInactive()
    }

    /// A refusal of the proxy says nothing about the server.
    private func fail(_ reason: String) {
        promise.fail(WebFailure("the proxy opened no tunnel: \(reason)", isOurs: true))
    }
}
