import ArgumentParser
import OperatorAPI

/// A command that can be run, as opposed to one that only groups subcommands.
package protocol RunnableCommand: ParsableCommand {
    var output: OutputOptions { get }
    /// Whether it is run for its effect, and not for its output. Lost output then neither stops nor fails it, because
    /// a script would repeat it.
    var changesState: Bool { get }

    func run(in environment: CommandEnvironment) async throws(CommandFailure)
}

extension RunnableCommand {
    package var changesState: Bool { (self as? any OperatorCommandSource)?.request.isQuestion == false }
}

/// A command line that stands for a single command to the controllers. The console can offer it as a button.
package protocol OperatorCommandSource {
    var request: OperatorCommand { get }
}

/// A command that asks the controllers to change something, and prints the outcome.
package protocol MutatingCommand: RunnableCommand, OperatorCommandSource {
    var connection: ConnectionOptions { get }
}

extension MutatingCommand {
    package func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try output.confirm(try await connection.cluster(in: environment).send(request), in: environment)
    }
}
