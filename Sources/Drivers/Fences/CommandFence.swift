import CLinux
import Domain
import Glibc
import Host
import Logging
import Ports

/// A fence that is opened and closed by external commands, with a hard stop if they fail (safety contract, 3.1 rule 2).
///
/// Only the agent starts or opens what it guards. The operator must arrange that the host boots fenced (with a service
/// that is not enabled at boot).
package actor CommandFence: Fence {
    package nonisolated let description: FenceDescription

    private let application: ApplicationID
    private let definition: FenceDefinition
    private let commands: (close: [String], open: [String])
    private let limits: CommandLimits
    private let hardStop: HardStop
    private let hardStopLimits: CommandLimits
    private let clock = SystemTime()
    private let log: Logger
    /// Incremented by every close, so that an open can detect a close that overtook it.
    private var closings = 0
    private var closesAtWork = 0
    private var isOpen = false
    package private(set) var isFailOpenPending: Bool = true
    /// The running command that opens or extends.
    private var openingCommand: CommandRun?
    /// Commands to open or extend that were killed but still exist.
    private var stragglers: [CommandRun] = []

    /// - Parameters:
    ///   - definition: a fence of that kind.
    ///   - application: the application whose writes it stops.
    ///   - supervision: of the agent, or why there is none.
    ///   - starting: how long starting a command may take in addition to its limit.
    ///   - log: the log.
    /// - Throws: ``PortError/Code/rejected`` naming what the definition lacks.
    init(
        _ definition: FenceDefinition,
        for application: ApplicationID,
        supervision: Result<Supervision, SupervisionDefect>,
        starting: Duration = CommandLimits.promptStart,
        log: Logger
    ) throws(PortError) {
        guard let close = definition.close, let open = definition.open, let hardStop = definition.hardStop else {
            throw PortError(.rejected, "fences.\(application): a command fence needs close, open and hard_stop")
        }
        self.application = application
        self.definition = definition
        self.log = log
        commands = (close.words, open.words)
        limits = CommandLimits(timeout: definition.limit?.value ?? .milliseconds(500), starting: starting)
        self.hardStop = try hardStop.choice(for: application)
        hardStopLimits = CommandLimits(timeout: hardStop.limit?.value ?? .milliseconds(250), starting: starting)
        let bound = FenceBound(
            supervision: supervision,
            hookLimit: limits.bound,
            hardStop: hardStopLimits.bound,
            limit: definition.fenceTimeout.value
        )
        description = FenceDescription(
            application: application,
            kind: "command",
            bound: bound.total,
            defect: bound.defect
        )
    }

    /// Stops all writes with the close command or, if that fails or hangs, the hard stop. Retries until one succeeds.
    package func close() async {
        closings += 1
        closesAtWork += 1
        defer { closesAtWork -= 1 }
        isOpen = false
        await killOpeningCommand()
        let (end, lastOutput) = await command(commands.close, "close").runQuietly()
        if end != .exited(0) {
            report("The command that closes the fence failed", end.summary(with: lastOutput))
        }
        let needsHardStop: Bool =
            if end != .exited(0) || !stragglers.isEmpty { true } else { await hardStop.isUnfinished }
        if needsHardStop { await stopHard() }
        while !stragglers.allSatisfy(\.isGone) { await DedicatedThread.pause(Self.pauseBetweenTries) }
        stragglers = []
    }

    package func open(until deadline: Instant) async -> Bool {
        await runOpeningCommand(commands.open, "open", until: deadline)
    }

    /// Runs the extending command, if there is one. A deadline that comes while a command runs is skipped; the next one
    /// is passed on.
    package func extend(until deadline: Instant) async -> Renewal {
        if deadline == .never {
            // A successor inherits an open fence, but does not know whether its predecessor got to lift the deadline.
            isOpen = true
            if isFailOpenPending { _ = await open(until: deadline) }
            return .inTime
        }
        guard isOpen, clock.instant < deadline else { return .failed }
        guard let extend = definition.extend, openingCommand == nil else { return .inTime }
        return await runOpeningCommand(extend.words, "extend", until: deadline) ? .inTime : .failed
    }

    package nonisolated var closesAgainEvery: Duration { Self.defaultRecloseInterval }

    /// Runs the closing command again, which must be harmless. If it fails, the hard stop follows, but without a
    /// restart of the host: a fence that was closed once is no reason to restart the host again and again.
    ///
    /// - Returns: never that it was open: an exit code does not reveal the previous state.
    package func closeAgain() async -> ClosedAgain {
        guard closesAtWork == 0, openingCommand == nil else { return .wasClosed }
        closesAtWork += 1
        defer { closesAtWork -= 1 }
        isOpen = false
        let (end, lastOutput) = await command(commands.close, "close").runQuietly()
        guard end != .exited(0) else { return .wasClosed }
        report("The command that closes the fence failed when it was closed again", end.summary(with: lastOutput))
        guard hardStop != .reboot else { return .wasClosed }
        return await tryHardStop() ? .wasClosed : .failed
    }

    private func runOpeningCommand(_ argv: [String], _ purpose: String, until deadline: Instant) async -> Bool {
        let rest = clock.instant.duration(to: deadline)
        guard closesAtWork == 0, openingCommand == nil, rest > .zero else { return false }
        let closingsBefore = closings
        let run = command(argv, purpose, ["HOLDFAST_LEASE_DEADLINE_MS": String(rest.wholeMilliseconds)])
        openingCommand = run
        let (end, lastOutput) = await run.runQuietly()
        openingCommand = nil
        if !run.isGone { stragglers.append(run) }
        guard closings == closingsBefore else { return false }
        if end == .exited(0), clock.instant < deadline {
            (isOpen, isFailOpenPending) = (true, deadline != .never)
            return true
        }
        let reason = end == .exited(0) ? "the lease ended meanwhile" : end.summary(with: lastOutput)
        if deadline == .never, isOpen {
            report("The command to keep the fence open failed; it is tried again", reason)
            return true
        }
        report("The command to \(purpose) the fence failed; the fence is closed again", reason)
        await close()
        return false
    }

    /// Kills a command that would open the closing fence, and waits until it is gone or counted as a straggler.
    private func killOpeningCommand() async {
        openingCommand?.stop()
        while openingCommand != nil { await DedicatedThread.pause(Self.pauseForKill) }
    }

    private func stopHard() async {
        while await !tryHardStop() { await DedicatedThread.pause(Self.pauseBetweenTries) }
    }

    private func tryHardStop() async -> Bool {
        let request = HardStopRequest(
            stop: hardStop,
            user: definition.user,
            environment: environment("hard-stop"),
            limits: hardStopLimits
        )
        switch await request.carryOut() {
        case .success:
            log.error("The hard stop has ended all writes", metadata: ["application": "\(application)"])
            return true
        case .failure(let failure):
            report("The hard stop failed; it is tried again", failure.description)
            return false
        }
    }

    private func command(_ argv: [String], _ purpose: String, _ more: [String: String] = [:]) -> CommandRun {
        let environment = environment(purpose).merging(more) { $1 }
        return CommandRun(Command(argv, environment: environment, user: definition.user), limits: limits)
    }

    private func environment(_ purpose: String) -> [String: String] {
        ["HOLDFAST_APPLICATION": "\(application)", "HOLDFAST_FENCE": purpose]
    }

    private func report(_ message: Logger.Message, _ reason: String) {
        log.error(message, metadata: ["application": "\(application)", "reason": "\(reason)"])
    }

    /// A command costs more than checking the packet filter.
    private static let defaultRecloseInterval = Duration.seconds(30)
    private static let pauseBetweenTries = Duration.milliseconds(100)
    private static let pauseForKill = Duration.milliseconds(2)
}

