import Client
import Host

/// Runs scripts on hosts as root, by the operator's own ssh with its keys and settings.
enum SecureShell {
    static func run(on host: String, _ script: String) async -> HostAnswer {
        // It has no terminal, so it must not ask for anything.
        let options = ["BatchMode=yes", "ConnectTimeout=5", "ServerAliveInterval=10"].flatMap { ["-o", $0] }
        let command = Command(["ssh"] + options + ["root@\(host)", "sh"], input: script)
        let run = CommandRun(command, limits: CommandLimits(timeout: longest, starting: CommandLimits.patientStart))
        let tail = OutputTail(size: 4 * HostAnswer.longestScript)
        let end = await withTaskCancellationHandler(
            operation: { await run.run(output: { tail.append($0) }) },
            onCancel: run.stop
        )
        let lines = tail.written.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(String.init)
        let said = lines.last == "" ? lines.dropLast() : lines[...]
        return HostAnswer(hasSucceeded: end == .exited(0), lines: said.isEmpty ? [end.summary] : Array(said))
    }

    /// Enough to install a package from a slow mirror.
    private static let longest = Duration.seconds(900)
}
