import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast objectives`.
struct ObjectivesCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "objectives",
        abstract: "Compares the data loss and downtime of a failover now with the plan's RPO and RTO.",
        discussion: """
            With --history, it shows how much data a failover would have lost on each recent day, and how long past \
            recoveries and drills took.
            """
    )

    @Argument(help: "The application, as in its plan; by default all.") var application: ApplicationID?
    @Flag(help: "Show the history of the application that you name.") var history = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard !history || application != nil else {
            throw ValidationError("--history needs an application: holdfast objectives APPLICATION --history")
        }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        if history, let application {
            let view = try await cluster.ask(.objectivesHistory(application))
            return try output.show(view, in: environment, as: ObjectivesHistoryText.lines(view, environment.times))
        }
        let views = try await cluster.ask(.objectives).only(application)
        try output.show(views, in: environment, as: ObjectivesText.lines(views))
    }
}

/// Renders an application's history against its objectives.
private enum ObjectivesHistoryText {
    static func lines(_ view: ObjectivesHistoryView, _ times: TimeText) -> [StyledText] {
        exposure(view) + [StyledText()] + recoveries(view, times)
    }

    // MARK: Loss

    private static func exposure(_ view: ObjectivesHistoryView) -> [StyledText] {
        let title = heading(view, "data that a failover would have lost", allowed: view.objectives.rpo)
        guard !view.days.isEmpty else { return [title, StyledText("  nothing was measured yet", .faint)] }
        let bar = Bar(whole: (view.days.compactMap(\.worst) + [view.objectives.rpo ?? .zero]).max() ?? .zero)
        var table = Table("DAY", "HOURS (UTC)", "WORST", "TOO MUCH", "UNKNOWN", "WATCHED")
        for day in view.days {
            table.add(
                StyledText(day.start.description.prefix(10)),
                day.hours.map(\.mark).joined(StyledText()),
                day.worst.map { bar.text($0, ObjectivesText.ink($0, within: view.objectives.rpo)) }
                    ?? StyledText("unknown", .warning),
                time(day.exceeded, .bad),
                time(day.unknown, .warning),
                time(day.watched, .plain)
            )
        }
        return [title] + table.lines(indent: 2) + [legend]
    }

    private static func time(_ duration: Duration, _ ink: Ink) -> StyledText {
        duration > .zero ? StyledText(TimeText.short(duration), ink) : StyledText("–", .faint)
    }

    private static var legend: StyledText {
        let meanings: [(ExposureDay.Hour, String)] = [
            (.kept, "within the objective"), (.exceeded, "above it"), (.unknown, "unknown"),
        ]
        let texts = meanings.map { $0.mark + StyledText(" \($1)", .faint) }
        return StyledText("  ") + texts.joined("   ")
    }

    // MARK: Recovery

    private static func recoveries(_ view: ObjectivesHistoryView, _ times: TimeText) -> [StyledText] {
        let what = "time to recover, from the first symptom or the command until the region was healthy"
        let title = heading(view, what, allowed: view.objectives.rto)
        guard !view.recoveries.isEmpty else { return [title, StyledText("  no recovery yet", .faint)] }
        let bar = Bar(whole: (view.recoveries.map(\.took) + [view.objectives.rto ?? .zero]).max() ?? .zero)
        var table = Table("EXECUTION", "BEGAN", "WHERE", "TOOK")
        for recovery in view.recoveries {
            let ink: Ink = ObjectivesText.ink(recovery.took, within: recovery.rto ?? view.objectives.rto)
            let range: String? = recovery.range
            let unproven: String? = recovery.claim?.status == .notChecked ? recovery.claim?.evidence : nil
            table.add(
                StyledText(recovery.execution.rawValue),
                StyledText(times.both(recovery.began)),
                StyledText("\(recovery.place) (\(recovery.drill.map { "drill \($0)" } ?? recovery.kind.rawValue))"),
                unproven.map { bar.text(recovery.took, .warning, range) + StyledText(" (\($0))", .faint) }
                    ?? bar.text(recovery.took, ink, range)
            )
        }
        return [title] + table.lines(indent: 2)
    }

    private static func heading(_ view: ObjectivesHistoryView, _ what: String, allowed: Duration?) -> StyledText {
        StyledText(view.application.rawValue, .strong) + StyledText(" · \(what)")
            + StyledText(allowed.map { " · \($0.text) allowed" } ?? " · no objective", .faint)
    }
}

extension ExposureDay.Hour {
    fileprivate var mark: StyledText {
        switch self {
        case .kept: StyledText("·", .good)
        case .exceeded: StyledText("█", .bad)
        case .unknown: StyledText("?", .warning)
        case .unwatched: StyledText(" ")
        }
    }
}

/// Draws durations as bars on a common scale.
private struct Bar {
    /// The duration of a full bar.
    let whole: Duration

    private static let width: Int64 = 12
    private static let parts = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"]

    /// The bar and its label. Any non-zero duration is visible.
    func text(_ duration: Duration, _ ink: Ink, _ label: String? = nil) -> StyledText {
        let (length, whole) = (max(duration.wholeMilliseconds, 0), max(self.whole.wholeMilliseconds, 1))
        let eighths = min(max(length * Self.width * 8 / whole, length > 0 ? 1 : 0), Self.width * 8)
        let bar = String(repeating: "█", count: Int(eighths / 8)) + Self.parts[Int(eighths % 8)]
        return StyledText(bar.isEmpty ? "" : bar + " ", ink) + StyledText(label ?? TimeText.short(duration), ink)
    }
}
