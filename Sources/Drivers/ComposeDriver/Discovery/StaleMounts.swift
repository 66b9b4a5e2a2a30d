import Domain
import FileDriver
import Host
import Ports

extension Discovery {
    /// A container keeps what it mounted at its start, even if that path is then replaced, unmounted or mounted over on the
    /// host (moby/moby issue 15793). A backup saves the host's version.
    ///
    /// - Returns: a warning for each such path.
    /// - Throws: if a container may have written data there.
    func staleMountWarnings() throws(PortError) -> [String] {
        var warnings: [String] = []
        for service in manifest.deployment.services {
            guard let container = project.containers(of: service.name).first(where: \.isRunning) else { continue }
            for mount in service.mounts where manifest.store(of: mount)?.omission == nil {
                for (host, target) in paths(of: mount, in: service) {
                    guard let own = container.path(target), let used = own.attributes, let saved = host.attributes,
                        (used.st_dev, used.st_ino) != (saved.st_dev, saved.st_ino)
                    else { continue }
                    let finding: String = "\(host) was replaced or remounted after \(service.name) had started"
                    // Editors replace a file with a newer one.
                    let isEdit: Bool =
                        own.isFile && used.st_mtim.tv_sec <= saved.st_mtim.tv_sec
                        && !SQLiteFiles.suffixes.contains(where: host.path.hasSuffix)
                    guard mount.isReadOnly || isEdit || !own.hasContent else {
                        let remedy: String =
                            "put the original back, or pause writes, copy \(own) there and restart \(service.name); if it only reads that path, mount it with :ro"
                        throw PortError(.rejected, "\(finding), so a backup would lack the data in use; \(remedy)")
                    }
                    warnings.append("\(finding); the backup has the new version")
                }
            }
        }
        return warnings
    }

    /// Its source and the host's mount points below that, unless another mount hides them from the container.
    private func paths(of mount: Deployment.Mount, in service: Deployment.Service) -> [(Directory, target: Directory)] {
        let source: Directory = mount.source.appending(service.declaration(of: mount)?.text("volume", "subpath") ?? "")
        let top = Directory(path: mount.target)
        let nested: [Directory] = service.mounts.map { Directory(path: $0.target) }.filter { !$0.contains(top) }
        let saved: [Directory] = manifest.snapshots.flatMap(\.paths).filter(source.contains)
        return ([source] + saved).unique.map { ($0, target: $0.moving(source, to: top)) }.filter {
            !$0.target.isWithin(nested)
        }
    }
}
