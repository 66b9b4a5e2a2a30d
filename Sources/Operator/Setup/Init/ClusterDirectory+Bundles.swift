import Client
import Cryptography
import Domain

// What goes into the bundle of each host.
extension ClusterDirectory {
    /// - Returns: the hosts, in the order in which to set them up: controllers first, those that serve customers last.
    func makeHosts(_ outline: ClusterOutline, _ now: Timestamp) throws(CommandFailure) -> [SetUp.Host] {
        var bundles = try outline.controllers.all.map { node throws(CommandFailure) in
            try controllerBundle(of: node, outline, now)
        }
        let application: ApplicationOutline = outline.first
        for region in application.placement.regions.reversed() {
            let shared = try HostSettings(application, in: region, on: nil)
            try write(shared.configuration(outline.controllers), to: agentFile(region.region), .everyone)
            if let login = shared.login { try write(login, to: loginFile(region.region), .ownerOnly) }
            for host in region.hosts {
                let place = bundles.firstIndex { $0.host == host } ?? bundles.count
                if place == bundles.count { bundles.append(try bundle(for: host, now)) }
                let isSpecial: Bool =
                    host == region.first || application.patroni?.cluster(in: region).member(on: host) != nil
                bundles[place].parts.append(
                    try isSpecial ? agent(on: host, of: region, outline, now) : agent(on: host, of: region.region, now)
                )
            }
        }
        return try write(bundles, outline.controllers, serving: application.serving)
    }

    /// - Returns: their hosts, with those last whose agents close a port that customers use.
    func write(_ bundles: [HostBundle], _ controllers: ControllerTopology, serving: [HostAddress])
        throws(CommandFailure) -> [SetUp.Host]
    {
        for bundle in bundles { try write(bundle.text, to: bundleFile(bundle.host), .ownerOnly) }
        let hosts = bundles.map { bundle in
            SetUp.Host(
                address: bundle.host.description,
                agent: bundle.parts.contains { $0.program == .agent } ? bundle.host.agent : nil,
                controller: controllers.all.first { $0.host == bundle.host }?.id,
                isServing: serving.contains(bundle.host)
            )
        }
        return hosts.filter { !$0.isServing } + hosts.filter(\.isServing)
    }

    private func controllerBundle(
        of node: ControllerNode,
        _ outline: ClusterOutline,
        _ now: Timestamp
    ) throws(CommandFailure) -> HostBundle {
        let topology = outline.controllers
        var bundle = try bundle(for: node.host, now)
        bundle.parts = [
            try topology.isSingle
                ? .init(program: .controller, commands: []) : etcdMember(of: node, among: topology, now)
        ]
        bundle.parts[0].commands += outline.first.controllerFiles
        bundle.parts[0].commands += try commands(starting: node, by: topology.configuration(of: node), now)
        return bundle
    }

    /// With a new certificate.
    func commands(starting node: ControllerNode, by configuration: String, _ now: Timestamp) throws(CommandFailure)
        -> [String]
    {
        // Agents may also know an existing controller by other names.
        let last = try pki.index().certificates.last { $0.kind == .controller && $0.name == node.id.rawValue }
        var names = try last.map(pki.names) ?? node.names
        names.dnsNames = Set(names.dnsNames + node.names.dnsNames).sorted()
        names.addresses = Set(names.addresses + node.names.addresses + node.aliases).sorted()
        let issued = try issue(.controller(node.id), names: names, now)
        return try issuerCommands() + [
            HostBundle.put("controller.crt", issued.certificate),
            HostBundle.put("controller.key", issued.key, owner: "holdfast"),
            HostBundle.put("controller.yaml", configuration), "start holdfast-controller",
        ]
    }

    func etcdMember(of node: ControllerNode, among topology: ControllerTopology, _ now: Timestamp)
        throws(CommandFailure)
        -> HostBundle.Part
    {
        let (own, cluster) = (etcdAuthority, try pki.index().cluster)
        if !TextFile.exists(own.indexFile) {
            try own.create(cluster: cluster, days: CertificateLifetime.authority, now: now)
        }
        let certificates: [String] = try etcdCertificates(of: node.id, names: node.names, now).map {
            HostBundle.put($0.name, $0.text, owner: $0.name.hasSuffix(".key") ? "holdfast" : "root")
        }
        let files = [
            HostBundle.put("etcd-ca.crt", try read(own.certificateFile)),
            EtcdRevocationList.put(try read(own.listFile)),
        ]
        return topology.member(of: node, in: cluster, files: files + certificates)
    }

    /// An empty bundle.
    func bundle(for host: HostAddress, _ now: Timestamp) throws(CommandFailure) -> HostBundle {
        let files = [
            HostBundle.put("ca.crt", try read(pki.certificateFile)), HostBundle.put("ca.crl", try read(pki.listFile)),
        ]
        return HostBundle(host: host, cluster: try pki.index().cluster, common: files, end: Self.end(now))
    }

    static func end(_ issue: Timestamp) -> Timestamp { issue + CertificateLifetime.day * CertificateLifetime.issued }

    /// An agent with the configuration that all hosts of its region share.
    func agent(on host: HostAddress, of region: RegionID, _ now: Timestamp) throws(CommandFailure)
        -> HostBundle.Part
    {
        var commands = try files(ofAgent: host, in: region, try TextFile.read(agentFile(region)), now)
        for prefix in [""] + (try setUp()?.added ?? []).map(\.filePrefix) {
            let file: String = loginFile(region, prefix: prefix)
            guard TextFile.exists(file) else { continue }
            commands.append(HostBundle.put(prefix + PostgresSetUp.loginFile, try TextFile.read(file)))
        }
        return HostBundle.Part(program: .agent, commands: commands + [Self.startAgent])
    }

    /// The agent on the host of the application or of a database server.
    private func agent(
        on host: HostAddress,
        of region: RegionHosts,
        _ outline: ClusterOutline,
        _ now: Timestamp
    ) throws(CommandFailure) -> HostBundle.Part {
        let settings = try HostSettings(outline.first, in: region, on: host)
        var part = HostBundle.Part(
            program: .agent,
            preparations: settings.requirements,
            commands: settings.files
        )
        part.commands += try files(
            ofAgent: host,
            in: region.region,
            settings.configuration(outline.controllers),
            now
        )
        if let server = settings.server {
            part.functions = [server.functions]
            part.preparations += server.variables
            if let backups = outline.first.backups {
                part.functions += backups.functions
                part.preparations += backups.preparations(isPrimary: region == outline.first.active)
            }
            part.preparations.append("set_up_server")
            part.commands += ["try_agent"] + (outline.first.backups?.finalCommands ?? [])
        }
        part.commands.append(Self.startAgent)
        return part
    }

    static let startAgent = "start holdfast-agent holdfast-boot-fence"

    func files(
        ofAgent host: HostAddress,
        in region: RegionID,
        _ configuration: String,
        _ now: Timestamp
    ) throws(CommandFailure) -> [String] {
        let issued = try issue(.agent(region: region, id: host.agent), now)
        return [("agent.yaml", configuration), ("agent.crt", issued.certificate), ("agent.key", issued.key)]
            .map { HostBundle.put($0, $1) }
    }
}
