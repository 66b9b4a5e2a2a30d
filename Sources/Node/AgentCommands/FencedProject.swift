import AgentFile
import AgentState
import ComposeDriver
import Domain
import Fences
import Logging
import Ports

/// A Docker Compose project behind a fence: it may run only in the active region (safety contract, 3.6).
package struct FencedProject: Sendable {
    package let application: ApplicationID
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
                FencedProject(application: application, region: region, directories: file.fencing.directories)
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

    /// As with jobs, only knowledge of another active region stops it. A lost lease does not.
    package func stop(log: Logger, if isDeposed: @Sendable () -> Bool) async {
        do throws(PortError) {
            let stopped: [String] = try await region.stop(in: directories, if: isDeposed)
            guard !stopped.isEmpty else { return }
            log.notice("another region is active, so containers were stopped", metadata: ["containers": "\(stopped)"])
        } catch {
            log.warning(
                "containers cannot be stopped",
                metadata: ["application": "\(application)", "reason": "\(error.message)"]
            )
        }
    }
}
