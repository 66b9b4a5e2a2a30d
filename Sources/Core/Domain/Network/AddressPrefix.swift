/// An IP network such as `10.1.0.0/24`, or a single address.
package struct AddressPrefix: Hashable, Sendable {
    /// Without the bits beyond the length.
    package let address: InternetAddress
    /// In bits.
    package let length: Int

    /// Reads `ADDRESS` or `ADDRESS/LENGTH`; `nil` for anything else.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count <= 2, let octets = parts.first.flatMap({ InternetAddress($0) })?.octets,
            let length = parts.count == 1 ? octets.count * 8 : UInt8(parts[1]).map(Int.init),
            length <= octets.count * 8,
            let address = InternetAddress(octets: zip(octets, Self.mask(length, octets.count)).map(&))
        else { return nil }
        (self.address, self.length) = (address, length)
    }

    /// The netmask, in as many octets as the address has.
    package var mask: [UInt8] { Self.mask(length, address.octets.count) }

    package func contains(_ other: InternetAddress) -> Bool {
        other.octets.count == address.octets.count && zip(other.octets, mask).map(&) == address.octets
    }

    private static func mask(_ length: Int, _ count: Int) -> [UInt8] {
        (0..<count).map { ~(0xFF >> min(max(length - $0 * 8, 0), 8)) }
    }
}
