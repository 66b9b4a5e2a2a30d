import CNFTables
import Domain

/// A table of nftables.
package struct Table: Hashable, Sendable {
    /// Which packets it sees, with the numbers of `NFPROTO_…`.
    package enum Family: UInt16, Sendable {
        /// IPv4 and IPv6 that this host sends, receives or routes.
        case inet = 1
        /// Frames on a Linux bridge.
        case bridge = 7
    }

    package let family: Family
    package let name: String

    package init(_ family: Family, _ name: String) { (self.family, self.name) = (family, name) }
}

/// One term of a rule, as nft(8) would write it. A rule is a list of them, and ends at the first one that does not match.
package enum RuleTerm: Hashable, Sendable {
    /// One end of a packet's path.
    package enum End: Sendable {
        case source
        case destination
    }

    /// `ip saddr PREFIX`, or its counterparts for the destination and IPv6.
    case address(End, AddressPrefix)
    /// `tcp sport PORT`, `tcp dport PORT`
    case port(End, UInt16)
    /// `fib saddr type local`, or `!= local`. Not on bridges.
    case isLocal(End, Bool)
    /// `meta l4proto tcp`
    case isTCP
    /// `tcp flags rst`
    case isReset
    /// `meta l4proto @SET`
    case protocolIn(String)
    /// `ether daddr ff:ff:ff:ff:ff:ff`. On bridges only.
    case isBroadcast
    /// `meta pkttype set host ether daddr set ff:ff:ff:ff:ff:ff`: a bridge then passes the frame up to this host's IP stack.
    case divertToHost
    case jump(String)
    case `return`
    case drop
    /// `reject with tcp reset`. Not on bridges.
    case reset
    /// `@th,104,16 set 0x1400`: sets the flags of a TCP packet to RST and ACK, so its receiver discards the data and the connection.
    /// For packets of this host and its containers, whose checksum is computed later. `tcp flags set` would also write the
    /// header's length, and newer kernels skip such a rule.
    case turnIntoReset
}

/// A named set of transport protocols, whose elements expire.
package struct TimedSet: Hashable, Sendable {
    package let name: String

    package init(_ name: String) { self.name = name }

    /// The key of TCP.
    package static let tcp: [UInt8] = [6]
}

// The translation into the kernel's expressions follows `nft --debug=netlink`, so that `nft list` prints these rules as written above.
extension RuleTerm {
    /// The caller owns them.
    func expressions(in family: Table.Family) -> [OpaquePointer?] {
        switch self {
        case .address(let end, let prefix):
            let count = prefix.address.octets.count
            let match: [OpaquePointer?] =
                prefix.length == count * 8
                ? [.equals(prefix.address.octets)] : [.mask(prefix.mask), .equals(prefix.address.octets)]
            return Self.isVersion(six: count == 16, in: family) + [Self.address(end, six: count == 16)] + match
        case .port(let end, let port): return Self.tcp + [Self.port(end), .equals(port.octets)]
        case .isLocal(let end, let isLocal):
            let flag = end == .source ? NFTA_FIB_F_SADDR : NFTA_FIB_F_DADDR
            let lookup = OpaquePointer?.expression(
                "fib",
                [
                    NFTNL_EXPR_FIB_DREG: register, NFTNL_EXPR_FIB_RESULT: NFT_FIB_RESULT_ADDRTYPE.rawValue,
                    NFTNL_EXPR_FIB_FLAGS: flag.rawValue,
                ]
            )
            return [lookup, .equals(Self.localRoute, is: isLocal)]
        case .isTCP: return Self.tcp
        case .isReset:
            return Self.tcp + [
                .load(NFT_PAYLOAD_TRANSPORT_HEADER, at: 13, count: 1), .mask([4]), .equals([0], is: false),
            ]
        case .protocolIn(let set):
            let lookup = OpaquePointer?.expression("lookup", [NFTNL_EXPR_LOOKUP_SREG: register])
            return [.meta(NFT_META_L4PROTO), lookup.with(NFTNL_EXPR_LOOKUP_SET, set)]
        case .isBroadcast: return [.load(NFT_PAYLOAD_LL_HEADER, at: 0, count: 6), .equals(Self.broadcast)]
        case .divertToHost:
            let destination = [
                NFTNL_EXPR_PAYLOAD_SREG: register, NFTNL_EXPR_PAYLOAD_BASE: NFT_PAYLOAD_LL_HEADER.rawValue,
                NFTNL_EXPR_PAYLOAD_OFFSET: 0, NFTNL_EXPR_PAYLOAD_LEN: 6,
            ]
            return [
                .value([Self.packetToHost]),
                .expression("meta", [NFTNL_EXPR_META_KEY: NFT_META_PKTTYPE.rawValue, NFTNL_EXPR_META_SREG: register]),
                .value(Self.broadcast), .expression("payload", destination),
            ]
        case .jump(let chain): return [OpaquePointer?.verdict(NFT_JUMP.rawValue).with(NFTNL_EXPR_IMM_CHAIN, chain)]
        case .return: return [.verdict(NFT_RETURN.rawValue)]
        case .drop: return [.verdict(Self.dropVerdict)]
        case .reset:
            let reject = OpaquePointer?.expression("reject", [NFTNL_EXPR_REJECT_TYPE: NFT_REJECT_TCP_RST.rawValue])
            return Self.tcp + [reject.with(NFTNL_EXPR_REJECT_CODE, [0])]
        case .turnIntoReset:
            let flags: [Int: UInt32] = [
                NFTNL_EXPR_PAYLOAD_SREG: register, NFTNL_EXPR_PAYLOAD_BASE: NFT_PAYLOAD_TRANSPORT_HEADER.rawValue,
                NFTNL_EXPR_PAYLOAD_OFFSET: 13, NFTNL_EXPR_PAYLOAD_LEN: 2,
            ]
            return [.value([0x14, 0]), .expression("payload", flags)]
        }
    }

