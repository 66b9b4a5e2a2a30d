import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast agents`.
struct AgentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agents",
        abstract: "Lists, drains and undrains agents.",
        discussion: """
            Without a subcommand it lists the agents.
            """,
        subcommands: [
            AgentsListCommand.self, AgentsCensusCommand.self, AgentsDrainCommand.self, AgentsUndrainCommand.self,
            AgentsConfirmStoppedCommand.self,
        ],
        defaultSubcommand: AgentsListCommand.self
    )
}

/// `holdfast agents list`, and `holdfast agents` alone.
private struct AgentsListCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Lists agents with their checks, leases and hooks.",
        discussion: """
            By default, a protected host accepts writes only while its agent holds a lease, a short-lived permission \
            from a majority of the controllers, or else from the standby's agents.

            The LEASES column shows "margin 0" if the lease has no controller to spare. It shows "fails open" if the \
            host would keep accepting writes without any lease, for example after holdfast pause.

            Below the table are health checks that fail, warn or cannot run, and hosts that would take too long to \
            block writes.
            """
    )

    @Option(help: "Only agents in this region.") var region: RegionID?
    @Option(help: "Only agents in this state.") var state: AgentFilter.State?
    @Option(
        help: "Only agents whose ID contains this text; or, given APPLICATION/CHECK, those on which that check fails."
    ) var find: String?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let filter = AgentFilter(region: region, state: state, find: find)
        let (views, failure) = try await connection.cluster(in: environment).answerAndFailure(to: .agents(filter))
        // A controller that is waiting for its store lists only the agents connected to it. Scripts would mistake that
        // for the full list.
        if var failure, output.output == .json {
            failure.isShown = false
            throw failure
        }
        // Scripts expect one line per agent.
        let width = environment.terminal.isInteractive ? environment.terminal.size.columns : nil
        let none = StyledText(filter == AgentFilter() ? "no agent has connected yet" : "no agent matches", .faint)
        try output.show(views, in: environment, as: views.isEmpty ? [none] : AgentText.lines(views, within: width))
        if let failure { throw failure }
    }
}

/// `holdfast agents census`.
private struct AgentsCensusCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "census",
        abstract: "Counts the agents of each region by their state, and the checks that are down.",
        discussion: """
            Use it when there are too many agents to list. A silent agent has stopped reporting. A troubled one \
            reports a problem with a health check or with blocking writes. To see which they are, run holdfast agents \
            list --state not-well.
            """
    )

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let census = try await connection.cluster(in: environment).ask(.census)
        var table = Table("REGION", "WELL", "TROUBLED", "SILENT", "DRAINED")
        for one in census.regions {
            let counts = [one.well, one.troubled, one.silent, one.drained].map { [StyledText("\($0)")] }
            table.add(lines: [[StyledText(one.region.rawValue, .strong)]] + counts)
        }
        let checks = census.checks.map { StyledText("\($0.name) ") + StyledText($0.outageText) }
        try output.show(census, in: environment, as: table.lines() + checks)
    }
}

/// `holdfast agents drain`.
private struct AgentsDrainCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Takes an agent out of service, for example before its host is repaired or removed.",
        discussion: """
            A drained agent runs no runbook steps, and is not reported as missing if it goes offline. Its permission \
            to accept writes (its lease) is no longer renewed. When that expires, the host blocks writes to the \
            applications that the agent protects.

            Draining blocks writes on the host, so in the active region it can cause an outage. To undo: holdfast \
            agents undrain.
            """
    )

    @Argument(help: "The agent's id, as in holdfast agents.") var agent: AgentID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .drain(agent: agent, reason: reason.reason) }
}

/// `holdfast agents undrain`.
private struct AgentsUndrainCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "undrain",
        abstract: "Returns a drained agent to service.",
        discussion: """
            Holdfast expects the agent to report again, and lets its host accept writes while its region is active.

            If you skipped the step that stops writes on an old primary, that server may still be writable. Holdfast \
            then refuses to undrain any agent in its region that was drained at the time. If the old primary is on the \
            agent's host, first run holdfast-agent database rejoin there. Then repeat this command with --rejoined.
            """
    )

    @Argument(help: "The agent's id, as in holdfast agents.") var agent: AgentID
    @Flag(help: "Confirm that the former primary on this host has rejoined as a standby.")
    var rejoined = false
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .undrain(agent: agent, hasRejoined: rejoined, reason: reason.reason) }
}

/// `holdfast agents confirm-stopped`.
private struct AgentsConfirmStoppedCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "confirm-stopped",
        abstract: "Confirms that an unreachable host is down, so that a failover can proceed.",
        discussion: """
            During a pause, or if the plan has fencing: confirmed, a host keeps accepting writes when it loses contact \
            with Holdfast. Failovers and holdfast resume therefore wait for its agent. This command ends that wait.

            Use it only for a host that is powered off or destroyed: one that is merely unreachable would keep \
            accepting writes after a failover. If its agent controlled writes to a managed database such as RDS, \
            restart that database first, to clear the write permission that the agent left there.
            """
    )

    @Argument(help: "The agent's id, as in holdfast agents.") var agent: AgentID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .confirmStopped(agent: agent, reason: reason.reason) }
}
