import Cryptography
import DNS
import Domain
import Ports
import ProviderSettings

/// The settings of the `cloudflare` provider, from the plan's `with:`.
struct CloudflareSettings: Sendable {
    /// Everything that determines which zone is meant.
    struct ZoneLookup: Hashable, Sendable {
        let name: DNSName
        /// `nil` to find the zone by its name.
        let id: String?
        /// The URL of the API, without a final slash.
        let endpoint: String
    }

    let zone: ZoneLookup
    let apiToken: Secret
    let tokenFile: String
    /// Whether a name without address records is created as proxied.
    let proxiesNewNames: Bool
    /// `nil` for the name servers that Cloudflare has assigned to the zone.
    let authoritative: [DNSServerAddress]?
    /// The timeout for one request.
    let timeout: Duration

    /// - Parameters:
    ///   - parameters: the plan's `with:`.
    ///   - place: what they belong to, for errors.
    /// - Throws: ``PortError`` `.rejected` that names the parameter, or the file.
    init(_ parameters: Parameters, of place: String) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: DNSProviderKind.cloudflare, place)
        guard let name = try parameters.text("zone").flatMap({ DNSName($0) }), name != .root else {
            throw parameters.wrong("zone", "is not a domain name")
        }
        let id: String? = try parameters.text("zone_id")
        if let id, id.wholeMatch(of: /[0-9a-f]{32}/) == nil {
            throw parameters.wrong("zone_id", "is not 32 hexadecimal digits; copy it from the zone's Overview page")
        }
        let endpoint: String = try parameters.origin("endpoint") ?? "https://api.cloudflare.com/client/v4"
        zone = ZoneLookup(name: name, id: id, endpoint: endpoint)
        guard let file = try parameters.text("token_file"), let token = try parameters.key(inFile: "token_file") else {
            throw parameters.wrong("token_file", "is missing")
        }
        (apiToken, tokenFile) = (token, file)
        guard case .flag(let isProxied) = parameters["proxied"] ?? .flag(false) else {
            throw parameters.wrong("proxied", "must be true or false")
        }
        proxiesNewNames = isProxied
        authoritative = try RFC2136Settings.addresses(parameters["authoritative"], "\(place): with.authoritative")
        timeout = try parameters.timeout(usually: .seconds(10))
    }
}
