import AgentFile
import AgentState
import Domain
import Driver
import Glibc
import Host
import Ports

/// An application that moves between regions, as the agent of one region sees it.
package struct ComposeRegion: Hashable, Sendable {
    private let name: BackupName
    private let definition: ComposeDefinition
    private let docker: Docker
    private let restic: Restic

    /// `nil` if the definition has no `compose`.
    package init?(_ backup: BackupDefinition, named name: BackupName, environment: [String: String]) {
        guard let compose = backup.compose, let restic = backup.restic.map(Restic.init) else { return nil }
        (self.name, definition, docker, self.restic) = (name, compose, Docker(environment: environment), restic)
    }

    /// Two are equal if they select the same containers.
    package static func == (lhs: ComposeRegion, rhs: ComposeRegion) -> Bool {
        lhs.name == rhs.name && lhs.definition.directory == rhs.definition.directory
            && lhs.definition.project == rhs.definition.project
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(name) }

    /// That of the running application, or else of its newest backup; `nil` if there is neither.
    package func exposure(in directories: AgentDirectories) async throws(PortError) -> Exposure? {
        let project: LiveProject = try await LiveProject(definition, docker)
        // A backup or a lost lease stops some of its services, which would hide their ports.
        if TextFile.read(directories.stoppedServices(of: name)) == nil,
            SuspendedWorkers(of: name, in: directories).text.isEmpty, project.containers.contains(where: \.isRunning)
        {
            return try await Exposure(of: project)
        }
        let backups: [ResticBackup] = try await restic.backups(of: name, within: Docker.patience)
        let newest: RecoveryPoint? = backups.compactMap(\.point).max { $0.time < $1.time }
        guard let backup = backups.first(where: { $0.name == newest?.backup }) else { return nil }
        return try await StoredBackup(restic: restic, backup: backup).manifest().exposure
    }

    /// The prefixes from which the engine gives subnets to other projects, and to drills.
    package func addressPools() async throws(PortError) -> [String] {
        let info: JSON = try JSON(printed: await docker.run(["info", "--format={{json .}}"], within: .seconds(30)))
        let configured: [String] = info.items("DefaultAddressPools").map { $0.text("Base") }
        return configured.isEmpty ? ["172.16.0.0/12", "192.168.0.0/16"] : configured
    }

    /// Stops every container that may act on its own, until ``resume(in:)``. Database servers go on behind the fence, and so lose
    /// nothing.
    ///
    /// - Parameters:
    ///   - directories: the agent's.
    ///   - limit: when they are killed; `nil` for their own grace periods.
    /// - Returns: their names.
    /// - Throws: why one may still run, or why they are not listed.
    package func suspend(in directories: AgentDirectories, within limit: Duration?) async throws(PortError) -> [String]
    {
        let running: [Container] = try await LiveProject(definition, docker).containers.filter(\.isRunning)
        let active: [Container] = running.filter { !$0.isStore }
        let workers: [Container] = active + running.filter { $0.isStore && active.contains(where: $0.joins) }
        // A hung disk must not keep them running.
        async let failure: PortError? = DedicatedThread.run { [name] () -> PortError? in
            do throws(PortError) {
                try SuspendedWorkers(of: name, in: directories).add(workers.filter { !$0.isOneOff })
                return nil
            } catch {
                return error
            }
        }
        if let limit, !workers.isEmpty {
            try await docker.run(["stop", "-t", "\(limit.components.seconds)"] + workers.map(\.id))
        } else {
            try await docker.stop(workers)
        }
        if let failure = await failure { throw failure }
        return workers.map(\.name)
    }

    /// Starts the containers that ``suspend(in:within:)`` has stopped, unless a switch has replaced them.
    ///
    /// - Returns: whether there were any.
    package func resume(in directories: AgentDirectories) async throws(PortError) -> Bool {
        let suspended = SuspendedWorkers(of: name, in: directories)
        let (files, text): ([String], String) = await DedicatedThread.run { (suspended.files, suspended.text) }
        var failure: PortError?
        for file in files where !text.isEmpty {
            let start = BackupTool(Command(docker.resumption(of: file)), named: "docker start", within: Docker.patience)
            // After a boot, the engine may not be up yet.
            _ = try await docker.lines(["ps", "--quiet"])
            do throws(PortError) { _ = try await start.output(atMost: 0) } catch { failure = error }
        }
        // A container that keeps failing is left to its health check, but not one whose start was interrupted.
        if failure != nil { _ = try await docker.lines(["ps", "--quiet"]) }
        if !Task.isCancelled { await DedicatedThread.run { suspended.remove() } }
        if let failure { throw failure }
        return !text.isEmpty
    }

    /// Stops its containers, so that neither a backup nor a reboot starts them again. Their data stays.
    ///
    /// - Returns: the names of those that were running.
    package func stop(in directories: AgentDirectories, if isDeposed: @Sendable () -> Bool) async throws(PortError)
        -> [String]
    {
        guard isDeposed() else { return [] }
        await DedicatedThread.run { [name] () -> Void in
            unlink(directories.stoppedServices(of: name))
            FinalBackup(of: name, in: directories).release()
            SuspendedWorkers(of: name, in: directories).remove()
        }
        let containers: [Container] = try await LiveProject(definition, docker).containers
        // The engine may have been slow, and a failback may have created these.
        guard isDeposed() else { return [] }
        let running: [Container] = containers.filter(\.isRunning)
        try await docker.stop(running)
        let restarting: [Container] = containers.filter {
            $0.json.text("HostConfig", "RestartPolicy", "Name") == "always"
        }
        if !restarting.isEmpty { try await docker.run(["update", "--restart=unless-stopped"] + restarting.map(\.id)) }
        return running.map(\.name)
    }
}
