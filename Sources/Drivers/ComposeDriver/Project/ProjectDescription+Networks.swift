import Domain

extension ProjectDescription {
    /// Includes those from `docker network connect`, through which a proxy may reach a service.
    mutating func describeNetworks() async {
        var used: [String: JSON] = [:]
        for (index, service) in deployment.services.enumerated() {
            guard let container = project.containers.first(where: { $0.id == service.container }) else {
                for key in service.model.entries("networks").keys { used[key] = deployment.model[["networks", key]] }
                continue
            }
            var joined: JSON = [:]
            for (name, endpoint) in container.json.entries("NetworkSettings", "Networks").sorted(by: { $0.key < $1.key }
            )
            where service.model["network_mode"] == nil && !["bridge", "host", "none"].contains(name) {
                var key: String? = used.first { $0.value.text("name") == name }?.key
                if key == nil {
                    let (own, definition): (String, JSON) = await network(named: name)
                    key = used[own] == nil ? own : name
                    used[key ?? own] = definition
                }
                var settings: JSON = service.model[["networks", key ?? name]]?.ifSet ?? [:]
                let aliases: [String] = endpoint.strings("Aliases").unique.filter {
                    !container.id.hasPrefix($0) && ![container.name, service.name].contains($0)
                }
                settings.set("aliases", JSON.list(aliases.map(JSON.text)).ifSet)
                settings.set("ipv4_address", endpoint[["IPAMConfig", "IPv4Address"]]?.ifSet)
                settings.set("ipv6_address", endpoint[["IPAMConfig", "IPv6Address"]]?.ifSet)
                joined.set(key ?? name, settings)
            }
            deployment.services[index].model.set("networks", joined.ifSet)
        }
        deployment.model.set("networks", .object(used))
        var external: [String: [String]] = [:]
        for name in used.values.filter({ $0["external"] == true }).map({ $0.text("name") }) {
            external[name] =
                (try? await docker.inspect("network", [name]).first)?.networkOptions ?? former?.externalNetworks?[name]
        }
        deployment.externalNetworks = external.isEmpty ? nil : external
    }

    /// Its key, and the definition that agrees with the engine's network.
    private func network(named name: String) async -> (key: String, definition: JSON) {
        let found: JSON? = try? await docker.inspect("network", [name]).first
        let subnets: [JSON] = found?.items("IPAM", "Config") ?? []
        for model in [deployment.model, former?.model ?? [:]] {
            for (key, definition) in model.entries("networks").sorted(by: { $0.key < $1.key })
            where definition.text("name") == name {
                let wanted: [String] = definition.items("ipam", "config").map { $0.text("subnet") }
                let isFixed: Bool = project.containers.contains {
                    $0.json[["NetworkSettings", "Networks", name, "IPAMConfig", "IPv4Address"]]?.ifSet != nil
                }
                let agrees: Bool =
                    wanted.allSatisfy(subnets.map { $0.text("Subnet") }.contains) && !(isFixed && wanted.isEmpty)
                if found == nil || definition["external"] == true || agrees { return (key, definition) }
            }
        }
        guard let found, found.text("Labels", Container.projectLabel) == deployment.name else {
            return ("connected-\(name)", ["name": .text(name), "external": true])
        }
        var definition: JSON = ["name": .text(name)]
        for (key, field) in [
            "driver": "Driver", "driver_opts": "Options", "internal": "Internal", "enable_ipv6": "EnableIPv6",
        ] {
            definition.set(key, found[field]?.ifSet)
        }
        let ranges: [JSON] = subnets.map { range in
            .object(
                ["subnet": "Subnet", "gateway": "Gateway", "ip_range": "IPRange"].compactMapValues { range[$0]?.ifSet }
            )
        }
        // A subnet that the engine has chosen may be taken on another host.
        let isChosen: Bool = !project.containers.contains {
            $0.json[["NetworkSettings", "Networks", name, "IPAMConfig"]]?.ifSet != nil
        }
        if !isChosen { definition.set("ipam", "config", .list(ranges)) }
        return (found.text("Labels", Deployment.networkLabel), definition)
    }
}

extension JSON {
    /// The options of `docker network create` for an inspected network.
    fileprivate var networkOptions: [String] {
        var options: [String] =
            ["--driver=\(text("Driver"))"] + entries("Options").map { "--opt=\($0)=\($1.string ?? "")" }
        // Another project may own it, and Compose would refuse it without these.
        options += entries("Labels").map { "--label=\($0)=\($1.string ?? "")" }
        for (key, flag) in [("Internal", "internal"), ("EnableIPv6", "ipv6")] where self[key] == true {
            options.append("--\(flag)")
        }
        for range in items("IPAM", "Config") {
            for (key, flag) in [("Subnet", "subnet"), ("Gateway", "gateway"), ("IPRange", "ip-range")]
            where !range.text(key).isEmpty {
                options.append("--\(flag)=\(range.text(key))")
            }
        }
        return options
    }
}
