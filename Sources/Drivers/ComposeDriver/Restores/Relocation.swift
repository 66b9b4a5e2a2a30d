import Domain
import FileDriver
import Ports

/// How a project has moved since a backup. Compose names a project after its directory, and volumes after the project.
struct Relocation: Sendable {
    private let directory: (old: Directory, new: Directory)
    private let name: (old: String, new: String)

    init(of deployment: Deployment, to directory: Directory, named name: String) {
        (self.directory, self.name) = ((deployment.directory, directory), (deployment.name, name))
    }

    /// `nil` if it is where it was.
    init?(of deployment: Deployment, on site: ComposeSite) async throws(PortError) {
        let directory = Directory(resolving: site.definition.directory.path)
        guard Directory(resolving: deployment.directory.path) != directory else { return nil }
        guard
            !deployment.files.contains(where: {
                deployment.directory.contains(Directory(path: $0)) && Directory(path: $0).exists
            })
        else {
            throw PortError(
                .rejected,
                "it is a backup of \(deployment.directory), which still has a project; set \(site.setting).directory to that or, if this is the same project, rename that directory"
            )
        }
        let live: LiveProject = try await LiveProject(site.definition, site.docker)
        let resolved: String? = if let name = live.name { name } else { try? await live.model().text("name") }
        self.init(of: deployment, to: directory, named: resolved ?? deployment.name)
    }

    func path(_ old: Directory) -> Directory {
        directory.old.contains(old) ? old.moving(directory.old, to: directory.new) : old
    }

    /// Of a volume or a network.
    func name(_ old: String) -> String {
        old.hasPrefix("\(name.old)_") ? name.new + old.dropFirst(name.old.count) : old
    }

    /// The sources of its mounts keep their paths in the backup, which ``Staging/production(of:)`` translates.
    func apply(to deployment: inout Deployment) {
        func text(_ old: String) -> String { old.hasPrefix("/") ? path(Directory(path: old)).path : name(old) }
        func translated(_ json: JSON) -> JSON {
            if case .object(let fields) = json { return .object(fields.mapValues(translated)) }
            return json.string.map { .text(text($0)) } ?? json
        }
        (deployment.directory, deployment.name) = (directory.new, name.new)
        (deployment.files, deployment.environmentFiles) = (
            deployment.files.map(text), deployment.environmentFiles.map(text)
        )
        deployment.model = translated(deployment.model)
        deployment.externalNetworks = deployment.externalNetworks.map { Dictionary($0.map { (name($0), $1) }) { $1 } }
        let volumes: [(String, Deployment.Volume)] = deployment.volumes.map { key, old in
            var volume: Deployment.Volume = old
            volume.options = old.options.mapValues(text)
            if old.labels[Container.projectLabel] == name.old, name.new != name.old {
                // Compose would offer to recreate a volume whose hash has the old name.
                volume.labels = old.labels.filter { !$0.key.hasSuffix("config-hash") }
                volume.labels[Container.projectLabel] = name.new
            }
            return (name(key), volume)
        }
        deployment.volumes = Dictionary(volumes) { $1 }
        func moved(_ old: Deployment.Mount) -> Deployment.Mount {
            var mount: Deployment.Mount = old
            (mount.volume, mount.link) = (old.volume.map(name), old.link.map(path))
            return mount
        }
        deployment.unusedMounts = deployment.unusedMounts?.map(moved)
        for (index, service) in deployment.services.enumerated() {
            deployment.services[index].mounts = service.mounts.map(moved)
        }
    }
}
