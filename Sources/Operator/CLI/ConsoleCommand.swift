import ArgumentParser
import Client
import Console
import Domain

/// `holdfast console`.
struct ConsoleCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "console",
        abstract: "Shows the cluster in your browser, where you can also approve and start recoveries.",
        discussion: """
            The console listens only on 127.0.0.1, and connects to the controllers with your operator certificate. The \
            URL that it prints is a single-use sign-in link; Enter prints another. Ctrl-C ends it.

            With a plan file it is read-only: it runs the plan's checks, and follows the runs that you start in a terminal.
            """
    )

    @Argument(help: ArgumentHelp("A plan file to show instead of the cluster.", valueName: "file")) var subject:
        ApplicationID?
    @Option(help: "The port on 127.0.0.1; by default any free one.") var port: UInt16?
    @Flag(inversion: .prefixedNo, help: "Open the address in a browser, where this machine has a desktop.")
    var open: Bool = true
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var access: JournalAccess { .copy }

    private var server: ConsoleServer {
        ConsoleServer(root: HoldfastCommand.self, port: port, opensBrowser: open, output: output)
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        if let subject { throw CommandFailure(.usage, "\(subject) is not a plan file; for a cluster, leave it out") }
        try await server.run(try connection.cluster(in: environment), plan: nil, in: environment)
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await PlanObserver.observe(session) { (cluster: Cluster) async throws(CommandFailure) in
            try await server.run(cluster, plan: session.commands, in: session.environment)
        }
    }
}
