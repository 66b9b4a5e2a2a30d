import Domain
import FileDriver

/// The Compose file of a copy that can reach neither production nor anything else (safety contract, 3.17).
///
/// It is built from an allowlist, so it runs without a setting that Holdfast does not know. That is a finding.
struct IsolatedModel {
    let services: [Deployment.Service]
    /// The other services, each with the reason.
    let untested: [String]
    private let manifest: Manifest

    init(_ manifest: Manifest, untested named: [String], isDrill: Bool = true) {
        func obstacle(_ service: Deployment.Service) -> String? {
            if service.isIdle, !isDrill || service.hadFailed != true { return "was not running" }
            if named.contains(service.name) { return "is listed as untested" }
            if service.model["devices"] != nil { return "needs a device" }
            return service.mounts.first { manifest.store(of: $0)?.omission == .hostAccess }.map {
                "needs the host's \($0.source)"
            }
        }
        self.manifest = manifest
        services = manifest.deployment.services.filter { obstacle($0) == nil }
        untested = manifest.deployment.services.compactMap { service in
            obstacle(service).map { "\(service.name) \($0)" }
        }
    }

    /// - Parameters:
    ///   - id: the name of the project, and the value of Holdfast's label.
    ///   - memory: the limit for each service, in bytes.
    ///   - place: where the copy has a path of production.
    /// - Returns: the Compose file.
    func json(id: String, memory: Int?, place: (Directory) -> Directory) -> JSON {
        // `internal` alone leaves the host reachable at the gateway's address.
        let network: JSON = [
            "name": .text(id), "driver": "bridge", "internal": true, "enable_ipv6": false,
            "labels": [ApplicationCopy.labelKey: .text(id)],
            "driver_opts": ["com.docker.network.bridge.inhibit_ipv4": "true"],
        ]
        let inline: [String: JSON] = manifest.deployment.model.entries("configs").compactMapValues { config in
            config["content"].map { ["content": $0] }
        }
        var model: JSON = ["name": .text(id), "networks": ["default": network], "configs": .object(inline)]
        for service in services {
            var own: JSON = .object(service.model(among: services).members.filter { Self.allowed.contains($0.key) })
            own.set("image", .text(service.image))
            manifest.deployment.pinImages(in: &own)
            own.set(
                "volumes",
                .list(
                    own.items("volumes").filter { ["tmpfs", "image"].contains($0.text("type")) }
                        + service.mounts.compactMap { entry(for: $0, of: service, place) }
                )
            )
            own.set("configs", .list(service.model.items("configs").filter { inline[$0.text("source")] != nil }))
            own.set("security_opt", ["label=disable"])
            own.set("logging", ["driver": "json-file", "options": ["max-size": "10m"]])
            // Other policies would start it again after a reboot.
            if !["", "no"].contains(service.model.text("restart")) { own.set("restart", "on-failure") }
            // Production wins when CPU or memory is short.
            own.set("oom_score_adj", 1000)
            own.set("cpu_shares", memory.map { _ in 128 })
            own.set("mem_limit", memory.map { service.model["mem_limit"] ?? .integer($0) })
            hideFromProxies(&own, id: id)
            connect(&own, of: service)
            model.set("services", service.name, own)
        }
        return model
    }

    private func entry(for mount: Deployment.Mount, of service: Deployment.Service, _ place: (Directory) -> Directory)
        -> JSON?
    {
        guard let store = manifest.store(of: mount), store.omission != .hostFile else { return nil }
        guard store.omission == nil else {
            return store.isDirectory ? ["type": "volume", "target": .text(mount.target)] : nil
        }
        let source: Directory = place(mount.source).appending(
            service.declaration(of: mount)?.text("volume", "subpath") ?? ""
        )
        return [
            "type": "bind", "source": .text(source.path), "target": .text(mount.target),
            "read_only": .boolean(mount.isReadOnly),
        ]
    }

