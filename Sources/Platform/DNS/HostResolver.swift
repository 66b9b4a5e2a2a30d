import Domain
import Glibc
import NIOCore
import NIOPosix
import Ports
import Synchronization

/// Looks up host names as the system does (getaddrinfo(3)), and remembers their last addresses.
///
/// A name server that has just been lost holds up each lookup for five seconds or more, because the system queries it
/// first. Meanwhile the remembered addresses serve. A new answer replaces them as soon as it arrives, and the answer
/// that there is no such name removes them.
///
/// Each lookup has its own thread, and each name at most one lookup at a time: a resolver that hangs costs one thread a
/// name, however often the name is needed.
package final class HostResolver: Sendable {
    /// Why a name has no addresses.
    package struct Failure: Error, Hashable {
        package let message: String
        /// The resolver itself did not answer, which says nothing about the name.
        package let isOurs: Bool

        package init(message: String, isOurs: Bool) {
            self.message = message
            self.isOurs = isOurs
        }
    }

    /// Finds the addresses of a name, never none of them. It may block its thread.
    package typealias LookUp = @Sendable (_ host: String) -> Result<[SocketAddress], Failure>

    private struct Name {
        /// Of the last answer, without a port; empty before the first.
        var addresses: [SocketAddress] = []
        var answeredAt = ContinuousClock.now
        /// Since when a lookup runs; `nil` while none does.
        var pendingSince: ContinuousClock.Instant?
        var waiting: [EventLoopPromise<[SocketAddress]>] = []
        /// Why the running lookup is slow, if known.
        var problem: String?
    }

    /// What one part of a process has looked up, the others can use.
    package static let shared = HostResolver()

    private let names = Mutex<[String: Name]>([:])
    private let memory: Duration?
    private let nameServers: SystemNameServers
    private let lookUp: LookUp

    /// More than an agent or a controller connects to.
    private static let maxNames = 1000
    /// A name server that works has answered by then, mostly from its cache.
    private static let defaultWait = Duration.milliseconds(250)

    /// - Parameters:
    ///   - memory: how long addresses may serve after the answer that had them; `nil` forever.
    ///   - nameServers: the system's name servers, to diagnose which is unresponsive.
    ///   - lookUp: the system resolver; tests inject their own.
    package init(
        memory: Duration? = nil,
        nameServers: SystemNameServers = SystemNameServers(),
        lookUp: @escaping LookUp = HostResolver.resolveWithSystem
    ) {
        self.memory = memory
        self.nameServers = nameServers
        self.lookUp = lookUp
    }

    /// The addresses of a host in the order in which the system wants them tried; never empty.
    ///
    /// - Parameters:
    ///   - host: a name or an address.
    ///   - port: becomes that of the addresses.
    ///   - loop: completes the result.
    ///   - timeLimit: how long to wait for an answer where remembered addresses can serve.
    ///   - limit: how long to wait where there are none. The lookup goes on, and its answer serves the next caller.
    /// - Returns: the addresses, or a ``Failure``.
    package func resolve(
        _ host: String,
        port: Int,
        on loop: any EventLoop,
        timeLimit: Duration,
        within limit: Duration
    ) -> EventLoopFuture<[SocketAddress]> {
        if let address = try? SocketAddress(ipAddress: host, port: port) { return loop.makeSucceededFuture([address]) }
        let answer = loop.makePromise(of: [SocketAddress].self)
        let now = ContinuousClock.now
        let (since, isNew, canWait) = names.withLock { names in
            let since = names[host]?.pendingSince
            names[host, default: Name()].waiting.append(answer)
            names[host]?.pendingSince = since ?? now
            return (since ?? now, since == nil, !remembered(names[host], at: now).isEmpty)
        }
        if isNew {
            let work = { @Sendable in self.finish(host, self.lookUp(host)) }
            // The threads of Swift's tasks may all be waiting for such an answer.
            if !DedicatedThread.startAtOnce(work) { DedicatedThread.start(work) }
        }
        if isNew, !canWait {
            loop.scheduleTask(in: TimeAmount(Self.defaultWait)) { self.diagnoseDelay(about: host, since) }
        }
        let wait = canWait ? since + timeLimit - now : limit
        let timer = loop.scheduleTask(in: TimeAmount(max(wait, .zero))) { self.stopWaiting(answer, for: host) }
        answer.futureResult.whenComplete { _ in timer.cancel() }
        return answer.futureResult.map { addresses in
            addresses.map { address in
                var address = address
                address.port = port
                return address
            }
        }
    }

    /// The addresses of a host for a library or a program that would look it up itself, without a cache.
    ///
    /// It blocks its thread, which must not be that of an event loop.
    ///
    /// - Throws: a ``Failure`` if nothing is known within the limit.
    package func addresses(of host: String, within limit: Duration) throws -> [String] {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        return try resolve(host, port: 0, on: loop, timeLimit: limit / 4, within: limit).wait().compactMap(\.ipAddress)
    }

    private func remembered(_ name: Name?, at now: ContinuousClock.Instant) -> [SocketAddress] {
        guard let name, memory.map({ now - name.answeredAt <= $0 }) ?? true else { return [] }
        return name.addresses
    }

    private func stopWaiting(_ answer: EventLoopPromise<[SocketAddress]>, for host: String) {
        let (addresses, problem) = names.withLock { names in
            names[host]?.waiting.removeAll { $0.futureResult == answer.futureResult }
            return (remembered(names[host], at: .now), names[host]?.problem)
        }
        guard addresses.isEmpty else { return answer.succeed(addresses) }
        let message = "no name server has returned the address of \(host) in time" + (problem.map { ": \($0)" } ?? "")
        answer.fail(Failure(message: message, isOurs: true))
    }

    /// Diagnoses why the lookup that began at that time is slow.
    private func diagnoseDelay(about host: String, _ since: ContinuousClock.Instant) {
        guard names.withLock({ $0[host]?.pendingSince == since }) else { return }
        DedicatedThread.start { [self] in
            let problem = nameServers.problem
            names.withLock { if $0[host]?.pendingSince == since { $0[host]?.problem = problem } }
        }
    }

    private func finish(_ host: String, _ found: Result<[SocketAddress], Failure>) {
        var result = found
        // Where one name server is silent, another may know nothing of the company's own names.
        if case .failure = found, let problem = nameServers.problem {
            result = .failure(Failure(message: "\(host) cannot be looked up: \(problem)", isOurs: true))
        }
        let (waiting, answer) = names.withLock { names in
            let now = ContinuousClock.now
            var name = names.removeValue(forKey: host) ?? Name()
            switch result {
            case .success(let addresses): (name.addresses, name.answeredAt) = (addresses, now)
            case .failure(let failure) where failure.isOurs:
                let addresses = remembered(name, at: now)
                if !addresses.isEmpty { result = .success(addresses) }
            case .failure: name.addresses = []
            }
            if !name.addresses.isEmpty {
                names[host] = Name(addresses: name.addresses, answeredAt: name.answeredAt)
                Self.forgetOldest(in: &names)
            }
            return (name.waiting, result)
        }
        for promise in waiting { promise.completeWith(answer.mapError { $0 }) }
    }

    /// Names that are being looked up stay: somebody waits for them.
    private static func forgetOldest(in names: inout [String: Name]) {
        guard names.count > maxNames else { return }
        let idle = names.filter { $0.value.pendingSince == nil }
        if let oldest = idle.min(by: { $0.value.answeredAt < $1.value.answeredAt }) { names[oldest.key] = nil }
    }
}

