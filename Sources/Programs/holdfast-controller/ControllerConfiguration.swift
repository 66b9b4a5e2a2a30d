import ConfigurationFile
import Domain
import LineTransport
import Ports
import Endpoints
import TLS

/// controller.yaml.
typealias ControllerConfiguration = SideBySide<ControllerKeys, ControllerFile.Section>

/// The keys that only the controller itself needs.
struct ControllerKeys: Codable {
    /// The region of this controller; its certificate does not say it.
    var region: RegionID?
    var listen: String?
    /// The address for operators, if it differs from the one it listens on.
    var advertise: String?
    var mostSimultaneousFailovers: Int?
    /// How long after leadership was confirmed it may still make unfenced calls.
    var effectWindow: ConfiguredDuration?
    /// The URL that the leader requests regularly, so that an outside service notices when there is no leader.
    var deadMan: DeadManConfiguration?
    /// Adds acknowledgement links to pages.
    var links: LinksConfiguration?
    /// The listen address for monitoring systems.
    var statusListen: String?
    /// Where it keeps backups of the journal.
    var backupDirectory: ConfiguredPath?

    struct DeadManConfiguration: Codable {
        var url: String
        var every: ConfiguredDuration
    }

    struct LinksConfiguration: Codable {
        /// The external URL of the controllers, or of this one.
        var url: String
        /// The secret that all controllers share.
        var secretFile: ConfiguredPath
        /// The listen address for browsers or a reverse proxy.
        var listen: String?
        /// The server certificate; not needed behind a reverse proxy.
        var certificate: ConfiguredPath?
        var key: ConfiguredPath?

        private enum CodingKeys: String, CodingKey {
            case url, listen, certificate, key
            case secretFile = "secret_file"
        }
    }

    private enum CodingKeys: String, CodingKey {
        case region, listen, advertise, links
        case backupDirectory = "backup_dir"
        case deadMan = "dead_man"
        case statusListen = "status_listen"
        case effectWindow = "effect_window"
        case mostSimultaneousFailovers = "most_simultaneous_failovers"
    }
}

extension ControllerKeys {
    /// The region that the file at this path has to name.
    func ownRegion(in path: String) throws(PortError) -> RegionID {
        guard let region else {
            let fix = "write where this controller stands, such as region: eu-west-1"
            throw PortError(.rejected, "\(path):1: error: region is missing: \(fix)")
        }
        return region
    }

    var statusAddress: NetworkAddress {
        get throws(PortError) { try NetworkAddress(statusListen ?? "127.0.0.1:7423", of: "status_listen") }
    }

    var pageLinks: PageLinks? {
        get throws(PortError) {
            guard let links else { return nil }
            return try PageLinks(url: links.url, secretFile: links.secretFile.path)
        }
    }

    var address: NetworkAddress {
        get throws(PortError) {
            guard let listen else { return .everywhere(port: NetworkAddress.defaultPort) }
            return try NetworkAddress(listen, of: "listen")
        }
    }
}

extension ControllerKeys.LinksConfiguration {
    /// Links are secrets: without encryption they stay on this host.
    var address: NetworkAddress {
        get throws(PortError) {
            let isEncrypted = try identity != nil
            let usual = isEncrypted ? NetworkAddress.everywhere(port: 7421).description : "127.0.0.1:7421"
            let address = try NetworkAddress(listen ?? usual, of: "links.listen")
            guard isEncrypted || ["127.0.0.1", "::1"].contains(address.host) else {
                let fix =
                    "name links.certificate and links.key, or write 127.0.0.1:7421 for a reverse proxy with a certificate"
                throw PortError(.rejected, "links.listen: \(address) can be read by others: \(fix)")
            }
            return address
        }
    }

    /// The certificate for browsers, loaded; `nil` if a reverse proxy has one.
    var tls: ReloadableTLS? {
        get throws(PortError) {
            guard let identity = try identity else { return nil }
            do throws(TLSError) { return ReloadableTLS(try TLSContext(.site(identity: identity))) } catch {
                throw PortError(.rejected, "links.certificate: \(error.message)")
            }
        }
    }

    private var identity: TLSConfiguration.Identity? {
        get throws(PortError) { try TLSConfiguration.Identity(certificate, key, of: "links") }
    }
}