    /// Traefik and Watchtower act on every container unless it opts out. An image may set VIRTUAL_HOST too.
    private func hideFromProxies(_ own: inout JSON, id: String) {
        own.set(
            "labels",
            [
                ApplicationCopy.labelKey: .text(id), "traefik.enable": "false",
                "com.centurylinklabs.watchtower.enable": "false",
            ]
        )
        let variables: [String: JSON] = own.entries("environment").filter {
            !$0.key.hasPrefix("VIRTUAL_HOST") && !$0.key.hasPrefix("LETSENCRYPT_")
        }
        own.set("environment", .object(variables))
        own.set("environment", "VIRTUAL_HOST", "")
    }

    private func connect(_ own: inout JSON, of service: Deployment.Service) {
        let mode: String = service.model.text("network_mode")
        // Services on the host's network share a loopback interface.
        let shared: Deployment.Service? =
            mode == "host"
            ? manifest.deployment.tiers.joined().first { one in
                one.model["network_mode"] == "host" && services.contains { $0.name == one.name }
            }
            : services.first { mode == "service:\($0.name)" }
        if let shared, shared.name != service.name {
            for key in ["hostname", "domainname", "extra_hosts", "links"] { own.set(key, nil) }
            return own.set("network_mode", "service:\(shared.name)")
        }
        let names: [String] = service.hostNames + ["\(manifest.deployment.name)-\(service.name)-1"]
        own.set("networks", ["default": ["aliases": .list(names.unique.map(JSON.text))]])
        // Older engines forward queries to the host's resolver. The loopback interface keeps ::1, which servers bind.
        own.set("dns", ["127.0.0.1"])
        own.set("sysctls", ["net.ipv6.conf.default.disable_ipv6": "1"])
    }

    private static let allowed: Set<String> = [
        "command", "depends_on", "domainname", "entrypoint", "environment", "extra_hosts", "group_add", "healthcheck",
        "hostname",
        "init", "links",
        "platform", "pull_policy", "read_only", "shm_size", "stdin_open", "tmpfs", "tty", "ulimits", "user", "volumes",
        "working_dir",
    ]

    static func knows(_ key: String) -> Bool { allowed.contains(key) || withheld.contains(key) }

    /// The other keys of the Compose Specification. Isolation replaces them, or is not affected by them.
    private static let withheld: Set<String> = Set(
        """
        annotations attach blkio_config build cap_add cap_drop cgroup cgroup_parent configs container_name cpu_count cpu_percent
        cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec deploy develop
        device_cgroup_rules devices dns dns_opt dns_search env_file expose extends external_links gpus image ipc isolation
        label_file labels logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit network_mode networks
        oom_kill_disable oom_score_adj pid pids_limit ports post_start pre_stop privileged profiles pull_refresh_after restart
        runtime scale secrets security_opt stop_grace_period stop_signal storage_opt sysctls use_api_socket userns_mode uts
        volumes_from
        """.split(whereSeparator: \.isWhitespace).map(String.init)
    )
}

extension Manifest {
    /// The services that a restore does not depend on: those that had failed anyway, and those that have no data, use no
    /// database, and serve no port.
    func dispensableServices(besides pages: [Page]) -> [String] {
        deployment.services.filter { service in
            let isSidecar: Bool =
                !hasData(service) && service.model.items("ports").isEmpty && !deployment.usesDatabase(service)
            return (isSidecar || service.hadFailed == true) && !service.isDatabase
                && !pages.contains { $0.service == service.name }
                && !deployment.services.contains { $0.model.text("network_mode") == "service:\(service.name)" }
        }.map(\.name)
    }
}

extension JSON {
    /// In a Compose file, lets the other services start without these.
    mutating func relaxDependencies(on names: [String]) {
        for (name, var service) in entries("services") {
            service.set("depends_on", .object(service.entries("depends_on").filter { !names.contains($0.key) }))
            set("services", name, service)
        }
    }
}
