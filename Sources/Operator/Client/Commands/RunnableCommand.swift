import ArgumentParser
import OperatorAPI

/// A command that does something; the others only group commands.
package protocol RunnableCommand: ParsableCommand {
    var output: OutputOptions { get }

    func run(in environment: CommandEnvironment) async throws(CommandFailure)
}

/// A command line that stands for a single command to the controllers. The console can offer it as a button.
package protocol OperatorCommandSource {
    var order: OperatorCommand { get }
}

/// A command that gives the controllers an order, and says what came of it.
package protocol MutatingCommand: RunnableCommand, OperatorCommandSource {
    var connection: ConnectionOptions { get }
}

extension MutatingCommand {
    package func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try output.confirm(try await connection.cluster(in: environment).send(order), in: environment)
    }
}
