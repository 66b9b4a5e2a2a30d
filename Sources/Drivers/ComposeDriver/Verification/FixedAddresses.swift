import Domain
import Driver
import Host
import Ports

/// Gives the services of an isolated copy their `ipv4_address`, which the engine cannot do while production has the subnet.
///
/// Each service joins the network namespace of a container that only sleeps, and so has its addresses before it starts.
/// A bridge in the first of those namespaces connects them, so their packets never reach the host.
struct FixedAddresses: Sendable {
    /// By service.
    private let addresses: [String: [String]]
    private let image: String

    /// `nil` if no service has one, or no image has `sleep`.
    init?(of services: [Deployment.Service], in manifest: Manifest, _ docker: Docker) async {
        addresses = Dictionary(
            services.map {
                ($0.name, $0.model.entries("networks").values.compactMap { $0["ipv4_address"]?.string }.unique.sorted())
            }
        ) { $1 }
        guard !addresses.values.joined().isEmpty else { return nil }
        for image in manifest.images {
            let trial: [String] = [
                "run", "--rm", "--network=none", "--no-healthcheck", "--entrypoint=sleep", image, "0",
            ]
            guard (try? await docker.run(trial)) != nil else { continue }
            self.image = image
            return
        }
        return nil
    }

    /// Moves the network settings of each service in an isolated model to its holder.
    func addHolders(to model: inout JSON) {
        for (name, var service) in model.entries("services") where service["networks"] != nil {
            var holder: JSON = [
                "image": .text(image), "entrypoint": ["sleep", "86400"], "pull_policy": "never",
                "healthcheck": ["disable": true], "environment": ["VIRTUAL_HOST": ""],
            ]
            for key in ["networks", "dns", "sysctls", "hostname", "domainname", "extra_hosts"] {
                holder.set(key, service[key])
                service.set(key, nil)
            }
            holder.set("labels", service["labels"])
            let aliases: [String] = model.entries("services").values.flatMap { $0.strings("links") }.compactMap {
                $0.hasPrefix("\(name):") ? String($0.dropFirst(name.count + 1)) : nil
            }
            holder.set(
                "networks",
                "default",
                ["aliases": .list(holder.items("networks", "default", "aliases") + aliases.map(JSON.text))]
            )
            service.set("network_mode", .text("service:\(Self.prefix)\(name)"))
            model.set("services", name, service)
            model.set("services", Self.prefix + name, holder)
        }
        for (name, var service) in model.entries("services") {
            service.set("links", nil)
            model.set("services", name, service)
        }
    }

    /// Starts the holders, and connects them.
    func assign(in project: GeneratedProject) async throws(PortError) {
        let names: [String] = try await project.containers().map(\.service).filter { $0.hasPrefix(Self.prefix) }
        try await project.compose(["start", "--"] + names)
        let holders: [Container] = try await project.containers().filter { names.contains($0.service) }
        guard let hub = holders.first, holders.allSatisfy(\.isRunning) else {
            throw PortError(.rejected, "the containers that hold the fixed addresses have not started")
        }
        var links: [String] = ["link add fixed up type bridge"]
        for (index, holder) in holders.enumerated() {
            links.append("link add port\(index) up master fixed type veth peer name fixed0 netns \(holder.pid)")
        }
        try await run(links, in: hub)
        let all: [String] = Set(addresses.values.joined()).sorted()
        for (index, holder) in holders.enumerated() {
            let own: [String] = addresses[String(holder.service.dropFirst(Self.prefix.count))] ?? []
            // A service without one needs an address to which the others can reply.
            let local: String = "169.254.\(77 + index / 250).\(1 + index % 250)"
            let commands: [String] =
                ["link set fixed0 up", "address add \(local)/20 dev fixed0"]
                + own.map { "address add \($0)/32 dev fixed0" }
                + all.filter { !own.contains($0) }.map { "route add \($0)/32 dev fixed0 src \(own.first ?? local)" }
            try await run(commands, in: holder)
        }
    }

    private func run(_ commands: [String], in holder: Container) async throws(PortError) {
        let script: String = #"printf '%s\n' "$@" | PATH=$PATH:/usr/sbin:/sbin ip -batch -"#
        _ = try await BackupTool(holder.inNetwork(["sh", "-c", script, "sh"] + commands), named: "ip").output(atMost: 0)
    }

    private static let prefix: String = "holdfast-address-"
}
