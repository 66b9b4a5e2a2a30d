import Cryptography
import Domain

/// The parts of an `http` or `https` URL that a request needs (RFC 3986, 3).
package struct WebURL: Hashable, Sendable {
    package let text: String
    let isEncrypted: Bool
    /// A host name, or an address without brackets.
    let host: String
    let port: UInt16
    /// Path and query, as in the request line.
    let target: String
    /// Host and port, as in the `Host` header.
    let authority: String

    /// The part that may be shown where the rest is secret.
    package var origin: String { (isEncrypted ? "https://" : "http://") + authority }

    /// Host and port, even if it is the default port.
    var place: String { (host.contains(":") ? "[\(host)]" : host) + ":\(port)" }

    /// `nil` for anything else, and for a URL that contains a user or a password.
    package init?(_ text: String) {
        let schemes = [("https://", true), ("http://", false)]
        guard let (scheme, isEncrypted) = schemes.first(where: { text.lowercased().hasPrefix($0.0) }),
            text.utf8.allSatisfy({ $0 > 0x20 && $0 != 0x7F })
        else { return nil }
        let rest = text.dropFirstScalars(scheme.count).prefix(before: "#")
        authority = rest.prefix(before: "/?")
        guard let place = HostAndPort(authority) else { return nil }
        let path = rest.dropFirstScalars(authority.unicodeScalars.count)
        self.text = text
        self.isEncrypted = isEncrypted
        host = place.host
        port = place.port ?? (isEncrypted ? 443 : 80)
        target = (path.unicodeScalars.first == "/" ? "" : "/") + path.percentEncoded
    }
}

extension String {
    /// The same with letters outside ASCII as `%XY`, as browsers send them.
    fileprivate var percentEncoded: String {
        guard !utf8.allSatisfy({ $0 < 0x80 }) else { return self }
        return utf8.map { $0 < 0x80 ? String(UnicodeScalar($0)) : "%" + Hex.encode([$0]).uppercased() }.joined()
    }
}
