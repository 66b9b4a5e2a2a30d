import Domain
import Driver
import FileDriver
import Host
import Ports

/// Puts a copy into production, or the original back. No container exists while data moves, so that not even a reboot
/// starts the application on half of it.
struct ApplicationSwitch: Sendable {
    private let copy: ApplicationCopy
    private var record: ApplicationCopy.Record
    /// Whether this call has touched a container.
    private(set) var hasBegun: Bool = false
    private var site: ComposeSite { copy.site }
    private var docker: Docker { copy.site.docker }

    /// What it starts from the backup.
    private var restored: Deployment { record.manifest.deployment.limited(to: record.service.map { [$0] }) }
    /// The services whose containers it replaces; `nil` for all.
    private var affected: [String]? {
        record.service.map { ([$0] + (record.before?.deployment?.users(of: record.staging) ?? [])).unique }
    }

    init(to copy: ApplicationCopy) throws(PortError) { (self.copy, record) = (copy, try copy.record()) }

    /// Throws why a switch would fail, or would harm another application. It changes nothing.
    func preflight() async throws(PortError) {
        let (deployment, staging): (Deployment, Staging) = (restored, record.staging)
        if let obstacle = staging.obstacle { throw PortError(.rejected, obstacle) }
        try record.manifest.deployment.requireOwnNamespaces(of: affected ?? [])
        let replaced: [Directory] = staging.replaced.map(staging.production(of:))
        try await site.requireNoConflict(with: deployment, replacing: replaced, except: staging.preserved)
        for mount in deployment.services.flatMap(\.mounts) where record.manifest.store(of: mount)?.omission == nil {
            // The host maintains such a link, as certbot does.
            if mount.isReadOnly, record.manifest.store(of: mount)?.isDirectory == false,
                mount.link.map(deployment.directory.contains) == false
            {
                continue
            }
            guard let link = mount.link, link.hasContent, !link.parent.isWithin(replaced),
                Directory(resolving: link.path) != staging.production(of: mount.source)
            else { continue }
            throw PortError(
                .rejected,
                "\(link) no longer leads to \(mount.source), as it did in the backup; move it away"
            )
        }
        let present: [String] = try await docker.lines(["volume", "ls", "--quiet"]).filter {
            deployment.volumes[$0] != nil
        }
        for json in try await docker.inspect("volume", present) {
            guard let saved = deployment.volumes[json.text("Name")]?.path, saved.isWithin(staging.replaced),
                Deployment.Volume(json).path != staging.production(of: saved)
            else { continue }
            throw PortError(
                .rejected,
                "the volume \(json.text("Name")) has moved since the backup; save its data, and remove it"
            )
        }
        _ = try await docker.inspect("image", record.manifest.images)
        try await project(deployment, images: [:], place: staging.production(of:)).compose(["config", "--quiet"])
    }

    /// Moves the copy to an empty host's place and back.
    func rehearse() async throws(PortError) {
        let staging: Staging = record.staging.rehearsal
        try await staging.moveIn(from: .copy)
        try await staging.completeProject()
        try await staging.moveOut(to: .copy)
    }

