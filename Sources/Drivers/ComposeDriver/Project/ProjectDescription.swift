import Domain
import FileDriver
import Host
import Ports

/// Describes a project as it runs, whatever has become of its files (safety contract, 3.17).
struct ProjectDescription {
    var deployment: Deployment
    let project: LiveProject
    /// The services as the files have them now.
    private let declared: [String: JSON]
    let former: Deployment?
    var docker: Docker { project.docker }

    /// - Parameters:
    ///   - project: its containers.
    ///   - model: that of its files; `nil` if they are invalid.
    ///   - earlier: an earlier description, for what neither of these says.
    ///   - paused: the IDs of the containers that a backup has stopped.
    ///   - presumesStarted: whether a project that is wholly stopped is described as it would run.
    /// - Throws: if the engine cannot list its volumes.
    init(
        of project: LiveProject,
        model: JSON?,
        after earlier: Deployment?,
        paused: String = "",
        presumesStarted: Bool = true
    ) async throws(PortError) {
        let name: String = project.name ?? model?.text("name") ?? ""
        former = earlier?.directory == project.directory && earlier?.name == name ? earlier : nil
        (self.project, declared) = (project, model?.entries("services") ?? [:])
        deployment = Deployment(
            name: name,
            directory: project.directory,
            model: model ?? former?.model ?? [:],
            services: []
        )
        (deployment.files, deployment.environmentFiles) = (project.files, project.environmentFiles)
        deployment.model.set("services", nil)
        try await findVolumes()
        let containers: [Container] = project.containers.filter { !$0.isOneOff }
        for name in containers.map(\.service).unique.sorted() { await describe(name, paused: paused) }
        if containers.isEmpty { await describeWithoutContainers() }
        if presumesStarted, !containers.contains(where: \.isRunning) { presumeStarted() }
        await describeNetworks()
        await findImages()
        let unused: [Deployment.Mount] = declared.sorted { $0.key < $1.key }.flatMap { mounts(declaredBy: $0.value) }
            .compactMap(\.self)
        deployment.unusedMounts = (unused + deployment.volumes.sorted { $0.key < $1.key }.compactMap(namedMount))
        separateSecrets()
    }

    // MARK: Volumes

    /// Those of its containers, those that its files name, and those that Compose has created for it.
    private mutating func findVolumes() async throws(PortError) {
        let mounted: [String] = project.containers.filter { !$0.isOneOff }.flatMap { $0.json.items("Mounts") }
            .filter { $0["Type"] == "volume" }.map { $0.text("Name") }
        let named: [String] = deployment.model.entries("volumes").values.map { $0.text("name") }
        // Compose leaves anonymous volumes behind when it removes their containers.
        let left: [String] =
            project.containers.isEmpty ? former?.services.flatMap(\.mounts).compactMap(\.volume) ?? [] : []
        let format: String = "--format={{.Name}} {{.Label \"\(Container.projectLabel)\"}}"
        let present: [String] = try await docker.lines(["volume", "ls", format]).compactMap { line in
            let fields: [String] = line.fields(separatedBy: " ")
            return (named + left).contains(fields[0]) || fields.last == deployment.name ? fields[0] : nil
        }
        for json in try await docker.inspect("volume", (mounted + present).unique) {
            let (name, key): (String, String) = (json.text("Name"), json.text("Labels", Deployment.volumeLabel))
            deployment.volumes[name] = Deployment.Volume(json)
            // The files no longer have it, or give its key to another volume.
            guard !named.contains(name), !key.isEmpty else { continue }
            deployment.model.set(
                "volumes",
                deployment.model[["volumes", key]] == nil ? key : name,
                ["name": .text(name)]
            )
        }
    }

    private func namedMount(_ name: String, _ volume: Deployment.Volume) -> Deployment.Mount? {
        deployment.key(ofVolume: name).map { _ in Deployment.Mount(source: volume.path, target: "", volume: name) }
    }

