import Cryptography
import Domain
import LineTransport
import Logging
import Ports
import TLS

/// Keeps an agent's certificate current: loads changed files, has a controller renew it, and moves connections to new certificates.
package struct AgentCertificates: Sendable {
    private let client: AgentClient
    private let tls: ReloadableTLS
    private let clock: any TimeSource
    private let logger: Logger

    package init(of client: AgentClient, tls: ReloadableTLS, clock: any TimeSource, logger: Logger) {
        self.client = client
        self.tls = tls
        self.clock = clock
        self.logger = logger
    }

    /// Runs until it is cancelled.
    package func run() async throws {
        var reloading = Chore(failure: "changed certificate files are not used", logger)
        var renewing = Chore(failure: "the certificate was not renewed", logger)
        var reconnecting = Chore(failure: "a connection keeps its old certificate", logger)
        while true {
            try await Task.sleep(for: Chore.period)
            await reloading.attempt { try reload() }
            guard let backoff = tls.current.certificate?.maxRenewalBackoff else { continue }
            await renewing.attempt(maxBackoff: backoff) { try await renewIfDue() }
            await reconnecting.attempt(maxBackoff: min(backoff, .seconds(60))) { try await reconnectOne() }
        }
    }

    private func reload() throws {
        guard try tls.current.hasUsableNewerFiles() else { return }
        try client.reloadTLS()
        logger.notice("certificates reloaded")
    }

    func renewIfDue() async throws {
        let current: TLSContext = tls.current
        guard current.certificate?.isDueForRenewal(at: clock.now.wall) == true else { return }
        try await succeed(atLeast: 1, among: client.configuration.controllers) { address in
            try await current.renew(
                logger,
                sign: { try await probe(current).renew($0, at: address) },
                verify: requireMajority
            )
        }
        try reload()
    }

    /// Leases need a majority of the controllers, which may differ in version and revocation list.
    private func requireMajority(accepting candidate: TLSContext) async throws {
        let controllers: [NetworkAddress] = client.configuration.controllers
        try await succeed(atLeast: controllers.count / 2 + 1, among: controllers) {
            _ = try await probe(candidate).query(at: $0)
        }
    }

    /// Otherwise all connections would end together when the old certificate expires. One is closed only when a new one is known to
    /// work.
    private func reconnectOne() async throws {
        let outdated: [NetworkAddress] = await client.outdatedConnections()
        guard !outdated.isEmpty else { return }
        try await succeed(atLeast: 1, among: outdated) { address in
            _ = try await probe(tls.current).query(at: address)
            client.reconnect(to: address)
        }
    }

    /// Tries controllers in order, until the work has succeeded with enough of them.
    private func succeed(
        atLeast count: Int,
        among addresses: [NetworkAddress],
        _ work: (NetworkAddress) async throws -> Void
    ) async throws {
        var missing: Int = count
        var reasons: [String] = []
        for address in addresses where missing > 0 {
            try Task.checkCancellation()
            do {
                try await work(address)
                missing -= 1
            } catch let error as PortError {
                reasons.append("\(address): \(error.message)")
            } catch let error as TLSError {
                reasons.append("\(address): \(error.message)")
            }
        }
        guard missing == 0 else { throw PortError(.unavailable, reasons.joined(separator: "; ")) }
    }

    private func probe(_ context: TLSContext) -> ControllerProbe {
        ControllerProbe(cluster: client.configuration.cluster, tls: context, clock: clock)
    }
}
