import Domain
import FileDriver

extension Container {
    /// Its service in Compose's model, as it was created. The files may have changed since, or may have had variables from
    /// a shell. Only what a container does not record, or what the engine fills with its own defaults, is `declared`.
    ///
    /// `image` has the configuration of its image, and `peers` are the project's containers.
    func settings(declared: JSON, image: JSON, among peers: [Container]) -> JSON {
        var model: JSON = declared
        let (config, host): (JSON, JSON) = (json["Config"] ?? [:], json["HostConfig"] ?? [:])
        func own(_ field: String) -> JSON? { config[field]?.ifSet == image[field]?.ifSet ? nil : config[field]?.ifSet }
        for (key, field) in Self.configKeys { model.set(key, own(field)) }
        for (key, field) in Self.hostKeys { model.set(key, host[field]?.ifSet) }
        if !config.text("Image").hasPrefix("sha256:") { model.set("image", config["Image"]) }
        // An entrypoint of its own discards the image's command.
        let isCustom: Bool = config["Entrypoint"]?.ifSet != image["Entrypoint"]?.ifSet
        model.set("entrypoint", isCustom ? config["Entrypoint"]?.ifSet ?? [] : nil)
        model.set("command", isCustom ? config["Cmd"]?.ifSet : own("Cmd"))
        let inherited: [String: String] = Container(json: ["Config": image]).variables
        model.set("environment", .object(variables.filter { inherited[$0.key] != $0.value }.mapValues(JSON.text)))
        // A name without a value removes the image's variable.
        for name in config.strings("Env") where !name.contains("=") { model.set("environment", name, .null) }
        let labels: [String: JSON] = config.entries("Labels").filter { key, value in
            image[["Labels", key]] != value && !key.hasPrefix("com.docker.compose.")
                && ![Deployment.filesLabel, Deployment.environmentFilesLabel].contains(key)
        }
        model.set("labels", .object(labels))
        model.set("healthcheck", own("Healthcheck").map(Self.healthCheck))
        model.set("stop_grace_period", config["StopTimeout"]?.int.map { .text("\($0)s") })
        model.set("ports", JSON.list(publishedPorts).ifSet)
        let retries: String = host[["RestartPolicy", "MaximumRetryCount"]]?.ifSet?.int.map { ":\($0)" } ?? ""
        model.set("restart", JSON.text(host.text("RestartPolicy", "Name") + retries).ifSet)
        let isGenerated: Bool = ["-", "_"].contains { name.contains("\(project)\($0)\(service)\($0)") }
        model.set("container_name", isGenerated && declared.text("container_name") != name ? nil : .text(name))
        model.set("tmpfs", JSON.list(temporaryPaths).ifSet)
        let devices: [JSON] = host.items("Devices").map {
            .text("\($0.text("PathOnHost")):\($0.text("PathInContainer")):\($0.text("CgroupPermissions"))")
        }
        // The names of the Container Device Interface are no paths.
        let named: [JSON] = declared.items("devices").filter { !($0.string ?? $0.text("source")).hasPrefix("/") }
        model.set("devices", JSON.list(devices + named).ifSet)
        model.set("volumes", .list(volumes(declared: declared.items("volumes"))))
        if let dependencies { model.set("depends_on", dependencies) }
        for (key, field) in ["network_mode": "NetworkMode", "pid": "PidMode", "ipc": "IpcMode"] {
            model.set(key, namespace(host.text(field), declared: declared[key], among: peers))
        }
        let sharesName: Bool = model["uts"] != nil || ![nil, "bridge", "none"].contains(model["network_mode"]?.string)
        model.set("hostname", sharesName ? declared["hostname"] : id.hasPrefix(hostName) ? nil : .text(hostName))
        if model.text("network_mode").contains(":") { model.set("hostname", nil) }
        return model
    }

