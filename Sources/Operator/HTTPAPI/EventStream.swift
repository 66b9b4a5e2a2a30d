import Client
import Domain
import OperatorAPI
import Reports
import Synchronization

/// The journal as server-sent events. A record's id is its position, so a reader goes on where it was, at any server and any leader.
actor EventStream {
    static let route = Route(
        method: "GET",
        path: "/events",
        name: "followEvents",
        summary: """
            Server-sent events: `record` for each record of the journal, `changed` with the paths that it affects, `beat` when nothing \
            happens, and `trouble` while no controller answers. `Last-Event-ID` overrides `after`.
            """,
        commandLine: nil,
        output: .events
    ) { input throws(CommandFailure) in
        let after = try input.maybe(afterField)
        return Route.Work(command: .controllers) { visitor throws(CommandFailure) in
            let position = try await start(at: after.map { JournalPosition(UInt64($0)) }, of: visitor.cluster)
            let stream = EventStream(after: position, for: visitor)
            let first = "retry: 2000\nid: \(position)\n" + beat(at: position)
            return PageReply(status: 200, type: "text/event-stream", headers: ["x-accel-buffering": "no"], body: first)
            {
                await stream.next()
            }
        }
    }

    private static let afterField = Field.number(
        "after",
        "The last position that you have; by default the present end."
    )

    /// Puts `Last-Event-ID` in the place of the field `after`, whose rules it has to keep too.
    static func resume(_ fields: inout [String: String], by headers: [String: String]) throws(Problem) {
        guard let id = headers["last-event-id"], !id.isEmpty else { return }
        guard Int(id).flatMap({ afterField.read(.integer($0)) }) != nil else {
            throw Problem(.usage, "Last-Event-ID must be the id of an event: \(afterField.about.rule)")
        }
        fields[afterField.about.name] = id
    }

    private let visitor: Route.Visitor
    private var position: JournalPosition
    private var isBehind = true
    private var isOver = false

    private init(after position: JournalPosition, for visitor: Route.Visitor) {
        (self.position, self.visitor) = (position, visitor)
    }

    /// A reader beyond the end would hear nothing for long, and then miss records.
    private static func start(at told: JournalPosition?, of cluster: Cluster) async throws(CommandFailure)
        -> JournalPosition
    {
        let end = try await cluster.ask(.controllers).position
        guard let told else { return end }
        if told > end, try await cluster.ask(.journal(after: JournalPosition(told.rawValue - 1), limit: 1)).isEmpty {
            throw CommandFailure(
                .usage,
                "the journal ends at \(end), before \(told); if the controllers were restored, begin without a position"
            )
        }
        return told
    }

    /// Each look shows the token again, so that one that has ended gets no more.
    private func next() async -> String? {
        guard !isOver else { return nil }
        if !isBehind { try? await visitor.environment.wait(Self.period) }
        isBehind = false
        do throws(CommandFailure) {
            let records = try await visitor.forwarder.ask(
                .journal(after: position, limit: Self.mostAtOnce),
                of: visitor.cluster
            )
            guard let last = records.last else { return Self.beat(at: position) }
            var text = ""
            for record in records {
                text += "id: \(record.position)\n" + Self.event("record", try JSONText.line(of: record))
            }
            (position, isBehind) = (last.position, records.count == Self.mostAtOnce)
            return text + Self.event("changed", try JSONText.line(of: records.flatMap(\.event.paths).unique))
        } catch {
            // Only an outage passes by itself. A token that has ended, or this server's revoked certificate, does not.
            isOver = Problem(error, of: .controllers).kind != .noQuorum
            return Self.event("trouble", (try? JSONText.line(of: ["detail": error.message])) ?? "{}")
        }
    }

    private static func beat(at position: JournalPosition) -> String { event("beat", #"{"position":\#(position)}"#) }
    private static func event(_ name: String, _ line: String) -> String { "event: \(name)\ndata: \(line)\n\n" }

    private static let period = Duration.seconds(1)
    private static let mostAtOnce = 100
}

extension JournalEvent {
    /// Where the API may answer something else after it.
    fileprivate var paths: [String] {
        let list: [String] =
            switch self {
            case .controllers: ["controllers"]
            case .agent: ["agents"]
            case .question: ["questions"]
            case .execution: ["executions"]
            case .incident: ["incidents"]
            case .exposure: ["objectives"]
            case .followUp: ["actions"]
            case .access(.tokenAdded), .access(.tokenRemoved): ["tokens"]
            case .plan, .freeze, .failover, .dns: ["readiness"]
            case .notification, .access(.orderTaken): []
            }
        let own = [
            application.map { "applications/\($0)" }, execution.map { "executions/\($0)" },
            incident.map { "incidents/\($0)" },
        ]
        return (["status"] + list + own.compactMap(\.self)).map { "/v1/\($0)" }
    }
}

/// How many streams are open. Each asks the controllers once a second.
final class StreamCount: Sendable {
    private let open = Mutex(0)

    /// Holds its place until the server lets go of the stream.
    private final class Place: Sendable {
        let count: StreamCount

        init(in count: StreamCount) { self.count = count }
        deinit { count.open.withLock { $0 -= 1 } }
    }

    /// The same reply; a stream only if there is room for it.
    func counting(_ reply: PageReply) throws(Problem) -> PageReply {
        guard let more = reply.more else { return reply }
        let (number, place) = (
            open.withLock {
                $0 += 1; return $0
            }, Place(in: self)
        )
        guard number <= Self.most else { throw Problem(.tooMany, "\(Self.most) streams are open already: close one") }
        var reply = reply
        reply.more = {
            defer { withExtendedLifetime(place) {} }
            return await more()
        }
        return reply
    }

    private static let most = 32
}
