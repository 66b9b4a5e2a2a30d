import Client
import Domain
import FoundationEssentials
import OperatorAPI
import Ports
import Runbook

/// One command's use of a plan file and its journal.
struct StandaloneSession: Sendable {
    /// As the operator has typed it.
    let file: String
    /// As in the file. The journal may have an earlier version.
    let plan: Plan
    let paths: StandalonePaths
    let engine: any StandaloneEngine
    let environment: CommandEnvironment
    let output: OutputOptions
    let lintWarnings: [Finding]
    private let source: String
    /// They keep the plan from being applied, but not an earlier run from being finished.
    private let lintErrors: CommandFailure?
    let commands: PlanCommands
    let access: JournalAccess
    /// Reads the plan and the journal again.
    let reopen: @Sendable () throws(CommandFailure) -> StandaloneSession
    /// Whether it runs behind a screen that progress messages would disturb.
    var isInBackground: Bool = false

    /// Runs the command with the engine beside it.
    static func run(
        _ command: any StandaloneCommand,
        on file: String,
        opening open: @escaping StandaloneEngine.Open,
        in environment: CommandEnvironment
    ) async throws(CommandFailure) {
        environment.ignoreOutputSignals()
        let session = try StandaloneSession(command, file, open, environment)
        try await session.run { () async throws(CommandFailure) in try await command.run(standalone: session) }
    }

    /// Runs the engine until the body returns. A session runs once.
    func run(_ body: @escaping @Sendable () async throws(CommandFailure) -> Void) async throws(CommandFailure) {
        let failure: CommandFailure? = await withTaskGroup(of: CommandFailure?.self) { group in
            group.addTask {
                do { try await engine.run() } catch {
                    // The body has the result. A failure to close the journal must not make a script repeat it.
                    guard Task.isCancelled else { return CommandFailure(.failed, "\(error)") }
                    environment.warn("\(error)")
                }
                return nil
            }
            group.addTask {
                do throws(CommandFailure) {
                    _ = try await journalledState()
                    try await body()
                    return nil
                } catch { return error }
            }
            var first: CommandFailure?
            while let ended = await group.next() {
                group.cancelAll()
                first = first ?? ended
            }
            return first
        }
        guard var failure else { return }
        failure.message = environment.context?.completing(failure.message) ?? failure.message
        throw failure
    }

    init(
        _ command: any StandaloneCommand,
        _ file: String,
        _ open: @escaping StandaloneEngine.Open,
        _ base: CommandEnvironment
    ) throws(CommandFailure) {
        let findings = try PlanFindings(file: file, isStandalone: true)
        let errors = CommandFailure(.failed, "the plan has errors:\n\(findings.errors)")
        // These names become paths.
        guard let plan = findings.plan, plan.application.isWellFormed, plan.regions.allSatisfy(\.id.isWellFormed) else {
            throw errors
        }
        lintWarnings = findings.warnings
        lintErrors = findings.hasErrors ? errors : nil
        if let subject = command.subject, subject.rawValue != file, subject != plan.application {
            throw CommandFailure(.usage, "\(file) is the plan of \(plan.application), not of \(subject)")
        }
        (self.file, self.plan, source) = (file, plan, findings.source)
        output = command.output
        commands = PlanCommands(file: file, stateDirectory: command.standalone.stateDir)
        if command.access == .exclusive {
            base.host?.moveStateOutOfCheckout(
                StandalonePaths(plan: file, application: plan.application, stateDirectory: commands.stateDirectory)
            )
        }
        paths = StandalonePaths(plan: file, application: plan.application, stateDirectory: commands.stateDirectory)
        reopen = { () throws(CommandFailure) in try StandaloneSession(command, file, open, base) }
        try Self.requireNotMoved(plan.application, paths)
        if command.preemptsDrills, base.host?.interruptScheduledDrill(paths) == true {
            base.warn("a scheduled drill was running, and has been stopped")
        }
        do throws(PortError) {
            (engine, access) = try Self.openEngine(for: command, paths, plan.application, open)
        } catch { throw CommandFailure(local: error) }
        // Checked again under the lock, which the handover takes too.
        if access == .exclusive { try Self.requireNotMoved(plan.application, paths) }
        var environment: CommandEnvironment = base
        environment.embedded = engine
        environment.context = CommandContext(root: HoldfastCommand.self, plan: plan, commands: commands, paths: paths)
        if access == .copy { environment.embedded = CopiedJournal(engine: engine) }
        self.environment = environment
    }

