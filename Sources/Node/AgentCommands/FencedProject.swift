import AgentFile
import AgentState
import ComposeDriver
import Domain
import Fences
import Logging
import Ports

/// A Docker Compose project behind a fence: it may run only under its lease (safety contract, 3.6).
package struct FencedProject: Hashable, Sendable {
    package let application: ApplicationID
    let name: BackupName
    private let region: ComposeRegion
    private let directories: AgentDirectories

    /// - Throws: ``PortError/Code/rejected`` for a project whose fence could not stop its writes.
    package static func all(in file: AgentConfiguration, environment: [String: String]) throws(PortError)
        -> [FencedProject]
    {
        var projects: [FencedProject] = []
        for (name, backup) in try file.backupDefinitions.sorted(by: { $0.key < $1.key }) {
            guard let region = ComposeRegion(backup, named: name, environment: environment) else { continue }
            if file.fencing.fences == nil, !file.own.controllers.isEmpty {
                throw PortError(
                    .rejected,
                    "backups.\(name).compose: the application has no fence; add one under fences, or write fences: {} if it never moves"
                )
            }
            guard let fences = file.fencing.fences, !fences.isEmpty else { continue }
            guard let application = backup.take?.application else {
                throw PortError(.rejected, "backups.\(name): a region that takes over must take backups too; add take")
            }
            guard fences[application]?.guardsContainers == true else {
                throw PortError(
                    .rejected,
                    "fences.\(application): does not cover the containers of backups.\(name); write only their subnet and ports, such as {addresses: [10.213.0.0/24], ports: [80, 5432]}"
                )
            }
            projects.append(
                FencedProject(
                    application: application,
                    name: name,
                    region: region,
                    directories: file.fencing.directories
                )
            )
        }
        return projects
    }

    /// How clients could get around the fence, now or after a restore of the newest backup.
    package func gaps(in fence: FenceDefinition) async throws(PortError) -> [String] {
        let exposure: Exposure? = try await region.exposure(in: directories)
        let uncovered: [String] = fence.gaps(
            forContainersAt: exposure?.addresses ?? [],
            ports: exposure?.ports ?? [],
            pools: try await region.addressPools(),
            at: "fences.\(application)"
        )
        return (exposure?.obstacles ?? []) + uncovered
    }

    /// Stops its workers until the lease returns. They are killed after `limit`, if there is one.
    func suspend(within limit: Duration?, log: Logger) async throws(PortError) {
        let stopped: [String] = try await region.suspend(in: directories, within: limit)
        guard !stopped.isEmpty else { return }
        log.warning("the lease has ended, so containers were stopped", metadata: ["containers": "\(stopped)"])
    }

    func resume(log: Logger) async throws(PortError) {
        guard try await region.resume(in: directories) else { return }
        log.notice("the lease is back, so containers were started", metadata: ["application": "\(application)"])
    }

    /// Stops all its containers for good.
    func stop(log: Logger, if isDeposed: @Sendable () -> Bool) async throws(PortError) {
        let stopped: [String] = try await region.stop(in: directories, if: isDeposed)
        guard !stopped.isEmpty else { return }
        log.notice("another region is active, so containers were stopped", metadata: ["containers": "\(stopped)"])
    }
}
