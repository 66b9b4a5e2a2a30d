import AgentFile
import ArgumentParser
import ConfigurationFile
import DriverFactory
import FoundationEssentials
import Ports

/// holdfast-agent patroni: what `holdfast init --patroni` and its bundles run on a host.
package struct PatroniCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "patroni",
        abstract: "Finds and prepares this host's Patroni member, for holdfast init.",
        shouldDisplay: false,
        subcommands: [DescribePatroniCommand.self, PreparePatroniCommand.self]
    )

    package init() {}
}

struct DescribePatroniCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe",
        abstract: "Prints this host's Patroni member as JSON, or null. It changes nothing."
    )

    @Option(help: "The port of its server, if several run here.")
    var port: UInt16 = 5432

    func run() async throws {
        let survey: PatroniSurvey? = try await PatroniSurvey.ofThisHost(preferring: port)
        print(String(decoding: try JSONEncoder().encode(survey), as: UTF8.self))
    }
}

struct PreparePatroniCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "prepare",
        abstract: "Admits the agent's role with the password on standard input, and prints its connection string."
    )

    @Argument(help: "Patroni's configuration.")
    var file: String

    @Option(help: "The user that Patroni runs as.")
    var user: String

    @Option(help: "The port of the other region's members.")
    var sourcePort: UInt16

    @Argument(help: "The other region's members.")
    var sources: [String]

    func run() async throws {
        guard let password = readLine(), password.wholeMatch(of: /[0-9A-Za-z]+/) != nil else {
            throw PortError(.rejected, "write the password to standard input, in letters and digits")
        }
        let source = PatroniDefinition.Source(hosts: sources, port: sourcePort)
        print(
            try await PatroniDefinition(config: ConfiguredPath(file), source: source, user: user).prepare(
                password: password
            )
        )
    }
}
