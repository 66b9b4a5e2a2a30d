import AgentCommands
import ArgumentParser
import Domain
import Ports
import PostgreSQL

/// holdfast-agent fence: the fence in a database, for the operators who set it up.
struct TableFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence",
        abstract: "Opens a fence in an emergency; installs, shows and removes the fence in a database.",
        discussion: """
            A fence blocks writes unless Holdfast currently permits the region to write. These commands mainly concern \
            fences made of nftables rules, triggers on PostgreSQL tables, or both. Standbys receive the triggers \
            through replication.

            With kind: postgres in agent.yaml, Holdfast blocks writes with triggers alone. With nftables, it uses the \
            firewall, and triggers for the clients that bypass it. The agent maintains those itself if agent.yaml has \
            the database's server section. Otherwise, run fence install as root on the primary's host.
            """,
        subcommands: [
            InstallFenceCommand.self, FenceStatusCommand.self, RemoveFenceCommand.self, OpenFenceCommand.self,
            UninstallFenceCommand.self, ConfirmPrimaryStoppedCommand.self,
        ]
    )
}

struct InstallFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Installs or updates the write-blocking triggers on a database's tables.",
        discussion: """
            Run it on the primary before you configure agents to use the triggers, and after each Holdfast upgrade. \
            Installing them blocks no writes. You do not need it with an nftables fence and a server section in \
            agent.yaml, except to undo fence remove.

            With an nftables fence, the command acts on every database that has tables. To choose the databases \
            yourself, use --database.
            """
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        if let server = try database.serverBehindPorts() { return try install(on: server) }
        let (agents, owner) = (
            try TableFenceSetup.login(of: try database.agentsPlace()),
            try TableFenceSetup.login(of: try database.ownerPlace())
        )
        guard agents.database == owner.database else {
            let message = "agents log in to the database \(agents.database), and the owner to \(owner.database)"
            throw PortError(.rejected, "\(message): name that of the application in both files")
        }
        let setup = TableFenceSetup(at: try database.ownerPlace())
        try install(by: setup, as: owner.role, for: agents.role)
        try FenceStatusCommand.show(try setup.inspect(), of: database.application)
    }

    private func install(on server: PortFencedServer) throws {
        guard !server.isStandby else {
            throw PortError(.rejected, "this server is a standby: run this on the primary's host")
        }
        let names: [String] = database.names.isEmpty ? try server.wanted() : database.names
        if names.isEmpty { print("no database has tables, so none needs the fence") }
        for name in names {
            print("database \(name):")
            let setup = server.setup(in: name)
            // Agents open only a marked one; until their first command it refuses nothing.
            try install(by: setup, as: "the superuser", for: server.agentRole, followsFile: server.isManaged)
            if !server.isManaged { try setup.mark(for: database.application, operatedBy: server.agentRole) }
            try FenceStatusCommand.show(try setup.inspect(), of: database.application)
        }
    }

    private func install(by setup: TableFenceSetup, as owner: String, for agents: String, followsFile: Bool = false)
        throws
    {
        do throws(PostgresFailure) {
            try setup.install(for: database.application, operatedBy: agents, followsFile: followsFile) {
                print("warning: \($0)")
            }
        } catch {
            guard error.kind == .refused(state: "42501") else { throw error }
            throw PortError(.rejected, "\(owner): \(error.message); name such a role with --owner-dsn-file FILE")
        }
        print("run this before you restore a dump of some schemas or tables: \(TableFenceSetup.beforeRestoring)")
    }
}

struct FenceStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract:
            "Shows whether the triggers permit writes now, which tables lack them, and whether they are up to date."
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        for setup in try database.setups() { try Self.show(try setup.inspect(), of: database.application) }
    }

    /// - Throws: with exit code 1 where the fence does not cover everything.
    static func show(_ status: TableFenceSetup.Inspection, of application: ApplicationID) throws {
        guard status.isInstalled else {
            print("the database \(status.database) has no fence: run holdfast-agent fence install \(application)")
            throw ExitCode(1)
        }
        guard status.tableCount > 0 else {
            print("the database \(status.database) has no tables: does dsn_file name that of the application?")
            throw ExitCode(1)
        }
        print("\(status.tableCount - status.tablesWithout.count) of \(status.tableCount) tables have the fence")
        let writes = status.permission.map { rest in
            rest > .seconds(86_400)
                ? "permitted without a lease" : "permitted for \(rest.roundedText)"
        }
        print("writes are \(writes ?? "refused")")
        for gap in status.gaps { print("warning: \(gap)") }
        guard status.tablesWithout.isEmpty, status.isCurrent else { throw ExitCode(1) }
    }
}

struct ConfirmPrimaryStoppedCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm-stopped",
        abstract: "States that this region's former primaries have stopped or restarted.",
        discussion: """
            Use it when Holdfast refuses to switch regions because a former primary may still be writable. This can \
            happen if the database fails over within its region while Holdfast is paused, or while the plan has \
            fencing: confirmed. In both cases, the old primary's permission to write never expires. Only a fence of \
            kind postgres needs this command.

            Make sure that every former primary has stopped or restarted since it was replaced. Then run this command \
            on one agent's host in that region. An unreachable server may still be running, and confirming it by \
            mistake can cause split brain.
            """
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        let wasAwaited: Bool = try TableFenceSetup(at: try database.ownerPlace()).confirmFormerPrimariesStopped()
        print(wasAwaited ? "confirmed: former primaries no longer hold moves" : "no former primary needs confirmation")
    }
}

struct RemoveFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Removes the write-blocking triggers from a database. Any nftables rules stay.",
        discussion: """
            For a fence of kind postgres, first remove it from agent.yaml on all hosts, and restart their agents. Then \
            run this command with --owner-dsn-file, naming a file with the connection string of the role that owns the \
            tables. With that option and no --database, only the database in the connection string is changed.

            An agent that maintains the triggers leaves that database alone until you run fence install with --database.
            """
    )

    @OptionGroup var database: FencedDatabase

    func run() async throws {
        for setup in try database.setups() {
            if try setup.inspect().followsFile { try setup.exclude() }
            try setup.remove()
        }
        print("removed")
    }
}
