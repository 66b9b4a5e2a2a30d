import AgentFile
import AgentState
import Domain
import Driver
import Glibc
import Host
import Ports

/// An application that moves between regions, as the agent of one region sees it.
package struct ComposeRegion: Sendable {
    private let name: BackupName
    private let definition: ComposeDefinition
    private let docker: Docker
    private let restic: Restic

    /// `nil` if the definition has no `compose`.
    package init?(_ backup: BackupDefinition, named name: BackupName, environment: [String: String]) {
        guard let compose = backup.compose, let restic = backup.restic.map(Restic.init) else { return nil }
        (self.name, definition, docker, self.restic) = (name, compose, Docker(environment: environment), restic)
    }

    /// That of the running application, or else of its newest backup; `nil` if there is neither.
    package func exposure(in directories: AgentDirectories) async throws(PortError) -> Exposure? {
        let project: LiveProject = try await LiveProject(definition, docker)
        // A backup stops some of its services, which would hide their ports.
        if TextFile.read(directories.stoppedServices(of: name)) == nil, project.containers.contains(where: \.isRunning)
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
