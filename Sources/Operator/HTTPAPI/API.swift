import Client
import Domain
import FoundationEssentials
import OperatorAPI
import Ports

/// The HTTP API. It routes and parses a request, and forwards it to the controllers with the caller's token.
///
/// It makes no authorization decisions and keeps no essential state, so any number of instances may serve one cluster.
package final class API: Sendable {
    private let cluster: Cluster
    private let environment: CommandEnvironment
    private let forwarder: RequestForwarder
    private let throttle: TokenThrottle
    private let streams = StreamCount()

    package init(_ cluster: Cluster, in environment: CommandEnvironment) {
        (self.cluster, self.environment) = (cluster, environment)
        (forwarder, throttle) = (RequestForwarder(environment), TokenThrottle(time: environment.time))
    }

    package static func isAsked(by request: PageRequest) -> Bool { ["v1", "problems"].contains(request.path.first) }

    package func answer(_ request: PageRequest) async -> PageReply {
        do throws(Problem) { return try await route(request).inert } catch { return error.reply.inert }
    }

    private func route(_ request: PageRequest) async throws(Problem) -> PageReply {
        let (path, method) = (Array(request.path.dropFirst()), request.method == "HEAD" ? "GET" : request.method)
        if request.path == ["v1", "openapi.json"], method == "GET" { return OpenAPI.reply }
        if request.path.first == "problems", path.count == 1, let about = Problem.Kind(rawValue: path[0])?.about {
            return .text(200, "\(about.status): \(about.title). \(about.advice)")
        }
        let fitting = request.path.first == "v1" ? Route.all.filter { $0.fields(in: path) != nil } : []
        guard let route = fitting.first(where: { $0.method == method }) else {
            throw Self.missing(request, besides: fitting)
        }
        let token = try Self.token(in: request)
        let work = try Self.work(of: route, for: request)
        let key = work.command.takesKey ? try Self.key(in: request) : nil
        let delay = await throttle.delay(for: token, from: request.peer)
        if delay > .zero { try? await environment.wait(delay) }
        let deadline = environment.time.now.instant + RequestForwarder.retryWindow
        let caller = Route.Caller(
            cluster: Cluster(cluster, for: Cluster.Program(token: token.text, key: key, deadline: deadline)),
            headers: request.headers,
            environment: environment,
            forwarder: forwarder
        )
        var reply = await forwarder.deliver(work, for: caller, until: deadline)
        await throttle.note(reply.status, for: token, from: request.peer)
        reply.headers["idempotency-key"] = key
        return try streams.counting(reply)
    }

    private static func missing(_ request: PageRequest, besides fitting: [Route]) -> Problem {
        let path = "/" + request.path.joined(separator: "/").prefix(200)
        guard !fitting.isEmpty else {
            let meant = path.suggestion(among: Route.all.map { "/v1" + $0.path }) ?? "/v1/openapi.json lists all"
            return Problem(.unknownName, "there is no route \(path); \(meant)")
        }
        let methods = fitting.map(\.method).joined(separator: ", ")
        var problem = Problem(.method, "\(path) takes \(methods)")
        problem.headers["allow"] = methods
        return problem
    }

    private static func token(in request: PageRequest) throws(Problem) -> Token {
        let parts = request.headers["authorization", default: ""].split(separator: " ")
        guard parts.count == 2, parts[0].lowercased() == "bearer", let token = Token(parts[1]) else {
            let remedy = "to get one: holdfast token add NAME --may look --for 90d"
            let lack = parts.isEmpty ? "no token was sent" : "what was sent is not a token"
            throw Problem(.signIn, "\(lack): send the header Authorization: Bearer holdfast_…; \(remedy)")
        }
        return token
    }

    /// Generates an idempotency key if the caller sent none, so that the server itself can retry safely.
    private static func key(in request: PageRequest) throws(Problem) -> String {
        guard let key = request.headers["idempotency-key"] else { return String(RandomSecret.make().prefix(32)) }
        guard key.wholeMatch(of: /[!-~]{1,255}/) != nil else {
            throw Problem(.usage, "Idempotency-Key must be 1 to 255 characters of ASCII, without spaces")
        }
        return key
    }

    /// Rejects unknown fields, because a misspelt `dryRun` must not turn into a real move.
    private static func work(of route: Route, for request: PageRequest) throws(Problem) -> Route.Work {
        let (isPost, known) = (
            route.method == "POST", route.example.fields.map(\.about.name).filter { !route.hasInPath($0) }
        )
        let (body, query) = (isPost ? try body(of: request) : [:], request.query.map(\.name))
        if isPost, let name = query.first {
            throw Problem(.usage, "\"\(name.prefix(100))\" belongs in the JSON body, not in the URL")
        }
        if let name = (body.keys.sorted() + query).first(where: { !known.contains($0) }).map({ String($0.prefix(100)) })
        {
            throw Problem(.usage, "unknown field \"\(name)\"; \(name.remedy(among: known))")
        }
        guard Set(query).count == query.count else {
            throw Problem(.usage, "a field appears twice in the URL: leave one out")
        }
        let inPath = route.fields(in: Array(request.path.dropFirst())) ?? [:]
        var texts = inPath.merging(request.query.map { ($0.name, $0.value) }) { first, _ in first }
        if case .events = route.output { try EventStream.resume(&texts, by: request.headers) }
        do throws(CommandFailure) { return try route.work(Input(texts: texts, body: body)) } catch {
            throw Problem(.usage, error.message)
        }
    }

    private static func body(of request: PageRequest) throws(Problem) -> [String: JSON] {
        guard !request.body.isEmpty else { return [:] }
        guard request.headers["content-type"]?.lowercased().hasPrefix("application/json") == true else {
            throw Problem(.mediaType, "send the body with Content-Type: application/json")
        }
        guard JSON.isWithinValueLimit(request.body),
            let fields = try? JSONDecoder().decode([String: JSON].self, from: Data(request.body))
        else {
            throw Problem(.usage, #"the body must be one JSON object, such as {"reason": "INC-7"}"#)
        }
        return fields
    }
}

extension PageReply {
    /// The response to a request that the web server rejected.
    package init(refusing fault: RequestFault) {
        let kind: Problem.Kind =
            switch fault {
            case .bodyTooLarge: .bodyTooLarge
            case .headTooLarge: .headTooLarge
            case .malformed: .usage
            }
        self = Problem(kind, fault.description).reply.inert
    }

    /// The reply with headers that keep a browser from executing any of its content.
    fileprivate var inert: PageReply {
        var reply = self
        reply.headers["content-security-policy"] = "default-src 'none'; frame-ancestors 'none'; sandbox"
        reply.headers["x-content-type-options"] = "nosniff"
        return reply
    }
}

extension OperatorCommand {
    /// A channel test writes no journal record that could store an idempotency key.
    var takesKey: Bool { if case .testChannel = self { false } else { !isQuestion } }
}
