import AgentProtocol
import Domain
import Glibc
import Logging
import NIOCore
import Ports
import Synchronization
import TLS

/// The connections of one event loop. Other threads post commands, which are executed in batches: many messages need
/// only one wake-up, and one flush for each connection.
final class ConnectionLoop: ReadResuming {
    private struct Commands {
        var waiting: [LoopCommand] = []
        var dropped = 0
    }

    let eventLoop: any EventLoop
    private let logger: Logger
    private let commands = Mutex(Commands())
    private let connections: NIOLoopBoundBox<[ConnectionID: ServerConnection]>

    init(eventLoop: any EventLoop, logger: Logger) {
        self.eventLoop = eventLoop
        self.logger = logger
        connections = .makeBoxSendingValue([:], eventLoop: eventLoop)
    }

    /// Immediately executes all pending commands and this final one: the process is about to exit.
    func close(with refusal: Refusal) {
        post(.closeAll(refusal))
        eventLoop.execute { self.carryOut() }
    }

    func post(_ command: LoopCommand) {
        let isFirst = commands.withLock { commands in
            guard commands.waiting.count < Self.maxCommands else {
                commands.dropped += 1
                return false
            }
            commands.waiting.append(command)
            return commands.waiting.count == 1
        }
        if isFirst { eventLoop.scheduleTask(in: Self.gatheringTime) { self.carryOut() } }
    }

    func soon(_ deliver: @escaping @Sendable () -> Void) {
        let end = NIODeadline.now() + Self.rest
        eventLoop.scheduleTask(in: Self.gatheringTime, deliver)
        guard eventLoop.inEventLoop, connections.value.count >= Self.gatheringThreshold else { return }
        eventLoop.execute {
            // Deliberately blocks the event loop, so that what arrives meanwhile is read in one batch. A busy loop has
            // no time left to sleep.
            let rest = end - .now()
            if rest > .zero { usleep(UInt32(rest.nanoseconds / 1000)) }
        }
    }

    /// Thousands of agents report every second: waking a thread for each costs more than its report. So what arrives within this time
    /// is passed on together.
    private static let gatheringTime = TimeAmount.milliseconds(4)
    /// With so many connections the event loop sleeps for most of the gathering time.
    private static let gatheringThreshold = 1000
    private static let rest = TimeAmount.milliseconds(3)

    func resumeReading() { post(.resumeReading) }

    /// Far more than the responses to one report of every connection. An event loop that is so far behind is stuck.
    private static let maxCommands = 262_144
}

// MARK: - On the event loop

extension ConnectionLoop {
    func add(_ connection: ServerConnection) { connections.value[connection.id] = connection }
    func remove(_ id: ConnectionID) { connections.value[id] = nil }

    private func carryOut() {
        let (waiting, dropped) = commands.withLock { commands in
            defer { commands = Commands() }
            return (commands.waiting, commands.dropped)
        }
        if dropped > 0 { logger.error("an event loop is stuck: commands dropped", metadata: ["count": "\(dropped)"]) }
        var written: Set<ConnectionID> = []
        for command in waiting { carryOut(command, &written) }
        for id in written { connections.value[id]?.flush() }
    }

    private func carryOut(_ command: LoopCommand, _ written: inout Set<ConnectionID>) {
        let connections = connections.value
        switch command {
        case .send(let message, let id):
            guard let connection = connections[id] else { return }
            connection.write(message)
            written.insert(id)
        case .answer(let request, let chunks): connections[request.connection]?.answer(request.number, with: chunks)
        case .close(let id, let refusal): connections[id]?.end(with: refusal)
        case .refuse(let id, let fault):
            if fault.endsConnection {
                connections[id]?.end(with: fault.refusal)
            } else {
                connections[id]?.refuse(fault.refusal)
            }
        case .closeRevoked(let context): for connection in connections.values { connection.closeIfRevoked(by: context) }
        case .closeAll(let refusal): for connection in connections.values { connection.end(with: refusal) }
        case .resumeReading: for connection in connections.values { connection.resumeReading() }
        }
    }
}

/// Commands from other threads to the connections of an event loop.
enum LoopCommand: Sendable {
    case send(ControllerMessage, ConnectionID)
    case answer(OperatorRequest.ID, ChunkSequence)
    case close(ConnectionID, Refusal)
    /// Answers a report that was found invalid after it had left the event loop.
    case refuse(ConnectionID, FrameFault)
    /// Closes the connections whose certificates the context revokes.
    case closeRevoked(TLSContext)
    case closeAll(Refusal)
    case resumeReading
}
