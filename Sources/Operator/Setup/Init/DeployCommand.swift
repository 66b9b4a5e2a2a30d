import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast deploy`.
struct DeployCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deploy",
        abstract: "Sets up the hosts after holdfast init, applies the plan, and waits until a recovery would succeed.",
        discussion: """
            It needs passwordless ssh to the hosts as root, and the packages on them. The hosts that serve customers \
            come last. Their ports are blocked for about a second each, until their agent has its lease. Patroni's \
            servers are never restarted; one that you named with --postgres may be restarted once.

            If the command fails, fix the problem that it reports and run it again. It skips the hosts that are set up.
            """
    )

    @OptionGroup var place: DirectoryOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let deployment = try Deployment(of: place.directory, in: environment) { [output] step in
            if output.output == .text { environment.print(StyledText(step)) }
        }
        try output.confirm(OperatorAnswer(.done, try await deployment.run()), in: environment)
    }
}
