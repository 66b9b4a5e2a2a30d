import DNS
import Domain
import NIOCore
import NIOPosix

/// Opens TCP connections within a time limit, and times each phase.
package final class Dialer: Sendable {
    /// An open connection. Its owner closes it.
    ///
    /// It does not read yet, so that nothing is lost before the owner's handlers are in place. The owner sets
    /// `autoRead`.
    package struct Connection: Sendable {
        package let channel: any NIOCore.Channel
        /// The address that answered.
        package let address: String
        /// `nil` if no name was looked up.
        package let lookUp: Duration?
        package let connect: Duration
    }

    /// Why there is no connection.
    package struct Failure: Error, Hashable, Sendable {
        package let message: String
        /// Something on this host failed, which says nothing about the other side.
        package let isOurs: Bool
        /// The host answered that nothing listens on the port.
        package var isRefused = false
    }

    private let group: any EventLoopGroup
    private let resolver: HostResolver

    /// The minimum time for a connection, with TLS and a response, over a long distance.
    private static let connectionReserve = Duration.seconds(3)

    package init(
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        resolver: HostResolver = .shared
    ) {
        self.group = group
        self.resolver = resolver
    }

    /// Connects to the first address of the host that answers. A slow address does not hold up the next one.
    ///
    /// A slow lookup leaves time for the connection. Otherwise a healthy server would seem to be down.
    ///
    /// - Parameters:
    ///   - host: a name or an address.
    ///   - port: the TCP port.
    ///   - pinnedAddress: where to connect instead of that host: an address, or another name.
    ///   - limit: when to give up.
    /// - Returns: the connection.
    package func connect(
        to host: String,
        port: UInt16,
        pinnedAddress: String? = nil,
        within limit: Duration
    ) async -> Result<Connection, Failure> {
        let start = ContinuousClock.now
        let loop = group.next()
        let place = pinnedAddress ?? host
        let addresses: [SocketAddress]
        do {
            addresses = try await resolver.resolve(
                place,
                port: Int(port),
                on: loop,
                timeLimit: limit / 4,
                within: limit - min(limit / 2, Self.connectionReserve)
            ).get()
        } catch {
            let failure = error as? HostResolver.Failure
            return .failure(Failure(message: failure?.message ?? "\(error)", isOurs: failure?.isOurs ?? true))
        }
        let dialled = ContinuousClock.now
        let rest = max(limit - (dialled - start), .milliseconds(1))
        do {
            let channel = try await ClientBootstrap(group: loop)
                .channelOption(.autoRead, value: false)
                .connectTimeout(.nanoseconds(rest.nanoseconds))
                .connect(to: addresses, of: host, on: loop).get()
            return .success(
                Connection(
                    channel: channel,
                    address: channel.remoteAddress?.text ?? host,
                    lookUp: InternetAddress(place) == nil ? dialled - start : nil,
                    connect: ContinuousClock.now - dialled
                )
            )
        } catch {
            let failure = "no connection to \(Self.reason(error, addresses))"
            return .failure(Failure(message: failure, isOurs: false, isRefused: Self.isRefusal(error)))
        }
    }

    private static func isRefusal(_ error: any Error) -> Bool {
        let errors = (error as? NIOConnectionError)?.connectionErrors.map(\.error) ?? [error]
        return errors.contains { ($0 as? IOError)?.errnoCode == ECONNREFUSED }
    }

    private static func reason(_ error: any Error, _ addresses: [SocketAddress]) -> String {
        let failures = (error as? NIOConnectionError)?.connectionErrors ?? []
        guard failures.isEmpty else {
            return failures.map { "\($0.target.placeText): \($0.error.reason)" }.joined(separator: "; ")
        }
        return "\(addresses.map(\.placeText).joined(separator: ", ")): \(error.reason)"
    }
}

extension SocketAddress {
    fileprivate var text: String { ipAddress ?? "\(self)" }

    /// With its port: a closed fence refuses some and not others.
    fileprivate var placeText: String {
        guard let address = ipAddress, let port else { return text }
        return address.contains(":") ? "[\(address)]:\(port)" : "\(address):\(port)"
    }
}
