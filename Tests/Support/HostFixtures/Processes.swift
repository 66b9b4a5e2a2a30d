import Glibc

@testable import Host

/// Whether the process named in the PID file is alive.
func isAlive(pidFile: String) -> Bool {
    guard let text = TextFile.read(pidFile), let pid = pid_t(text.trimmed) else { return false }
    return ProcessEntry(pid: pid)?.isAlive == true
}
