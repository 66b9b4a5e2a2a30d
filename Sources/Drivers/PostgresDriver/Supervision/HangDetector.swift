import Domain
import Glibc
import Host

/// Finds the processes of a server that the kernel does not let run: they are stopped or frozen, or wait for one disk operation.
///
/// A process that computes, waits for a lock or uses a slow disk never counts.
struct HangDetector: Sendable {
    private struct Stall {
        let switches: UInt64
        let waitsForDisk: Bool
        let since: Instant
    }

    private var stalls: [pid_t: Stall] = [:]

    var hasStalls: Bool { !stalls.isEmpty }

    /// Sends the postmaster a signal that it handles at once and without effect, unless it hangs.
    static func ping(_ postmaster: ProcessEntry) {
        if ProcessActivity(of: postmaster)?.isPending(SIGCHLD) == false { kill(postmaster.pid, SIGCHLD) }
    }

    mutating func sample(_ server: LocalServer, at now: Instant) {
        let before: [pid_t: Stall] = stalls
        stalls = [:]
        for process in server.processes {
            guard let activity = ProcessActivity(of: process) else { continue }
            let ignoresPing: Bool =
                process.pid == server.postmaster?.pid && activity.state == "S" && activity.isPending(SIGCHLD)
            guard ignoresPing || "TtD".contains(activity.state) else { continue }
            stalls[process.pid] =
                before[process.pid].flatMap { $0.switches == activity.switches ? $0 : nil }
                ?? Stall(switches: activity.switches, waitsForDisk: activity.state == "D", since: now)
        }
    }

    /// The processes that have not run for that long.
    func hung(for timeout: Duration, at now: Instant) -> Set<pid_t> {
        Set(stalls.filter { now - $1.since >= max(timeout, $1.waitsForDisk ? Self.minDiskStall : .zero) }.keys)
    }

    /// Snapshots and path failovers stall healthy storage for seconds, and a restart would not shorten that.
    static let minDiskStall: Duration = .seconds(30)
}

/// A process as `/proc/PID/status` shows it (proc(5)).
struct ProcessActivity {
    let state: Character
    /// Its context switches, which grow whenever it has run.
    let switches: UInt64
    private let pendingSignals: UInt64

    init?(of process: ProcessEntry) {
        let lines: [Substring] = TextFile.read("/proc/\(process.pid)/status")?.split(separator: "\n") ?? []
        func field(_ name: String) -> String {
            lines.first { $0.hasPrefix("\(name):") }?.dropFirst(name.count + 1).trimmed ?? ""
        }
        guard let state = field("State").first, let pending = UInt64(field("ShdPnd"), radix: 16),
            let voluntary = UInt64(field("voluntary_ctxt_switches")),
            let forced = UInt64(field("nonvoluntary_ctxt_switches"))
        else { return nil }
        (self.state, switches, pendingSignals) = (state, voluntary + forced, pending)
    }

    func isPending(_ signal: Int32) -> Bool { (pendingSignals >> UInt64(signal - 1)) & 1 == 1 }
}
