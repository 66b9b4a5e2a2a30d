import DNS
import Domain
import Glibc
import NIOCore
import NIOPosix
import Ports

/// The address of a controller: a host name or an IP address, and a port.
package struct NetworkAddress: Hashable, Sendable, CustomStringConvertible {
    /// The port for agents and operators (handbook, 4.4).
    package static let defaultPort = 7420

    package let host: String
    package let port: Int

    package init(host: String, port: Int = NetworkAddress.defaultPort) {
        self.host = host
        self.port = port
    }

    /// Parses an address; `nil` if it is invalid. A single number is a port without its host.
    package init?(_ text: some StringProtocol, defaultPort: Int = NetworkAddress.defaultPort) {
        guard let place = HostAndPort(text) else { return nil }
        self.init(host: place.host, port: place.port.map { Int($0) } ?? defaultPort)
    }

    /// Parses an address of a configuration.
    ///
    /// - Parameters:
    ///   - text: the address.
    ///   - key: where the configuration has it.
    ///   - defaultPort: for an address without one.
    /// - Throws: ``PortError/Code/rejected`` with the key, and how to write an address.
    package init(_ text: String, of key: String, defaultPort: Int = NetworkAddress.defaultPort) throws(PortError) {
        guard let address = NetworkAddress(text, defaultPort: defaultPort) else {
            let remedy = "write HOST:PORT, such as 192.0.2.10:7420, [2001:db8::10]:7420 or 0.0.0.0:7420"
            throw PortError(.rejected, "\(key): \(text) is not an address: \(remedy)")
        }
        self = address
    }

    /// The address itself, unless it means every address of the host.
    package var reachable: NetworkAddress? { ["0.0.0.0", "::"].contains(host) ? nil : self }

    package var description: String { host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// The port at every address of this host: those of IPv4, and those of IPv6 where the kernel has it.
    package static func everywhere(port: Int) -> NetworkAddress {
        let file = socket(AF_INET6, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard file >= 0 else { return NetworkAddress(host: "0.0.0.0", port: port) }
        close(file)
        return NetworkAddress(host: "::", port: port)
    }

    /// An address is taken as it is: the system's resolver refuses `::` if no interface has IPv6.
    func listening() throws -> SocketAddress {
        try (try? SocketAddress(ipAddress: host, port: port)) ?? .makeAddressResolvingHost(host, port: port)
    }

    /// Refuses an address on which no server could listen now. It takes the port for an instant, and never listens there.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` if another program has it, otherwise ``PortError/Code/rejected``.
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

    /// - Throws: why a program could not listen here instead of at the old address, whose port it may still hold.
    package func requireUsable(as key: String, replacing old: NetworkAddress) throws(PortError) {
        guard self != old else { return }
        do throws(PortError) { try requireFree() } catch {
            guard error.code != .conditionFailed || port != old.port else { return }
            throw PortError(.rejected, "\(key): \(self): \(error.message)")
        }
    }
}

/// Why a connection failed: what happened and what to check.
struct NetworkFailure: CustomStringConvertible {
    private let error: any Error

    init(_ error: any Error) { self.error = error }

    var description: String {
        switch error {
        case let error as NIOConnectionError: Self.text(of: error)
        case let error as IOError: Self.text(of: error)
        case ChannelError.connectTimeout(let limit):
            "timed out after \(limit.nanoseconds / 1_000_000) ms: the host is down, or a firewall drops what is sent to it"
        case let error as HostResolver.Failure: error.isOurs ? error.message : "\(error.message); correct the name"
        case is SocketAddressError: "the name is not known: correct it, or check the resolver"
        case let error: "\(error)"
        }
    }

    /// Of several addresses of one name, the reason of the first is used.
    private static func text(of error: NIOConnectionError) -> String {
        error.connectionErrors.first.map { NetworkFailure($0.error).description } ?? "\(error.host) has no address"
    }

    private static func text(of error: IOError) -> String {
        switch error.errnoCode {
        case ECONNREFUSED: "connection refused: nothing listens there"
        case EHOSTUNREACH, ENETUNREACH: "no route: check the network and the firewalls on the way"
        case ETIMEDOUT: "timed out: the host is down, or a firewall drops what is sent to it"
        case EADDRINUSE: "another program listens there already: stop it, or choose another port"
        case EADDRNOTAVAIL: "this host has no such address: write one that it has, or 0.0.0.0 for all"
        case EACCES: "this user may not: ports below 1024 need CAP_NET_BIND_SERVICE"
        case ECONNRESET, EPIPE: "the connection was reset: the host, or a firewall on the way, refuses it"
        default: error.description
        }
    }
}
