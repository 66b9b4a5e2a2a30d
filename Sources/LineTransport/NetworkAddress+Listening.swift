import Glibc
import NIOCore
import Ports

extension NetworkAddress {
    /// The port at every address of this host: those of IPv4, and those of IPv6 where the kernel has it.
    package static func everywhere(port: Int) -> NetworkAddress {
        let file = socket(AF_INET6, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard file >= 0 else { return NetworkAddress(host: "0.0.0.0", port: port) }
        close(file)
        return NetworkAddress(host: "::", port: port)
    }

    /// An address is taken as it is: the system's resolver refuses `::` where no interface has IPv6.
    func listening() throws -> SocketAddress {
        try (try? SocketAddress(ipAddress: host, port: port)) ?? .makeAddressResolvingHost(host, port: port)
    }

    /// Refuses an address on which no server could listen now. It takes the port for an instant, and never listens there.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` where another program has it, otherwise ``PortError/Code/rejected``.
    package func requireFree() throws(PortError) {
        do {
            let address = try listening()
            let file = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            defer { close(file) }
            // As servers do: connections that have just ended do not count.
            var isOn: Int32 = 1
            setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
            var isOff: Int32 = 0
            setsockopt(file, Int32(IPPROTO_IPV6), IPV6_V6ONLY, &isOff, socklen_t(MemoryLayout<Int32>.size))
            let result = address.withSockAddr { bind(file, $0, socklen_t($1)) }
            if result != 0 { throw IOError(errnoCode: errno, reason: "bind") }
        } catch {
            let isTaken = (error as? IOError)?.errnoCode == EADDRINUSE
            throw PortError(isTaken ? .conditionFailed : .rejected, "\(NetworkFailure(error))")
        }
    }
}
