import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// Checks what the engine has really created for a copy, instead of trusting its Compose file.
struct IsolationProof: Sendable {
    let copy: ApplicationCopy
    /// The overlays of the copy.
    let views: [Directory]
    /// The volumes that existed before its containers.
    let foreignVolumes: [String]

    /// Before any of them starts.
    func examine(_ containers: [Container]) throws(PortError) {
        for container in containers {
            for mount in container.json.items("Mounts") {
                let isOwn: Bool =
                    switch mount.text("Type") {
                    case "bind": Directory(resolving: mount.text("Source")).isWithin(views)
                    case "volume": !foreignVolumes.contains(mount.text("Name"))
                    default: ["tmpfs", "image"].contains(mount.text("Type"))
                    }
                guard isOwn else { throw Self.breach("\(container.service) would mount \(mount.text("Source"))") }
            }
            let networks: [String] =
                [container.json.text("HostConfig", "NetworkMode")]
                + container.json.entries("NetworkSettings", "Networks").keys
            for network in networks
            where network != copy.id && !containers.contains(where: { network == "container:\($0.id)" }) {
                throw Self.breach("\(container.service) would join the network \(network)")
            }
            guard container.json[["HostConfig", "Privileged"]] != true,
                container.json.entries("HostConfig", "PortBindings").isEmpty
            else {
                throw Self.breach("\(container.service) would be privileged, or publish a port")
            }
        }
    }

    /// A container that only sleeps in the copy's network; `nil` if no image has that program.
    func startProbe(from images: [String]) async throws(PortError) -> Container? {
        let options: [String] = [
            "run", "--detach", "--no-healthcheck", "--label=\(copy.label)", "--label=traefik.enable=false",
        ]
        for image in images {
            let rest: [String] = ["--env=VIRTUAL_HOST=", "--network=\(copy.id)", "--entrypoint=sleep", image, "3600"]
            guard let id = try? await copy.site.docker.run(options + rest) else { continue }
            return try await copy.site.docker.inspect("container", [id]).first.map(Container.init)
        }
        return nil
    }

    /// Opens a listener, which the host must reach and the container must not.
    func probe(from container: Container) async throws(PortError) {
        let network: JSON? = try await copy.site.docker.inspect("network", [copy.id]).first
        let gateways: [String] = (network?.items("IPAM", "Config") ?? []).compactMap { $0["Gateway"]?.string }
        // A firewall that hides the listener may still allow a mail relay.
        guard network?["Internal"] == true, HostAddresses.all.isDisjoint(with: gateways) else {
            throw Self.breach("its network has a gateway on this host")
        }
        let listener: Int32 = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(listener) }
        var (address, size): (sockaddr, socklen_t) = (sockaddr(), socklen_t(MemoryLayout<sockaddr>.size))
        guard listen(listener, SOMAXCONN) == 0, getsockname(listener, &address, &size) == 0 else {
            throw PortError(.unavailable, "no listener can be opened to test the isolation: \(errorText(errno))")
        }
        let port = UInt16(bigEndian: unsafeBitCast(address, to: sockaddr_in.self).sin_port)
        let script: String =
            #"for host; do timeout 1 bash -c "</dev/tcp/$host/$0" && printf '=\t%s\n' "$host" & done; wait"#
        let connect: [String] = ["bash", "-c", script, "\(port)"] + HostAddresses.all.filter { !$0.contains(":") }
        try await copy.context.wait(.steady, within: .seconds(30)) { () async throws(PortError) in
            try await BackupTool(Command(connect)).rows().isEmpty
                ? "the listener that tests the isolation does not answer" : nil
        }
        if let reached = try await BackupTool(container.inNetwork(connect)).rows().first {
            throw Self.breach("it can reach this host at \(reached[0])")
        }
    }

    private static func breach(_ finding: String) -> PortError {
        PortError(.rejected, "the copy is not isolated: \(finding)")
    }
}
