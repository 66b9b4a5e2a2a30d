import Domain
import Glibc

/// A program with its arguments, ready to run.
package struct Command: Hashable, Sendable {
    /// The program, by path or by name in `PATH`, and its arguments.
    package var arguments: [String]
    /// Added to the agent's own environment.
    package var environment: [String: String]
    /// The user that it runs as; the agent's own if `nil`.
    package var user: String?
    /// Its standard input; at most ``maxInputSize`` bytes.
    package var input: String
    /// A socket that it gets as file descriptor 3. The caller keeps it open until the command has ended.
    package var socket: Int32?
    /// Whether processes that it leaves running may go on printing. Otherwise that ends them with SIGPIPE.
    package var sparesBackgroundProcesses: Bool = false

    package init(
        _ arguments: [String],
        environment: [String: String] = [:],
        user: String? = nil,
        input: String = ""
    ) {
        self.arguments = arguments
        self.environment = environment
        self.user = user
        self.input = input
    }

    /// What a pipe holds without a reader (pipe(7)), so that writing the input never blocks.
    package static let maxInputSize = 65_536

    /// Why it cannot be started, as far as that is known beforehand; `nil` if nothing is wrong.
    package func defect(in environment: [String: String]) -> String? {
        if let user, Account(name: user) == nil { return "there is no user \(user) on this host" }
        guard let program = arguments.first, !program.isEmpty else { return "the command is empty" }
        if let file = executable(in: environment) { return ScriptFile(path: file)?.interpreterDefect }
        let files: [String] = candidates(in: environment)
        if let file = files.first(where: { access($0, F_OK) == 0 }) {
            return "\(file) is not executable: chmod +x \(ShellText.word(file))"
        }
        // A file that the agent cannot access may exist.
        let isMissing = files.allSatisfy { access($0, F_OK) != 0 && errno == ENOENT }
        guard isMissing else { return nil }
        let words = program.split(separator: " ").map { "\"\($0)\"" }
        let remedy = words.count > 1 ? "; write each argument separately: [\(words.joined(separator: ", "))]" : ""
        return "there is no program \(program)\(remedy)"
    }

    func executable(in environment: [String: String]) -> String? {
        candidates(in: environment).first { access($0, X_OK) == 0 }
    }

    /// Where the program is looked for (execvp(3)).
    private func candidates(in environment: [String: String]) -> [String] {
        guard let program = arguments.first else { return [] }
        let path: String = environment["PATH"] ?? PreparedCommand.defaultPath
        return program.contains("/") ? [program] : path.split(separator: ":").map { "\($0)/\(program)" }
    }
}

/// How long a command may take.
package struct CommandLimits: Hashable, Sendable {
    /// It is ended after this time.
    package var timeout: Duration
    /// The time between SIGTERM and SIGKILL for its process group; zero kills at once.
    package var grace: Duration
    /// How long starting it may take before the command is given up. This is not part of the timeout: a busy host, or a
    /// disk that does not answer, delays the start.
    package var starting: Duration

    package init(timeout: Duration, grace: Duration = .zero, starting: Duration = Self.promptStart) {
        self.timeout = timeout
        self.grace = grace
        self.starting = starting
    }

    /// For commands that are ended by their caller.
    package static let day = Duration.seconds(24 * 3600)
    /// For a fence, which must always finish within a bounded time.
    package static let promptStart = Duration.milliseconds(250)
    /// For everything that has time: a busy host must not be mistaken for one whose disk hangs.
    package static let slowStartTimeout = Duration.seconds(10)

    /// How long a killed process may take to vanish before it is left behind. It takes longer only when the kernel
    /// itself waits for a device.
    package static let reaping = Duration.milliseconds(250)

    /// The longest that ``CommandRun/run(admit:output:)`` can take.
    package var bound: Duration { timeout + grace + Self.reaping + starting }
}

/// How a command ended.
package enum CommandEnd: Hashable, Sendable {
    case exited(Int32)
    /// Killed by a signal that did not come from here.
    case signalled(Int32)
    /// Ended because its time was up.
    case timedOut
    /// Ended because ``CommandRun/stop()`` was called.
    case stopped
    /// It could not be started, with the reason.
    case notStarted(String)
    /// It was killed but still exists: the kernel holds it, as on a stalled disk. It cannot run a single instruction
    /// more, but its pending system calls may still take effect.
    case leftBehind

    /// A short description, with the last output of the command, if there is any.
    package func summary(with lastOutput: String) -> String {
        lastOutput.isEmpty ? summary : "\(summary): \(lastOutput)"
    }

    /// A short description.
    package var summary: String {
        switch self {
        case .exited(let code): "exit code \(code)"
        case .signalled(let signal): "killed by signal \(signal)"
        case .timedOut: "timed out and was killed"
        case .stopped: "was stopped"
        case .notStarted(let reason): "could not be started: \(reason)"
        case .leftBehind: "was killed but still exists: the host is very busy, or a device hangs"
        }
    }
}
