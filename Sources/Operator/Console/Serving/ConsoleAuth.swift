import Client
import Cryptography
import Domain
import HTTPAPI
import Ports

/// Admits only the browsers that the operator has signed in, and keeps out other local users and other websites.
actor ConsoleAuth {
    /// A browser that has signed in.
    struct Session: Sendable {
        fileprivate let cookie = RandomSecret.make()
        /// The CSRF token in its forms, which no other site can know.
        let token = RandomSecret.make()
    }

    enum Attempt {
        case admitted(cookie: String)
        case wrongCode
        case tooMany
    }

    /// A secret path prefix for all pages. The cookie is scoped to it, because cookies are not isolated by port.
    let folder = String(RandomSecret.make().prefix(32))
    /// How many browsers have signed in.
    private(set) var entered = 0
    private let time: any TimeSource
    private var host: String?
    private var code: String?
    private var sessions: [Session] = []
    private var failures: [Instant] = []

    init(time: any TimeSource) { self.time = time }

    /// A single-use sign-in URL, which invalidates the previous one. The code is in the fragment, which browsers never
    /// send.
    func invite(at port: Int) -> String {
        let (host, code) = ("127.0.0.1:\(port)", RandomSecret.make())
        (self.host, self.code) = (host, code)
        return "http://\(host)/\(folder)/#\(code)"
    }

    /// The response that rejects a request outright; `nil` if it may proceed.
    func refusal(of request: PageRequest) -> PageReply? {
        let advice = "open the address that holdfast console has printed"
        // Guards against DNS rebinding: a site can point its own name at 127.0.0.1.
        guard let host, request.headers["host"] == host else { return .text(421, "wrong host or port: \(advice)") }
        guard Self.same(request.path.first, folder) else { return .text(404, "there is nothing here: \(advice)") }
        guard ["GET", "HEAD", "POST"].contains(request.method) else { return .text(405, "only GET and POST") }
        guard request.method != "POST" || request.headers["origin"] == "http://\(host)" else {
            return .text(403, "this form is not one of the console's own; nothing was done")
        }
        return nil
    }

    /// Accepts the code or the whole URL.
    func signIn(with typed: String) -> Attempt {
        let now = time.now.instant
        failures.removeAll { now - $0 >= .seconds(60) }
        guard failures.count < Self.maxFailures else { return .tooMany }
        let presented = typed.split(separator: "#").last?.filter { !$0.isWhitespace }
        guard let code, Self.same(presented.map { String($0) }, code) else {
            failures.append(now)
            return .wrongCode
        }
        let session = Session()
        self.code = nil
        sessions = sessions.suffix(Self.maxSessions - 1) + [session]
        entered += 1
        return .admitted(cookie: "holdfast=\(session.cookie); Path=/\(folder)/; HttpOnly; SameSite=Strict")
    }

    func session(of request: PageRequest) -> Session? {
        let cookies = (request.headers["cookie"] ?? "").split { $0 == ";" || $0 == " " }.map(String.init)
        return sessions.first { session in cookies.contains { Self.same($0, "holdfast=\(session.cookie)") } }
    }

    static func same(_ presented: String?, _ secret: String) -> Bool { Secret(presented ?? "") == Secret(secret) }

    /// Per minute.
    private static let maxFailures = 10
    private static let maxSessions = 32
}
