import Domain
import FileDriver
import Host
import Ports

extension Discovery {
    /// How stopping and starting the services for a backup may harm production.
    func restartWarnings() async throws(PortError) -> [String] {
        var warnings: [String] = await Self.pruneJobs().map {
            "\($0) prunes containers; during a backup, that deletes the stopped services, and with --volumes their data"
        }
        // By default, these resolve a name only at their start (docker/compose issue 3314).
        let proxies: [Container] = try await project.docker.containers().filter { other in
            other.project != manifest.deployment.name
                && other.processes.contains { ["nginx", "haproxy"].contains($0.program) }
        }
        for service in manifest.deployment.services where !keptRunning.contains(service.name) {
            guard let container = project.containers(of: service.name).first(where: \.isRunning) else { continue }
            if service.model["pre_stop"] != nil || service.model["post_start"] != nil {
                warnings.append("a backup restarts \(service.name) without its pre_stop and post_start hooks")
            }
            if let proxy = proxies.first(where: container.hasDynamicAddress) {
                warnings.append(
                    "a backup may change the IP address of \(service.name); make sure that \(proxy.name) resolves it again"
                )
            }
        }
        return warnings
    }

    /// A running container survives changes to the host that would prevent its next start.
    func requireRestartable() async throws(PortError) {
        let all: [Container] = try await project.docker.containers()
        for service in manifest.deployment.services where !keptRunning.contains(service.name) {
            guard let container = project.containers(of: service.name).first(where: \.isRunning),
                let missing = container.missingRequirement(of: service, among: all)
            else { continue }
            let remedy: String = "bring that back, or recreate the service without it"
            throw PortError(.rejected, "\(service.name) may not start again, because \(missing) is gone; \(remedy)")
        }
    }

    /// The crontabs and units that remove stopped containers. Scripts that they call are not searched.
    private static func pruneJobs() async -> [String] {
        let script: String = #"grep -rlsE "$0" /etc/cron* /var/spool/cron /etc/systemd/system; true"#
        let search = Command(["sh", "-c", script, "^[^#]*docker +(system|container) +prune"])
        return (await search.outputLines(within: .seconds(10)) ?? []).filter { !$0.isEmpty }
    }
}

extension Container {
    fileprivate func missingRequirement(of service: Deployment.Service, among all: [Container]) -> String? {
        for mount in service.mounts where mount.volume == nil {
            let wasDirectory: Bool? = path(Directory(path: mount.target))?.isDirectory
            guard !mount.source.exists || wasDirectory == !mount.source.isDirectory else { continue }
            return "the \(wasDirectory == true ? "directory" : "file") \(mount.source)"
        }
        let devices: [String] = json.items("HostConfig", "Devices").map { $0.text("PathOnHost") }
        if let device = devices.first(where: { !Directory(resolving: $0).exists }) { return "the device \(device)" }
        if json.text("HostConfig", "NetworkMode").hasPrefix("container:"),
            !all.filter(\.isRunning).contains(where: joins)
        {
            return "the container whose network it uses"
        }
        guard TextFile.read("/proc/sys/net/ipv4/ip_nonlocal_bind")?.trimmed != "1" else { return nil }
        return Set(service.hostAddresses).subtracting(HostAddresses.all).min().map { "the address \($0)" }
    }

    fileprivate func hasDynamicAddress(inNetworkOf other: Container) -> Bool {
        json.entries("NetworkSettings", "Networks").contains { name, network in
            other.json[["NetworkSettings", "Networks", name]] != nil && !network.text("IPAddress").isEmpty
                && network.text("IPAMConfig", "IPv4Address").isEmpty
        }
    }
}
