import Domain
import Testing

@testable import HTTP
@testable import NetworkFixtures

struct WebClientTests {
    private static let timeLimit = Duration.seconds(60)

    private func text(
        of url: String,
        over client: WebClient,
        _ change: (inout WebClient.Request) -> Void = { _ in }
    ) async throws -> String {
        var request = WebClient.Request(url: url, maxBodySize: 10_000)
        change(&request)
        return String(decoding: try await client.ask(request, within: Self.timeLimit).body, as: UTF8.self)
    }

    @Test func aKeepAliveConnectionServesTheNextRequest() async throws {
        try await WebServer.with { port in
            let client = WebClient()
            defer { client.close() }
            let url = "http://127.0.0.1:\(port)/kept"
            let first = try await text(of: url, over: client) { $0.keepsConnection = true }
            let second = try await text(of: url, over: client) { $0.keepsConnection = true }
            #expect(first == second)
            #expect(try await text(of: url, over: client) != first)
        }
    }

    @Test(arguments: ["script", "slow-script"])
    func headWithBareLineFeedsIsReadAndItsBodyStaysAsItIs(path: String) async throws {
        try await WebServer.with { port in
            let body = try await text(of: "http://127.0.0.1:\(port)/\(path)", over: WebClient())
            #expect(body == "one\n\ntwo\n")
        }
    }

    @Test func streamIsReadAsItArrives() async throws {
        try await WebServer.with { port in
            let request = WebClient.Request(url: "http://127.0.0.1:\(port)/lines", maxBodySize: 0)
            let stream = try await WebClient().open(request, within: Self.timeLimit)
            var text = ""
            // The server waits for us now, so the answer has no end.
            while text != "0\n1\n2\n", let bytes = try await stream.next() { text += String(buffer: bytes) }
            #expect(text == "0\n1\n2\n")
            let waiting = Task { try await stream.next() }
            waiting.cancel()
            await #expect(throws: WebFailure.self) { try await waiting.value }
        }
    }

    /// The server waits for more than the beginning of a handshake.
    @Test(arguments: [("http", "breaks", timeLimit, true), ("https", "", Duration.milliseconds(500), false)])
    func onlyARequestThatWasSentMayHaveArrived(
        scheme: String,
        path: String,
        limit: Duration,
        mayHaveArrived: Bool
    ) async throws {
        try await WebServer.with { port in
            let request = WebClient.Request(url: "\(scheme)://127.0.0.1:\(port)/\(path)", maxBodySize: 10)
            let failure = await #expect(throws: WebFailure.self) { try await WebClient().ask(request, within: limit) }
            #expect(failure?.mayHaveArrived == mayHaveArrived, "\(failure?.message ?? "")")
        }
    }

    @Test func aProxyLeadsToTheServer() async throws {
        let authority = try await TestAuthority(names: "DNS:web.example.com", days: 20)
        try await WebServer.with { port in
            let client = WebClient(proxies: Proxies(["http_proxy": "127.0.0.1:\(port)"]))
            let message = try await text(of: "http://web.example.com/echo", over: client) { $0.usesProxy = true }
            #expect(message.hasPrefix("GET http://web.example.com/echo HTTP/1.1\r\nhost: web.example.com\r\n"))
        }
        try await WebServer.with(identity: authority.server) { port in
            let proxies = Proxies(["HTTPS_PROXY": "http://ada:secret@127.0.0.1:\(port)"])
            let message = try await text(of: "https://web.example.com/echo", over: WebClient(proxies: proxies)) {
                $0.usesProxy = true
                $0.trust = .file(authority.trustFile)
            }
            #expect(message.hasPrefix("GET /echo HTTP/1.1\r\n") && !message.lowercased().contains("proxy"))

            let refused = WebClient(proxies: Proxies(["HTTPS_PROXY": "http://127.0.0.1:\(port)"]))
            let failure = await #expect(throws: WebFailure.self) {
                try await text(of: "https://web.example.com/", over: refused) { $0.usesProxy = true }
            }
            #expect(failure?.isOurs == true && failure?.message.contains("407") == true, "\(failure?.message ?? "")")
        }
    }

    @Test(arguments: [
        ("", "https://web.example.com/", true), ("*", "https://web.example.com/", false),
        ("example.com", "https://web.example.com/", false), (".example.com", "https://web.example.com/", false),
        ("other.com, web.example.com:443", "https://web.example.com/", false),
        ("web.example.com:8443", "https://web.example.com/", true), ("ample.com", "https://web.example.com/", true),
        ("10.0.0.0/12", "https://10.15.0.1/", false), ("10.0.0.0/12", "https://10.16.0.1/", true),
        ("10.0.0.1", "https://10.0.0.1/", false), ("", "http://web.example.com/", false),
    ])
    func exceptionsAreReachedDirectly(exceptions: String, url: String, usesProxy: Bool) throws {
        let proxies = Proxies(["HTTPS_PROXY": "http://proxy.example.com:3128", "NO_PROXY": exceptions])
        #expect((try proxies.proxy(for: #require(WebURL(url))) != nil) == usesProxy)
    }

    @Test(arguments: [
        ("http://web.example.com", "web.example.com", 80, "/", "web.example.com"),
        ("HTTPS://web.example.com:8443/a?b=c#d", "web.example.com", 8443, "/a?b=c", "web.example.com:8443"),
        ("https://[2001:db8::1]?q", "2001:db8::1", 443, "/?q", "[2001:db8::1]"),
        ("http://web.example.com/größe", "web.example.com", 80, "/gr%C3%B6%C3%9Fe", "web.example.com"),
    ])
    func urlIsParsed(text: String, host: String, port: UInt16, target: String, authority: String) throws {
        let url = try #require(WebURL(text))
        #expect(url.host == host && url.port == port && url.target == target && url.authority == authority)
        #expect(url.isEncrypted == text.lowercased().hasPrefix("https"))
    }
}
