import Domain
import OperatorAPI
import Ports
import Synchronization

/// A connection to one controller.
package protocol OperatorLink: Sendable {
    /// The controller's address, for messages.
    var address: String { get }

    /// Whether the controller's host name resolves within the limit. The lookup continues afterwards.
    func isFound(within limit: Duration) async -> Bool

    /// Sends a request and waits for the response, both encoded by ``OperatorJSON``.
    ///
    /// - Parameters:
    ///   - body: the request.
    ///   - timeLimit: the response timeout, counted from when the connection is established.
    /// - Returns: the answer.
    /// - Throws: `unavailable` if the request was certainly not sent, `outcomeUnknown` if it was sent but not answered,
    ///   `rejected` if the controller refused the connection or the request.
    func ask(_ body: [UInt8], timeLimit: Duration) async throws(PortError) -> [UInt8]
}

/// The operator's client for a cluster. Queries go to any controller that responds, mutating commands to the leader.
package final class Cluster: Sendable {
    private let links: [any OperatorLink]
    private let environment: CommandEnvironment
    private let reach: Reach
    /// The controller that responded last is tried first.
    private let preferred: Preference
    /// What the operator's certificate allows. Only the controllers enforce it.
    package let role: OperatorRole
    private let program: Program?

    /// An API client on whose behalf requests are sent.
    package struct Program {
        let token: String
        /// The idempotency key. With one, a command whose outcome is unknown is retried.
        let key: String?
        /// No command is sent after this time, because the client may already have received a response.
        let deadline: Instant

        package init(token: String, key: String?, deadline: Instant) {
            self.token = token
            self.key = key
            self.deadline = deadline
        }
    }

    private final class Preference: Sendable {
        let link = Mutex<(any OperatorLink)?>(nil)
    }

    /// Creates a link to an address that a controller reported.
    typealias Reach = @Sendable (_ address: String) -> (any OperatorLink)?

    init(
        _ links: [any OperatorLink],
        may role: OperatorRole = .act,
        in environment: CommandEnvironment,
        reach: @escaping Reach
    ) {
        (self.links, self.role, self.environment, self.reach) = (links, role, environment, reach)
        (preferred, program) = (Preference(), nil)
    }

    /// A controller in this process.
    package convenience init(embedded link: any OperatorLink, in environment: CommandEnvironment) {
        self.init([link], in: environment) { _ in nil }
    }

    /// The same controllers, accessed on behalf of an API client.
    package init(_ other: Cluster, for program: Program) {
        (links, role, environment, reach) = (other.links, other.role, other.environment, other.reach)
        (preferred, self.program) = (other.preferred, program)
    }

    /// The configured controller addresses.
    package var addresses: [String] { links.map(\.address) }

    /// Sends the command, and prints a notice if that takes more than two seconds.
    ///
    /// - Returns: the answer of a controller, even if it refuses.
    /// - Throws: if no controller could be reached, or the outcome of a mutating command is unknown.
    private func answer(to command: OperatorCommand) async throws(CommandFailure) -> OperatorAnswer {
        let result = await withTaskGroup(of: Result<OperatorAnswer, CommandFailure>?.self) { group in
            group.addTask { await self.tryInTurn(command) }
            group.addTask {
                await self.showWaitNotice()
                return nil
            }
            while let finished = await group.next() {
                guard let finished else { continue }
                group.cancelAll()
                return finished
            }
            return .failure(.interrupted)
        }
        return try result.get()
    }

    /// Sends a command, and throws unless it succeeded.
    package func send(_ command: OperatorCommand) async throws(CommandFailure) -> OperatorAnswer {
        let answer = try await answer(to: resolvingTimes(in: command))
        guard answer.outcome == .done else { throw CommandFailure(answer) }
        return answer
    }

    /// Sends a query, and throws unless it succeeded.
    package func ask<Answer>(_ question: OperatorQuestion<Answer>) async throws(CommandFailure) -> Answer {
        guard let view = question.view(in: try await send(question.command)) else { throw .otherVersion }
        return view
    }

    /// The view, and the failure (if any) to throw after printing it. A cluster without a leader still returns a view.
    package func answerAndFailure<Answer>(
        to question: OperatorQuestion<Answer>
    ) async throws(CommandFailure) -> (view: Answer, failure: CommandFailure?) {
        let answer = try await answer(to: question.command)
        var failure = answer.outcome == .done ? nil : CommandFailure(answer)
        if let failure, answer.body == nil { throw failure }
        guard let view = question.view(in: answer) else { throw .otherVersion }
        failure?.isShown = true
        return (view, failure)
    }

    /// The status according to one specific controller. If it has a leader, it is tried first from now on.
    package func status(at address: String) async -> Result<StatusView, CommandFailure> {
        guard let link = links.first(where: { $0.address == address }) ?? reach(address) else {
            return .failure(CommandFailure(.usage, "\(address) is no address of a controller"))
        }
        do throws(PortError) {
            let answer = try read(
                try await link.ask(try body(of: .status), timeLimit: Self.longTimeout),
                from: link
            )
            if answer.outcome == .done { preferred.link.withLock { $0 = link } }
            guard case .status(let view) = answer.body else {
                return .failure(CommandFailure(answer.outcome, answer.message))
            }
            return .success(view)
        } catch {
            return .failure(CommandFailure(error))
        }
    }

    private func tryInTurn(_ command: OperatorCommand) async -> Result<OperatorAnswer, CommandFailure> {
        var route = OperatorRoute(links, first: preferred.link.withLock { $0 })
        var reasons: [String] = []
        var withoutLeader: [OperatorAnswer] = []
        var wasSent: Bool = false
        while let link = route.next() {
            // An unreachable name server stalls a lookup for seconds. Try the other controllers meanwhile.
            if await !link.isFound(within: Self.noticeDelay), route.postpone(link) { continue }
            do throws(PortError) {
                if let program, !command.isQuestion, environment.time.now.instant >= program.deadline {
                    throw PortError(.unavailable, "there was no time left to ask \(link.address)")
                }
                let body = try body(of: command)
                let answer = try read(try await link.ask(body, timeLimit: timeout(for: command, route)), from: link)
                if answer.outcome == .noQuorumOrLeader {
                    withoutLeader.append(answer)
                    if let leader = answer.leader { route.turn(to: leader, reach) }
                    if command.isQuestion { route.add(answer.otherAddresses, reach) }
                    continue
                }
                preferred.link.withLock { $0 = link }
                return .success(answer)
            } catch {
                guard error.code == .unavailable || error.code == .outcomeUnknown else {
                    return .failure(CommandFailure(error))
                }
                if error.code == .outcomeUnknown {
                    guard isRepeatable(command) else { return .failure(Self.inDoubt([error.message])) }
                    wasSent = true
                }
                reasons.append(error.message)
            }
        }
        if wasSent, !command.isQuestion { return .failure(Self.inDoubt(reasons)) }
        guard var answer = withoutLeader.first(where: { $0.body != nil }) ?? withoutLeader.last else {
            let advice: String =
                wasSent
                ? "a controller accepted the query, but may be overloaded or restarting: try again"
                : "check that a controller runs there and that --controller names it"
            return .failure(CommandFailure(.noQuorumOrLeader, "\(reasons.joined(separator: "; ")); \(advice)"))
        }
        answer.message = ([answer.message] + reasons).joined(separator: "; ")
        return .success(answer)
    }

    private static func inDoubt(_ reasons: [String]) -> CommandFailure {
        let advice: String = "the request may have been carried out: check before you repeat it"
        return CommandFailure(PortError(.outcomeUnknown, (reasons + [advice]).joined(separator: "; ")))
    }

    private func isRepeatable(_ command: OperatorCommand) -> Bool { command.isQuestion || program?.key != nil }

    /// A query moves on quickly if a controller hangs. A command without an idempotency key waits, because it cannot be
    /// retried elsewhere. An API request starts over after the last controller, while other requests wait for its slot.
    private func timeout(for command: OperatorCommand, _ route: OperatorRoute) -> Duration {
        // A planned move is answered only after a test write has reached its target.
        if case .move(let move) = command, move.kind != .failover { return Self.longTimeout }
        return isRepeatable(command) && (!route.isOver || program != nil) ? Self.shortTimeout : Self.longTimeout
    }

    private func showWaitNotice() async {
        guard environment.terminal.isErrorInteractive, (try? await environment.wait(Self.noticeDelay)) != nil else {
            return
        }
        environment.terminal.writeError("waiting for \(addresses.joined(separator: ", ")) …\n")
    }

    private func read(_ body: [UInt8], from link: any OperatorLink) throws(PortError) -> OperatorAnswer {
        do {
            return try OperatorJSON.answer(from: body)
        } catch {
            throw PortError(
                .outcomeUnknown,
                "\(link.address) gave an answer that this version cannot read (\(error)): upgrade the older of the two (see operate/upgrading.md)"
            )
        }
    }

    private func body(of command: OperatorCommand) throws(PortError) -> [UInt8] {
        do {
            return try OperatorJSON.body(of: OperatorCall(command, token: program?.token, key: program?.key))
        } catch {
            throw PortError(.rejected, "the request cannot be written as JSON: \(error)")
        }
    }

    /// Long enough for a controller to try three unresponsive store members before it responds.
    private static let shortTimeout = Duration.seconds(8)
    /// A command may have to wait for a commit in a store that has just changed its leader.
    private static let longTimeout = Duration.seconds(60)

    /// After this long, the user is shown what the command is waiting for.
    private static let noticeDelay = Duration.seconds(2)
}

