import AgentCommands
import AgentFile
import AgentState
import ArgumentParser
import ConfigurationFile
import Domain
import Fences
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL
import PostgresDriver

/// `holdfast-agent fence uninstall`. It never makes anything writable that is not writable already, so the order in
/// which hosts run it cannot cause a split brain.
struct UninstallFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "uninstall",
        abstract: "Permanently removes an application's nftables rules and PostgreSQL triggers from this host.",
        discussion: """
            holdfast uninstall and holdfast remove-application run this for you. To do it yourself: pause the \
            application, copy agent.yaml, delete the fence from the original, restart the agent, and run this \
            command with --previous set to the copy.

            If the fence is currently blocking writes, removing it requires --accept-split-brain-risk. You can omit \
            that flag if the server is a standby, or if nothing listens on the blocked ports.
            """
    )

    @Argument(help: "The application, as named under fences in the configuration file.")
    var application: ApplicationID

    @Option(help: ArgumentHelp("A copy of the configuration file that still has the fence.", valueName: "file"))
    var previous: String?

    @Option(
        help: ArgumentHelp("A file with the connection string of the role that installed the fence.", valueName: "file")
    )
    var ownerDsnFile: String?

    @Option(help: "The configuration file.")
    var config: String = AgentConfiguration.defaultPath

    @Flag(help: "Only check that the fence could be removed safely.")
    var dryRun: Bool = false

    @Flag(help: "Remove a closed fence even if the service behind it might then accept writes.")
    var acceptSplitBrainRisk: Bool = false

    func run() async throws {
        let path: String = previous ?? config
        let file: AgentConfiguration = try AgentConfiguration.read(path) { $0 }
        guard let fence = file.fencing.fences?[application] else {
            return print("\(path) has no fence of \(application)")
        }
        let directories: AgentDirectories = file.fencing.directories
        if !dryRun { try requireUnmanaged(directories) }
        if fence.closesPorts {
            try await removePortFence(fence, of: file)
        } else if let place = try fence.connectionString(for: application) {
            try removeTableFence(TableFenceSetup(at: try ownerPlace() ?? place))
        } else if !fence.isStateless {
            print("the command fence of \(application) stays as it is: nothing runs its commands any more")
        }
        guard !dryRun else { return print("the fence of \(application) can be removed") }
        try forget(in: directories)
        print("the fence of \(application) is removed from this host")
    }

    /// Otherwise the agent, or the next boot, would install the fence again.
    private func requireUnmanaged(_ directories: AgentDirectories) throws {
        if try Self.fencing(in: config)?.fences?[application] != nil {
            let remedy: String = "see holdfast-agent fence uninstall --help"
            throw PortError(
                .rejected,
                "\(config) still has the fence of \(application), so it would come back: \(remedy)"
            )
        }
        if directories.areInUse,
            try Self.fencing(in: directories.fencesFile(atBoot: false))?.fences?[application] != nil
        {
            throw PortError(.rejected, "the running agent still has the fence of \(application): restart it first")
        }
    }

    private func removePortFence(_ fence: FenceDefinition, of file: AgentConfiguration) async throws {
        let tables = try FenceTables(fence, of: application)
        let state: FenceTables.State = try tables.state()
        let environment: [String: String] = ProcessInfo.processInfo.environment
        let behind: [(key: DatabaseName, value: DatabaseDefinition)] = try file.databaseDefinitions
            .filter { $1.isBehind(fence, of: application, named: $0, in: environment) }.sorted { $0.key < $1.key }
        if state == .closed, behind.isEmpty, tables.mayHideService {
            try refuse("a service may be listening behind it", remedy: "stop and disable that service")
        }
        for (name, database) in behind {
            // Logging in as the superuser changes the effective user.
            defer { _ = seteuid(getuid()) }
            let server = try PortFencedServer(
                of: application,
                agents: try ConnectionString(try database.place.connectionString(of: name, in: environment)),
                superuser: try ownerPlace().map { try ConnectionString($0) } ?? database.superuserLogin(),
                server: database.localServer
            )
            guard !server.isStandby else { continue }
            if state == .closed { try refuse("the server \(name) is a primary", remedy: Self.rejoining) }
            for fenced in try server.fenced() { try removeTableFence(server.setup(in: fenced), isOpen: state == .open) }
        }
        guard !dryRun else { return }
        for (name, database) in behind {
            let place: String = try database.place.connectionString(of: name, in: environment)
            guard
                let server = database.localServer
                    ?? ServerDefinition(running: ActivityProbe { place }, for: application)
            else { continue }
            try await ServerFence.remove(from: server, in: file.fencing.directories)
        }
        try tables.remove()
    }

    /// A standby loses the fence by replication.
    private func removeTableFence(_ setup: TableFenceSetup, isOpen: Bool = false) throws {
        let (isStandby, isOwner): (Bool, Bool) = try setup.standing()
        guard !isStandby else { return }
        let status: TableFenceSetup.Inspection = try setup.inspect()
        if status.isInstalled, status.permission == nil, !isOpen {
            try refuse("the database \(status.database) is on a primary", remedy: Self.rejoining)
        }
        guard isOwner else {
            let remedy: String = "name the role that installed it with --owner-dsn-file FILE"
            throw PortError(.rejected, "this role may not remove the fence from \(status.database): \(remedy)")
        }
        if !dryRun { try setup.removeGradually() }
    }

    private static let rejoining: String = "rejoin it as a standby if the application is active elsewhere"

    private func refuse(_ finding: String, remedy: String) throws(PortError) {
        guard !acceptSplitBrainRisk else { return }
        throw PortError(
            .rejected,
            "the fence of \(application) is closed and \(finding), so two regions could accept writes without it: \(remedy)"
        )
    }

    /// A boot without a readable agent.yaml closes the fences that the last agent had.
    private func forget(in directories: AgentDirectories) throws {
        unlink(directories.leaseFile(application))
        guard var last = try Self.fencing(in: directories.fencesFile(atBoot: true)),
            last.fences?.removeValue(forKey: application) != nil
        else { return }
        try DurableFile.createDirectory(directories.runtime)
        try last.keep()
    }

    private func ownerPlace() throws(PortError) -> String? {
        guard let ownerDsnFile else { return nil }
        guard let text = TextFile.value(ownerDsnFile) else {
            throw PortError(.rejected, "\(ownerDsnFile) cannot be read")
        }
        return text
    }

    private static func fencing(in path: String) throws(PortError) -> FencingConfiguration? {
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        return try ConfigurationFile.read(FencingConfiguration.self, from: path, unknownKeys: .ignored)
    }
}
