import AgentFile
import AgentState
import Domain
import FileDriver

/// One application's settings, and the host that it runs on.
struct ComposeSite: Sendable {
    let name: BackupName
    let definition: ComposeDefinition
    let docker: Docker
    let protected: [ProtectedPath]
    /// Whether another region may have the application, so that stopped containers here may have outdated data.
    var hasStandby: Bool = false

    /// Where agent.yaml defines it.
    var setting: String { "backups.\(name).compose" }

    func state(in directories: AgentDirectories) -> Directory {
        Directory(path: "\(directories.restores)/\(name).compose")
    }

    /// Has the manifest of the last backup, or of a later restore.
    func lastManifest(in directories: AgentDirectories) -> Directory {
        state(in: directories).appending(Manifest.fileName)
    }

    /// Holdfast's files, which may lie in the project directory.
    var ownPaths: [Directory] {
        (protected.map(\.path) + ["\(definition.directory)/.holdfast"]).map { Directory(resolving: $0) }
    }

    /// An entry of `exclude` is a mount's name, a path below one, or a path on the host.
    func excludedPaths(in deployment: Deployment) -> [Directory] {
        (definition.exclude ?? []).flatMap { (entry: String) -> [Directory] in
            let inVolumes: [Directory] = deployment.allMounts.compactMap { (mount, service) -> Directory? in
                guard let volume = mount.volume else { return nil }
                let name: String? = [volume, deployment.label(of: mount, in: service)].first {
                    "\(entry)/".hasPrefix("\($0)/")
                }
                return name.map { mount.source.appending(String(entry.dropFirst($0.count))) }
            }.unique
            guard inVolumes.isEmpty else { return inVolumes }
            return [Directory(resolving: entry.hasPrefix("/") ? entry : "\(deployment.directory)/\(entry)")]
        }
    }
}
