import CLinux
import Domain
import Glibc
import Host
import Ports

/// What ends writes where a fence's command fails.
enum HardStop: Hashable {
    case command([String])
    case kill(pidFile: String)
    case reboot
}

/// Carries out a hard stop once.
struct HardStopOrder {
    let stop: HardStop
    let user: String?
    let environment: [String: String]
    let limits: CommandLimits

    /// Whether writes are impossible now, or why not.
    func carryOut() async -> Result<Void, HardStopFailure> {
        switch stop {
        case .command(let argv):
            let command = Command(argv, environment: environment, user: user)
            let (end, lastWords) = await CommandRun(command, limits: limits).runQuietly()
            return end == .exited(0) ? .success(()) : .failure(HardStopFailure(end.summary(with: lastWords)))
        case .kill(let pidFile):
            let deadline = SystemTime().instant.advanced(by: limits.timeout)
            return await OwnThread.run {
                do throws(PortError) { try HostView.enter() } catch {
                    // In a /tmp of its own the agent may find no file, and take that for "nothing runs".
                    _ = ProcessTree.kill(pidFile: pidFile, until: deadline)
                    return .failure(HardStopFailure(error.message))
                }
                return ProcessTree.kill(pidFile: pidFile, until: deadline)
            }
        case .reboot:
            // RB_AUTOBOOT: at once and without sync(2), as reboot(2) says.
            CLinux.reboot(Int32(RB_AUTOBOOT))
            return .failure(HardStopFailure("reboot(2): \(errorText(errno)); the agent needs CAP_SYS_BOOT"))
        }
    }
}
