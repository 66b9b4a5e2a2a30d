import Domain
import OperatorAPI
import Ports
import Synchronization

/// The way to one controller.
package protocol OperatorLink: Sendable {
    /// Where the controller is, for messages.
    var address: String { get }

    /// Whether the name of the controller is looked up within that time; the look-up goes on after it.
    func isFound(within limit: Duration) async -> Bool

    /// Sends a request and waits for its answer: both as ``OperatorJSON`` writes them.
    ///
    /// - Parameters:
    ///   - body: the request.
    ///   - patience: how long the controller may take, from the end of the connecting on.
    /// - Returns: the answer.
    /// - Throws: `unavailable` when the controller was certainly not asked, `outcomeUnknown` when it was and no answer
    ///   came, `rejected` when it refused the connection or the request.
    func ask(_ body: [UInt8], patience: Duration) async throws(PortError) -> [UInt8]
}

/// Asks the controllers on behalf of the operator: any that answers, or the leader for orders.
package final class Cluster: Sendable {
    private let links: [any OperatorLink]
    private let environment: CommandEnvironment
    private let reach: Reach
    /// The one that has answered last is asked first.
    private let preferred: Preference
    /// What the operator's certificate allows. Only the controllers enforce it.
    package let role: OperatorRole
    private let program: Program?

    /// One that uses the API.
    package struct Program {
        let token: String
        /// With one, an order is repeated where it is not known what became of it.
        let key: String?
        /// From then on no order goes out: the program may have been answered.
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

    /// Makes the way to an address that a controller has told.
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

    /// The same controllers, asked in the name of a program.
    package init(_ other: Cluster, for program: Program) {
        (links, role, environment, reach) = (other.links, other.role, other.environment, other.reach)
        (preferred, self.program) = (other.preferred, program)
    }

    /// Where it looks for controllers.
    package var addresses: [String] { links.map(\.address) }

    /// Asks, and shows after two seconds that it waits.
    ///
    /// - Returns: the answer of a controller, even if it refuses.
    /// - Throws: when no controller could be asked, or it is not known what became of an order.
    private func answer(to command: OperatorCommand) async throws(CommandFailure) -> OperatorAnswer {
        let result = await withTaskGroup(of: Result<OperatorAnswer, CommandFailure>?.self) { group in
            group.addTask { await self.tryInTurn(command) }
            group.addTask {
                await self.showThatItWaits()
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
        let answer = try await answer(to: command)
        guard answer.outcome == .done else { throw CommandFailure(answer) }
        return answer
    }

    /// Asks, and throws unless the question was answered.
    package func ask<Answer>(_ question: OperatorQuestion<Answer>) async throws(CommandFailure) -> Answer {
        guard let view = question.view(in: try await send(question.command)) else { throw .otherVersion }
        return view
    }

    /// The answer, and the failure to throw after it was shown; `nil` if all is well. A cluster without a leader answers too.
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

    /// The status as one controller sees it; no other is asked. One that has a leader is the first to be asked from now on.
    package func status(at address: String) async -> Result<StatusView, CommandFailure> {
        guard let link = links.first(where: { $0.address == address }) ?? reach(address) else {
            return .failure(CommandFailure(.usage, "\(address) is no address of a controller"))
        }
        do throws(PortError) {
            let answer = try read(
                try await link.ask(try body(of: .status), patience: Self.longPatience),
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
        var isInDoubt = false
        while let link = route.next() {
            // A lost name server holds up a look-up for seconds. Others can be asked meanwhile.
            if await !link.isFound(within: Self.patience), route.postpone(link) { continue }
            do throws(PortError) {
                if let program, !command.isQuestion, environment.time.now.instant >= program.deadline {
                    throw PortError(.unavailable, "there was no time left to ask \(link.address)")
                }
                let body = try body(of: command)
                let answer = try read(try await link.ask(body, patience: patience(for: command, route)), from: link)
                if answer.outcome == .noQuorumOrLeader {
                    withoutLeader.append(answer)
                    if let leader = answer.leader { route.turn(to: leader, reach) }
                    if command.isQuestion { route.add(answer.otherAddresses, reach) }
                    continue
                }
                preferred.link.withLock { $0 = link }
                return .success(answer)
            } catch {
                guard error.code == .unavailable || isRepeatable(command) && error.code == .outcomeUnknown else {
                    return .failure(CommandFailure(error))
                }
                isInDoubt = isInDoubt || error.code == .outcomeUnknown && !command.isQuestion
                reasons.append(error.message)
            }
        }
        guard !isInDoubt else {
            return .failure(CommandFailure(PortError(.outcomeUnknown, reasons.joined(separator: "; "))))
        }
        guard var answer = withoutLeader.first(where: { $0.body != nil }) ?? withoutLeader.last else {
            let advice = "check that a controller runs there and that --controller names it"
            return .failure(CommandFailure(.noQuorumOrLeader, "\(reasons.joined(separator: "; ")); \(advice)"))
        }
        answer.message = ([answer.message] + reasons).joined(separator: "; ")
        return .success(answer)
    }

    private func isRepeatable(_ command: OperatorCommand) -> Bool { command.isQuestion || program?.key != nil }

    /// A question goes on to the next controller soon if one hangs. Orders without a key wait: they are not repeated elsewhere.
    /// A program's request begins again after the last controller, and others wait for its turn meanwhile.
    private func patience(for command: OperatorCommand, _ route: OperatorRoute) -> Duration {
        isRepeatable(command) && (!route.isOver || program != nil) ? Self.shortPatience : Self.longPatience
    }

    private func showThatItWaits() async {
        guard environment.terminal.isErrorInteractive, (try? await environment.wait(Self.patience)) != nil else {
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
                "\(link.address) gave an answer that this version cannot read (\(error)): use the holdfast command of its version"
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

    /// Long enough for a controller that asks each of three members of its store, which may be silent, before it answers.
    private static let shortPatience = Duration.seconds(8)
    /// An order may wait for a commit in a store that has just changed its leader.
    private static let longPatience = Duration.seconds(60)

    /// After this long a person wants to know what it waits for.
    private static let patience = Duration.seconds(2)
}

extension OperatorAnswer {
    /// The addresses of the controllers in a status.
    fileprivate var otherAddresses: [String] {
        guard case .status(let view) = body else { return [] }
        return view.controllers.compactMap(\.place?.address)
    }
}

/// In which order one request tries the controllers: each once, and the leader as soon as one of them has told where it is.
private struct OperatorRoute {
    private var waiting: [any OperatorLink]
    private var asked: Set<String> = []
    private var postponed: Set<String> = []

    init(_ links: [any OperatorLink], first: (any OperatorLink)?) {
        waiting = links
        if let first { putFirst(first) }
    }

    /// The next to ask; `nil` when all were.
    mutating func next() -> (any OperatorLink)? {
        guard !waiting.isEmpty else { return nil }
        let link = waiting.removeFirst()
        asked.insert(link.address)
        return link
    }

    /// Asks the leader next, unless it was asked already: controllers may disagree about the leader.
    mutating func turn(to leader: String, _ reach: Cluster.Reach) {
        guard !asked.contains(leader), let link = waiting.first(where: { $0.address == leader }) ?? reach(leader) else {
            return
        }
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

    /// Asks these too, after the others.
    mutating func add(_ addresses: [String], _ reach: Cluster.Reach) {
        let known = asked.union(waiting.map(\.address))
        waiting += addresses.filter { !known.contains($0) }.compactMap(reach)
    }

    private mutating func putFirst(_ link: any OperatorLink) {
        waiting.removeAll { $0.address == link.address }
        waiting.insert(link, at: 0)
    }
}
