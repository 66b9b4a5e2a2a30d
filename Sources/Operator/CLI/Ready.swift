import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast ready`.
struct ReadyCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "ready",
        abstract: "Answers whether a failover would succeed now, and if not, why.",
        discussion: """
            It evaluates the safety rules for a failover, and checks the agents, databases, DNS and controllers, \
            without changing anything. Most problems are shown with a command to run next. The exit code is 1 if an \
            application is not ready, or if that is not known yet.

            A cluster also runs this check by itself, and pages you if a problem lasts 5 minutes. It skips \
            applications that are unhealthy, frozen, paused or only monitored (watch_only).

            For a single application, a table also shows which kinds of outage its plan covers, and when each recovery \
            was last tested. Gaps in that coverage do not affect the exit code, but a failed drill sets it to 1.
            """
    )

    @Argument(help: "The application, or a plan file; by default all.") var application: ApplicationID?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try show(try await connection.cluster(in: environment).ask(.ready).only(application), in: environment)
    }

    private func show(_ views: [ReadinessView], in environment: CommandEnvironment) throws(CommandFailure) {
        let all: [StyledText] = views.flatMap {
            Self.lines($0) + (views.count == 1 ? Self.coverage($0) : Self.gaps($0))
        }
        let lines = views.isEmpty ? [StyledText("no plan is applied", .faint)] : all
        try output.show(views, in: environment, as: lines)
        let unready = views.filter { !$0.isReady }
        guard !views.isEmpty else {
            throw CommandFailure(.failed, "no plan is applied; next: holdfast plan apply FILE --reason WHY")
        }
        guard !unready.isEmpty else { return }
        let noun = unready.allSatisfy { $0.isSingleSite == true } ? "recovery" : "failover"
        let parts = [("not ready for a \(noun)", false), ("not known yet", true)].compactMap { what, isDoubt in
            let names = unready.filter { $0.obstacles.isEmpty == isDoubt }.map(\.application.rawValue)
            return names.isEmpty ? nil : "\(what): \(names.joined(separator: ", "))"
        }
        var failure = CommandFailure(.failed, parts.joined(separator: "; "))
        failure.isShown = true
        throw failure
    }

    private static func lines(_ view: ReadinessView) -> [StyledText] {
        let name = StyledText(view.application.rawValue, .strong)
        let way = view.isSingleSite == true ? StyledText() : StyledText(" · \(view.route)", .faint)
        let doubt = view.doubt.map { StyledText("  ? ", .warning) + StyledText("\($0); try again in a moment") }
        var lines: [StyledText] = [name + way + StyledText(" · ") + answer(view)]
        for obstacle in view.obstacles {
            lines.append(StyledText("  ✗ ", .bad) + StyledText(obstacle.reason))
            if let remedy = obstacle.remedy { lines.append(StyledText("    \(remedy)", .accent)) }
        }
        if let doubt { lines.append(doubt) }
        return lines + view.notes.flatMap { StyledText.lines(of: "  · \($0)") }
    }

    private static func coverage(_ view: ReadinessView) -> [StyledText] {
        guard let rows = view.coverage, view.isWatchOnly != true else { return [] }
        var table = Table("FAILURE", "REHEARSED", "COVERED BY")
        for row in rows {
            let detail: StyledText =
                row.isCovered ? StyledText(row.detail) : StyledText("nothing: \(row.detail)", .faint)
            table.add(StyledText(row.failure.title), row.rehearsal.map(rehearsal) ?? StyledText("-", .faint), detail)
        }
        let edit: [StyledText] = view.nextEdit.map { ([""] + $0.lines).map { StyledText($0) } } ?? []
        return [StyledText()] + table.lines(indent: 2) + edit
    }

    private static func rehearsal(_ claim: Claim) -> StyledText {
        guard let day = claim.at?.description.prefix(while: { $0 != "T" }) else { return StyledText("no", .warning) }
        return claim.isConfirmed ? StyledText("passed \(day)", .good) : StyledText("failed \(day)", .bad)
    }

    /// One line in place of the table, for a list of applications.
    private static func gaps(_ view: ReadinessView) -> [StyledText] {
        let names: String = (view.coverage ?? []).filter { !$0.isCovered }.map(\.failure.title).joined(separator: ", ")
        return names.isEmpty
            ? [] : [StyledText("  · no coverage for \(names): holdfast ready \(view.application)", .faint)]
    }

    private static func answer(_ view: ReadinessView) -> StyledText {
        if view.isWatchOnly == true { return StyledText("watch-only", .warning) }
        if view.isReady { return StyledText("ready", .good) }
        return view.obstacles.isEmpty ? StyledText("not known yet", .warning) : StyledText("not ready", .bad)
    }

    var subject: ApplicationID? { application }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try show([try await StandaloneReadiness(session).view()], in: session.environment)
    }
}
