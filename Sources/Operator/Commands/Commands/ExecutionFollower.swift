import Domain
import OperatorAPI

/// Follows an execution until it ends.
struct ExecutionFollower {
    private let cluster: Cluster
    private let isSilent: Bool
    private let environment: CommandEnvironment

    /// Prepares to follow; if `isSilent`, nothing is printed on the way.
    init(_ cluster: Cluster, isSilent: Bool, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.isSilent = isSilent
        self.environment = environment
    }

    /// - Parameters:
    ///   - id: the execution.
    ///   - isUnderWay: whether it may have begun long ago: what finished steps printed is left out.
    /// - Returns: the execution as it ended.
    /// - Throws: when no controller answers for ``Patience/longest``; the execution goes on without being watched.
    func follow(_ id: ExecutionID, isUnderWay: Bool = false) async throws(CommandFailure) -> ExecutionView {
        var (log, block) = (FollowLog(isUnderWay: isUnderWay), LiveBlock(environment))
        var patience = Patience(environment)
        var next = 0
        while true {
            do throws(CommandFailure) {
                let progress = try await cluster.ask(.execution(id, outputFrom: next))
                // Another leader has only the end of the earlier output, and counts from its own beginning.
                next = progress.nextOutput
                patience.reset()
                let view = progress.view
                let lines = log.take(view, progress.output)
                guard view.state != .ended else { return end(view, lines, &block) }
                if !isSilent { block.show(ExecutionText.lines(view), below: lines) }
            } catch {
                block.clear()
                try patience.bear(error, isSilent: isSilent)
            }
            do throws(CommandFailure) {
                try await environment.wait(Self.pause)
            } catch {
                let advice = "continue with: holdfast executions follow \(id)"
                throw CommandFailure(.failed, "stopped watching, \(id) goes on; \(advice)")
            }
        }
    }

    /// Follows an execution until it ends, and shows programs how.
    ///
    /// - Throws: also where it has failed.
    func report(_ id: ExecutionID, isUnderWay: Bool = false) async throws(CommandFailure) {
        let view = try await follow(id, isUnderWay: isUnderWay)
        if isSilent { environment.terminal.write(try JSONText.text(of: view) + "\n") }
        guard !view.isGood else { return }
        var failure = CommandFailure(.failed, ExecutionText.ending(view).plain)
        failure.isShown = true
        throw failure
    }

    private func end(_ view: ExecutionView, _ lines: [StyledText], _ block: inout LiveBlock) -> ExecutionView {
        guard !isSilent else { return view }
        block.show([], below: lines)
        environment.print(ExecutionText.ending(view))
        return view
    }

    private static let pause = Duration.milliseconds(250)
}

extension ExecutionView {
    /// Why it runs, in a few words.
    var occasion: String {
        let drill = drill.map { "drill \($0)" }
        guard isPreparation == true else { return drill ?? kind.rawValue }
        return "preparation" + (drill.map { " of \($0)" } ?? "")
    }

    /// Whether it ended with everything done, or with what the plan allows to fail.
    var isGood: Bool {
        switch outcome {
        case .succeeded, .succeededWithFailures: true
        case .failed, .compensated, .aborted, nil: false
        }
    }

    /// Whether a hook printed the line in the last try of a step that is not done yet. `holdfast executions show` has all lines.
    fileprivate func isCurrent(_ line: OutputLine) -> Bool {
        steps.contains { $0.id == line.step && $0.attempt == line.attempt && !$0.state.isGood }
    }
}

/// The news of an execution since the last look, as lines that are only ever appended.
struct FollowLog: Hashable, Sendable {
    private struct Known: Hashable, Sendable {
        var state: StepView.State
        var attempt: Int
        var compensation: StepView.State?
        var question: String?
    }

    private var known: [String: Known] = [:]
    private let isUnderWay: Bool
    private var isBegun = false
    /// What it last waited for, while only a person could end that.
    private var awaited: [String] = []

    /// - Parameter isUnderWay: whether the first view may be of an execution that began long ago.
    init(isUnderWay: Bool) { self.isUnderWay = isUnderWay }

    /// Takes the newest view and what hooks have printed since the last one; returns the new lines.
    mutating func take(_ view: ExecutionView, _ output: [OutputLine]) -> [StyledText] {
        var lines: [StyledText] = []
        var output = output
        if !isBegun {
            isBegun = true
            if isUnderWay { output = output.filter(view.isCurrent) }
            let why = "\(view.scenario) (\(view.occasion)), \(view.source) → \(view.target), epoch \(view.epoch)"
            lines.append(StyledText("\(view.id)", .strong) + StyledText(" · \(why)", .faint))
        }
        // A step prints after it has begun, and before it ends.
        let printing = Set(output.map(\.step))
        let news = view.steps.map { step in
            (isFirst: step.state == .running && printing.contains(step.id), lines: take(step))
        }
        lines += news.filter(\.isFirst).flatMap(\.lines) + output.map(Self.line)
        lines += news.filter { !$0.isFirst }.flatMap(\.lines)
        let awaited = view.state == .waitingForPerson ? view.waitingFor : []
        if awaited != self.awaited {
            lines += awaited.map { StyledText("waiting for ", .warning) + StyledText($0) }
            if !awaited.isEmpty {
                lines.append(StyledText("Ctrl-C only stops watching; \(view.id) goes on waiting", .faint))
            }
        }
        self.awaited = awaited
        return lines
    }

    private mutating func take(_ step: StepView) -> [StyledText] {
        let before = known[step.id.rawValue]
        let now = Known(
            state: step.state,
            attempt: step.attempt,
            compensation: step.compensation,
            question: step.question?.rawValue
        )
        known[step.id.rawValue] = now
        var lines: [StyledText] = []
        let isNews = before.map { ($0.state, $0.attempt, $0.question) != (now.state, now.attempt, now.question) }
        if isNews ?? (now.state != .waiting) {
            let details = step.details.isEmpty ? StyledText() : StyledText(": ") + step.details
            lines.append(step.state.mark + StyledText(" \(step.id) ") + step.state.text + details)
        }
        if let undoing = step.undoing, before?.compensation != now.compensation {
            lines.append(StyledText("↩ \(step.id) ") + undoing)
        }
        return lines
    }

    /// A line that a hook printed.
    static func line(_ line: OutputLine) -> StyledText {
        StyledText("  \(line.step) │ ", .faint) + StyledText(line.text)
    }
}

/// Lines at the bottom of a terminal that are redrawn in place, while what is printed scrolls away above them.
///
/// In a pipe there is no such place: only what is printed appears.
private struct LiveBlock {
    private let environment: CommandEnvironment
    private var height = 0

    init(_ environment: CommandEnvironment) { self.environment = environment }

    /// Prints lines above the block and redraws the block.
    mutating func show(_ block: [StyledText], below lines: [StyledText]) {
        guard environment.terminal.isInteractive else { return environment.print(lines) }
        let size = environment.terminal.size
        // A block that does not fit could not be found again.
        let visible = block.suffix(max(0, size.rows - 1)).map { $0.clipped(to: size.columns) }
        let text = (lines + visible).map { $0.rendered(inColour: environment.isOutputColoured) + "\n" }.joined()
        environment.terminal.write(eraser + text)
        height = visible.count
    }

    /// Erases the block.
    mutating func clear() {
        guard height > 0 else { return }
        environment.terminal.write(eraser)
        height = 0
    }

    /// CPL and ED (ECMA-48, 8.3.13 and 8.3.39).
    private var eraser: String { height > 0 ? "\u{1B}[\(height)F\u{1B}[J" : "" }
}
