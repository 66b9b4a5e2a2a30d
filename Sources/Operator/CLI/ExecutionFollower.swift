import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// Follows an execution until it ends.
struct ExecutionFollower {
    private let cluster: Cluster
    private let isSilent: Bool
    private let isVerbose: Bool
    private let environment: CommandEnvironment
    /// Whether it ends with the verdict on a recovery, and the next steps.
    var showsVerdict: Bool = true

    /// If `isSilent`, no progress is printed.
    init(_ cluster: Cluster, isSilent: Bool, isVerbose: Bool, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.isSilent = isSilent
        self.isVerbose = isVerbose
        self.environment = environment
    }

    /// - Parameters:
    ///   - id: the execution.
    ///   - isInProgress: whether it may have started long ago. The output of finished steps is then omitted.
    /// - Returns: the execution as it ended.
    /// - Throws: when no controller responds for ``OutageTolerance/longest``. The execution continues unwatched.
    func follow(_ id: ExecutionID, isInProgress: Bool = false) async throws(CommandFailure) -> ExecutionView {
        var (log, block) = (FollowLog(isInProgress: isInProgress, isVerbose: isVerbose), LiveBlock(environment))
        var tolerance = OutageTolerance(environment)
        var next = 0
        while true {
            do throws(CommandFailure) {
                let progress = try await cluster.ask(.execution(id, outputFrom: next))
                // A new leader has only the tail of the earlier output, and numbers it from its own start.
                next = progress.nextOutput
                tolerance.reset()
                let view = progress.view
                let lines = log.take(view, progress.output)
                guard view.state != .ended else { return end(view, lines, &block) }
                if !isSilent { block.show(ExecutionText.lines(view, isVerbose: isVerbose), below: lines) }
            } catch {
                block.clear()
                try tolerance.tolerate(error, isSilent: isSilent)
            }
            do throws(CommandFailure) {
                try await environment.wait(Self.pause)
            } catch {
                let advice = "continue with: holdfast executions follow \(id)"
                throw CommandFailure(.failed, "stopped watching, \(id) goes on; \(advice)")
            }
        }
    }

    /// Follows an execution until it ends, and prints the result as JSON if that was requested.
    ///
    /// - Throws: also if the execution failed.
    func report(_ id: ExecutionID, isInProgress: Bool = false) async throws(CommandFailure) {
        let view = try await follow(id, isInProgress: isInProgress)
        UnseenRun(of: view.application, in: environment)?.forget(view)
        if isSilent { environment.terminal.write(try JSONText.text(of: view) + "\n") }
        if let failure = view.failure(isSilent: isSilent, in: environment) { throw failure.alreadyShown }
    }

    private func end(_ view: ExecutionView, _ lines: [StyledText], _ block: inout LiveBlock) -> ExecutionView {
        guard !isSilent else { return view }
        block.show([], below: lines)
        if showsVerdict { environment.print(ExecutionText.result(view) + RunText.nextSteps(after: view)) }
        return view
    }

    private static let pause = Duration.milliseconds(250)
}

/// How much a command shows of an execution.
struct DetailOptions: ParsableArguments {
    @Flag(help: "Also show raw step outputs, epochs and fencing details.")
    var verbose: Bool = false
}

extension ExecutionView {
    /// The error that ends a command which has followed it; `nil` if it was successful.
    ///
    /// A terminal already shows the reason. Elsewhere, standard error may be all that anyone reads, as in cron's mail.
    func failure(isSilent: Bool, in environment: CommandEnvironment) -> CommandFailure? {
        guard !isSuccessful else { return nil }
        let text: String = ExecutionText.failure(self, withReason: isSilent || !environment.terminal.isInteractive)
        return CommandFailure(.failed, text, view: .execution(self, output: [], nextOutput: 0))
    }
}

extension OutputOptions {
    /// Throws unless the execution, whose result has been printed, was successful.
    func requireSuccess(of view: ExecutionView, in environment: CommandEnvironment) throws(CommandFailure) {
        if let failure = view.failure(isSilent: output == .json, in: environment) { throw failure.alreadyShown }
    }
}