    private static func isVersion(six: Bool, in family: Table.Family) -> [OpaquePointer?] {
        switch family {
        case .inet: [.meta(NFT_META_NFPROTO), .equals([six ? 10 : 2])]
        case .bridge: [.meta(NFT_META_PROTOCOL), .equals(six ? [0x86, 0xDD] : [0x08, 0x00])]
        }
    }

    private static var tcp: [OpaquePointer?] { [.meta(NFT_META_L4PROTO), .equals(TimedSet.tcp)] }

    private static func address(_ end: End, six: Bool) -> OpaquePointer? {
        six
            ? .load(NFT_PAYLOAD_NETWORK_HEADER, at: end == .source ? 8 : 24, count: 16)
            : .load(NFT_PAYLOAD_NETWORK_HEADER, at: end == .source ? 12 : 16, count: 4)
    }

    private static func port(_ end: End) -> OpaquePointer? {
        .load(NFT_PAYLOAD_TRANSPORT_HEADER, at: end == .source ? 0 : 2, count: 2)
    }

    private static let broadcast = [UInt8](repeating: 0xFF, count: 6)
    /// `RTN_LOCAL`, `PACKET_HOST` and `NF_DROP`.
    private static let localRoute = withUnsafeBytes(of: UInt32(2)) { Array($0) }
    private static let packetToHost: UInt8 = 0
    private static let dropVerdict: Int32 = 0
}

/// Where each expression leaves its result for the next one.
private let register = NFT_REG_1.rawValue

// libnftnl's expressions; `nil` if there was no memory for one.
extension OpaquePointer? {
    fileprivate static func expression(_ name: String, _ numbers: [Int: UInt32]) -> Self {
        guard let expression = nftnl_expr_alloc(name) else { return nil }
        for (attribute, number) in numbers { nftnl_expr_set_u32(expression, UInt16(attribute), number) }
        return expression
    }

    fileprivate func with(_ attribute: Int, _ bytes: [UInt8]) -> Self {
        flatMap { nftnl_expr_set($0, UInt16(attribute), bytes, UInt32(bytes.count)) == 0 ? $0 : nil }
    }

    fileprivate func with(_ attribute: Int, _ text: String) -> Self { with(attribute, Array(text.utf8) + [0]) }

    fileprivate static func meta(_ key: nft_meta_keys) -> Self {
        expression("meta", [NFTNL_EXPR_META_KEY: key.rawValue, NFTNL_EXPR_META_DREG: register])
    }

    fileprivate static func load(_ base: nft_payload_bases, at offset: UInt32, count: UInt32) -> Self {
        expression(
            "payload",
            [
                NFTNL_EXPR_PAYLOAD_DREG: register, NFTNL_EXPR_PAYLOAD_BASE: base.rawValue,
                NFTNL_EXPR_PAYLOAD_OFFSET: offset, NFTNL_EXPR_PAYLOAD_LEN: count,
            ]
        )
    }

    fileprivate static func mask(_ bits: [UInt8]) -> Self {
        let numbers = [
            NFTNL_EXPR_BITWISE_SREG: register, NFTNL_EXPR_BITWISE_DREG: register,
            NFTNL_EXPR_BITWISE_LEN: UInt32(bits.count),
        ]
        return expression("bitwise", numbers).with(NFTNL_EXPR_BITWISE_MASK, bits)
            .with(NFTNL_EXPR_BITWISE_XOR, bits.map { _ in 0 })
    }

    fileprivate static func equals(_ bytes: [UInt8], is isEqual: Bool = true) -> Self {
        let operation = isEqual ? NFT_CMP_EQ : NFT_CMP_NEQ
        return expression("cmp", [NFTNL_EXPR_CMP_SREG: register, NFTNL_EXPR_CMP_OP: operation.rawValue])
            .with(NFTNL_EXPR_CMP_DATA, bytes)
    }

    fileprivate static func value(_ bytes: [UInt8]) -> Self {
        expression("immediate", [NFTNL_EXPR_IMM_DREG: register]).with(NFTNL_EXPR_IMM_DATA, bytes)
    }

    fileprivate static func verdict(_ code: Int32) -> Self {
        expression(
            "immediate",
            [NFTNL_EXPR_IMM_DREG: NFT_REG_VERDICT.rawValue, NFTNL_EXPR_IMM_VERDICT: UInt32(bitPattern: code)]
        )
    }
}

extension UInt16 {
    /// In network byte order.
    fileprivate var octets: [UInt8] { [UInt8(self >> 8), UInt8(self & 0xFF)] }
}