// MARK: - The system

extension HostResolver {
    /// Calls getaddrinfo(3), which may take half a minute.
    @Sendable package static func resolveWithSystem(_ host: String) -> Result<[SocketAddress], Failure> {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let error = getaddrinfo(host, nil, &hints, &list)
        guard error == 0 else {
            let reason = String(cString: gai_strerror(error))
            // Only these codes say something about the name. The others mean that the resolver did not answer.
            let isAnswer = error == EAI_NONAME || error == EAI_NODATA
            return .failure(Failure(message: "\(host) has no address: \(reason)", isOurs: !isAnswer))
        }
        defer { freeaddrinfo(list) }
        var addresses: [SocketAddress] = []
        var next = list
        while let entry = next {
            if let address = SocketAddress(entry.pointee), !addresses.contains(address) { addresses.append(address) }
            next = entry.pointee.ai_next
        }
        guard !addresses.isEmpty else {
            return .failure(Failure(message: "\(host) has no address", isOurs: false))
        }
        return .success(addresses)
    }
}

/// The code of getaddrinfo(3) for a name that exists but has no address; glibc declares it for GNU sources only.
private let EAI_NODATA: Int32 = -5

extension SocketAddress {
    /// `nil` for what is neither IPv4 nor IPv6.
    fileprivate init?(_ entry: addrinfo) {
        guard let pointer = entry.ai_addr else { return nil }
        switch entry.ai_family {
        case AF_INET:
            self = pointer.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { SocketAddress($0.pointee) }
        case AF_INET6:
            self = pointer.withMemoryRebound(to: sockaddr_in6.self, capacity: 1) { SocketAddress($0.pointee) }
        case _:
            return nil
        }
    }
}

extension HostResolver {
    /// Looks up a host, and connects to the first of its addresses that answers. The connection has its whole time after that.
    ///
    /// - Parameters:
    ///   - host: a name or an address.
    ///   - port: the TCP port.
    ///   - limit: for the lookup, where no earlier one has found addresses.
    ///   - loop: the event loop of the connection.
    ///   - bootstrap: makes what connects, on that loop.
    /// - Returns: the open connection.
    package func connect(
        to host: String,
        port: Int,
        lookingUpWithin limit: Duration,
        on loop: any EventLoop,
        by bootstrap: @escaping @Sendable () -> ClientBootstrap
    ) -> EventLoopFuture<any NIOCore.Channel> {
        resolve(host, port: port, on: loop, timeLimit: Self.timeLimit, within: limit).flatMap { addresses in
            bootstrap().connect(to: addresses, of: host, on: loop)
        }
    }

    private static let timeLimit = Duration.seconds(1)
}

extension ClientBootstrap {
    /// Connects to the first of these addresses that answers. A slow one does not hold up the next one (RFC 8305).
    ///
    /// - Parameters:
    ///   - addresses: all with the same port; not empty.
    ///   - host: whose they are, for errors.
    ///   - loop: the event loop of this bootstrap.
    /// - Returns: the open connection.
    package func connect(
        to addresses: [SocketAddress],
        of host: String,
        on loop: any EventLoop
    ) -> EventLoopFuture<any NIOCore.Channel> {
        resolver(KnownAddresses(addresses, on: loop)).connect(host: host, port: addresses.first?.port ?? 0)
    }
}

/// Passes addresses that were already looked up to NIO.
private struct KnownAddresses: NIOPosix.Resolver, Sendable {
    private let addresses: [SocketAddress]
    private let loop: any EventLoop

    init(_ addresses: [SocketAddress], on loop: any EventLoop) {
        self.addresses = addresses
        self.loop = loop
    }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        loop.makeSucceededFuture(addresses.filter { $0.protocol != .inet6 })
    }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        loop.makeSucceededFuture(addresses.filter { $0.protocol == .inet6 })
    }

    func cancelQueries() {}
}
