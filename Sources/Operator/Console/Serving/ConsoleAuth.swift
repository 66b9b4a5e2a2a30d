import Client
import Cryptography
import Domain
import HTTPAPI
import Ports

/// Keeps everybody out of the console but the browsers that its operator has let in: other users of the machine, and other sites.
actor ConsoleAuth {
    /// A browser that has signed in.
    struct Session: Sendable {
        fileprivate let cookie = RandomSecret.make()
        /// Its forms carry it, and no other site can know it.
        let token = RandomSecret.make()
    }

    enum Attempt {
        case admitted(cookie: String)
        case wrongCode
        case tooMany
    }

    /// All pages stand below it, and the cookie is good only there: cookies know no ports.
    let folder = String(RandomSecret.make().prefix(32))
    /// How many browsers have signed in.
    private(set) var entered = 0
    private let time: any TimeSource
    private var host: String?
    private var code: String?
    private var sessions: [Session] = []
    private var mistakes: [Instant] = []

    init(time: any TimeSource) { self.time = time }

    /// An address that lets one browser in. The code stands after `#`, which browsers send nowhere. An older one is void.
    func invite(at port: Int) -> String {
        let (host, code) = ("127.0.0.1:\(port)", RandomSecret.make())
        (self.host, self.code) = (host, code)
        return "http://\(host)/\(folder)/#\(code)"
    }

    /// Why a request is not even looked at; `nil` if it is.
    func refusal(of request: PageRequest) -> PageReply? {
        let advice = "open the address that holdfast console has printed"
        // A site can make its own name lead to 127.0.0.1.
        guard let host, request.headers["host"] == host else { return .text(421, "wrong host or port: \(advice)") }
        guard Self.same(request.path.first, folder) else { return .text(404, "there is nothing here: \(advice)") }
        guard ["GET", "HEAD", "POST"].contains(request.method) else { return .text(405, "only GET and POST") }
        guard request.method != "POST" || request.headers["origin"] == "http://\(host)" else {
            return .text(403, "this form is not one of the console's own; nothing was done")
        }
        return nil
    }

    /// Takes the code, or the whole address.
    func signIn(with typed: String) -> Attempt {
        let now = time.now.instant
        mistakes.removeAll { now - $0 >= .seconds(60) }
        guard mistakes.count < Self.mostMistakes else { return .tooMany }
        let told = typed.split(separator: "#").last?.filter { !$0.isWhitespace }
        guard let code, Self.same(told.map { String($0) }, code) else {
            mistakes.append(now)
            return .wrongCode
        }
        let session = Session()
        self.code = nil
        sessions = sessions.suffix(Self.mostSessions - 1) + [session]
        entered += 1
        return .admitted(cookie: "holdfast=\(session.cookie); Path=/\(folder)/; HttpOnly; SameSite=Strict")
    }

    func session(of request: PageRequest) -> Session? {
        let cookies = (request.headers["cookie"] ?? "").split { $0 == ";" || $0 == " " }.map(String.init)
        return sessions.first { session in cookies.contains { Self.same($0, "holdfast=\(session.cookie)") } }
    }

    static func same(_ told: String?, _ secret: String) -> Bool { Secret(told ?? "") == Secret(secret) }

    /// In a minute.
    private static let mostMistakes = 10
    private static let mostSessions = 32
}