/// What stops writes if a fence's command fails.
enum HardStop: Hashable {
    case command([String])
    case kill(pidFile: String)
    case reboot

    /// Whether an agent died between suspending the process and killing it. The process would hang for good, or finish a write
    /// when it is resumed.
    var isUnfinished: Bool {
        get async {
            guard case .kill(let pidFile) = self else { return false }
            return await DedicatedThread.run {
                try? HostView.enter()
                return ProcessTree.isSuspended(pidFile: pidFile)
            }
        }
    }
}

/// Carries out a hard stop once.
struct HardStopRequest {
    let stop: HardStop
    let user: String?
    let environment: [String: String]
    let limits: CommandLimits

    /// Whether writes are impossible now, or why not.
    func carryOut() async -> Result<Void, HardStopFailure> {
        switch stop {
        case .command(let argv):
            let command = Command(argv, environment: environment, user: user)
            let (end, lastOutput) = await CommandRun(command, limits: limits).runQuietly()
            return end == .exited(0) ? .success(()) : .failure(HardStopFailure(end.summary(with: lastOutput)))
        case .kill(let pidFile):
            let deadline = SystemTime().instant.advanced(by: limits.timeout)
            return await DedicatedThread.run {
                do throws(PortError) { try HostView.enter() } catch {
                    // In a /tmp of its own the agent may find no file, and mistake that for "nothing runs".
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
