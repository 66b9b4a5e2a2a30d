import AgentCommands
import AgentState
import ArgumentParser
import Domain
import Fences
import FoundationEssentials
import Glibc
import Host
import Logging
import Ports
import Program

/// holdfast-agent fence open: lets this host take writes without the controllers (safety contract, 3.9).
struct OpenFenceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "open",
        abstract: "Opens this host's fence without the controllers, in an emergency.",
        discussion: """
            This allows writes on this host without the controllers' permission. It requires \
            --accept-split-brain-risk, and works even if the agent is stopped. A running agent refuses if it knows \
            that another region is active.

            The override ends when the agent reaches the controllers again: writes then continue only if this region \
            is active. It also ends when the host reboots (with kind: postgres, when the database server restarts).
            """
    )

    @Argument(help: "The application, as named under fences in the configuration file.")
    var application: ApplicationID

    @Flag(help: "Confirm that no other region accepts writes or will take over.")
    var acceptSplitBrainRisk: Bool = false

    @Option(help: "The configuration file.")
    var config: String = AgentConfiguration.defaultPath

    func run() async throws {
        let file: AgentConfiguration =
            try AgentConfiguration.lastGood(replacing: config)?.value ?? AgentConfiguration.read(config) { $0 }
        guard let definition = file.fencing.fences?[application] else {
            throw PortError(.rejected, "\(config) has no fence for \(application): name one under fences")
        }
        let risk: String =
            "if \(application) has failed over or does so now, two regions take writes, and those of one are lost"
        guard acceptSplitBrainRisk else {
            throw PortError(
                .rejected,
                "\(risk); check that every other database is still a standby, stop any controller that could promote it, then add --accept-split-brain-risk"
            )
        }
        print("warning: \(risk)")
        if file.fencing.directories.areInUse {
            try await askAgent(in: file.fencing.directories)
        } else {
            try await open(definition, of: file)
        }
        print("the fence of \(application) stays open until its agent reaches the controllers")
    }

    private func askAgent(in directories: AgentDirectories) async throws {
        // An empty file needs no disk space.
        let request: String = directories.openRequest(application)
        guard FileManager.default.createFile(atPath: request, contents: nil) else {
            throw PortError(.unavailable, "\(request) cannot be created: stop the agent, and run this again")
        }
        defer { unlink(request) }
        let deadline: ContinuousClock.Instant = .now + .seconds(10)
        while ContinuousClock.now < deadline {
            if try LeaseRecord.read(directories.leaseFile(application))?.end == .never { return }
            try await Task.sleep(for: .milliseconds(20))
        }
        throw PortError(
            .rejected,
            "the agent did not open the fence: it may know that another region is active; see journalctl -u holdfast-agent"
        )
    }

    /// Acts as a short-lived agent process, whose successor inherits the permit.
    private func open(_ definition: FenceDefinition, of file: AgentConfiguration) async throws {
        LoggingSystem.bootstrapHoldfast()
        let fence: any Fence = try definition.makeFence(
            for: application,
            supervision: .failure(SupervisionDefect("it only opens")),
            log: Logger(label: "holdfast-agent")
        )
        let files = LeaseStateFiles(file.fencing.directories)
        let state: SavedLeaseState = try await files.recall()
        let lease = InheritedLease(
            application: application,
            epoch: state.seen.first { $0.application == application }?.epoch ?? 0,
            controllerSet: nil,
            deadlines: [:],
            permit: Permit(process: state.process, report: 0),
            isEmergency: true
        )
        try await files.saveLeaseForSuccessor(lease, of: application)
        guard await fence.open(until: .never) else {
            try await files.saveLeaseForSuccessor(nil, of: application)
            throw PortError(.unavailable, "the fence of \(application) did not open: the log above says why")
        }
        // Fences inside databases are found through the open ports.
        _ = await FenceAudit(
            of: fence,
            definition,
            databases: try file.databaseDefinitions,
            environment: ProcessInfo.processInfo.environment,
            directories: file.fencing.directories
        ).run()
        _ = await fence.extend(until: .never)
        withExtendedLifetime(files) {}
        guard await !fence.isFailOpenPending else {
            throw PortError(
                .unavailable,
                "the fence inside the database has not opened: fix what the log above says, and run this again"
            )
        }
    }
}
