import ArgumentParser
import CertificateRenewal
import ConfigurationFile
import Controller
import Cryptography
import Decision
import Domain
import HTTP
import Host
import JournalFormat
import LineTransport
import Logging
import PlanFile
import Ports
import Program
import DNSProviders
import Notifiers
import OnCallCalendars
import Endpoints
import TLS

/// holdfast-controller: monitors, votes and, as leader, runs recovery.
@main
struct ControllerProgram: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-controller",
        abstract: "Monitors the regions, decides with the other controllers when one has failed, and runs recoveries.",
        version: ProgramVersion.text
    )

    @Option(help: "The configuration file.")
    var config = ControllerFile.defaultPath

    @Flag(help: "Test the configuration file and what it refers to, report any problems, and exit.")
    var check = false

    static func main() async { await runToTheEnd() }

    func run() async throws {
        if check { throw ExitCode(await ControllerCheck(of: config).run() ? 0 : 1) }
        LoggingSystem.bootstrapHoldfast()
        let logger = Logger(label: "holdfast-controller")
        do {
            try await work(by: try await ChosenConfiguration(config, log: logger), logger)
        } catch let error as PortError {
            throw ConfigurationFile.located(error, in: config)
        }
    }

    private func work(by chosen: ChosenConfiguration, _ logger: Logger) async throws {
        let (file, place) = (chosen.file.own, try ControllerFile(chosen.file.shared, in: config))
        _ = try place.tls.controller(place.id, in: place.cluster)
        let (region, address) = (try file.ownRegion(in: config), try file.address)
        let statusAddress = try file.statusAddress
        let tls = ReloadableTLS(try TLSContext(place.tls.mutualTLS))
        logger.warn(of: tls)
        let supervisor = SystemdServiceManager()
        let store = try await ControllerStore.open(place, under: supervisor, logger: logger)
        let rotation = file.backupDirectory.map { BackupRotation($0.path, cluster: place.cluster) }
        let server = try await AgentServer.listen(
            AgentServer.Configuration(cluster: place.cluster, host: address.host, port: address.port),
            tls: tls,
            clock: SystemTime(),
            logger: logger
        )
        var certificates = ControllerCertificates(
            of: server,
            tls: tls,
            file: place,
            clock: SystemTime(),
            logger: logger
        )
        // After a long downtime, etcd accepts this controller only with a renewed certificate.
        await certificates.refresh()
        try store.reloadFiles()
        let links = try file.pageLinks
        chosen.keep(in: place.dataDirectory, log: logger)
        let controller = Controller(
            settings: ControllerSettings(
                id: place.id,
                region: region,
                address: file.advertise ?? address.reachable?.description,
                instance: place.instance,
                mostSimultaneousFailovers: file.mostSimultaneousFailovers ?? 5,
                effectWindow: file.effectWindow?.value ?? ControllerSettings.defaultEffectWindow,
                deadMan: file.deadMan.map { DeadMan(url: $0.url, every: $0.every.value) },
                configurationDefect: chosen.defect
            ),
            ports: ControllerPorts(
                time: SystemTime(),
                store: store.port,
                gateway: server,
                plans: PlanFile(),
                dns: DNSGroupProviderFactory(time: SystemTime(), cluster: place.cluster),
                notifiers: ChannelNotifierFactory(time: SystemTime(), logger: logger),
                web: NetworkWebProbe(),
                backups: store.backups,
                supervisor: supervisor,
                rotas: CalendarRotaReader(),
                links: links,
                digest: { SHA256(of: $0.utf8).hex }
            ),
            logger: logger
        )
        logger.notice("listening", metadata: ["address": "\(address.host):\(server.port)"])
        let pages = try await serve(file.links, links, by: controller, logger)
        let metrics = await serve(metricsOf: controller, at: statusAddress, logger) { metrics in
            metrics.add(certificate: "controller", endingAt: tls.current.certificate?.notAfter)
            metrics.add(certificate: "authority", endingAt: tls.current.authorities.map(\.notAfter).max())
            metrics.add(certificate: "links", endingAt: pages?.tls?.current.certificate?.notAfter)
            metrics.add(HostResource.disks(of: [(place.dataDirectory.path, "this controller stops")]))
        }
        try await untilStopped(
            run: { [certificates] in
                async let _ = certificates.run(site: pages?.tls) { await controller.report(expiring: $0) }
                try await store.run(keeping: rotation, logger: logger) { try await controller.run() }
            },
            stop: {
                supervisor.stopping()
                await controller.leave()
            },
            reload: {
                _ = try server.reloadTLS()
                logger.warn(of: tls)
                try store.reloadFiles()
                if let tls = pages?.tls {
                    try tls.reload()
                    logger.warn(of: tls)
                }
            },
            logger: logger
        )
        await pages?.close()
        await metrics?.close()
        await server.close()
        try await store.close()
    }

    /// The controller must keep running without metrics if their port is in use.
    private func serve(
        metricsOf controller: Controller,
        at place: NetworkAddress,
        _ logger: Logger,
        own: @escaping @Sendable (inout Metrics) -> Void
    ) async -> MetricsServer? {
        do throws(PortError) {
            return try await MetricsServer.listen(host: place.host, port: place.port, source: controller, own: own)
        } catch {
            logger.warning("metrics are not served here", metadata: ["reason": "\(error)"])
            return nil
        }
    }

    /// Serves the acknowledgement links. The controller must keep running if their port or certificate is unusable.
    private func serve(
        _ keys: ControllerKeys.LinksConfiguration?,
        _ links: PageLinks?,
        by controller: Controller,
        _ logger: Logger
    ) async throws(PortError) -> LinkServer? {
        guard let keys, let links else { return nil }
        let place = try keys.address
        do throws(PortError) {
            let tls = try keys.tls
            if let tls { logger.warn(of: tls) }
            return try await LinkServer.listen(
                host: place.host,
                port: place.port,
                tls: tls,
                links: links,
                handler: controller
            )
        } catch {
            logger.error("the links in pages are not served here", metadata: ["reason": "\(error)"])
            return nil
        }
    }
}
