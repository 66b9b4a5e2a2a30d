import ArgumentParser
import ConfigurationFile
import Domain
import FoundationEssentials
import Host
import Ports
import PostgreSQL

/// holdfast-agent fence: the fence in a database, for people who set it up.
struct TableFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Installs, shows and removes the fence in an application's database.",
        discussion: """
            For fences of kind postgres in agent.yaml. Such a fence refuses writes to the tables while the region of the agents \
            does not hold the write lease. Standbys get it from their primary.
            """,
        subcommands: [InstallFenceCommand.self, FenceStatusCommand.self, RemoveFenceCommand.self]
    )
}

struct InstallFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Puts the fence into the database, adds it to tables that lack it, or brings it up to date.",
        discussion: """
            Run it on the primary, before agents use the fence, and after each update of Holdfast. Writes go on until an agent has \
            started with it.
            """
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        let setup = TableFenceSetup(at: try database.ownerPlace())
        let (agents, owner) = (
            try TableFenceSetup.login(of: try database.agentsPlace()),
            try TableFenceSetup.login(of: try database.ownerPlace())
        )
        guard agents.database == owner.database else {
            let message = "agents log in to the database \(agents.database), and the owner to \(owner.database)"
            throw PortError(.rejected, "\(message): name that of the application in both files")
        }
        do throws(PostgresFailure) {
            try setup.install(for: database.application, operatedBy: agents.role) { print("warning: \($0)") }
        } catch {
            guard error.kind == .refused(state: "42501") else { throw error }
            throw PortError(.rejected, "\(owner.role): \(error.message); name such a role with --owner-dsn-file FILE")
        }
        print("run this before you restore a dump of some schemas or tables: \(TableFenceSetup.beforeRestoring)")
        try FenceStatusCommand.show(try setup.look(), of: database.application)
    }
}

struct FenceStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Says whether writes are permitted now, which tables lack the fence, and whether it is up to date."
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        try Self.show(try TableFenceSetup(at: try database.ownerPlace()).look(), of: database.application)
    }

    /// - Throws: with exit code 1 where the fence does not cover everything.
    static func show(_ sight: TableFenceSetup.Sight, of application: ApplicationID) throws {
        guard sight.isInstalled else {
            print("the database \(sight.database) has no fence: run holdfast-agent fence install \(application)")
            throw ExitCode(1)
        }
        guard sight.tableCount > 0 else {
            print("the database \(sight.database) has no tables: does dsn_file name that of the application?")
            throw ExitCode(1)
        }
        print("\(sight.tableCount - sight.tablesWithout.count) of \(sight.tableCount) tables have the fence")
        let writes = sight.permission.map { rest in
            rest > .seconds(86_400) ? "permitted until an agent starts with this fence" : "permitted for \(rest.text)"
        }
        print("writes are \(writes ?? "refused")")
        for gap in sight.gaps { print("warning: \(gap)") }
        guard sight.tablesWithout.isEmpty, sight.isCurrent else { throw ExitCode(1) }
    }
}

struct RemoveFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Removes the fence from the database; nothing refuses writes there any more.",
        discussion: """
            First remove the fence from agent.yaml on all hosts, and restart their agents. Then name the owner's file here.
            """
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        try TableFenceSetup(at: try database.ownerPlace()).remove()
        print("removed")
    }
}

/// Which database, and by which role.
struct FencedDatabase: ParsableArguments {
    @Argument(help: "The application, as in fences: of the configuration file.")
    var application: ApplicationID

    @Option(help: "A file with the connection string of a role that owns the tables. Default: that of agents.")
    var ownerDsnFile: String?

    @Option(help: "The configuration file.")
    var config = AgentConfiguration.usualPath

    func agentsPlace() throws -> String {
        let definition = try AgentConfiguration.read(config) { $0.fencing.fences?[application] }
        if let place = try definition?.connectionString(for: application) { return place }
        let remedy = "add one, or name the owner's file with --owner-dsn-file"
        throw PortError(.rejected, "\(config) has no fence for \(application) with kind: postgres; \(remedy)")
    }

    /// Of the tables' owner. It may be known where agent.yaml no longer has the fence.
    func ownerPlace() throws -> String {
        guard let ownerDsnFile else { return try agentsPlace() }
        guard let text = TextFile.value(ownerDsnFile) else {
            throw PortError(.rejected, "\(ownerDsnFile) cannot be read")
        }
        return text
    }
}

extension ApplicationID: ExpressibleByArgument {}
