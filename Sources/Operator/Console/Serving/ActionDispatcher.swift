import Client
import Domain
import OperatorAPI
import Reports

/// Executes console actions at most once, and only if the cost is still what the operator saw.
actor ActionDispatcher {
    /// The outcome of a submitted action.
    enum Outcome: Sendable {
        case pending
        case done(String, at: Timestamp)
        /// The controllers refused it, or could not be reached.
        case failed(String)
        /// It was sent, but no response came.
        case inDoubt(String)
        /// It was not sent.
        case withheld(String)
    }

    struct Submission: Sendable {
        let action: ConsoleAction
        var outcome = Outcome.pending
    }

    private let cluster: Cluster
    private let poller: StatusPoller
    private let environment: CommandEnvironment
    /// The oldest first.
    private var submissions: [(key: String, submission: Submission, work: Task<Void, Never>)] = []

    init(_ cluster: Cluster, _ poller: StatusPoller, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.poller = poller
        self.environment = environment
    }

    /// - Parameters:
    ///   - action: the submitted action.
    ///   - secrets: the values of its secret inputs, which are not kept with it.
    ///   - key: the form's idempotency key. A resubmitted form gets the outcome of the first submission.
    ///   - seen: the cost displayed next to the button, if any.
    /// - Returns: the outcome after a short wait.
    func take(_ action: ConsoleAction, secrets: [String: String], key: String, seen: ConfirmedCost?) async -> Outcome {
        if submission(key) == nil {
            let work = Task { note(await execute(action, secrets: secrets, seen: seen), of: key) }
            submissions = submissions.suffix(Self.maxKept - 1) + [(key, Submission(action: action), work)]
        }
        let work = submissions.first { $0.key == key }?.work
        _ = await environment.result(within: .seconds(3)) { await work?.value }
        return submission(key)?.outcome ?? .pending
    }

    func submission(_ key: String) -> Submission? { submissions.first { $0.key == key }?.submission }

    private func note(_ outcome: Outcome, of key: String) {
        if let index = submissions.firstIndex(where: { $0.key == key }) {
            submissions[index].submission.outcome = outcome
        }
    }

    private func execute(_ action: ConsoleAction, secrets: [String: String], seen: ConfirmedCost?) async -> Outcome {
        do throws(CommandFailure) {
            if let seen, let objection = try await objection(to: action, seen: seen) { return .withheld(objection) }
        } catch {
            return .withheld("Its dry run has failed: \(error.message)")
        }
        do throws(CommandFailure) {
            var command: OperatorCommand = action.command
            command.inputs.merge(secrets) { $1 }
            let answer = try await cluster.send(command)
            _ = await poller.latest(isRenewed: true)
            return .done(answer.message, at: environment.now)
        } catch {
            return error.detail == .inDoubt ? .inDoubt(error.message) : .failed(error.message)
        }
    }

    private func objection(to action: ConsoleAction, seen: ConfirmedCost) async throws(CommandFailure) -> String? {
        if let move = action.move { return seen.objection(to: ConfirmedCost(try await cluster.dryRun(move))) }
        guard let status = try? await cluster.ask(.status) else {
            return "The controllers cannot estimate its cost right now"
        }
        let choices = action.choices(in: status).map(\.choice)
        return choices.isEmpty
            ? "The state has changed, and this choice is no longer offered" : seen.objection(to: ConfirmedCost(choices))
    }

    private static let maxKept = 1000
}

extension Cluster {
    /// The dry run of a command that starts a runbook in place, with its denials; `nil` for other commands.
    func dryRun(inPlace command: OperatorCommand) async throws(CommandFailure) -> RunView? {
        var run = RunRequest(command)
        run?.dryRun = true
        var question: OperatorCommand? = run?.command
        if case .undo(let execution, let reason, _, let loss) = command {
            question = .undo(execution, reason: reason, dryRun: true, acceptedLoss: loss)
        }
        guard let question else { return nil }
        do throws(CommandFailure) {
            guard case .run(let view) = try await send(question).body else { throw .otherVersion }
            return view
        } catch {
            guard case .run(let view) = error.view, !view.denials.isEmpty else { throw error }
            return view
        }
    }

    /// A denied move is returned with its denials instead of being thrown.
    func dryRun(_ move: MoveRequest) async throws(CommandFailure) -> MoveView {
        var request = move
        request.dryRun = true
        do throws(CommandFailure) {
            let answer = try await send(.move(request))
            guard case .move(let view) = answer.body else { throw .otherVersion }
            return view
        } catch {
            guard case .move(let view) = error.view, !view.denials.isEmpty else { throw error }
            return view
        }
    }
}
