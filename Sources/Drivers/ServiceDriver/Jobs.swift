import AgentState
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports

/// The services, timers and cron jobs of one application, which run only under its lease (safety contract, 3.10).
///
/// They depend on a marker file and not on the agent: it outlives a restart of the agent, and a reboot removes it.
package struct Jobs: Hashable, Sendable {
    package let application: ApplicationID
    package let units: [String]
    private let stopTimeout: Duration
    private let directories: AgentDirectories

    /// - Throws: ``PortError/Code/rejected`` for a name that is not a unit's.
    package init(
        of application: ApplicationID,
        units: [String],
        stopTimeout: Duration,
        in directories: AgentDirectories
    ) throws(PortError) {
        for unit in units
        where unit.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9@:_.\\-]*\.(service|timer|socket|path)/) == nil {
            let example: String = "worker.service or cleanup.timer"
            throw PortError(
                .rejected,
                "jobs.\(application): \"\(unit)\" is invalid; write a unit's full name, such as \(example)"
            )
        }
        (self.application, self.units, self.directories) = (application, units, directories)
        self.stopTimeout = stopTimeout
    }

    private var marker: String { "\(directories.activeMarkers)/\(application)" }

    /// Replaces the marker until the units have stopped, so that a successor finishes the work.
    private var stoppingMarker: String { "\(directories.runtime)/\(application).stopping" }

    /// Whether Holdfast has let the units run in this boot, and has not stopped them since.
    package var areStarted: Bool { access(marker, F_OK) == 0 || access(stoppingMarker, F_OK) == 0 }

    /// Starts each unit once after a boot, a move or a suspension, so a restart of the agent leaves alone what an operator has stopped.
    package func start() async throws(PortError) {
        try await DedicatedThread.run { () throws(PortError) in
            try Self.createPublicDirectory(directories.activeMarkers)
            try Self.touch(marker)
            unlink(stoppingMarker)
        }
        try await forEachUnit(concurrently: false) { unit throws(PortError) in
            guard access(startRecord(of: unit), F_OK) != 0 else { return }
            _ = try? await Self.systemctl("reset-failed", unit)
            try await Self.systemctl("start", "--no-block", unit)
            try Self.touch(startRecord(of: unit))
        }
    }

    /// Returns when the units, and the services that they have triggered, have stopped. They share one timeout.
    ///
    /// Cancellation does not end it: a start would have to wait for a unit that is still stopping.
    ///
    /// - Parameters:
    ///   - limit: when they are killed, if that is before `jobs_stop_timeout`.
    ///   - isFinal: whether the region has become a standby. Otherwise the next ``start()`` omits what was already stopped.
    ///   - onKill: receives each unit that did not stop in time.
    /// - Throws: why a unit may still run.
    package func stop(within limit: Duration?, isFinal: Bool, onKill: @escaping @Sendable (_ unit: String) -> Void)
        async throws(PortError)
    {
        // While the marker exists, no unit is inactive merely because its automatic restart has failed the condition.
        let stopped: [String] = isFinal ? [] : await inactiveUnits()
        try? Self.touch(stoppingMarker)
        for file in units.filter({ !stopped.contains($0) }).map(startRecord) + [marker] { try Self.remove(file) }
        let deadline: ContinuousClock.Instant = .now + min(limit ?? stopTimeout, stopTimeout)
        try await forEachUnit(concurrently: true) { unit throws(PortError) in
            let triggered: String = try await Self.systemctl("show", "--value", "--property=Triggers", unit)
            for name in [unit] + triggered.split(separator: " ").map(String.init) {
                let remaining: Duration = max(ContinuousClock.now.duration(to: deadline), Self.minStopTime)
                do throws(PortError) { try await Self.systemctl("stop", name, within: remaining) } catch {
                    guard error.code == .outcomeUnknown else { throw error }
                    // It fails if no process is left. systemd's stop job goes on, so the unit is not restarted.
                    _ = try? await Self.systemctl("kill", "--signal=SIGKILL", name)
                    onKill(name)
                    try await Self.systemctl("stop", name, within: stopTimeout)
                }
            }
        }
        unlink(stoppingMarker)
    }

    /// A unit that systemd does not report on at once counts as active.
    private func inactiveUnits() async -> [String] {
        await withTaskGroup(of: String?.self) { group in
            for unit in units {
                group.addTask {
                    let state: String? = try? await Self.systemctl(
                        "show",
                        "--value",
                        "--property=ActiveState",
                        unit,
                        within: .milliseconds(200)
                    )
                    return state == "inactive" ? unit : nil
                }
            }
            return await group.reduce(into: []) { if let unit = $1 { $0.append(unit) } }
        }
    }

    /// Why a unit could not be started on this host; `nil` if all are installed.
    package func defect() async -> String? {
        for unit in units {
            let state: String? = try? await Self.systemctl("show", "--value", "--property=LoadState", unit)
            if let state, state != "loaded" {
                return "jobs.\(application): \(unit) is \(state); install it, or correct its name"
            }
        }
        return nil
    }

    /// Removes the condition from units that this agent no longer manages.
    package static func release(allBut jobs: [Jobs], in directories: AgentDirectories) async throws(PortError) {
        let hasChanged: Bool = await DedicatedThread.run {
            let managed: [String] = jobs.flatMap(\.units).map { "\($0).d" }
            let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: unitDirectory)) ?? []
            return names.filter { !managed.contains($0) }.map { "\(unitDirectory)/\($0)/\(dropIn)" }.count { file in
                TextFile.read(file)?.contains("=\(directories.activeMarkers)/") == true && unlink(file) == 0
            } > 0
        }
        if hasChanged { try await systemctl("daemon-reload") }
    }

    /// Neither a full disk nor a faulty unit keeps the work from the others.
    private func forEachUnit(concurrently: Bool, _ work: @escaping @Sendable (String) async throws(PortError) -> Void)
        async throws(PortError)
    {
        var failure: PortError?
        do throws(PortError) { try await installConditions() } catch { failure = error }
        await withTaskGroup(of: PortError?.self) { group in
            for unit in units {
                group.addTask {
                    do throws(PortError) { try await work(unit) } catch { return error }
                    return nil
                }
                if !concurrently, let error = await group.next() { failure = error ?? failure }
            }
            for await error in group { failure = error ?? failure }
        }
        if let failure { throw failure }
    }

    /// With them, neither a boot nor a deployment starts a unit in a standby.
    private func installConditions() async throws(PortError) {
        let text: String =
            "# Written by holdfast-agent for jobs in agent.yaml.\n[Unit]\nConditionPathExists=\(marker)\n"
        let hasChanged: Bool = try await DedicatedThread.run { () throws(PortError) in
            let folders: [String] = units.map { "\(Self.unitDirectory)/\($0).d" }
                .filter { TextFile.read("\($0)/\(Self.dropIn)") != text }
            for folder in folders {
                try Self.createPublicDirectory(folder)
                try DurableFile.replace("\(folder)/\(Self.dropIn)", with: Array(text.utf8))
                chmod("\(folder)/\(Self.dropIn)", 0o644)
            }
            return !folders.isEmpty
        }
        if hasChanged { try await Self.systemctl("daemon-reload") }
    }

    private func startRecord(of unit: String) -> String { "\(directories.runtime)/\(unit).started" }

    /// An empty file needs no free space.
    private static func touch(_ path: String) throws(PortError) {
        let file: Int32 = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw PortError(.unavailable, "\(path) cannot be created: \(errorText(errno))") }
        close(file)
    }

    private static func remove(_ path: String) throws(PortError) {
        guard unlink(path) != 0, errno != ENOENT else { return }
        throw PortError(.unavailable, "\(path) cannot be removed: \(errorText(errno))")
    }

    private static func createPublicDirectory(_ path: String) throws(PortError) {
        guard mkdir(path, 0o755) == 0 ? chmod(path, 0o755) == 0 : errno == EEXIST else {
            throw PortError(.unavailable, "\(path) cannot be created: \(errorText(errno))")
        }
    }

    /// - Throws: ``PortError/Code/outcomeUnknown`` after the timeout.
    @discardableResult
    private static func systemctl(_ arguments: String..., within timeout: Duration = .seconds(300))
        async throws(PortError) -> String
    {
        let limits = CommandLimits(timeout: timeout, starting: CommandLimits.slowStartTimeout)
        let (end, output): (CommandEnd, String) = await CommandRun(Command(["systemctl"] + arguments), limits: limits)
            .runQuietly()
        // 5: there is no such unit, so it does not run.
        guard end == .exited(0) || arguments.first == "stop" && end == .exited(5) else {
            throw PortError(
                end == .timedOut ? .outcomeUnknown : .unavailable,
                "systemctl \(arguments.joined(separator: " ")): \(end.summary(with: output))"
            )
        }
        return output
    }

    /// For systemd to begin a stop. Another region may start its jobs half a second after a lease has expired.
    private static let minStopTime: Duration = .milliseconds(100)
    private static let unitDirectory: String = "/etc/systemd/system"
    private static let dropIn: String = "holdfast-jobs.conf"
}
