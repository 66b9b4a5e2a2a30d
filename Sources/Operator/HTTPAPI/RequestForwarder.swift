import Client
import Domain
import OperatorAPI
import Ports

/// Forwards requests to the controllers with limited concurrency, and retries them during an election.
struct RequestForwarder: Sendable {
    /// No attempt starts after this time, so that no command is sent long after its caller got a response.
    static let retryWindow = Duration.seconds(15)

    let environment: CommandEnvironment
    // A controller accepts 16 operator connections, and API clients must leave some for humans. Commands do not queue
    // behind queries.
    private let queries = Semaphore(of: 3)
    private let commands = Semaphore(of: 2)

    init(_ environment: CommandEnvironment) { self.environment = environment }

    func deliver(_ work: Route.Work, for caller: Route.Caller, until deadline: Instant) async -> PageReply {
        let reply = await environment.result(within: Self.responseTimeout) {
            await retry(work, for: caller, until: deadline)
        }
        return reply
            ?? Problem(
                work.command.isQuestion ? .noQuorum : .notKnown,
                "no controller has answered within \(Self.responseTimeout.text)"
            ).reply
    }

    /// A single attempt, subject to the concurrency limit.
    func ask<Answer>(_ question: OperatorQuestion<Answer>, of cluster: Cluster) async throws(CommandFailure) -> Answer {
        try await queries.withPermit { () async throws(CommandFailure) in try await cluster.ask(question) }
    }

    private func retry(_ work: Route.Work, for caller: Route.Caller, until deadline: Instant) async -> PageReply {
        var last = Problem(.noQuorum, "too many requests wait for the controllers")
        repeat {
            do throws(CommandFailure) {
                let reply = try await (work.command.isQuestion ? queries : commands).withPermit {
                    () async throws(CommandFailure) -> PageReply? in
                    environment.time.now.instant < deadline ? try await work.run(caller) : nil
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
    /// Shorter than the web server's timeout.
    private static let responseTimeout = Duration.seconds(25)
}

extension Semaphore {
    fileprivate func withPermit<Value>(_ work: () async throws(CommandFailure) -> Value) async throws(CommandFailure)
        -> Value
    {
        await take()
        defer { giveBack() }
        return try await work()
    }
}
