import CertificateRenewal
import ConfigurationFile
import Cryptography
import Domain
import LineTransport
import Logging
import Ports
import TLS

/// Keeps a controller's certificates current: loads changed files, and renews its own certificate and its etcd member's. That needs
/// neither the store nor a peer, so it also works after they have expired.
struct ControllerCertificates: Sendable {
    private let server: AgentServer
    private let tls: ReloadableTLS
    private let file: ControllerFile
    private let clock: any TimeSource
    private let logger: Logger
    private var etcd: TLSContext?
    private var reloading: Chore
    private var loadingIssuer: Chore
    private var renewing: Chore
    private var renewingEtcd: Chore

    private static let maxBackoff: Duration = .seconds(10)

    init(
        of server: AgentServer,
        tls: ReloadableTLS,
        file: ControllerFile,
        clock: any TimeSource,
        logger: Logger
    ) {
        self.server = server
        self.tls = tls
        self.file = file
        self.clock = clock
        self.logger = logger
        reloading = Chore(failure: "changed certificate files are not used", logger)
        loadingIssuer = Chore(failure: "the renewal issuer cannot be used", logger)
        renewing = Chore(failure: "the certificate was not renewed", logger)
        renewingEtcd = Chore(failure: "the certificate for etcd was not renewed", logger)
    }

    /// Runs until it is cancelled.
    ///
    /// - Parameters:
    ///   - site: the certificate for browsers, which is only monitored.
    ///   - report: regularly gets the certificates that operators have to renew.
    func run(site: ReloadableTLS?, report: @Sendable ([ExpiringCertificate]) async -> Void) async {
        var certificates: ControllerCertificates = self
        repeat {
            await certificates.refresh()
            await report(certificates.expiring(site: site?.newest))
        } while (try? await Task.sleep(for: Chore.period)) != nil
    }

    /// Loads and renews whatever is due now.
    mutating func refresh() async {
        await loadingIssuer.attempt { [server, file] in server.issuer.authority = try file.issuer.load() }
        await reloading.attempt { [self] in try reload() }
        await renewing.attempt(maxBackoff: Self.maxBackoff) { [self] in try await renewOwn() }
        // The store reports files that it cannot load.
        if etcd?.hasNewerFiles ?? true { etcd = loadEtcd() ?? etcd }
        await renewingEtcd.attempt(maxBackoff: Self.maxBackoff) { [self] in try await renewEtcd() }
        if etcd?.hasNewerFiles == true { etcd = loadEtcd() ?? etcd }
    }

    private func reload() throws {
        guard try tls.current.hasUsableNewerFiles() else { return }
        try server.reloadTLS()
        logger.notice("certificates reloaded")
    }

    private func renewOwn() async throws {
        let now: Timestamp = clock.now.wall
        guard let issuer = server.issuer.authority, let own = tls.current.certificate, own.isDueForRenewal(at: now)
        else { return }
        try await tls.current.renew(logger, sign: { try issuer.renew(own, request: $0, at: now) })
        try reload()
    }

    private func loadEtcd() -> TLSContext? {
        guard let section = file.etcd,
            let identity = try? TLSConfiguration.Identity(section.certificate, section.key, of: "etcd")
        else { return nil }
        return try? TLSContext(.web(trust: section.trust.map { .file($0.path) } ?? .system, identity: identity))
    }

    private func renewEtcd() async throws {
        let now: Timestamp = clock.now.wall
        guard let etcd, let own = etcd.certificate, own.isDueForRenewal(at: now),
            let issuer = try file.etcdIssuer.load()
        else { return }
        try await etcd.renewInPlace(logger) { try issuer.renew(own, request: $0, at: now) }
    }

    private func expiring(site: TLSContext?) -> [ExpiringCertificate] {
        // Whatever renews the certificate for browsers, such as an ACME client, gets the same time as Holdfast does.
        let all: [(TLSContext?, isRenewing: Bool)] = [
            (tls.current, server.issuer.authority != nil), (etcd, file.etcdIssuer.isInstalled), (site, true),
        ]
        return all.compactMap { context, isRenewing in
            guard let context, let own = context.certificate, let identity = context.configuration.identity else {
                return nil
            }
            return context.upcomingExpiry(of: own, isRenewing: isRenewing, at: clock.now.wall).map {
                ExpiringCertificate(file: identity.certificateFile, end: $0)
            }
        }
    }
}