extension OperatorAnswer {
    /// The addresses of the controllers in a status.
    fileprivate var otherAddresses: [String] {
        guard case .status(let view) = body else { return [] }
        return view.controllers.compactMap(\.place?.address)
    }
}

/// The order in which a request tries the controllers: each once, and the leader as soon as its address is known.
private struct OperatorRoute {
    private var waiting: [any OperatorLink]
    private var asked: Set<String> = []
    private var postponed: Set<String> = []

    init(_ links: [any OperatorLink], first: (any OperatorLink)?) {
        waiting = links
        if let first { putFirst(first) }
    }

    /// The next controller to try; `nil` when all have been tried.
    mutating func next() -> (any OperatorLink)? {
        guard !waiting.isEmpty else { return nil }
        let link = waiting.removeFirst()
        asked.insert(link.address)
        return link
    }

    /// Tries the leader next, unless it was already tried: controllers may disagree about who leads.
    mutating func turn(to leader: String, _ reach: Cluster.Reach) {
        guard !asked.contains(leader), let link = waiting.first(where: { $0.address == leader }) ?? reach(leader) else {
            return
        }
        // Behind tunnels the leader's own address would only time out, so the other tunnels come first.
        let isLocal: (any OperatorLink) -> Bool = { $0.address.hasPrefix("127.0.0.1:") }
        guard isLocal(link) || !waiting.contains(where: isLocal) else { return add([leader], reach) }
        putFirst(link)
    }

    /// Puts a controller behind the others.
    ///
    /// - Returns: `false` if it has to be asked now: there is no other, or it was postponed before.
    mutating func postpone(_ link: any OperatorLink) -> Bool {
        guard !waiting.isEmpty, postponed.insert(link.address).inserted else { return false }
        asked.remove(link.address)
        waiting.append(link)
        return true
    }

    /// Whether all controllers were asked.
    var isOver: Bool { waiting.isEmpty }

    /// Appends more controllers to try.
    mutating func add(_ addresses: [String], _ reach: Cluster.Reach) {
        let known = asked.union(waiting.map(\.address))
        waiting += addresses.filter { !known.contains($0) }.compactMap(reach)
    }

    private mutating func putFirst(_ link: any OperatorLink) {
        waiting.removeAll { $0.address == link.address }
        waiting.insert(link, at: 0)
    }
}
