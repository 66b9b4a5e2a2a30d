import ArgumentParser
import Domain
import OperatorAPI

/// `holdfast agents`.
struct AgentsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agents",
        abstract: "Lists agents, drains one, and takes it back into use.",
        discussion: """
            Without a subcommand it lists the agents.
            """,
        subcommands: [
            AgentsListCommand.self, AgentsCensusCommand.self, AgentsDrainCommand.self, AgentsUndrainCommand.self,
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
            Below the table are checks that are down, warn or cannot run, and fences that are too slow for a lease. \
            Margin 0 means that the agent holds just enough grants: if one more controller fails, its fence closes.
            """
    )

    @Option(help: "Only those of this region.") var region: RegionID?
    @Option(help: "Only those in this state.") var state: AgentFilter.State?
    @Option(help: "A part of their names, or APPLICATION/CHECK of a check that they see down.") var find: String?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let filter = AgentFilter(region: region, state: state, find: find)
        let (views, failure) = try await connection.cluster(in: environment).answerAndFailure(to: .agents(filter))
        // A controller that waits for its store tells who has reached it. Programs would take that for the whole list.
        if var failure, output.output == .json {
            failure.isShown = false
            throw failure
        }
        // A program that reads it wants each agent in one line.
        let width = environment.terminal.isInteractive ? environment.terminal.size.columns : nil
        let none = StyledText(filter == AgentFilter() ? "no agent has connected yet" : "no agent fits", .faint)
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
            Use it where there are too many to list. Then: holdfast agents list --state not-well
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
        let checks = census.checks.map { StyledText("\($0.name) ") + StyledText($0.words) }
        try output.show(census, in: environment, as: table.lines() + checks)
    }
}

extension CensusView.Check {
    var name: String { "\(application)/\(check)" }

    var words: String {
        "of \(subject) is down at \(down) of \(reported)\(badFor.map { ", for \(TimeText.short($0))" } ?? ""): \(summary)"
    }
}

/// `holdfast agents drain`.
private struct AgentsDrainCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Takes an agent out of use, for example before its host is repaired or removed.",
        discussion: """
            A drained agent gets no new lease, is not given steps of runbooks, and is not missed when it is silent. \
            When its last lease ends, its fence closes: its host then takes no writes for the applications that the \
            agent guards.

            In the active region, drain an agent only where customers can do without its host. To undo: holdfast \
            agents undrain.
            """
    )

    @Argument(help: "The agent's id, as in holdfast agents.") var agent: AgentID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .drain(agent: agent, reason: reason.reason) }
}

/// `holdfast agents undrain`.
private struct AgentsUndrainCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "undrain",
        abstract: "Takes a drained agent back into use.",
        discussion: """
            The agent counts as expected again and can get leases.

            It is refused while a database on its host may still take writes although another server has taken its \
            place. Run holdfast-agent database rejoin on that host first, then repeat the command with --rejoined.
            """
    )

    @Argument(help: "The agent's id, as in holdfast agents.") var agent: AgentID
    @Flag(help: "The host's database, which was replaced without being fenced, has rejoined as a standby.")
    var rejoined = false
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var order: OperatorCommand { .undrain(agent: agent, hasRejoined: rejoined, reason: reason.reason) }
}

/// Agents as lines.
enum AgentText {
    /// The list, for a terminal of that width.
    static func lines(_ agents: [AgentStateView], within columns: Int?) -> [StyledText] {
        var table = Table("AGENT", "REGION", "STATE", "HEARD", "CHECKS", "LEASES", "VERSION", "HOOKS")
        for agent in agents {
            table.add(lines: [
                [StyledText(agent.agent.rawValue)], [StyledText(agent.region.rawValue)], [state(of: agent)],
                [StyledText(agent.heardAgo.map { "\(TimeText.short($0)) ago" } ?? "never", .faint)],
                [checks(of: agent)], leases(of: agent), [StyledText(agent.version ?? "–", .faint)],
                [StyledText(agent.hooks.isEmpty ? "–" : agent.hooks.map(\.rawValue).joined(separator: ", "))],
            ])
        }
        return table.lines(within: columns) + agents.flatMap(notes)
    }

    static func state(of agent: AgentStateView) -> StyledText {
        let connection = agent.isConnected ? StyledText("connected", .good) : StyledText("away", .bad)
        return agent.isDrained ? connection + StyledText(", drained", .warning) : connection
    }

    private static func checks(of agent: AgentStateView) -> StyledText {
        let down = agent.checks.count { $0.status == .down }
        let up = agent.checks.count { $0.status == .up }
        let unknown = agent.checks.count - up - down
        var parts: [StyledText] = []
        if up > 0 { parts.append(StyledText("\(up) up", .good)) }
        if down > 0 { parts.append(StyledText("\(down) down", .bad)) }
        if unknown > 0 { parts.append(StyledText("\(unknown) unknown", .faint)) }
        return parts.isEmpty ? "–" : parts.joined(", ")
    }

    /// One a line.
    private static func leases(of agent: AgentStateView) -> [StyledText] {
        guard !agent.leases.isEmpty else { return ["–"] }
        return agent.leases.map { lease in
            let name = StyledText("\(lease.application) ")
            guard lease.fencedSince == nil else { return name + StyledText("fenced", .faint) }
            switch lease.pending {
            case .fence?: return name + StyledText("not confirmed open", .bad)
            case .promotion?: return name + StyledText("closed until promotion", .faint)
            case nil: break
            }
            let remaining = lease.remaining.map { $0 - (agent.heardAgo ?? .zero) }
            if let remaining, remaining <= .zero { return name + StyledText("unknown", .faint) }
            let rest = remaining.map { " \(TimeText.short($0)) left" } ?? ""
            let margin = lease.margin > 0 ? StyledText() : StyledText(", margin 0", .warning)
            let closings =
                lease.closings.map { StyledText(", closed \($0.count)× unplanned", .warning) } ?? StyledText()
            return name + StyledText("open", .good) + StyledText(rest) + margin + closings
        }
    }

    /// What an operator has to know about the agent: fences that cannot keep their bound, checks that are down, warn or cannot be run.
    static func notes(of agent: AgentStateView) -> [StyledText] {
        let defects = agent.fences.compactMap { fence in
            fence.defect.map {
                StyledText("\(agent.agent): ") + StyledText("no lease for \(fence.application): ", .bad)
                    + StyledText($0)
            }
        }
        let down = agent.checks.filter { $0.status == .down }.map { check in
            let duration = check.badFor.map { " for \(TimeText.short($0))" } ?? ""
            return place(of: check, on: agent) + StyledText("down\(duration)", .bad)
                + StyledText(": \(check.latest.summary)")
        }
        let idle = agent.checks.filter { $0.status == .unknown && $0.latest.outcome == .notRun }.map { check in
            place(of: check, on: agent) + StyledText("not run", .warning) + StyledText(": \(check.latest.summary)")
        }
        let warnings = agent.checks.filter { $0.status != .down }.compactMap { check in
            check.latest.warningText.map {
                place(of: check, on: agent) + StyledText("warning", .warning) + StyledText(": \($0)")
            }
        }
        return defects + down + idle + warnings
    }

    private static func place(of check: CheckReport, on agent: AgentStateView) -> StyledText {
        StyledText("\(agent.agent): \(check.application)/\(check.check) of \(check.subject) ")
    }
}
