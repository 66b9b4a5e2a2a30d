import AgentFile
import Domain
import Driver
import Ports

extension ComposeDefinition.Check {
    /// Leads to the service that the URL names, or that publishes its port.
    func page(among services: [Deployment.Service]) -> Manifest.Page? {
        guard let (host, port) = server else { return nil }
        if services.contains(where: { $0.name == host }) {
            return Manifest.Page(check: self, service: host, port: port)
        }
        for service in services {
            let entry: JSON? = service.model.items("ports").first {
                $0.text("published") == "\(port)" && $0["protocol"] != "udp"
            }
            if let target = entry?["target"]?.int {
                return Manifest.Page(check: self, service: service.name, port: target)
            }
        }
        return services.first { $0.model["network_mode"] == "host" }.map {
            Manifest.Page(check: self, service: $0.name, port: port)
        }
    }
}

extension Deployment.Service {
    /// One for each published port. It may not speak HTTP.
    var publishedURLs: [String] {
        model.items("ports").filter { !isDatabase && $0.text("protocol") != "udp" }.compactMap { port in
            Int(port.text("published")).map { "http://127.0.0.1:\($0)/" }
        }
    }
}

extension Manifest {
    /// What verifies it. A backup of the first format has only today's checks, as far as they lead anywhere in it.
    func pages(or checks: [ComposeDefinition.Check]?) -> [Page] {
        pages ?? (checks ?? []).compactMap { $0.page(among: deployment.services.filter { !$0.isIdle }) }
    }
}

extension Manifest.Page {
    /// What a passed check has shown.
    var evidence: String {
        "\(service) answered \(check.url)" + (check.contains.map { " with a page that contains \"\($0)\"" } ?? "") + "."
    }

    /// Its URL with the port that is published for it there.
    func url(in deployment: Deployment) -> String {
        let entry: JSON? = deployment.service(named: service)?.model.items("ports").first {
            $0["target"]?.int == port && $0["protocol"] != "udp" && $0["published"] != nil
        }
        guard let entry, let (host, _) = check.server, check.page(among: deployment.services) == nil else {
            return check.url
        }
        return check.url.replacing(#/://[^/?]*/#, with: "://\(host):\(entry.text("published"))", maxReplacements: 1)
    }

    /// Makes the request in the container's network namespace. Returns `nil` if the page has the text.
    func mismatch(in container: Container, seconds: Int) async throws(PortError) -> String? {
        // A service on the host's network may listen on nothing else, also in isolation.
        let own: [Bool] = container.listeners.filter { $0.port == port }.map(\.isLoopback)
        let address: String = own.contains(true) && !own.contains(false) ? "127.0.0.1" : container.address
        var curl: [String] = [
            "curl", "--disable", "--silent", "--show-error", "--fail", "--insecure", "--globoff", "--noproxy", "*",
        ]
        curl += ["--max-time", "\(seconds)", "--connect-to", "::\(address):\(port)", "--url", check.url]
        let body: [UInt8] = try await BackupTool(container.inNetwork(curl), named: check.url).output(
            atMost: Self.maxBody
        )
        return check.contains.flatMap { body.contains(Array($0.utf8)) ? nil : "\(check.url) does not contain \($0)" }
    }

    /// The same for one attempt, whose failure is an answer too.
    func objection(in container: Container) async -> String? {
        do throws(PortError) { return try await mismatch(in: container, seconds: 10) } catch { return error.message }
    }

    private static let maxBody: Int = 4 << 20
}
