import Client
import Host

/// Runs scripts on hosts as root, by the operator's own ssh with its keys and settings.
enum SecureShell {
    static func run(on host: String, _ script: String) async -> HostAnswer {
        // It has no terminal, so it must not ask for anything.
        let options = ["BatchMode=yes", "ConnectTimeout=5", "ServerAliveInterval=10"].flatMap { ["-o", $0] }
        let command = Command(["ssh"] + options + ["root@\(host)", "sh"], input: script)
        let run = CommandRun(
            command,
            limits: CommandLimits(timeout: maxDuration, starting: CommandLimits.slowStartTimeout)
        )
        let tail = OutputTail(size: 4 * HostAnswer.maxScriptSize)
        let end = await withTaskCancellationHandler(
            operation: { await run.run(output: { tail.append($0) }) },
            onCancel: run.stop
        )
        let lines = tail.written.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(String.init)
        let output = lines.last == "" ? lines.dropLast() : lines[...]
        return HostAnswer(hasSucceeded: end == .exited(0), lines: output.isEmpty ? [end.summary] : Array(output))
    }

    /// Enough to install a package from a slow mirror.
    private static let maxDuration = Duration.seconds(900)
}
