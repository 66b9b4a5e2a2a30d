import AgentState
import CDriverScripts
import Domain
import Driver
import Host
import Ports

/// Stops services for a backup, and makes sure that they start again (safety contract, 3.17).
///
/// They are listed on disk first. If this process dies, a watchdog starts them. If that dies too, as in a reboot, the
/// list makes a backup due, which begins by starting them.
struct ServicePause: Sendable {
    private let site: ComposeSite
    private let list: String
    private let finalBackup: FinalBackup
    private let stops: ServiceStops
    private let suspended: SuspendedWorkers
    private var lockFile: String { "\(list).lock" }

    init(_ site: ComposeSite, in directories: AgentDirectories) {
        (self.site, list) = (site, directories.stoppedServices(of: site.name))
        finalBackup = FinalBackup(of: site.name, in: directories)
        stops = ServiceStops(of: site.name, in: directories)
        suspended = SuspendedWorkers(of: site.name, in: directories)
    }

    /// The IDs of the containers that a backup, or the end of a lease, has stopped.
    var stopped: String { (TextFile.read(list) ?? "") + suspended.text }

    /// `tiers` are in the order in which they start. `work` gets their containers once they have stopped.
    func hold<Value: Sendable>(
        _ tiers: [[Container]],
        during work: @escaping @Sendable ([Container]) async throws(PortError) -> Value
    )
        async throws(PortError) -> Value
    {
        let ids: [[String]] = tiers.map { $0.map(\.id) }.filter { !$0.isEmpty }
        guard !ids.isEmpty else { return try await work([]) }
        let lock: FileLock = try await self.lock()
        defer { lock.release() }
        let detached: [String] = [
            "sh", "-c", #"setsid --fork "$@" </dev/null >/dev/null 2>&1"#, "sh", "flock", lockFile,
        ]
        _ = try await BackupTool(Command(detached + resumption), named: "the watchdog").output(atMost: 0)
        try stops.record(at: SystemTime().wall)
        try DurableFile.replace(list, with: Array(ids.map { $0.joined(separator: " ") + "\n" }.joined().utf8))
        let limit: Duration = site.definition.downtimeLimit
        let timeout = Precondition(every: limit) { () throws(PortError) in
            throw PortError(
                .unavailable,
                "gave up after \(limit.text) of downtime; raise \(site.setting).max_downtime, or use cold_copy"
            )
        }
        let result: Result<Value, PortError>
        do throws(PortError) {
            result = .success(try await timeout.hold { () async throws(PortError) in try await stopping(tiers, work) })
        } catch {
            result = .failure(error)
        }
        if case .success(let value) = result, finalBackup.isRequested {
            // The watchdog starts them if the move does not happen.
            try finalBackup.hold()
            return value
        }
        try await StepContext.cleanUp { () async throws(PortError) in try await start() }
        return try result.get()
    }

    /// Starts what an earlier process has left stopped.
    func resume() async throws(PortError) {
        guard !stopped.isEmpty else { return }
        let lock: FileLock = try await self.lock()
        defer { lock.release() }
        try await start()
    }

    private func stopping<Value>(_ tiers: [[Container]], _ work: ([Container]) async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        for tier in tiers.reversed() { try await site.docker.stop(tier) }
        let before: [Container] = try await LiveProject(site.definition, site.docker).containers
        let value: Value = try await work(before.filter { one in tiers.joined().contains { $0.id == one.id } })
        let after: [Container] = try await LiveProject(site.definition, site.docker).containers
        for container in tiers.joined() where !after.contains(where: { $0.id == container.id }) {
            throw PortError(
                .unavailable,
                "\(container.name) was removed during the backup, so its service may be down; check its volumes, and run docker compose up --detach"
            )
        }
        for container in after {
            let isUnchanged: Bool = before.contains { $0.id == container.id && $0.startedAt == container.startedAt }
            guard !isUnchanged || container.isRunning && tiers.joined().contains(where: { $0.id == container.id })
            else { continue }
            throw PortError(.unavailable, "something else has started \(container.name) during the backup; try again")
        }
        return value
    }

    private var resumption: [String] { site.docker.resumption(of: list) }

    private func start() async throws(PortError) {
        _ = try await BackupTool(Command(resumption), named: "starting the services", within: Docker.patience).output(
            atMost: 0
        )
    }

    private func lock() async throws(PortError) -> FileLock {
        let lock: FileLock? = try await DedicatedThread.run { () throws(PortError) in
            try FileLock.take(lockFile, .exclusive, within: .seconds(120))
        }
        guard let lock else {
            throw PortError(.unavailable, "an earlier backup is still starting the services; check Docker")
        }
        return lock
    }
}

extension Docker {
    /// The command that starts the containers in a file, line by line, and then removes it.
    func resumption(of list: String) -> [String] {
        prefix + ["sh", "-c", String(cString: script_compose_resume), "sh", list]
    }
}