    /// If `isLenient`, an application that does not work causes only a warning.
    mutating func switchOver(isLenient: Bool) async throws(PortError) -> [String: String] {
        let (deployment, staging): (Deployment, Staging) = (restored, record.staging)
        if record.before == nil {
            try await copy.tearDown()
            try await preflight()
            try requireInactiveData()
            record.before = try await current()
            do throws(PortError) {
                try record.before?.deployment?.requireOwnNamespaces(of: affected ?? [])
                if record.service != nil { try record.before?.deployment?.requireOwnData(besides: deployment, staging) }
            } catch {
                record.before = nil
                throw error
            }
            try copy.store(record)
        }
        try await createVolumes(of: deployment)
        try await activate(.copy)
        if record.service == nil, record.before?.hadFiles == false || record.before?.deployment == nil {
            try await staging.completeProject()
        }
        for mount in deployment.services.flatMap(\.mounts) where record.manifest.store(of: mount)?.omission == nil {
            guard let link = mount.link, !link.exists else { continue }
            try link.parent.createAll(like: Directory(path: "/"))
            try await BackupTool.run("ln", "--symbolic", "--no-target-directory", "--", mount.source.path, link.path)
        }
        if let service = record.service {
            // A page may also depend on the services that stay as they are.
            _ = try await start(deployment, place: staging.production(of:))
            let others: [String]? = affected?.filter { $0 != service }
            if let users = record.before?.deployment?.limited(to: others) { _ = try await start(users) { $0 } }
            await warnOfNewerImages(than: deployment)
            return outputs(keeping: .original)
        }
        // The next backup may find no container, or a check that no longer leads anywhere.
        try? site.lastManifest(in: copy.context.directories).write(record.manifest)
        let pages: [Manifest.Page] = record.manifest.pages(or: site.definition.checks)
        var summary: String?
        do throws(PortError) {
            let dispensable: [String] = record.manifest.dispensableServices(besides: pages)
            _ = try await start(deployment, dispensable: dispensable, place: staging.production(of:))?.request(pages)
            await warnOfNewerImages(than: deployment)
        } catch {
            guard isLenient, copy.context.interruption == nil else { throw error }
            summary = "the copy is in production, but does not work: \(error.message)"
        }
        return outputs(keeping: .original, summary)
    }

    /// Compose does not name the files behind `include` and `extends`, so a switch cannot replace them.
    private func warnOfNewerImages(than deployment: Deployment) async {
        guard let model = try? await live().model() else { return }
        for service in deployment.services {
            guard let image = service.model["image"]?.string,
                model[["services", service.name, "image"]]?.string ?? image != image
            else { continue }
            copy.context.print("warning: before docker compose up, set the image of \(service.name) back to \(image)")
        }
    }

    /// The original may be what was broken, so the undo is complete even if that does not start.
    mutating func undo() async throws(PortError) -> [String: String] {
        guard let before = record.before else { return outputs(keeping: .copy) }
        let original: Deployment? = before.deployment?.limited(to: affected)
        if let deployment = original {
            try await requireRemains(of: deployment)
            try reportCreatedLinks(to: deployment)
            try await createVolumes(of: deployment)
        }
        try await activate(.original)
        guard let deployment = original else {
            return outputs(
                keeping: .copy,
                "the original data is back; as before the switch, the project has no containers"
            )
        }
        do throws(PortError) { _ = try await start(deployment) { $0 } } catch {
            if let interruption = copy.context.interruption { throw interruption }
            return outputs(
                keeping: .copy,
                "the original data is back, but the application does not work: \(error.message)"
            )
        }
        return outputs(keeping: .copy)
    }

    private func outputs(keeping tree: Staging.Tree, _ summary: String? = nil) -> [String: String] {
        let kept: [Directory] = record.staging.areas.map { $0.appending(tree.rawValue) }.filter(\.exists)
        let running: Deployment? = tree == .original ? record.manifest.deployment : record.before?.deployment
        let page: Manifest.Page? = record.manifest.pages(or: site.definition.checks).first
        let url: String? =
            running.flatMap { page?.url(in: $0) } ?? site.definition.checks?.first?.url
            ?? running?.services.flatMap(\.publishedURLs).first
        return ["kept": kept.map(\.path).joined(separator: ", "), "summary": summary, "url": url].compactMapValues(
            \.self
        )
    }

    private func live() async throws(PortError) -> LiveProject {
        try await LiveProject(site.definition, docker, former: record.manifest.deployment)
    }

    private func current() async throws(PortError) -> ApplicationCopy.Before {
        let (live, restored): (LiveProject, Deployment) = (try await live(), record.manifest.deployment)
        let hadFiles: Bool = restored.files.allSatisfy { Directory(path: $0).exists }
        guard !live.containers.isEmpty else { return ApplicationCopy.Before(deployment: nil, hadFiles: hadFiles) }
        for container in live.containers
        where record.service == nil && container.isRunning && restored.service(named: container.service) == nil {
            copy.context.print(
                "warning: \(container.name) is not in the backup, so it is removed; an undo recreates it"
            )
        }
        // The Compose file may be what was lost.
        let deployment: Deployment = try await ProjectDescription(
            of: live,
            model: try? await live.model(),
            after: restored,
            paused: ServicePause(site, in: copy.context.directories).stopped,
            presumesStarted: false
        ).deployment
        return ApplicationCopy.Before(deployment: deployment, hadFiles: hadFiles)
    }

