import AgentFile
import AgentState
import ArgumentParser
import ConfigurationFile
import Databases
import Domain
import FoundationEssentials
import Glibc
import Ports

/// holdfast-agent database: the agent's own hooks for databases of its host, also by hand.
struct DatabaseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "database",
        abstract: "Acts on a database of this host, as steps of a runbook do.",
        subcommands: [
            PromoteCommand.self, FenceCommand.self, UnfenceCommand.self, RejoinCommand.self, FollowCommand.self,
        ]
    )
}

struct PromoteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: DatabaseAction.promote.rawValue,
        abstract: "Promotes a standby, and tests it with a write."
    )

    @OptionGroup var work: DatabaseWork

    @Option(help: "First wait until it has its source's log up to this position, such as 16/B374D848.")
    var atLeast: String?

    func run() async throws {
        try await work.run { definition, origin, directories, environment in
            // A step of a runbook passes it like this.
            let place = atLeast ?? environment["HOLDFAST_AT_LEAST"]
            let end = place.flatMap { LogPosition($0) }
            if let place, end == nil {
                throw PortError(.rejected, "\(place) is not a log position, such as 16/B374D848")
            }
            if let promotion = try RDSPromotion(
                of: definition,
                named: work.database,
                after: end,
                for: origin,
                noting: directories,
                environment: environment,
                print: StepOutput.say
            ) {
                return (promotion.isDone, promotion.run)
            }
            let promotion = try DatabasePromotion(
                of: definition,
                named: work.database,
                after: end,
                for: origin,
                noting: directories,
                environment: environment,
                print: StepOutput.say
            )
            return (promotion.isDone, promotion.run)
        }
    }
}

struct FenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: DatabaseAction.fence.rawValue,
        abstract:
            "Stops all writes to a server at once. It stays read-only, also after a restart, until it is unfenced."
    )

    @OptionGroup var work: DatabaseWork

    @Flag(help: "Leave the server stopped.")
    var stop = false

    func run() async throws {
        try await work.run { definition, origin, directories, environment in
            if let fence = try RDSFence(
                of: definition,
                named: work.database,
                for: origin,
                environment: environment,
                print: StepOutput.say
            ) {
                return (fence.isDone, fence.run)
            }
            let order = try work.order(definition, origin, directories, environment)
            // A step of a runbook passes it like this.
            let stops = stop || environment["HOLDFAST_STOP"] == "true"
            let fence = DatabaseFence(order, stops: stops)
            return (fence.isDone, fence.run)
        }
    }
}

struct UnfenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: DatabaseAction.unfence.rawValue,
        abstract: "Lets a fenced server take writes again, under the write lease of its application."
    )

    @OptionGroup var work: DatabaseWork

    @Flag(help: "Skip the check that no other server accepts writes. Use this only if you are certain.")
    var alone = false

    func run() async throws {
        try await work.runOnServer { order, _ in
            let unfence = DatabaseUnfence(order, isAlone: alone)
            return (unfence.isDone, unfence.run)
        }
    }
}

struct RejoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: DatabaseAction.rejoin.rawValue,
        abstract: "Makes an old primary a standby of the server that has replaced it.",
        discussion: """
            Transactions that exist only here are never replaced without a person's word: it then changes nothing, ends \
            with exit code 3, and its last line is the command that goes on and keeps them.
            """
    )

    @OptionGroup var work: DatabaseWork

    @Option(help: "Go on, and keep aside what exists only here: the number of transactions that a refusal names.")
    var keep: String?

    func run() async throws {
        try await work.run { definition, origin, directories, environment in
            if let rejoin = try RDSRejoin(
                of: definition,
                named: work.database,
                for: origin,
                knowing: directories,
                print: StepOutput.say
            ) {
                return (rejoin.isDone, rejoin.run)
            }
            let order = try work.order(definition, origin, directories, environment)
            let rejoin = try DatabaseRejoin(order, keeping: keep)
            return (rejoin.isDone, { if let refusal = try await rejoin.run() { try end(with: refusal) } })
        }
    }

    private func end(with refusal: RejoinRefusal) throws -> Never {
        StepOutput.say("refused: \(refusal.reason)")
        StepOutput.say("nothing was replaced; to go on, and keep what exists only here where it can be read:")
        let words = ["holdfast-agent", "database", "rejoin", work.database.rawValue, "--config", work.config]
        StepOutput.say((words + ["--keep", refusal.answer]).map(ShellText.word).joined(separator: " "))
        throw ExitCode(3)
    }
}

struct FollowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: DatabaseAction.follow.rawValue,
        abstract: "Lets a standby follow the server that takes writes now, without copying anything."
    )

    @OptionGroup var work: DatabaseWork

    func run() async throws {
        try await work.runOnServer { order, _ in
            let follow = try DatabaseFollow(order)
            return (follow.isDone, follow.run)
        }
    }
}

/// The options that all of them have.
struct DatabaseWork: ParsableArguments {
    @Argument(help: "The name of the database in the configuration file.")
    var database: DatabaseName

    @Option(help: "The configuration file.")
    var config = AgentConfiguration.usualPath

    @OptionGroup var question: InspectOption

    typealias Deed = (isDone: () async -> Bool?, run: () async throws -> Void)

    func run(
        _ prepare: (DatabaseDefinition, HookOrigin?, AgentDirectories, [String: String]) throws -> Deed
    ) async throws {
        // It goes on even when its output is no longer read.
        signal(SIGPIPE, SIG_IGN)
        guard question.inspect else { return try await deed(prepare).run() }
        try await question.end { try await deed(prepare).isDone() }
    }

    /// The same, with the settings of the server from agent.yaml.
    func runOnServer(_ prepare: (ServerOperation, [String: String]) throws -> Deed) async throws {
        try await run { definition, origin, directories, environment in
            try prepare(try order(definition, origin, directories, environment), environment)
        }
    }

    func order(
        _ definition: DatabaseDefinition,
        _ origin: HookOrigin?,
        _ directories: AgentDirectories,
        _ environment: [String: String]
    ) throws -> ServerOperation {
        let order = try ServerOperation(
            on: definition,
            named: database,
            for: origin,
            knowing: directories,
            environment: environment,
            print: StepOutput.say
        )
        try order.requireOwnData()
        return order
    }

    private func deed(
        _ prepare: (DatabaseDefinition, HookOrigin?, AgentDirectories, [String: String]) throws -> Deed
    ) throws -> Deed {
        let (definitions, directories) = try AgentConfiguration.read(config) { file throws(PortError) in
            (try file.databaseDefinitions, file.fencing.directories)
        }
        guard let definition = definitions[database] else {
            throw PortError(.rejected, "\(config) defines no database \(database)")
        }
        let environment = ProcessInfo.processInfo.environment
        return try prepare(definition, HookOrigin(environment), directories, environment)
    }
}

extension DatabaseName: ExpressibleByArgument {}