    /// `nil` for each whose source does not exist.
    private func mounts(declaredBy service: JSON) -> [Deployment.Mount?] {
        service.items("volumes").filter { ["bind", "volume"].contains($0.text("type")) && $0["source"] != nil }.map {
            entry in
            let volume: String? =
                entry["type"] == "volume" ? deployment.model.text("volumes", entry.text("source"), "name") : nil
            let mount: Deployment.Mount = mount(
                Directory(path: entry.text("source")),
                or: volume,
                at: entry.text("target"),
                isReadOnly: entry["read_only"] == true
            )
            return (volume.map { deployment.volumes[$0] != nil } ?? mount.source.exists) ? mount : nil
        }
    }

    private func mount(_ written: Directory, or volume: String?, at target: String, isReadOnly: Bool)
        -> Deployment.Mount
    {
        let source: Directory = volume.flatMap { deployment.volumes[$0]?.path } ?? Directory(resolving: written.path)
        let link: Directory? = volume == nil && written != source ? written : nil
        return Deployment.Mount(source: source, target: target, isReadOnly: isReadOnly, volume: volume, link: link)
    }

    // MARK: Services

    private mutating func describe(_ name: String, paused: String) async {
        let own: [Container] = project.containers(of: name)
        guard let container = own.first(where: \.isRunning) ?? own.first else { return }
        let known: Deployment.Service? = former?.service(named: name)
        let image: JSON? = try? await docker.inspect("image", [container.json.text("Image")]).first
        let model: JSON = container.settings(
            declared: (known?.container == container.id ? known?.model : nil) ?? declared[name] ?? known?.model ?? [:],
            image: image?["Config"] ?? [:],
            among: project.containers
        )
        var service = Deployment.Service(name: name, model: model, image: container.json.text("Image"), mounts: [])
        service.container = container.id
        service.mounts = container.json.items("Mounts").filter { ["bind", "volume"].contains($0.text("Type")) }.map {
            mount(
                project.present(Directory(path: $0.text("Source")), for: container),
                or: $0["Name"]?.string,
                at: $0.text("Destination"),
                isReadOnly: $0["RW"] == false
            )
        }.sorted { $0.target < $1.target }
        service.isDatabase =
            container.mainProcess.map { Database.Engine(program: $0.program) != nil } ?? known?.isDatabase ?? false
        let hasFailed: Bool = container.status == "restarting" || !container.isRunning && container.hasFailed
        // A job that has failed must not run again by itself.
        let isServer: Bool =
            model["ports"] != nil || ["always", "unless-stopped"].contains(model.text("restart"))
            || hasFailed && (service.isDatabase || known?.isIdle == false)
        service.isIdle =
            !container.isRunning && (!isServer || model["profiles"] != nil) && !paused.contains(container.id)
        service.hadFailed = hasFailed && model["profiles"] == nil ? true : nil
        // The host's own listeners would count too.
        if model["network_mode"] == nil, container.isRunning {
            service.listeningPorts = container.listeningPorts.filter(container.exposes)
        }
        service.model.set("scale", own.count > 1 ? .integer(own.count) : nil)
        if model["deploy"] != nil { service.model.set("deploy", "replicas", nil) }
        if own.count == 1, service.mayStoreHostName { service.model.set("hostname", .text(container.hostName)) }
        deployment.services.append(service)
    }

    /// After `docker compose down`, its data was last written by what the last backup has found, or else by what its files
    /// have. A service that lacks its image or a mount has never run.
    private mutating func describeWithoutContainers() async {
        for var service in former?.services ?? [] {
            service.mounts.removeAll { $0.volume.map { deployment.volumes[$0] == nil } ?? !$0.source.exists }
            service.mounts = service.mounts.map {
                mount(($0.link ?? $0.source), or: $0.volume, at: $0.target, isReadOnly: $0.isReadOnly)
            }
            deployment.services.append(service)
        }
        for kind in ["networks", "secrets", "configs"] {
            let known: [String: JSON] = former?.model.entries(kind) ?? [:]
            deployment.model.set(kind, .object(deployment.model.entries(kind).merging(known) { $1 }))
        }
        guard deployment.services.isEmpty else { return }
        for (name, model) in declared.sorted(by: { $0.key < $1.key }) where model["profiles"] == nil {
            let mounts: [Deployment.Mount?] = mounts(declaredBy: model)
            guard !mounts.contains(where: { $0 == nil }), let image = await docker.imageID(imageName(of: name, model))
            else { continue }
            var service = Deployment.Service(name: name, model: model, image: image, mounts: mounts.compactMap(\.self))
            for (kind, folder) in ["secrets": "/run/secrets", "configs": ""] {
                for use in model.items(kind) {
                    guard let file = deployment.model[[kind, use.text("source"), "file"]]?.string else { continue }
                    let target: String = use["target"]?.string ?? use.text("source")
                    service.mounts.append(
                        mount(
                            Directory(path: file),
                            or: nil,
                            at: target.hasPrefix("/") ? target : "\(folder)/\(target)",
                            isReadOnly: true
                        )
                    )
                }
            }
            deployment.services.append(service)
        }
    }