    /// Nothing uses the original's images, or its volumes that the backup lacks, so a prune may have removed them.
    private func requireRemains(of deployment: Deployment) async throws(PortError) {
        let staging: Staging = record.staging
        let replaced: [Directory] = staging.replaced.map(staging.production(of:))
        try await site.requireNoConflict(with: deployment, replacing: replaced, except: staging.preserved)
        for (name, volume) in deployment.volumes.sorted(by: { $0.key < $1.key })
        where volume.driver == "local" && !volume.path.exists && !volume.path.isWithin(replaced + staging.preserved) {
            throw PortError(
                .rejected,
                "the volume \(name) has been removed since the switch; to go on without its data, create it again"
            )
        }
        for service in deployment.services where await docker.imageID(service.image) == nil {
            copy.context.print(
                "warning: the image of \(service.name) has been removed; run docker compose up --detach after the undo"
            )
        }
    }

    /// Where a missing link used to lead is unknown, so the first attempt at an undo stops to ask.
    private mutating func reportCreatedLinks(to original: Deployment) throws(PortError) {
        let sources: [Directory] = original.services.flatMap(\.mounts).map(\.source)
        let replaced: [Directory] = record.staging.replaced.map(record.staging.production(of:))
        let links: [Directory] = record.manifest.deployment.services.flatMap(\.mounts).compactMap(\.link).filter {
            sources.contains($0) && !$0.parent.isWithin(replaced)
        }
        guard !links.isEmpty, record.hasReportedLinks != true else { return }
        record.hasReportedLinks = true
        try copy.store(record)
        let names: String = links.map(\.path).unique.joined(separator: ", ")
        throw PortError(
            .rejected,
            "the restore has created the link \(names); point it to the original data, and retry"
        )
    }

    private func requireInactiveData() throws(PortError) {
        guard let missing = record.inactive.first(where: { !$0.exists }) else { return }
        throw PortError(.rejected, "\(missing) has been removed; put it back, or restore a backup")
    }

    private mutating func activate(_ tree: Staging.Tree) async throws(PortError) {
        if record.active != tree { try requireInactiveData() }
        hasBegun = true
        try await removeContainers()
        let context: StepContext = copy.context
        try await context.mutate { () async throws(PortError) in
            if record.active != tree {
                try await record.staging.moveOut(to: record.active)
                (record.active, record.inactive) = (tree, record.staging.contents(of: record.active))
                try copy.store(record)
            }
            try await record.staging.moveIn(from: tree)
        }
    }

