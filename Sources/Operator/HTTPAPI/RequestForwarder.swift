import Client
import Domain
import OperatorAPI
import Ports

/// Takes requests to the controllers: a few at a time, and again while an election goes on.
struct RequestForwarder: Sendable {
    /// Nothing is begun later, so that no order goes out long after its caller was answered.
    static let patience = Duration.seconds(15)

    let environment: CommandEnvironment
    // A controller lets 16 operators in at once, and programs must leave room for people. Orders do not wait behind questions.
    private let questions = Semaphore(of: 3)
    private let orders = Semaphore(of: 2)

    init(_ environment: CommandEnvironment) { self.environment = environment }

    func deliver(_ work: Route.Work, for visitor: Route.Visitor, until deadline: Instant) async -> PageReply {
        let reply = await environment.result(within: Self.longest) {
            await insist(on: work, for: visitor, until: deadline)
        }
        return reply
            ?? Problem(
                work.command.isQuestion ? .noQuorum : .notKnown,
                "no controller has answered within \(Self.longest.text)"
            ).reply
    }

    /// One try, in its turn.
    func ask<Answer>(_ question: OperatorQuestion<Answer>, of cluster: Cluster) async throws(CommandFailure) -> Answer {
        try await questions.withPermit { () async throws(CommandFailure) in try await cluster.ask(question) }
    }

    private func insist(on work: Route.Work, for visitor: Route.Visitor, until deadline: Instant) async -> PageReply {
        var last = Problem(.noQuorum, "too many requests wait for the controllers")
        repeat {
            do throws(CommandFailure) {
                let reply = try await (work.command.isQuestion ? questions : orders).withPermit {
                    () async throws(CommandFailure) -> PageReply? in
                    environment.time.now.instant < deadline ? try await work.run(visitor) : nil
                }
                return reply ?? last.reply
            } catch {
                let problem = Problem(error, of: work.command)
                let mayBeRepeated = work.command.isQuestion || work.command.takesKey
                guard mayBeRepeated, problem.kind == .noQuorum || problem.kind == .notKnown else {
                    return problem.reply
                }
                if last.kind != .notKnown { last = problem }
            }
        } while (try? await environment.wait(Self.pause)) != nil
        return last.reply
    }

    private static let pause = Duration.milliseconds(300)
    /// Less than the web server waits.
    private static let longest = Duration.seconds(25)
}

extension Semaphore {
    fileprivate func withPermit<Value>(_ work: () async throws(CommandFailure) -> Value) async throws(CommandFailure) -> Value {
        await take()
        defer { giveBack() }
        return try await work()
    }
}
