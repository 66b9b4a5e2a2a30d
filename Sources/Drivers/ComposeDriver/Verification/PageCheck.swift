import AgentFile
import Domain
import Driver
import Ports

extension ComposeDefinition.Check {
    /// The service that the URL names, or that publishes its port.
    func target(among services: [Deployment.Service]) -> (service: String, port: Int)? {
        guard let (host, port) = server else { return nil }
        if services.contains(where: { $0.name == host }) { return (host, port) }
        for service in services {
            let entry: JSON? = service.model.items("ports").first {
                $0.text("published") == "\(port)" && $0["protocol"] != "udp"
            }
            if let target = entry?["target"]?.int { return (service.name, target) }
        }
        return services.first { $0.model["network_mode"] == "host" }.map { ($0.name, port) }
    }

    /// Makes the request in the container's network namespace. Returns `nil` if the page has the text.
    func mismatch(in container: Container, port: Int, seconds: Int) async throws(PortError) -> String? {
        var curl: [String] = [
            "curl", "--disable", "--silent", "--show-error", "--fail", "--insecure", "--globoff", "--noproxy", "*",
        ]
        curl += ["--max-time", "\(seconds)", "--connect-to", "::\(container.address):\(port)", "--url", url]
        let body: [UInt8] = try await BackupTool(container.inNetwork(curl), named: url).output(atMost: Self.maxBody)
        return contains.flatMap { body.contains(Array($0.utf8)) ? nil : "\(url) does not contain \($0)" }
    }

    private static let maxBody: Int = 4 << 20
}
