import ArgumentParser
import Client
import Domain
import OperatorAPI

/// The options of the commands that replace production data.
struct ReplacementOptions: ParsableArguments {
    @Option(help: "Accept losing up to this much recent data, such as 22m, even if that exceeds the RPO.")
    var acceptLoss: DurationArgument?
    @Flag(help: "Show what would happen and what would block it, and change nothing.")
    var dryRun: Bool = false
    @Flag(help: "Do not ask before replacing the data. A loss above the RPO still needs your consent.")
    var yes: Bool = false
    @Option(help: "The reason, for the journal.") var reason: String = StandaloneRun.noReason

    func validate() throws { try ReasonOptions.validate(reason) }

    /// The command to send to a cluster, once the operator has seen and confirmed its dry run.
    func confirmed(
        _ question: String?,
        on cluster: Cluster,
        _ output: OutputOptions,
        _ environment: CommandEnvironment,
        command: (_ isDryRun: Bool, _ acceptedLoss: Duration?) -> OperatorCommand
    ) async throws(CommandFailure) -> OperatorCommand {
        guard !dryRun else { return command(true, acceptLoss?.duration) }
        let preview = Preview(environment: environment, output: output, isDryRun: false)
        let accepted: Duration? = try await preview.show(accepting: acceptLoss?.duration) {
            loss async throws(CommandFailure) in
            let trial: OperatorCommand = command(true, loss)
            let answer: OperatorAnswer = try await cluster.send(trial, withSecretsFrom: environment)
            // A controller that does not know parts would replace everything.
            guard let part = RunRequest(trial)?.part else { return answer }
            guard case .run(let view) = answer.body, view.restores?.first?.part == part.rawValue else {
                throw .otherVersion
            }
            return answer
        }.acceptedLoss
        try await preview.confirm(question)
        return command(false, accepted)
    }
}
