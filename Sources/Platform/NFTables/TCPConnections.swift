import CNFTables
import Domain
import Glibc

/// The TCP connections of the network namespace in which this was made (sock_diag(7)).
package struct TCPConnections {
    private let socket: NetlinkSocket

    package init() throws(FilterFailure) { socket = try NetlinkSocket(NETLINK_SOCK_DIAG) }

    /// Aborts connections of a local port, as `ss --kill` does: the owner gets an error, and the peer a reset.
    ///
    /// - Throws: `EOPNOTSUPP` on a kernel without `CONFIG_INET_DIAG_DESTROY`.
    package func reset(port: UInt16, where matches: (_ local: InternetAddress, _ peer: InternetAddress) -> Bool)
        throws(FilterFailure)
    {
        for family in [AF_INET, AF_INET6] {
            var request = inet_diag_req_v2()
            (request.sdiag_family, request.sdiag_protocol) = (UInt8(family), UInt8(IPPROTO_TCP))
            (request.idiag_states, request.id.idiag_sport) = (Self.statesWithWaitingPeer, port.bigEndian)
            var found: [inet_diag_sockid] = []
            try socket.request(Int(SOCK_DIAG_BY_FAMILY), flags: NLM_F_DUMP, [UInt8](bytesOf: request)) { answer in
                guard let entry: inet_diag_msg = answer.value(), entry.id.idiag_sport == port.bigEndian else { return }
                let local: InternetAddress = Self.address([UInt8](bytesOf: entry.id.idiag_src), family)
                if matches(local, Self.address([UInt8](bytesOf: entry.id.idiag_dst), family)) { found.append(entry.id) }
            }
            for id in found {
                request.id = id
                do throws(FilterFailure) { try socket.request(Int(SOCK_DESTROY), [UInt8](bytesOf: request)) } catch {
                    // It has ended meanwhile. The ID's cookie protects the listener, which the kernel then finds instead.
                    guard error.isMissing || error.code == ESTALE else { throw error }
                }
            }
        }
    }

    /// As in packets: an IPv6 socket also accepts IPv4 clients.
    private static func address(_ octets: [UInt8], _ family: Int32) -> InternetAddress {
        if family == AF_INET { return .v4(Array(octets.prefix(4))) }
        return octets.starts(with: mappedPrefix) ? .v4(Array(octets.suffix(4))) : .v6(octets)
    }

    private static let mappedPrefix: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF]
    /// One bit each for `TCP_ESTABLISHED`, `TCP_FIN_WAIT1` and `TCP_CLOSE_WAIT`.
    private static let statesWithWaitingPeer: UInt32 = 0b1_0001_0010
}
