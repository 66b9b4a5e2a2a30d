import Domain
import FileDriver
import Host

extension Deployment {
    /// A Compose file that creates the recorded containers, and reads no other file.
    ///
    /// - Parameters:
    ///   - images: by service, a tag of its recorded image. Otherwise the ID is used.
    ///   - tagged: the names of other images that are known to be right. Otherwise the ID is used.
    ///   - place: where a recorded path is on this host.
    /// - Returns: the file.
    func productionModel(images: [String: String], tagged: [String] = [], place: (Directory) -> Directory) -> JSON {
        var result: JSON = model
        result.set("name", .text(name))
        let secrets: [Directory] = ["secrets", "configs"].flatMap { model.entries($0).values }.compactMap {
            $0["file"]?.string.map { Directory(resolving: $0) }
        }
        for service in services {
            var own: JSON = service.model(among: services.filter { !$0.isIdle })
            for key in ["build", "develop", "env_file", "label_file", "profiles", "volumes_from"] { own.set(key, nil) }
            own.set("image", .text(images[service.name] ?? service.image))
            pinImages(in: &own, except: tagged)
            own.set("labels", Self.filesLabel, .text(files.joined(separator: ",")))
            own.set("labels", Self.environmentFilesLabel, .text(environmentFiles.joined(separator: ",")))
            let foreign: Set<String> = Set(service.hostAddresses).subtracting(HostAddresses.all)
            var ports: [JSON] = own.items("ports")
            // All interfaces could expose a private service.
            for index in ports.indices where foreign.contains(ports[index].text("host_ip")) {
                ports[index].set("host_ip", "127.0.0.1")
            }
            own.set("ports", .list(ports))
            var mounts: [JSON] = own.items("volumes")
            for mount in service.mounts
            where service.declaration(of: mount) != nil || !secrets.contains(place(mount.source)) {
                if mount.missingHostFile != nil { continue }
                var entry: JSON = service.declaration(of: mount) ?? ["target": .text(mount.target)]
                entry.set("read_only", .boolean(mount.isReadOnly))
                entry.set("type", mount.volume == nil ? "bind" : "volume")
                entry.set(
                    "source",
                    .text(mount.volume.map { key(ofVolume: $0) ?? $0 } ?? (mount.link ?? place(mount.source)).path)
                )
                // Compose hands an anonymous volume on to the containers that it creates later.
                if let volume = mount.volume {
                    result.set("volumes", key(ofVolume: volume) ?? volume, ["name": .text(volume), "external": true])
                }
                mounts.append(entry)
            }
            own.set("volumes", .list(mounts))
            result.set("services", service.name, own)
        }
        return result
    }

    /// Replaces the names of a service's ``Service/auxiliaryImages`` with their IDs, because a name may have moved on.
    func pinImages(in service: inout JSON, except tagged: [String] = []) {
        for (key, field) in ["volumes": "source", "pre_start": "image"] where service[key] != nil {
            let entries: [JSON] = service.items(key).map { (declared: JSON) -> JSON in
                var entry: JSON = declared
                if let id = otherImages?[entry.text(field)], !tagged.contains(entry.text(field)) {
                    entry.set(field, .text(id))
                }
                return entry
            }
            service.set(key, .list(entries))
        }
    }
}

extension Deployment.Mount {
    /// Such as /etc/timezone on a newer distribution. Docker would create a directory there, and fail to mount it.
    var missingHostFile: Directory? {
        let path: Directory = link ?? source
        return path.isWithin(Directory.optionalHostPaths) && !path.exists ? path : nil
    }
}

extension Deployment.Service {
    /// Its model without volumes and bind mounts, and without dependencies on services that are not started.
    func model(among started: [Deployment.Service]) -> JSON {
        let names: [String] = started.map(\.name)
        var own: JSON = model
        own.set("pull_policy", "never")
        own.set("volumes", .list(model.items("volumes").filter { !["bind", "volume"].contains($0.text("type")) }))
        own.set("depends_on", .object(model.entries("depends_on").filter { names.contains($0.key) }))
        own.set(
            "links",
            .list(model.strings("links").filter { names.contains(String($0.prefix { $0 != ":" })) }.map(JSON.text))
        )
        return own
    }
}
