import Domain
import Driver
import Ports

/// How an application can be reached. Each backup records it, so that a standby can check its fence beforehand.
package struct Exposure: Codable, Sendable {
    /// Those of its running containers.
    package private(set) var addresses: [String] = []
    /// The TCP ports at those addresses. A published port leads to one of them.
    package private(set) var ports: [Int] = []
    /// What no fence of addresses and TCP ports can cover, each with its fix.
    package private(set) var obstacles: [String] = []

    init(of project: LiveProject) async throws(PortError) {
        let running: [Container] = project.containers.filter(\.isRunning)
        addresses = running.flatMap(\.addresses)
        for container in running where container.json.text("HostConfig", "NetworkMode") != "host" {
            let mode: String = container.json.text("HostConfig", "NetworkMode")
            if mode.hasPrefix("container:"), !project.containers.contains(where: { mode.hasSuffix($0.id) }) {
                obstacles.append("\(container.service) uses another project's network; remove its network_mode")
            }
            ports += container.listeners.filter { !$0.isLoopback && $0.port < Self.firstRandomPort }.map(\.port)
            let bindings: [JSON] = container.json.entries("HostConfig", "PortBindings").values.flatMap(\.elements)
            if let address = bindings.map({ $0.text("HostIp") }).filter(\.isHostAddress).min() {
                obstacles.append("the other region lacks \(address); remove it from the ports of \(container.service)")
            }
            for published in container.json.entries("HostConfig", "PortBindings").keys.sorted() {
                if published.hasSuffix("/tcp"), let port = Int(published.prefix(while: { $0 != "/" })) {
                    ports.append(port)
                } else {
                    obstacles.append("only TCP is fenced; remove \(published) from the ports of \(container.service)")
                }
            }
        }
        ports = Set(ports).sorted()
        let names: [String] = running.flatMap { $0.json.entries("NetworkSettings", "Networks").keys }.unique.sorted()
        for network in try await project.docker.inspect("network", names) where network.text("Driver") != "null" {
            // A switch creates a missing external network with any subnet.
            let isOwn: Bool = network.text("Labels", Container.projectLabel) == running.first?.project
            guard !isOwn || network.text("Driver") != "bridge" else { continue }
            obstacles.append(
                "the network \(network.text("Name")) cannot be fenced; use only bridge networks that the project defines"
            )
        }
    }

    /// The kernel assigns these anew at each start, so no fence could list them.
    private static let firstRandomPort: Int = 32768
}

extension Container {
    var addresses: [String] {
        let networks: [JSON] = Array(json.entries("NetworkSettings", "Networks").values)
        return networks.flatMap { [$0.text("IPAddress"), $0.text("GlobalIPv6Address")] }.filter { !$0.isEmpty }.sorted()
    }
}
