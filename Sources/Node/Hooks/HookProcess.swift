import CDriverScripts
import ConfigurationFile
import Domain
import Glibc
import Host
import Synchronization

/// One run of a hook's command, which behaves the same on this host and over SSH.
package final class HookProcess: Sendable {
    private let command: CommandRun
    private let grace: Duration
    /// How ssh is called; `nil` for a local command.
    private let connection: (host: String, variables: [String: String])?
    private let transcript: Mutex<RemoteTranscript>

    /// `command` is the hook's own, or its inspection.
    package init(
        _ command: ConfiguredCommand,
        of hook: HookDefinition,
        with variables: [String: String],
        limits: CommandLimits
    ) {
        let token = String(UInt64.random(in: .min ... .max))
        var process = Command(command.words, environment: variables, user: hook.user)
        var host: String?
        if let directory = hook.localDirectory {
            process.arguments = ["sh", "-c", #"cd "$0" && exec "$@""#, directory] + command.words
        } else if case .remote(let destination) = hook.location {
            host = destination.resolved(by: variables)
            if let host {
                process = Self.ssh(host, String(cString: script_remote_hook), [token] + command.words, variables)
            } else {
                let message: String = "ssh: \(destination.text) gives no valid host; check the step's parameters"
                process.arguments = ["sh", "-c", #"printf '%s\n' "$0"; exit 64"#, message]
            }
        }
        process.sparesBackgroundProcesses = host == nil
        self.command = CommandRun(process, limits: limits)
        grace = limits.grace
        connection = host.map { ($0, variables) }
        transcript = Mutex(RemoteTranscript(token: token))
    }

    func stop() { command.stop() }

    /// Runs it once, as `CommandRun` does.
    ///
    /// - Returns: `nil` if the result is lost with the connection. The command may then still be running.
    package func run(
        admit: (@Sendable (pid_t) -> Bool)? = nil,
        output: @escaping @Sendable (ArraySlice<UInt8>) -> Void
    ) async -> CommandEnd? {
        guard connection != nil else { return await command.run(admit: admit, output: output) }
        let end: CommandEnd = await command.run(
            admit: admit,
            output: { [self] piece in
                let hadExited: Bool = transcript.withLock { $0.exitCode != nil }
                output(transcript.withLock { $0.read(piece) }[...])
                if !hadExited, transcript.withLock({ $0.exitCode != nil }) { command.stopAfterLateOutput() }
            }
        )
        let remote: RemoteTranscript = transcript.withLock { $0 }
        if let code = remote.exitCode { return .exited(code) }
        if !remote.hasBegun { output(ArraySlice(remote.login.written.utf8)) }
        switch end {
        case .exited(Self.probeFailed) where !remote.hasBegun, .notStarted: return end
        case .exited(0) where !remote.hasBegun:
            // A login that redirects its output has run the hook all the same.
            output(
                ArraySlice("\nerror: the login did not start the hook, or hid its output; \(Self.loginRemedy)\n".utf8)
            )
            return nil
        case .exited(1..<128) where !remote.hasBegun:
            return .notStarted("the login ended with \(end.summary); \(Self.loginRemedy)")
        case .exited, .signalled, .leftBehind: return nil
        case .timedOut, .stopped:
            if await stopRemotely(remote) { return end }
            output(ArraySlice("\nwarning: the hook may still be running on the remote host\n".utf8))
            return end == .timedOut ? end : nil
        }
    }

    /// Returns whether that has ended the hook. Closing the connection does not: a hook must survive a network fault.
    private func stopRemotely(_ remote: RemoteTranscript) async -> Bool {
        guard let connection, let process = remote.process else { return false }
        let arguments: [String] = ["\(process.id)", process.host, "\((grace.wholeMilliseconds + 999) / 1000)"]
        let script = String(cString: script_stop_remote_hook)
        let limits = CommandLimits(timeout: grace + Self.maxStopTime, starting: CommandLimits.slowStartTimeout)
        let stop: Command = Self.ssh(connection.host, script, arguments, connection.variables)
        return await CommandRun(stop, limits: limits).run() == .exited(0)
    }

    private static func ssh(_ host: String, _ script: String, _ arguments: [String], _ variables: [String: String])
        -> Command
    {
        let exports: [String] = variables.sorted(by: <).map { "export \($0)=\(ShellText.word($1))" }
        // The braces keep a truncated script from running.
        let text: String = """
            {
            \(exports.joined(separator: "\n"))
            set -- \(arguments.map(ShellText.word).joined(separator: " "))
            \(script)
            exit
            }
            """
        var command = Command(["sh", "-c", String(cString: script_ssh_connection), host], environment: variables)
        let scalars: [Unicode.Scalar] = Array(text.unicodeScalars)
        for start in stride(from: 0, to: scalars.count, by: maxPartLength) {
            let name: String = "holdfast_script_\(start)"
            command.environment[name] = String(String.UnicodeScalarView(scalars[start...].prefix(maxPartLength)))
            command.arguments.append(name)
        }
        return command
    }

    private static let loginRemedy: String = "check the user's shell, its startup files, and any forced command"
    /// The exit code of ssh-connection.sh when nothing was sent.
    private static let probeFailed: Int32 = 69
    /// For two logins, and for a killed process to vanish.
    private static let maxStopTime: Duration = .seconds(20)
    /// Scalars that always fit into one environment variable.
    private static let maxPartLength: Int = HookEnvironment.maxVariableSize / 5
}
