import Domain
import Glibc

/// Kills a process and all its descendants, and makes sure that they are gone.
package enum ProcessTree {
    /// Kills the process in the first line of the file. If the file is missing, nothing runs, which is a success.
    package static func kill(pidFile: String, until deadline: Instant) -> Result<Void, HardStopFailure> {
        guard let text = TextFile.read(pidFile) else {
            return errno == ENOENT
                ? .success(()) : .failure(HardStopFailure("\(pidFile) cannot be read: \(errorText(errno))"))
        }
        let firstLine = text.prefix { !$0.isNewline }.trimmed
        guard let root = pid_t(firstLine), root > 1, root != getpid() else {
            return .failure(
                HardStopFailure("\(pidFile) does not begin with the id of a process: \(firstLine.prefix(40))")
            )
        }
        return kill(root, until: deadline)
    }

    package static func kill(_ root: pid_t, until deadline: Instant) -> Result<Void, HardStopFailure> {
        guard let present = ProcessEntry(pid: root), present.isAlive else { return .success(()) }
        let doomed = stopAll(from: present)
        for process in doomed { Glibc.kill(process.pid, SIGKILL) }
        let clock = SystemTime()
        while let survivor = doomed.first(where: { ProcessEntry(pid: $0.pid)?.isSame(as: $0) == true }) {
            guard clock.instant < deadline else {
                return .failure(HardStopFailure("process \(survivor.pid) was killed but still exists"))
            }
            usleep(Self.pollMicroseconds)
        }
        return .success(())
    }

    /// Stops the process and its descendants, so that no new ones start while they are counted, and returns them.
    private static func stopAll(from root: ProcessEntry) -> [ProcessEntry] {
        var found = [root]
        var pids: Set = [root.pid]
        Glibc.kill(root.pid, SIGSTOP)
        while true {
            let born = ProcessEntry.all().filter { pids.contains($0.parent) && !pids.contains($0.pid) }
            guard !born.isEmpty else { return found }
            for process in born {
                Glibc.kill(process.pid, SIGSTOP)
                pids.insert(process.pid)
                found.append(process)
            }
        }
    }

    private static let pollMicroseconds: UInt32 = 2000
}

/// Why a hard stop did not end writing.
package struct HardStopFailure: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
