import AgentFile
import Domain
import FileDriver

/// One application's settings, and the host that it runs on.
struct ComposeSite: Sendable {
    let name: BackupName
    let definition: ComposeDefinition
    let docker: Docker
    let protected: [ProtectedPath]

    /// Where agent.yaml defines it.
    var setting: String { "backups.\(name).compose" }

    /// Holdfast's files, which may lie in the project directory.
    var ownPaths: [Directory] {
        (protected.map(\.path) + ["\(definition.directory)/.holdfast"]).map { Directory(resolving: $0) }
    }

    /// An entry of `exclude` is a mount's name, a path below one, or a path on the host.
    func excludedPaths(in deployment: Deployment) -> [Directory] {
        (definition.exclude ?? []).flatMap { (entry: String) -> [Directory] in
            let inVolumes: [Directory] = deployment.services.flatMap { service in
                service.mounts.compactMap { (mount: Deployment.Mount) -> Directory? in
                    guard let volume = mount.volume else { return nil }
                    let name: String? = [volume, deployment.label(of: mount, in: service)].first {
                        "\(entry)/".hasPrefix("\($0)/")
                    }
                    return name.map { mount.source.appending(String(entry.dropFirst($0.count))) }
                }
            }
            guard inVolumes.isEmpty else { return inVolumes }
            return [Directory(resolving: entry.hasPrefix("/") ? entry : "\(deployment.directory)/\(entry)")]
        }
    }
}
