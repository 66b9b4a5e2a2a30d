import Host
import Ports

/// Runs programs that can write to one directory only and have no network.
///
/// A restored server must not change anything of its original, which may run on the same host. The log contains the
/// paths of tablespaces, and applying it first removes what is at these paths (PostgreSQL 15, `tablespace.c`). So the
/// kernel shows every other file system read-only, and no network.
struct ScratchPrograms: Sendable {
    let directory: String
    let user: String

    /// The command that runs a program in this way, in the directory; it ends with this process.
    ///
    /// - Throws: ``PortError/Code/rejected`` if there is no such user.
    func command(_ arguments: [String]) throws(PortError) -> Command {
        guard let account = Account(name: user) else {
            throw PortError(.rejected, "there is no user \(user) on this host")
        }
        let environment = account.environment.merging(Command.plainSpeech) { $1 }
        let enclosed = Command.withoutSecrets + Self.modest + Self.enclosed + [directory]
        return Command(enclosed + account.setpriv + Command.endingWithThis + arguments, environment: environment)
    }

    /// Runs a program to its end, or until the task is cancelled.
    ///
    /// - Throws: ``PortError/Code/rejected`` with its last words when it fails.
    func run(_ arguments: [String]) async throws(PortError) {
        let (end, lastWords) = await Self.end(of: try command(arguments))
        guard end != .exited(0) else { return }
        throw PortError(.rejected, lastWords.isEmpty ? "\(arguments[0]): \(end.summary)" : lastWords)
    }

    /// How a program ends, by itself or because the task is cancelled.
    static func end(of command: Command) async -> (end: CommandEnd, lastWords: String) {
        let run = CommandRun(command, limits: limits)
        return await withTaskCancellationHandler {
            await run.runQuietly()
        } onCancel: {
            run.stop()
        }
    }

    /// A server needs time to end its processes.
    static let limits = CommandLimits(
        timeout: CommandLimits.day,
        grace: .seconds(30),
        starting: CommandLimits.patientStart
    )

    private static let enclosed = [
        "unshare", "--mount", "--net", "--propagation", "private", "--", "sh", "-c", enclosure, "sh",
    ]
    /// In /proc/self/mountinfo a blank is written as \040 (proc(5)).
    private static let enclosure = #"""
        set -eu
        own=$(realpath "$1")
        mount --bind "$own" "$own"
        while read -r _ _ _ _ point _; do
            point=$(printf %b "$point")
            [ "$point" = "$own" ] || [ ! -e "$point" ] || mount -o remount,bind,ro "$point"
        done </proc/self/mountinfo
        cd "$own"
        shift
        exec "$@"
        """#
    /// The agent has priority over everything else on its host; these programs have the lowest.
    private static let modest = ["choom", "-n", "1000", "--", "nice", "-n", "19", "ionice", "-c", "3"]
}