    private static func openEngine(
        for command: any StandaloneCommand,
        _ paths: StandalonePaths,
        _ application: ApplicationID,
        _ open: StandaloneEngine.Open
    ) throws(PortError) -> (any StandaloneEngine, JournalAccess) {
        do throws(PortError) { return (try open(paths, application, command.access), command.access) } catch {
            if error.code != .conditionFailed, let remedy = remedy(forUnwritable: paths) {
                throw PortError(error.code, "\(error.message); \(remedy)")
            }
            guard error.code == .conditionFailed, command.onlyReads else { throw error }
            return (try open(paths, application, .copy), .copy)
        }
    }

    /// A new journal would know nothing of an unfinished run, or of a move.
    private static func remedy(forUnwritable paths: StandalonePaths) -> String? {
        guard !FileManager.default.isWritableFile(atPath: paths.journal) else { return nil }
        let root: String = URL(fileURLWithPath: paths.state).deletingLastPathComponent().path
        let isHidden: Bool = TextFile.exists(root) && !FileManager.default.isExecutableFile(atPath: root)
        return TextFile.exists(paths.state) || isHidden
            ? "run this as a user who can write to \(root), or copy that directory and name the copy with --state-dir"
            : "name a writable directory for the journal with --state-dir"
    }

    static func requireNotMoved(_ application: ApplicationID, _ paths: StandalonePaths) throws(CommandFailure) {
        guard TextFile.exists(paths.moved) else { return }
        let cluster: Substring = try TextFile.read(paths.moved).prefix { !$0.isNewline }
        throw CommandFailure(
            .refused,
            "the cluster in \(cluster) has taken over \(application): use the application's name instead of the file. If that cluster is gone, delete \(paths.moved)"
        )
    }

    var cluster: Cluster { Cluster(embedded: engine, in: environment) }

    /// The state, once a plan is applied.
    func state() async throws(CommandFailure) -> StandaloneState {
        guard let state = try await journalledState() else {
            throw CommandFailure(.failed, "\(paths.journal) has no plan")
        }
        return state
    }

    func journalledState() async throws(CommandFailure) -> StandaloneState? {
        do throws(PortError) { return try await engine.state() } catch { throw CommandFailure(local: error) }
    }

    /// Checks the plan against the commands file, and applies it if it has changed. An open execution keeps its plan.
    @discardableResult
    func applyPlan() async throws(CommandFailure) -> StandaloneState {
        let before: StandaloneState? = try await journalledState()
        // A new plan may end a drill, which a copy must show as it is.
        let keepsPlan: Bool = before?.openExecution.map { $0.state.header.kind != .drill || access == .copy } ?? false
        if let lintErrors, !keepsPlan { throw lintErrors }
        do throws(PortError) { try await engine.connectAgents(for: plan) } catch { throw CommandFailure(local: error) }
        let isCurrent: Bool = before?.source == source && before?.plan == plan.forStandalone
        if let open = before?.openExecution, !isCurrent, !isInBackground {
            environment.warn(
                "\(file) has changed, but \(open.id) is not finished, and keeps the steps that it began with"
            )
        }
        if !keepsPlan {
            _ = try await cluster.send(
                .applyPlan(source: source, fileName: file, reason: "standalone run", dryRun: isCurrent)
            )
        }
        return try await state()
    }

    /// Starts the agents, and waits for the first results of these checks. Whatever stays unknown is for the gates to judge.
    func startAgents(awaiting checks: [CheckDefinition], in regions: [RegionID], probeTimeout: Duration = probeTimeout)
        async throws(CommandFailure)
    {
        await engine.startAgents()
        let start: Instant = environment.time.now.instant
        let deadline: Instant = start + (checks.map(\.timeout).max() ?? .zero) + probeTimeout
        var progress = Progress(environment)
        while await !engine.hasResults(of: checks.map(\.id), in: regions), environment.time.now.instant < deadline {
            if !isInBackground { progress.show("running checks") }
            try await pause(.milliseconds(environment.time.now.instant - start < .seconds(1) ? 15 : 100))
        }
    }

    /// How long the probes of built-in steps may delay a run.
    private static let probeTimeout: Duration = .seconds(10)

    func pause(_ duration: Duration = .milliseconds(100)) async throws(CommandFailure) {
        do { try await environment.wait(duration) } catch { throw .stoppedByOperator }
    }

    // MARK: Output

    /// Prints for people; standard output stays clean for JSON.
    func print(_ lines: [StyledText]) { if output.output == .text { environment.print(lines) } }

    /// A command line for this plan and journal.
    func command(_ words: String...) -> String { commands.line(words) }
}

extension CommandFailure {
    static let stoppedByOperator = CommandFailure(.failed, "interrupted")

    /// Exit code 4 would mean that no controller answers.
    fileprivate init(local error: PortError) {
        self.init(error.code == .conditionFailed ? .refused : .failed, error.message)
    }
}
