import Client
import Host

/// Runs scripts on hosts as root, by the operator's own ssh with its keys and settings.
enum SecureShell {
    static func run(on host: String, _ script: String) async -> HostAnswer {
        // It has no terminal, so it must not ask for anything.
        let options = ["BatchMode=yes", "ConnectTimeout=5", "ServerAliveInterval=10"].flatMap { ["-o", $0] }
        let command = Command(["ssh"] + options + ["root@\(host)", "sh"], input: script)
        return await command.answer(within: maxDuration)
    }

    /// Enough to install a package from a slow mirror.
    private static let maxDuration = Duration.seconds(900)
}
