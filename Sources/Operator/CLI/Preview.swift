import Client
import Domain
import OperatorAPI
import Reports

/// Shows the dry run of a command, and takes the operator's decisions about it at a terminal.
struct Preview {
    let environment: CommandEnvironment
    let output: OutputOptions
    /// Whether nothing follows it.
    let isDryRun: Bool

    /// The operator may accept a loss that is its only denial.
    ///
    /// - Parameters:
    ///   - acceptedLoss: what the command line accepts.
    ///   - ask: sends the dry run, accepting that loss.
    /// - Returns: its view, and the loss with which it has passed.
    /// - Throws: the refusal of the dry run.
    func show(accepting acceptedLoss: Duration?, _ ask: (Duration?) async throws(CommandFailure) -> OperatorAnswer)
        async throws(CommandFailure) -> (view: OperatorView?, acceptedLoss: Duration?)
    {
        var loss: Duration? = acceptedLoss
        while true {
            do throws(CommandFailure) {
                let answer: OperatorAnswer = try await ask(loss)
                if case .run(let view) = answer.body { print(RunText.lines(view, isDryRun: isDryRun)) }
                if case .move(var view) = answer.body {
                    view.isDryRun = isDryRun
                    print(MoveText.lines(view))
                    if !isDryRun { view.warnings?.forEach(environment.warn) }
                }
                if isDryRun { try output.confirm(answer, in: environment) }
                return (answer.body, loss)
            } catch {
                var denials: [Denial] = []
                if case .run(let view) = error.view {
                    denials = view.denials
                    view.restores?.flatMap(\.warnings).forEach(environment.warn)
                }
                if case .move(let view) = error.view { denials = view.denials }
                guard !isDryRun, denials.count == 1, let offer = denials[0].acceptLoss, try await accepts(denials[0])
                else { throw error }
                loss = offer
            }
        }
    }

    func accepts(_ loss: Denial) async throws(CommandFailure) -> Bool {
        guard let prompts = Prompts(in: environment, output) else { return false }
        print([StyledText(loss.reason, .warning)])
        return try await prompts.confirms("Accept this loss?")
    }

    /// In a script, the command line is the confirmation.
    func confirm(_ question: String?) async throws(CommandFailure) {
        guard let question, !isDryRun else { return }
        if let prompts = Prompts(in: environment, output) {
            guard try await prompts.confirms(question) else { throw CommandFailure(.refused, "nothing was changed") }
        } else if environment.terminal.isErrorInteractive {
            throw CommandFailure(.refused, "nothing was changed: with redirected input or output, confirm with --yes")
        }
    }

    private func print(_ lines: [StyledText]) { if output.output == .text { environment.print(lines) } }
}