    /// Their volumes stay. The end of their logs is saved, and their own file systems are kept as images.
    private func removeContainers() async throws(PortError) {
        let containers: [Container] = try await live().containers.filter { affected?.contains($0.service) != false }
        guard !containers.isEmpty else { return }
        copy.context.print("stopping \(affected?.joined(separator: ", ") ?? "the application")")
        try await ServiceFreeze(site, in: copy.context.directories).thaw()
        try await docker.stop(containers)
        for container in containers {
            let logs: [String] = docker.command(["logs", "--timestamps", "--tail=10000", container.id]).arguments
            let command = Command(["sh", "-c", #""$@" >>"$0" 2>&1"#, "\(copy.directory)/\(container.name).log"] + logs)
            _ = await command.outputLines(within: .seconds(10))
            do throws(PortError) {
                try await keepFiles(of: container)
            } catch {
                copy.context.print(
                    "warning: files of \(container.name) outside its volumes are not kept: \(error.message)"
                )
            }
        }
        try await docker.run(["rm", "--force"] + containers.map(\.id))
    }

    private func keepFiles(of container: Container) async throws(PortError) {
        let image: String = "\(copy.id):\(container.name)-\(container.id.prefix(12))"
        try await docker.run(["commit", container.id, image])
        let changes: [String] = (try? await docker.lines(["diff", container.id])) ?? []
        let service: Deployment.Service? = record.manifest.deployment.services.first { $0.name == container.service }
        guard let path = service?.unsavedData(among: changes).first?.place else { return }
        copy.context.print(
            "warning: \(path) of \(container.service) is not on a volume, so an undo will not bring it back; it is kept in the image \(image)"
        )
    }

    private func createVolumes(of deployment: Deployment) async throws(PortError) {
        let present: [String] = try await docker.lines(["volume", "ls", "--quiet"])
        for (name, volume) in deployment.volumes.sorted(by: { $0.key < $1.key }) where !present.contains(name) {
            let options: [String] =
                volume.options.map { "--opt=\($0)=\($1)" } + volume.labels.map { "--label=\($0)=\($1)" }
            try await docker.run(["volume", "create", "--driver=\(volume.driver)"] + options + ["--", name])
        }
    }

    private func createExternalNetworks(of deployment: Deployment) async throws(PortError) {
        let present: [String] = try await docker.lines(["network", "ls", "--format={{.Name}}"])
        for network in deployment.model.entries("networks").values where network["external"] == true {
            let name: String = network.text("name")
            if present.contains(name) { continue }
            let options: [String] = deployment.externalNetworks?[name] ?? []
            do throws(PortError) { try await docker.run(["network", "create"] + options + ["--", name]) } catch {
                guard error.message.contains("overlap"), options.contains("--driver=bridge") else { throw error }
                copy.context.print("warning: the subnet of the network \(name) is in use here, so it gets another")
                let rest: [String] = options.filter { $0.prefixMatch(of: #/--(subnet|gateway|ip-range)=/#) == nil }
                try await docker.run(["network", "create"] + rest + ["--", name])
            }
        }
    }

    /// `nil` if it has no services.
    private func start(_ deployment: Deployment, dispensable: [String] = [], place: (Directory) -> Directory)
        async throws(PortError)
        -> GeneratedProject?
    {
        var deployment: Deployment = deployment
        let subject: String = deployment.services.map(\.name).joined(separator: ", ")
        guard !subject.isEmpty else { return nil }
        copy.context.print("starting \(record.service == nil ? "the application" : subject)")
        try await createExternalNetworks(of: deployment)
        if record.service != nil {
            deployment.adopt(networks: try await docker.lines(["network", "ls", "--format={{.Name}}"]))
        }
        // Other projects may use a tag, so one that exists is not moved.
        var names: [String: String] = [:]
        for service in deployment.services {
            for address in service.hostAddresses where !HostAddresses.all.contains(address) {
                copy.context.print(
                    "warning: this host lacks \(address), so \(service.name) publishes on 127.0.0.1; correct the Compose file"
                )
            }
            for path in service.mounts.compactMap(\.missingHostFile) {
                copy.context.print(
                    "warning: this host lacks \(path), so \(service.name) starts without it; correct the Compose file"
                )
            }
            let name: String = deployment.imageName(of: service)
            let tagged: String? = await docker.imageID(name)
            if tagged == nil {
                // A digest cannot be assigned, and a name that had moved on belongs to another version.
                guard !name.contains("sha256:"), service.hasLostTag != true else { continue }
                try await docker.run(["tag", service.image, name])
            } else if tagged != service.image {
                copy.context.print(
                    "warning: \(service.name) runs the recorded image; docker compose up would replace it with today's \(name), so set its image to the restored version first"
                )
                continue
            }
            names[service.name] = name
        }
        var tagged: [String] = []
        for (name, id) in deployment.otherImages ?? [:] {
            if await docker.imageID(name) == nil { _ = try? await docker.run(["tag", id, name]) }
            if await docker.imageID(name) == id { tagged.append(name) }
        }
        let project: GeneratedProject = try project(deployment, images: names, tagged: tagged, place: place)
        try await project.compose(["create"])
        for fault in try await project.start(dispensable: dispensable) { copy.context.print("warning: \(fault)") }
        return project
    }

    private func project(
        _ deployment: Deployment,
        images: [String: String],
        tagged: [String] = [],
        place: (Directory) -> Directory
    )
        throws(PortError)
        -> GeneratedProject
    {
        let model: JSON = deployment.productionModel(images: images, tagged: tagged, place: place)
        return try GeneratedProject(
            model,
            in: deployment.directory,
            starting: deployment.services.filter { !$0.isIdle },
            for: copy
        )
    }
}
