import Glibc

/// Names of hosts and of DNS records.
package enum HostName {
    /// Whether the text is a host name: labels of letters, digits and inner hyphens (RFC 1123, 2.1). An underscore is let
    /// through, since names of services use it (RFC 8552). A last label of digits only would be an address.
    package static func isHostName(_ text: some StringProtocol) -> Bool {
        let name = text.hasSuffix(".") ? text.dropLast() : text[...]
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        guard name.utf8.count <= maxNameLength, let last = labels.last, !last.utf8.allSatisfy(\.isDigit) else {
            return false
        }
        return labels.allSatisfy { isLabel(Array($0.utf8)) }
    }

    /// The name in lower case and without the final dot: equal names are equal strings (RFC 4343).
    package static func canonical(_ name: some StringProtocol) -> String {
        let name = name.lowercased()
        return name.hasSuffix(".") ? String(name.dropLast()) : name
    }

    /// Whether a name is the zone's own or lies below it.
    package static func isName(_ name: some StringProtocol, inZone zone: some StringProtocol) -> Bool {
        let (name, zone) = (canonical(name), canonical(zone))
        return name == zone || name.hasSuffix("." + zone)
    }

    private static func isLabel(_ bytes: [UInt8]) -> Bool {
        let hyphen = UInt8(ascii: "-")
        guard let first = bytes.first, let last = bytes.last, bytes.count <= maxLabelLength else { return false }
        return first != hyphen && last != hyphen
            && bytes.allSatisfy { $0.isLetter || $0.isDigit || $0 == hyphen || $0 == UInt8(ascii: "_") }
    }

    // RFC 1035, 2.3.4; the 255 octets of the wire form are 253 characters.
    private static let maxNameLength = 253
    private static let maxLabelLength = 63
}

/// An IPv4 or IPv6 address, in canonical form.
package enum InternetAddress: Hashable, Sendable {
    /// Four octets.
    case v4([UInt8])
    /// Sixteen octets.
    case v6([UInt8])

    /// - Returns: `nil` unless there are 4 or 16 octets.
    package init?(octets: [UInt8]) {
        switch octets.count {
        case 4: self = .v4(octets)
        case 16: self = .v6(octets)
        case _: return nil
        }
    }

    package var octets: [UInt8] {
        switch self {
        case .v4(let octets), .v6(let octets): octets
        }
    }
}

extension InternetAddress: CustomStringConvertible {
    /// `192.0.2.1`, or for IPv6 the form of RFC 5952.
    package var description: String {
        switch self {
        case .v4(let octets): octets.map(String.init).joined(separator: ".")
        case .v6(let octets): Self.text(of: octets)
        }
    }

    /// Reads an address; `nil` for anything else. Leading zeros in IPv4 and zones (`%eth0`) are refused.
    package init?(_ text: some StringProtocol) {
        let isV6: Bool = text.contains(":")
        var octets = [UInt8](repeating: 0, count: isV6 ? 16 : 4)
        guard !text.utf8.contains(0), inet_pton(isV6 ? AF_INET6 : AF_INET, String(text), &octets) == 1 else {
            return nil
        }
        self.init(octets: octets)
    }

    /// `inet_ntop` would write some addresses with dots, and journals have them without.
    private static func text(of octets: [UInt8]) -> String {
        let groups = stride(from: 0, to: 16, by: 2).map { UInt16(octets[$0]) << 8 | UInt16(octets[$0 + 1]) }
        let texts = groups.map { String($0, radix: 16) }
        guard let zeros = longestZeroRun(groups) else { return texts.joined(separator: ":") }
        return texts[..<zeros.lowerBound].joined(separator: ":") + "::"
            + texts[zeros.upperBound...].joined(separator: ":")
    }

    /// The first of the longest runs of at least two zero groups.
    private static func longestZeroRun(_ groups: [UInt16]) -> Range<Int>? {
        var longest = 0..<0
        var start = 0
        for (position, group) in groups.enumerated() {
            if group != 0 { start = position + 1 }
            if position + 1 - start > longest.count { longest = start..<(position + 1) }
        }
        return longest.count >= 2 ? longest : nil
    }
}

/// A listening address: `HOST`, `HOST:PORT`, `IPv6`, `[IPv6]` or `[IPv6]:PORT`.
package struct HostAndPort: Hashable, Sendable {
    /// A name or an address; lower case, without brackets.
    package let host: String
    package let port: UInt16?

    /// `nil` for anything else.
    package init?(_ text: some StringProtocol) {
        let text = text.lowercased()
        let portText: Substring?
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { return nil }
            host = String(text[text.index(after: text.startIndex)..<end])
            let rest = text[text.index(after: end)...]
            guard rest.isEmpty || rest.hasPrefix(":"), Self.isVersion6(host) else { return nil }
            portText = rest.isEmpty ? nil : rest.dropFirst()
        } else if Self.isVersion6(text) {
            (host, portText) = (text, nil)
        } else {
            let parts = text.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count <= 2, HostName.isHostName(parts[0]) || InternetAddress(parts[0]) != nil else {
                return nil
            }
            host = String(parts[0])
            portText = parts.count == 2 ? parts[1] : nil
        }
        guard let portText else {
            port = nil
            return
        }
        guard portText.utf8.allSatisfy(\.isDigit), let port = UInt16(portText), port > 0 else {
            return nil
        }
        self.port = port
    }

    private static func isVersion6(_ text: String) -> Bool {
        if case .v6? = InternetAddress(text) { true } else { false }
    }
}

/// The parts of an `http` or `https` URL that plan validation inspects (RFC 3986, 3).
package struct WebAddress: Hashable, Sendable {
    package let isEncrypted: Bool
    /// Lower case, without brackets.
    package let host: String
    package let port: UInt16
    /// Whether a user or a password precedes the host.
    package let hasUserInfo: Bool

    package init?(_ text: some StringProtocol) {
        let schemes = [("https://", true), ("http://", false)]
        guard let (scheme, isEncrypted) = schemes.first(where: { text.lowercased().hasPrefix($0.0) }),
            text.utf8.allSatisfy({ $0 > UInt8(ascii: " ") && $0 != 0x7F })
        else { return nil }
        let authority = text.dropFirstScalars(scheme.count).prefix(before: "/?#")
        let hostText = authority.fields(separatedBy: "@").last ?? ""
        guard let place = HostAndPort(hostText) else { return nil }
        self.isEncrypted = isEncrypted
        host = place.host
        port = place.port ?? (isEncrypted ? 443 : 80)
        hasUserInfo = authority.contains(anyOf: "@")
    }
}

package enum EmailAddress {
    /// Whether it is an address alone, such as `on-call@example.com`, without a name.
    package static func isOne(_ text: String) -> Bool {
        let parts = text.fields(separatedBy: "@")
        return parts.count == 2 && !parts.contains("")
            && !text.contains(anyOf: "<>\",;:\\{}")
            && !text.unicodeScalars.contains { $0.properties.isWhitespace || $0.properties.generalCategory == .control }
    }
}