    private static let configKeys: [String: String] = [
        "user": "User", "working_dir": "WorkingDir", "domainname": "Domainname", "stop_signal": "StopSignal",
        "tty": "Tty",
        "stdin_open": "OpenStdin",
    ]
    private static let hostKeys: [String: String] = [
        "privileged": "Privileged", "read_only": "ReadonlyRootfs", "init": "Init", "cap_add": "CapAdd",
        "cap_drop": "CapDrop",
        "dns": "Dns", "dns_opt": "DnsOptions", "dns_search": "DnsSearch", "extra_hosts": "ExtraHosts",
        "group_add": "GroupAdd", "sysctls": "Sysctls",
    ]

    private static func healthCheck(_ found: JSON) -> JSON {
        var check: JSON = [:]
        check.set("test", found["Test"]?.ifSet)
        check.set("retries", found["Retries"]?.ifSet)
        for (key, field) in [
            "interval": "Interval", "timeout": "Timeout", "start_period": "StartPeriod",
            "start_interval": "StartInterval",
        ] {
            check.set(key, found[field]?.ifSet?.int.map { .text("\($0 / 1000)us") })
        }
        return check
    }

    private var temporaryPaths: [JSON] {
        json.entries("HostConfig", "Tmpfs").sorted { $0.key < $1.key }.map { path, options in
            .text(path + (options.ifSet?.string.map { ":\($0)" } ?? ""))
        }
    }

    /// The options of its mounts. ``Deployment/Service/mounts`` has the sources of those that keep data.
    private func volumes(declared: [JSON]) -> [JSON] {
        let requested: [JSON] = json.items("HostConfig", "Mounts")
        return (json.items("Mounts") + requested.filter { $0["Type"] == "tmpfs" }).compactMap {
            (mount: JSON) -> (String, JSON)? in
            let target: String = mount["Destination"]?.string ?? mount.text("Target")
            func isHere(_ path: String) -> Bool { Directory(path: path) == Directory(path: target) }
            let request: JSON? = requested.first { isHere($0.text("Target")) }
            var entry: JSON =
                declared.first { isHere($0.text("target")) && $0["type"] == mount["Type"] }
                ?? ["type": .text(mount.text("Type")), "target": .text(target)]
            switch mount.text("Type") {
            case "bind": break
            case "volume": entry.set("volume", "subpath", request?[["VolumeOptions", "Subpath"]]?.ifSet)
            case "tmpfs": if request == nil { return nil }
            case "image":
                entry.set("source", request?["Source"] ?? mount["Name"])
                entry.set("image", request?[["ImageOptions", "Subpath"]]?.ifSet.map { ["subpath": $0] })
            case _: entry.set("source", request?["Source"] ?? mount["Source"])
            }
            return (target, entry)
        }.reduce(into: [:]) { $0[$1.0] = $1.1 }.sorted { $0.key < $1.key }.map(\.value)
    }

    /// `nil` if it has recorded none, as after `docker compose up --no-deps`.
    private var dependencies: JSON? {
        var all: JSON?
        for entry in label("com.docker.compose.depends_on").split(separator: ",") {
            let fields: [String] = String(entry).fields(separatedBy: ":")
            all = all ?? [:]
            all?.set(fields[0], "condition", .text(fields.count > 1 ? fields[1] : "service_started"))
        }
        return all
    }

    private func namespace(_ mode: String, declared: JSON?, among peers: [Container]) -> JSON? {
        guard mode.hasPrefix("container:") else {
            return ["host", "none", "bridge"].contains(mode) || declared?.string == mode ? .text(mode) : nil
        }
        if let peer = peers.first(where: { ["container:\($0.id)", "container:\($0.name)"].contains(mode) }) {
            return .text("service:\(peer.service)")
        }
        // The ID would mean nothing on another host.
        return declared?.string?.contains(":") == true ? declared : .text(mode)
    }
}

extension JSON {
    /// `nil` for the values with which the engine says that a setting is absent.
    var ifSet: JSON? { [.null, false, 0, "", [], [:]].contains(self) ? nil : self }
}
