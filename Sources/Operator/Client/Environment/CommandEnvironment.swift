import Domain
import FoundationEssentials
import OperatorAPI
import Ports

/// The external dependencies of commands.
package struct CommandEnvironment: Sendable {
    package var variables: [String: String]
    package var time: any TimeSource
    package var terminal: any CommandTerminal
    /// Creates the links to the controllers, without connecting yet.
    package var connect: @Sendable (ConnectionSettings) throws(PortError) -> [any OperatorLink]
    /// Opens the journal in the data directory of a controller that does not run.
    package var openJournal: @Sendable (_ dataDirectory: String) throws(PortError) -> any StoppedJournal
    package var backups: any Backups
    package var onHost: OnHost
    package var desktop: Desktop
    /// The controller of a standalone run, which takes the place of a cluster.
    package var embedded: (any OperatorLink)?
    /// `nil` where commands may not act on this machine.
    package var host: (any StandaloneHost)?
    /// Throws the first mistake in the commands file of a standalone plan.
    package var validateCommands: (@Sendable (StandalonePaths, Plan) throws(PortError) -> Void)?
    /// The psql scripts for an application's fence inside PostgreSQL, given the agents' role.
    package var fenceScripts: (@Sendable (ApplicationID, _ role: String) -> (install: String, remove: String))?
    /// What the commands in printed text need in order to work when pasted; `nil` if they need nothing.
    package var context: CommandContext?
    /// Keeps the process alive when its output can no longer be written.
    package var ignoreOutputSignals: @Sendable () -> Void = {}

    /// Runs a shell script as root on a host.
    package typealias OnHost = @Sendable (_ host: String, _ script: String) async -> HostAnswer

    package init(
        variables: [String: String],
        time: any TimeSource,
        terminal: any CommandTerminal,
        connect: @escaping @Sendable (ConnectionSettings) throws(PortError) -> [any OperatorLink],
        openJournal: @escaping @Sendable (_ dataDirectory: String) throws(PortError) -> any StoppedJournal,
        backups: any Backups,
        onHost: @escaping OnHost,
        desktop: Desktop
    ) {
        self.variables = variables
        self.time = time
        self.terminal = terminal
        self.connect = connect
        self.openJournal = openJournal
        self.backups = backups
        self.onHost = onHost
        self.desktop = desktop
    }

    /// https://no-color.org: any value but the empty one.
    private var isColourWanted: Bool { variables["NO_COLOR"].map(\.isEmpty) ?? true }

    /// Whether standard output gets colours.
    package var isOutputColoured: Bool { isColourWanted && terminal.isInteractive }

    package var now: Timestamp { time.now.wall }
    package var times: TimeText { TimeText(now: now) }

    package func print(_ lines: [StyledText]) {
        let text = lines.map { $0.completed(for: context).rendered(inColour: isOutputColoured) + "\n" }.joined()
        if !text.isEmpty { terminal.write(text) }
    }

    package func print(_ line: StyledText) { print([line]) }

    /// Writes one line to standard error.
    package func complain(_ word: String, _ message: String, _ ink: Ink) {
        let line = StyledText(word, ink) + StyledText(": ")
        let isColoured = isColourWanted && terminal.isErrorInteractive
        // A mistake in a configuration file comes as `FILE:LINE: error: …`.
        let isRepeated: Bool = message.prefix(before: "\n").contains(": \(word): ")
        let message: String = isRepeated ? message.replacing(": \(word): ", with: ": ", maxReplacements: 1) : message
        // A message may have several lines, such as the findings of a plan.
        let rest = message.split(separator: "\n", omittingEmptySubsequences: false).map {
            StyledText($0).completed(for: context).plain
        }
        terminal.writeError(line.rendered(inColour: isColoured) + rest.joined(separator: "\n") + "\n")
    }

    package func warn(_ message: String) { complain("warning", message, .warning) }

    package func wait(_ duration: Duration) async throws(CommandFailure) {
        do {
            try await time.sleep(until: time.now.instant + duration)
        } catch {
            throw CommandFailure.interrupted
        }
    }

    /// The next line that the operator types; `nil` after Ctrl-C or Ctrl-D.
    package func typedLine() async -> String? {
        while true {
            switch terminal.typedLine() {
            case .complete(let line): return line.trimming(while: \.isWhitespace)
            case .ended: return nil
            // Short enough to feel immediate.
            case .pending: guard (try? await wait(.milliseconds(50))) != nil else { return nil }
            }
        }
    }

    /// The result of the work, or `nil` on timeout. The work is not cancelled.
    package func result<Value: Sendable>(
        within limit: Duration,
        of work: @escaping @Sendable () async -> Value
    ) async -> Value? {
        let (results, sink) = AsyncStream<Value>.makeStream()
        let timer = Task {
            try? await wait(limit)
            sink.finish()
        }
        defer { timer.cancel() }
        Task { sink.yield(await work()) }
        for await result in results { return result }
        return nil
    }
}

/// The result of a script on a remote host.
package struct HostAnswer: Sendable {
    /// Whether the host was reached, and the script has succeeded.
    package let hasSucceeded: Bool
    /// Its output and its errors.
    package let lines: [String]

    package init(hasSucceeded: Bool, lines: [String]) {
        self.hasSucceeded = hasSucceeded
        self.lines = lines
    }

    package var lastLine: String { lines.last ?? "" }

    /// In bytes: the capacity of a pipe.
    package static let maxScriptSize = 65_536
}

/// Periodically reports the progress of a long command on an interactive terminal.
package struct Progress {
    private let environment: CommandEnvironment
    private var next: Instant

    package init(_ environment: CommandEnvironment) {
        self.environment = environment
        next = environment.time.now.instant + Self.interval
    }

    package mutating func show(_ what: String) {
        guard environment.terminal.isErrorInteractive else { return }
        let now = environment.time.now.instant
        guard now >= next else { return }
        next = now + Self.interval
        environment.terminal.writeError("\(what) …\n")
    }

    private static let interval = Duration.seconds(2)
}

/// Lets a command that follows an operation ride out controller outages, such as an election.
package struct OutageTolerance {
    private let environment: CommandEnvironment
    /// The longest tolerated outage; `nil` for no limit.
    private let maxDuration: Duration?
    private var since: Instant?

    package init(_ environment: CommandEnvironment, maxDuration: Duration? = Self.maxDuration) {
        self.environment = environment
        self.maxDuration = maxDuration
    }

    /// A controller has answered.
    package mutating func reset() { since = nil }

    /// Records a response, and reports the reconnection if the outage was reported.
    package mutating func end() {
        if let since {
            let silence = environment.time.now.instant - since
            environment.warn("connected again after \(silence.text)")
        }
        reset()
    }

    /// - Throws: the failure, if it is not transient or has lasted too long.
    package mutating func tolerate(_ failure: CommandFailure, isSilent: Bool) throws(CommandFailure) {
        // The command was cancelled, which the next wait reports. That is not a controller failure.
        guard !Task.isCancelled else { return }
        let now = environment.time.now.instant
        let isOver = maxDuration.map { now - (since ?? now) >= $0 } ?? false
        guard failure.outcome == .noQuorumOrLeader, !isOver else { throw failure }
        if since == nil, !isSilent { environment.warn("\(failure.message); trying again") }
        since = since ?? now
    }

    /// Longer than any election or restart. After that, an operator has to investigate.
    package static let maxDuration = Duration.seconds(120)
}
