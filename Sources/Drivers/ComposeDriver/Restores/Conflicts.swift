import Domain
import FileDriver
import Ports

extension ComposeSite {
    /// The data of a backup that a restore leaves to another running project: that project's own volumes, and whatever they
    /// share if this one has no container. A recovery of several projects thus restores it with the first.
    static func adoptedPaths(of manifest: Manifest, _ docker: Docker) async throws(PortError) -> [Directory] {
        let all: [Container] = try await docker.containers(labelled: Container.directoryLabel)
        let isPresent: Bool = all.contains { $0.project == manifest.deployment.name }
        let others: [Container] = all.filter {
            $0.isRunning && $0.label(ApplicationCopy.labelKey).isEmpty && $0.directory.exists
                && $0.directory != manifest.deployment.directory && $0.project != manifest.deployment.name
        }
        let used: [JSON] = others.flatMap { $0.json.items("Mounts") }
        return manifest.deployment.allMounts.map(\.mount).filter { mount in
            guard manifest.store(of: mount)?.omission == nil, !manifest.deployment.directory.contains(mount.source)
            else { return false }
            let owner: String? = mount.volume.flatMap {
                manifest.deployment.volumes[$0]?.labels[Container.projectLabel]
            }
            guard !isPresent || others.contains(where: { $0.project == owner }) else { return false }
            return used.contains {
                mount.volume == $0["Name"]?.string
                    && (mount.volume != nil || Directory(resolving: $0.text("Source")) == mount.source)
            }
        }.map(\.source).unique
    }

    /// Refuses to take data or names away from containers that belong to something else.
    func requireNoConflict(with deployment: Deployment, replacing paths: [Directory], except preserved: [Directory])
        async throws(PortError)
    {
        try deployment.requireDetached()
        let directory = Directory(resolving: definition.directory.path)
        let names: [String] = deployment.services.map { $0.model.text("container_name") }
        let published: [JSON] = deployment.services.filter { !$0.isIdle }.flatMap { $0.model.items("ports") }
        let own: [String] = try await LiveProject(definition, docker, former: deployment).containers.map(\.id)
        func isOwn(_ one: Container) -> Bool { own.contains(one.id) }
        let all: [Container] = try await docker.containers()
        for other in all where other.label(ApplicationCopy.labelKey).isEmpty && !isOwn(other) {
            if names.contains(other.name)
                || other.project == deployment.name && !other.label(Container.directoryLabel).isEmpty
            {
                throw PortError(
                    .rejected,
                    "the container \(other.name) is not from \(directory), but uses its names, and perhaps its volumes; remove it only if the restore should replace it"
                )
            }
            guard other.isRunning else { continue }
            if let owner = all.first(where: { other.joins($0) && isOwn($0) }) {
                throw PortError(
                    .rejected,
                    "the container \(other.name) shares a namespace of \(owner.name); stop it, and recreate it afterwards"
                )
            }
            if let port = published.first(where: other.occupies) {
                throw PortError(.rejected, "the container \(other.name) uses port \(port.text("published")); stop it")
            }
            for mount in other.json.items("Mounts") {
                let source: Directory = Directory(
                    resolving: deployment.volumes[mount.text("Name")]?.path.path ?? mount.text("Source")
                )
                guard source.isWithin(paths), !source.isWithin(preserved) else { continue }
                throw PortError(
                    .rejected,
                    "the container \(other.name) also uses \(source); stop it for a restore, or make it a service of this project"
                )
            }
        }
    }
}

extension Container {
    /// `port` is an entry of a service's `ports`.
    fileprivate func occupies(_ port: JSON) -> Bool {
        let own: [JSON] = json.entries("NetworkSettings", "Ports").filter { $0.key.hasSuffix(port.text("protocol")) }
            .values.flatMap(\.elements)
        return own.contains { binding in
            let addresses: Set<String> = [binding.text("HostIp"), port.text("host_ip")]
            return binding.text("HostPort") == port.text("published")
                && (addresses.count == 1 || !addresses.isDisjoint(with: ["", "0.0.0.0"]))
        }
    }
}
