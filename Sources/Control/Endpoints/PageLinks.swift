import ProviderSettings
import Cryptography
import Domain
import Glibc
import Ports

/// Links that name an incident and a channel, with a code that only the controllers can make: `URL/INC-3/on-call/CODE`.
package struct PageLinks: LinkMaker {
    private let url: String
    private let secret: Secret

    /// - Parameters:
    ///   - url: the controllers' external URL.
    ///   - secretFile: the file with the secret of all controllers, in one line.
    /// - Throws: ``PortError`` `.rejected` that names the key of the configuration or the file.
    package init(url: String, secretFile: String) throws(PortError) {
        guard url.hasPrefix("https://"), WebAddress(url) != nil, !url.contains("?"), !url.contains("#") else {
            throw PortError(.rejected, "links.url: \(url) is not a URL that operators can open: write https://…")
        }
        self.url = url.hasSuffix("/") ? String(url.dropLast()) : url
        let fix = "openssl rand -hex 32 > \(secretFile), and copy it to every controller"
        let contents: [UInt8]
        do throws(PortError) { contents = try SmallFile.contents(secretFile) } catch {
            let isMissing = access(secretFile, F_OK) != 0 && errno == ENOENT
            throw PortError(.rejected, "links.secret_file: \(error.message)\(isMissing ? ": \(fix)" : "")")
        }
        let lines = contents.trimmed.split(separator: UInt8(ascii: "\n"))
        guard lines.count == 1, let line = lines.first, line.count >= Self.minSecretLength else {
            throw PortError(.rejected, "links.secret_file: \(secretFile) must have one long line: \(fix)")
        }
        secret = Secret(line)
    }

    package func link(to incident: IncidentID, since begin: Timestamp, on channel: ChannelID) -> String? {
        guard incident.isWellFormed, channel.isWellFormed, let code = code(of: incident, begin, channel) else {
            return nil
        }
        return "\(url)/\(incident)/\(channel)/\(code)"
    }

    /// Parses a link, which a proxy may have put under a path prefix; `nil` for anything else.
    static func claim(in target: String) -> Claim? {
        let parts = target.prefix { $0 != "?" }.split(separator: "/").suffix(3).map { String($0) }
        return parts.count == 3
            ? Claim(incident: IncidentID(parts[0]), channel: ChannelID(parts[1]), code: parts[2]) : nil
    }

    struct Claim: Hashable, Sendable {
        var incident: IncidentID
        var channel: ChannelID
        fileprivate var code: String
    }

    /// Whether the controllers issued the link for the incident that began at that time.
    func isOwn(_ claim: Claim, since begin: Timestamp) -> Bool {
        guard let code = code(of: claim.incident, begin, claim.channel) else { return false }
        return areEqualInConstantTime(Array(claim.code.utf8), Array(code.utf8))
    }

    private func code(of incident: IncidentID, _ begin: Timestamp, _ channel: ChannelID) -> String? {
        let message = Array("acknowledge/\(incident)/\(begin)/\(channel)".utf8)
        let code = try? HMAC.code(of: message, key: secret, using: .sha256)
        return code.map { Hex.encode(Array($0.prefix(Self.codeLength))) }
    }

    /// Half of the HMAC is secure enough, and keeps the link short enough to copy (RFC 2104, 5).
    private static let codeLength = 16
    private static let minSecretLength = 32
}