    /// The restore of a stopped project starts what ran before or, if that is unknown, all but the jobs.
    private mutating func presumeStarted() {
        let jobs: [String] = deployment.services.flatMap { service in
            service.model.entries("depends_on").filter { $0.value["condition"] == "service_completed_successfully" }
                .keys
        }
        for (index, service) in deployment.services.enumerated() {
            let isOptional: Bool = service.model["profiles"] != nil || jobs.contains(service.name)
            deployment.services[index].isIdle = former?.service(named: service.name)?.isIdle ?? isOptional
        }
    }

    /// A secret or config from a file is a mount. A config with `content` gets that which its container has.
    private mutating func separateSecrets() {
        for kind in ["secrets", "configs"] {
            let declared: [String: JSON] = deployment.model.entries(kind)
            var used: JSON = [:]
            for (index, service) in deployment.services.enumerated() {
                let container: Container? = project.containers.first { $0.id == service.container && $0.isRunning }
                let isKnown: Bool = former?.service(named: service.name)?.container == service.container
                let uses: [JSON] = service.model.items(kind).compactMap { (declaration: JSON) -> JSON? in
                    let name: String = declaration.text("source")
                    let known: JSON? = former?.model[[kind, name]]
                    guard var definition = (isKnown ? known : nil) ?? declared[name] ?? known, definition["file"] == nil
                    else { return nil }
                    var use: JSON = declaration
                    use.set("target", declaration["target"] ?? (kind == "configs" ? .text("/\(name)") : nil))
                    if definition["content"] != nil, let container {
                        guard
                            let text = container.path(Directory(path: use.text("target"))).flatMap({
                                TextFile.read($0.path)
                            })
                        else { return nil }
                        definition.set("content", .text(text))
                    }
                    // Compose recreates only some of the services that share it.
                    let key: String = used[name] ?? definition == definition ? name : "\(name)-\(service.name)"
                    use.set("source", .text(key))
                    used.set(key, definition)
                    return use
                }
                deployment.services[index].model.set(kind, JSON.list(uses).ifSet)
            }
            deployment.model.set(kind, used.ifSet)
        }
    }

    // MARK: Images

    private func imageName(of service: String, _ model: JSON) -> String {
        model["image"]?.string ?? "\(deployment.name)-\(service)"
    }

    private mutating func findImages() async {
        let absent: [String] = declared.filter {
            deployment.service(named: $0.key) == nil && $0.value["profiles"] != nil
        }
        .map { imageName(of: $0.key, $0.value) }
        var others: [String: String] = [:]
        for name in (deployment.services.flatMap(\.auxiliaryImages) + absent).unique {
            others[name] = await docker.imageID(name)
        }
        deployment.otherImages = others
        for (index, service) in deployment.services.enumerated() {
            let tagged: String? = await docker.imageID(imageName(of: service.name, service.model))
            deployment.services[index].hasLostTag = tagged == service.image ? nil : true
        }
    }
}

extension Deployment.Service {
    /// A service that uses Docker's socket may rely on the default instead, to find its own container.
    fileprivate var mayStoreHostName: Bool {
        [nil, "bridge"].contains(model["network_mode"]?.string) && model["uts"] == nil
            && model[["environment", "DOCKER_HOST"]] == nil
            && !mounts.contains { $0.source.path.hasSuffix("docker.sock") }
            && mounts.contains { !$0.isReadOnly }
    }
}
