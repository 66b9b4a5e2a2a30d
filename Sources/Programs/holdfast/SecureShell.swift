import Client
import Glibc
import Host

/// Runs scripts on hosts as root, by the operator's own ssh with its keys and settings. This host needs none.
enum SecureShell {
    static func run(on host: String, _ script: String) async -> HostAnswer {
        // A bundle may not fit into a pipe. It has keys, so its file has no name.
        guard let file = tmpfile() else { return HostAnswer(hasSucceeded: false, lines: ["/tmp is not writable"]) }
        defer { fclose(file) }
        guard fwrite(script, 1, script.utf8.count, file) == script.utf8.count, fflush(file) == 0 else {
            return HostAnswer(hasSucceeded: false, lines: ["/tmp is full"])
        }
        let reading: [String] = ["sh", "-c", #"exec "$@" <"$0""#, "/proc/\(getpid())/fd/\(fileno(file))"]
        return await Command(reading + shell(on: host)).answer(within: maxDuration)
    }

    private static func shell(on host: String) -> [String] {
        // A loopback address may be the end of a tunnel.
        if geteuid() == 0, HostAddresses.all.contains(host), !host.hasPrefix("127."), host != "::1" {
            let path: String = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
            return ["env", "--ignore-environment", "--chdir=/", path, "HOME=/root", "sh"]
        }
        // It has no terminal, so it must not ask for anything.
        let options: [String] = ["BatchMode=yes", "ConnectTimeout=5", "ServerAliveInterval=10"].flatMap { ["-o", $0] }
        return ["ssh"] + options + ["root@\(host)", "sh"]
    }

    /// Enough to install a package from a slow mirror.
    private static let maxDuration = Duration.seconds(900)
}
