import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast status`: the whole cluster on one screen.
struct StatusCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Shows whether customers can use the applications, what is wrong, and what to type.",
        discussion: """
            Start here. The output begins with whether customers can use the applications, and the last line is the \
            command to type next. In between are the leading controller, each region's health, a dependency map, and \
            anything still in progress.

            The VERDICT column shows each region's health; an arrow there marks a change that is not yet confirmed. \
            The exit code is 4 if the controllers have no leader.

            If you pass a plan file, no cluster is needed: the command runs the plan's health checks itself and reads \
            the local history of runs, including one in progress. It changes nothing.
            """
    )

    @Argument(help: "The application, or a plan file; by default all.") var application: ApplicationID?

    @Flag(help: "Keep refreshing the status of all applications; q quits. Needs a terminal.")
    var watch = false

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    func validate() throws {
        guard !watch || output.output == .text else {
            throw ValidationError("--watch cannot be used with --output json; leave one out")
        }
    }

    var subject: ApplicationID? { application }
    var access: JournalAccess { .copy }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        guard !watch else {
            return try await PlanObserver.observe(session) { (cluster: Cluster) async throws(CommandFailure) in
                try await StatusWatch(cluster, isStandalone: true, in: session.environment).run()
            }
        }
        let view: StatusView = try await PlanViews(session).status()
        try output.show(PlanStatus(view), in: session.environment, as: PlanStatus.lines(view))
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        if watch, let application {
            throw CommandFailure(.usage, "--watch shows all applications; leave \(application) out")
        }
        let cluster = try connection.cluster(in: environment)
        if watch { return try await StatusWatch(cluster, in: environment).run() }
        var (view, failure) = try await answer(of: cluster, in: environment)
        let hasMaps: Bool = view.applications.contains { $0.map != nil }
        view.applications = try view.applications.only(application)
        // The status has only the maps of the most urgent applications, and is useful without one.
        if let application, hasMaps, failure == nil, view.applications[0].map == nil {
            view.applications[0].map = try? await cluster.ask(.map(application))
        }
        try output.show(view, in: environment, as: StatusText.lines(view))
        if let failure { throw failure }
    }

    /// Without controllers nobody is paged and nothing moves, so the output says so.
    private func answer(
        of cluster: Cluster,
        in environment: CommandEnvironment
    ) async throws(CommandFailure) -> (view: StatusView, failure: CommandFailure?) {
        do throws(CommandFailure) {
            return try await cluster.answerAndFailure(to: .status)
        } catch {
            guard error.outcome == .noQuorumOrLeader, output.output == .text else { throw error }
            environment.print(BriefingText.withoutControllers(at: cluster.addresses, about: application))
            throw error
        }
    }
}

/// Renders the cluster's state, for both `status` and `status --watch`.
enum StatusText {
    static func lines(_ view: StatusView) -> [StyledText] {
        let times = TimeText(now: view.at)
        let briefing = BriefingText(view)
        var blocks = briefing.beginning + [heading(view, times)]
        if view.controllers.count > 1 { blocks.append(controllers(view.controllers)) }
        blocks += view.applications.map {
            application($0, times).filter { !briefing.says($0) } + map(of: $0, isAlone: view.applications.count == 1)
        }
        if view.applications.isEmpty, view.leader != nil {
            blocks.append([StyledText("no plan is applied; next: holdfast plan apply FILE --reason WHY", .faint)])
        }
        if !view.questions.isEmpty { blocks.append(questions(view.questions, times)) }
        if !view.openExecutions.isEmpty { blocks.append(executions(view.openExecutions)) }
        if !view.openIncidents.isEmpty { blocks.append(incidents(view.openIncidents, times)) }
        return Array((blocks + briefing.ending).joined(separator: [StyledText()]))
    }

    private static func heading(_ view: StatusView, _ times: TimeText) -> [StyledText] {
        let leader =
            view.leader.map { StyledText("leader ", .faint) + StyledText($0.rawValue, .good) }
            ?? StyledText("no leader", .bad)
        let since = view.leaderSince.map { " since \(times.both($0))" } ?? ""
        let seen = "seen by \(view.controller) at \(times.clock(view.at))"
        let rest = StyledText("\(since) · term \(view.term) · \(seen)", .faint)
        let silent = view.channelTrouble.map {
            StyledText("the last notification was not delivered on ", .bad) + StyledText($0)
        }
        return [leader + rest] + undecided(view.undecided, times) + waits(view) + silent
            + freeze(view.freeze, "everything is frozen", times, indent: "")
    }

    private static func undecided(_ view: UndecidedView?, _ times: TimeText) -> [StyledText] {
        guard let view else { return [] }
        let title =
            StyledText("no decisions possible", .bad) + StyledText(" since \(times.both(view.since)): \(view.reason)")
        let last = view.lastLeader.map { leader in
            let heard = view.lastLeaderHeardAt.map { ", last heard \(times.both($0))" } ?? ""
            return StyledText("last leader: \(leader)\(heard)", .faint)
        }
        let rest = "agents keep their leases while enough controllers grant them; below is the last known state"
        return [title] + (last.map { [$0] } ?? []) + [StyledText(rest, .faint)]
    }

    private static func waits(_ view: StatusView) -> [StyledText] {
        guard view.undecided == nil, !view.waitsFor.isEmpty else { return [] }
        let shown = view.waitsFor.prefix(maxWaits) + (view.waitsFor.count > maxWaits ? ["…"] : [])
        return [StyledText("restart no other controller yet: ", .warning) + StyledText(shown.joined(separator: "; "))]
    }

    private static let maxWaits = 3

    private static func controllers(_ views: [ControllerView]) -> [StyledText] {
        var table = Table("CONTROLLER", "REGION", "ADDRESS", "VERDICTS", "VOTED TO MOVE")
        for view in views {
            table.add(
                StyledText(view.isLeader ? "● " : "  ", .accent) + StyledText(view.id.rawValue),
                StyledText(view.place?.region.rawValue ?? "never seen"),
                StyledText(view.place?.address ?? "–", .faint),
                view.verdicts.map { StyledText($0 == 1 ? "1 region" : "\($0) regions") } ?? StyledText("none", .bad),
                StyledText(view.votes.isEmpty ? "–" : view.votes.map(\.rawValue).joined(separator: ", "))
            )
        }
        return table.lines()
    }

    private static func application(_ view: ApplicationView, _ times: TimeText) -> [StyledText] {
        let declared = view.openProposal.flatMap { $0.waitsForEarlierLeases ? $0.target : nil }
        let isUndeclared = declared == nil && view.heldBy.contains { $0.gate == .restored }
        let inactive =
            view.isActivated && declared == nil || isUndeclared
            ? StyledText() : StyledText(" · CUSTOMERS ARE NOT SERVED YET: /active answers 503", .bad)
        let place = declared == nil ? " · active in " : " · declared active in "
        let title =
            StyledText(view.application.rawValue, .strong)
            + StyledText(isUndeclared ? " · not declared since the restore; the backup says " : place, .faint)
            + StyledText((declared ?? view.activeRegion).rawValue, .strong)
            + StyledText(" · epoch \(view.epoch) · plan \(view.planVersion)", .faint) + inactive
        let onCall = view.onCall.map { [StyledText("  on call: ", .faint) + StyledText($0)] } ?? []
        let facts: [StyledText] = [title] + ProtectionText(view, times).lines
        return facts + onCall + lastMove(view, times) + regions(view).lines(indent: 2) + members(view)
            + problems(view, times)
            + watched(view, times)
    }

    /// Among several applications, only those with a fault or a move show their map.
    private static func map(of view: ApplicationView, isAlone: Bool) -> [StyledText] {
        guard let map = view.map, isAlone || !map.rootCauses.isEmpty || map.movingTo != nil else { return [] }
        return [StyledText()] + MapText(map).compact.map { StyledText("  ") + $0 }
    }

    private static func watched(_ view: ApplicationView, _ times: TimeText) -> [StyledText] {
        guard let decisions = view.watched else { return [] }
        let rest: String = decisions.isEmpty ? ", and would have done nothing so far" : "; its latest decisions:"
        return [StyledText("  watch-only: ", .warning) + StyledText("Holdfast changes nothing\(rest)")]
            + decisions.suffix(maxWatched).map {
                StyledText("    \(times.both($0.at)) ", .faint) + StyledText($0.decision.summary)
            }
    }

    private static let maxWatched: Int = 5

    /// Shown for one day after the move.
    private static func lastMove(_ view: ApplicationView, _ times: TimeText) -> [StyledText] {
        guard let move = view.lastMove, times.now - move.endedAt < .seconds(86_400) else { return [] }
        let why = move.kind == .automatic ? "failed over" : "moved"
        let rest = " \(times.relative(move.endedAt)) · holdfast executions show \(move.execution)"
        return [StyledText("  \(why) from \(move.source): ") + move.outcome.text + StyledText(rest, .faint)]
    }

    private static func regions(_ view: ApplicationView) -> Table {
        var table = Table("REGION", "ROLE IN PLAN", "VERDICT", "AGENTS", "GUARDIANS")
        for region in view.regions {
            let isActive = region.region == view.activeRegion
            table.add(
                StyledText(isActive ? "● " : "  ", .accent) + StyledText(region.region.rawValue),
                StyledText(region.role.rawValue, .faint),
                region.judgement,
                region.agentCount,
                region.leaseHolders(isActive: isActive)
            )
        }
        return table
    }

    private static func members(_ view: ApplicationView) -> [StyledText] {
        view.regions.compactMap { region in
            region.memberList.map { StyledText("  members in \(region.region): ", .faint) + $0 }
        }
    }

    /// Everything that is wrong or unusual about the application, one line each.
    private static func problems(_ view: ApplicationView, _ times: TimeText) -> [StyledText] {
        var lines = freeze(view.freeze, "frozen", times, indent: "  ") + failOpen(view.failOpen, times)
        if let proposal = view.openProposal {
            let move =
                proposal.waitsForEarlierLeases
                ? "declared active in \(proposal.target)" : "moving \(proposal.source) → \(proposal.target)"
            let latest = view.fencedBy.map { ", \(times.relative($0)) at the latest" } ?? ""
            let wait =
                proposal.waitsForEarlierLeases
                ? "waits until the leases from before the restore have ended"
                : "waits until \(proposal.source) is fenced\(latest), gives up \(times.relative(proposal.deadline))"
            lines.append(StyledText("  \(move): ", .accent) + StyledText("\(wait) · \(proposal.cause.summary)"))
            if let wait = view.wait {
                lines.append(
                    StyledText("  waiting for: ", .accent)
                        + StyledText("\(wait.reason), \(times.relative(wait.until)) at the latest")
                )
            }
        } else if let end = view.coolDownUntil {
            lines.append(StyledText("  cool-down: no other automatic failover until \(times.both(end))"))
        }
        for region in view.regions where !region.failingChecks.isEmpty {
            let checks = region.failingChecks.map(\.rawValue).joined(separator: ", ")
            let why = StyledText(" · holdfast explain \(region.region)", .faint)
            lines.append(StyledText("  down in \(region.region): ", .warning) + StyledText(checks) + why)
        }
        let isDeclared = view.openProposal?.waitsForEarlierLeases == true
        lines += view.heldBy.filter { !isDeclared || $0.gate != .restored }.map {
            StyledText("  held: ", .warning) + StyledText($0.description)
        }
        lines += (view.acknowledgementsUnknown ?? []).map {
            StyledText("  not known who has acknowledged: ", .warning) + StyledText($0)
        }
        lines += (view.toDo ?? []).map { StyledText("  not ready for a failover: ", .warning) + StyledText($0) }
        return lines
    }

    private static func failOpen(_ view: FailOpenView?, _ times: TimeText) -> [StyledText] {
        guard let view else { return [] }
        var lines: [StyledText] = []
        if let pause = view.pause {
            let muting: String = pause.until.map { " · alerts other than outages muted until \(times.both($0))" } ?? ""
            lines.append(StyledText("  paused", .warning) + StyledText(" by \(pause.by): \(pause.reason)\(muting)"))
        }
        if !view.pending.isEmpty {
            lines.append(
                StyledText(view.isWanted ? "  not failing open: " : "  not back on a lease: ", .warning)
                    + StyledText(view.pending.names)
            )
        }
        return lines
    }

    private static func freeze(
        _ freeze: FreezeView?,
        _ what: String,
        _ times: TimeText,
        indent: String
    ) -> [StyledText] {
        guard let freeze else { return [] }
        let until = freeze.until.map { " until \(times.both($0))" } ?? ""
        return [
            StyledText("\(indent)\(what)", .warning) + StyledText(" by \(freeze.by)\(until): \(freeze.reason)").verbatim
        ]
    }

    private static func questions(_ questions: [QuestionView], _ times: TimeText) -> [StyledText] {
        [StyledText("Open questions", .strong)]
            + questions.flatMap { question in
                [
                    StyledText("  ? ", .warning) + StyledText("\(question.application): \(question.text)").verbatim
                        + StyledText(" (asked \(times.relative(question.askedAt)))", .faint),
                    StyledText(
                        "    holdfast approve \(question.id)\(question.inputs?.requiredOptions ?? "")  or  holdfast reject \(question.id)",
                        .accent
                    ),
                ]
            }
    }

    private static func executions(_ executions: [ExecutionView]) -> [StyledText] {
        [StyledText("Open executions", .strong)] + ExecutionText.table(executions).lines(indent: 2)
    }

    private static func incidents(_ incidents: [IncidentView], _ times: TimeText) -> [StyledText] {
        [StyledText("Open incidents", .strong)] + IncidentText.table(incidents, times).lines(indent: 2)
    }
}

extension Proposal {
    /// True after a restore. Until those leases end, the region declared active takes no writes either.
    fileprivate var waitsForEarlierLeases: Bool { if case .declaration = cause { true } else { false } }
}
