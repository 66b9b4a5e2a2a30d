/// What happens to an agent that hangs or dies: how soon it is killed, and whether its fence is then closed.
package struct Supervision: Hashable, Sendable {
    /// How long an agent may hang before it is killed.
    package var watchdog: Duration
    /// The time from then until a process runs that closes the fence.
    package var kill: Duration

    package init(watchdog: Duration, kill: Duration = Supervision.typicalKillTime) {
        self.watchdog = watchdog
        self.kill = kill
    }

    /// The time that systemd needs on an unloaded host to kill a process, notice its end, and start `ExecStopPost` and
    /// the transient unit that closes the fence, with some margin.
    package static let typicalKillTime = Duration.milliseconds(500)

    /// The argument with which an agent binary closes, at the deadline, the fences that a dead agent has left open.
    package static let fenceArgument = "--fence-expired"

    /// Reads the supervision from the agent's systemd unit.
    ///
    /// - Parameters:
    ///   - unit: the unit.
    ///   - reported: the watchdog interval that this process got at its start, if any.
    /// - Returns: the supervision, or why there is none, in one sentence.
    package static func promised(
        by unit: ServiceUnit,
        watchdog reported: Duration? = nil
    ) -> Result<Supervision, SupervisionDefect> {
        guard let watchdog = reported ?? unit.duration(of: "WatchdogSec") else {
            return .failure(SupervisionDefect("the unit sets no WatchdogSec, so nothing would end an agent that hangs"))
        }
        guard ["SIGKILL", "9", "KILL"].contains(unit.value(of: "WatchdogSignal") ?? "") else {
            return .failure(
                SupervisionDefect(
                    "the unit does not set WatchdogSignal=SIGKILL, so an agent that hangs has 90 s to react"
                )
            )
        }
        guard unit.values(of: "ExecStopPost").contains(where: { $0.contains(fenceArgument) }) else {
            return .failure(
                SupervisionDefect(
                    "no ExecStopPost of the unit has \(fenceArgument), so nothing fences for an agent that died"
                )
            )
        }
        return .success(Supervision(watchdog: watchdog))
    }
}

/// Why a supervisor does not help, in one sentence.
package struct SupervisionDefect: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
