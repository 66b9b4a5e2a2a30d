import Client
import Domain
import OperatorAPI
import Reports
import Synchronization

/// The journal as server-sent events. An event's id is its journal position, so a client can resume at any server and
/// under any leader.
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
        return Route.Work(command: .controllers) { caller throws(CommandFailure) in
            let position = try await start(at: after.map { JournalPosition(UInt64($0)) }, of: caller.cluster)
            let stream = EventStream(after: position, for: caller)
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

    /// Substitutes `Last-Event-ID` for the field `after`, and validates it by the same rules.
    static func resume(_ fields: inout [String: String], by headers: [String: String]) throws(Problem) {
        guard let id = headers["last-event-id"], !id.isEmpty else { return }
        guard Int(id).flatMap({ afterField.read(.integer($0)) }) != nil else {
            throw Problem(.usage, "Last-Event-ID must be the id of an event: \(afterField.about.rule)")
        }
        fields[afterField.about.name] = id
    }

    private let caller: Route.Caller
    private var position: JournalPosition
    private var isBehind = true
    private var isOver = false

    private init(after position: JournalPosition, for caller: Route.Caller) {
        (self.position, self.caller) = (position, caller)
    }

    /// Rejects a position beyond the end: the client would receive nothing for a long time, and then miss records.
    private static func start(at requested: JournalPosition?, of cluster: Cluster) async throws(CommandFailure)
        -> JournalPosition
    {
        let end = try await cluster.ask(.controllers).position
        guard let requested else { return end }
        if requested > end,
            try await cluster.ask(.journal(after: JournalPosition(requested.rawValue - 1), limit: 1)).isEmpty
        {
            throw CommandFailure(
                .usage,
                "the journal ends at \(end), before \(requested); if the controllers were restored, begin without a position"
            )
        }
        return requested
    }

    /// Every poll presents the token again, so an expired or removed token stops receiving events.
    private func next() async -> String? {
        guard !isOver else { return nil }
        if !isBehind { try? await caller.environment.wait(Self.period) }
        isBehind = false
        do throws(CommandFailure) {
            let records = try await caller.forwarder.ask(
                .journal(after: position, limit: Self.batchSize),
                of: caller.cluster
            )
            guard let last = records.last else { return Self.beat(at: position) }
            var text = ""
            for record in records {
                text += "id: \(record.position)\n" + Self.event("record", try JSONText.line(of: record))
            }
            (position, isBehind) = (last.position, records.count == Self.batchSize)
            return text + Self.event("changed", try JSONText.line(of: records.flatMap(\.event.paths).unique))
        } catch {
            // Only an outage is transient. An expired token, or this server's revoked certificate, is permanent.
            isOver = Problem(error, of: .controllers).kind != .noQuorum
            return Self.event("trouble", (try? JSONText.line(of: ["detail": error.message])) ?? "{}")
        }
    }

    private static func beat(at position: JournalPosition) -> String { event("beat", #"{"position":\#(position)}"#) }
    private static func event(_ name: String, _ line: String) -> String { "event: \(name)\ndata: \(line)\n\n" }

    private static let period = Duration.seconds(1)
    private static let batchSize = 100
}

extension JournalEvent {
    /// The API paths whose responses this event may change.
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

/// Limits the number of open streams, each of which polls the controllers once a second.
final class StreamCount: Sendable {
    private let open = Mutex(0)

    /// Occupies a slot until the server releases the stream.
    private final class Slot: Sendable {
        let count: StreamCount

        init(in count: StreamCount) { self.count = count }
        deinit { count.open.withLock { $0 -= 1 } }
    }

    /// Passes the reply through, but rejects a stream when no slot is free.
    func counting(_ reply: PageReply) throws(Problem) -> PageReply {
        guard let more = reply.more else { return reply }
        let (number, slot) = (
            open.withLock {
                $0 += 1; return $0
            }, Slot(in: self)
        )
        guard number <= Self.maxStreams else {
            throw Problem(.tooMany, "\(Self.maxStreams) streams are open already: close one")
        }
        var reply = reply
        reply.more = {
            defer { withExtendedLifetime(slot) {} }
            return await more()
        }
        return reply
    }

    private static let maxStreams = 32
}
