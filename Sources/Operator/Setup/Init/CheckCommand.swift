import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast check`.
struct CheckCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Shows the progress of the set-up after holdfast init, and which command comes next.",
        discussion: """
            It queries the controllers, and uses ssh for hosts that have not connected to them yet. It changes \
            nothing. The exit code is 1 until the application is protected and a failover would succeed. If you ran \
            init with --watch-only, it is 0 as soon as the application is monitored.
            """
    )

    @OptionGroup var place: DirectoryOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let directory: ClusterDirectory = place.directory
        guard let setUp = try directory.setUp() else {
            let advice = "name the directory of holdfast init with --dir. Of an older cluster, ask holdfast ready"
            throw CommandFailure(.usage, "there is no \(directory.setUpFile): \(advice)")
        }
        guard setUp.isRemoved != true else {
            throw CommandFailure(
                .usage,
                "check covers only the first set-up of \(setUp.application), which was removed: run holdfast ready instead"
            )
        }
        let survey = try await SetUpSurvey(of: setUp, in: directory, environment)
        let report = CheckReport(survey, setUp.steps(in: directory, survey.progress, environment))
        try output.show(report, in: environment, as: report.lines(setUp.application, isSingleSite: survey.isSingleSite))
        guard !report.isGuarded, report.isWatched != true else { return }
        var failure = CommandFailure(.failed, "\(setUp.application) is not guarded yet")
        failure.isShown = true
        throw failure
    }
}

/// The JSON output for a set-up.
private struct CheckReport: Encodable {
    let isGuarded: Bool
    /// Whether a watch-only set-up is complete; `nil` for others.
    let isWatched: Bool?
    let steps: [SetUpStep]
    /// Obstacles that remain although their step is done.
    let obstacles: [ReadinessView.Obstacle]
    let notes: [String]
    /// The command to type now.
    let next: String?

    init(_ survey: SetUpSurvey, _ steps: [SetUpStep]) {
        let open = steps.first { !$0.isDone }
        // The plan's obstacles are reported later, but customer ports must not be closed while an expected host is
        // missing.
        let isWaiting = survey.progress.isPlanApplied || open?.appliesPlan != true
        self.steps = steps
        obstacles = open != nil && isWaiting ? [] : survey.obstacles
        notes = survey.notes
        next = obstacles.firstNonNil(\.remedy) ?? open?.command
        let isComplete: Bool = open == nil && obstacles.isEmpty
        isGuarded = isComplete && !survey.isWatchOnly
        isWatched = survey.isWatchOnly ? isComplete : nil
    }

    func lines(_ application: ApplicationID, isSingleSite: Bool) -> [StyledText] {
        let done = steps.map { StyledText($0.isDone ? "✓ " : "  ", .good) + StyledText($0.title) }
        let wrong = obstacles.map { StyledText("✗ ", .bad) + StyledText($0.reason) }
        let end =
            isGuarded
            ? [
                StyledText(
                    "\(application) is guarded, and a \(isSingleSite ? "recovery" : "failover") would succeed now",
                    .good
                )
            ]
            : isWatched == true
                ? [StyledText("\(application) is watched, but not guarded", .good)]
                : next.map { [StyledText("next:"), StyledText($0, .strong)] } ?? []
        return done + wrong + notes.flatMap { StyledText.lines(of: "· \($0)") } + [""] + end
    }
}
