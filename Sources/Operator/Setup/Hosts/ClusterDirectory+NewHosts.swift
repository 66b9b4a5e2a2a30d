import Client
import Cryptography
import Domain

// What a new host gets.
extension ClusterDirectory {
    /// - Returns: the hosts, in the order in which to set them up: controllers first, those that serve customers last.
    func makeHosts(_ outline: ClusterOutline, _ now: Timestamp) throws(CommandFailure) -> [SetUp.Host] {
        let application: ApplicationOutline = outline.first
        var models: [HostModel] = []
        for node in outline.controllers.all {
            var model: HostModel = try emptyModel(of: node.host)
            let files: [HostFile] = try files(ofController: node, among: outline.controllers, now)
            model.add(application.controllerFiles + files, for: .controller)
            models.append(model)
        }
        for region in application.placement.regions.reversed() {
            let shared = HostSettings(application, in: region, on: nil)
            try write(shared.configuration(outline.controllers), to: agentFile(region.region), .everyone)
            if let login = shared.login { try write(login, to: loginFile(region.region), .ownerOnly) }
            for host in region.hosts {
                let place: Int = models.firstIndex { $0.host == host.description } ?? models.count
                if place == models.count { models.append(try emptyModel(of: host)) }
                let own = HostSettings(application, in: region, on: host)
                let configuration: String = own.configuration(outline.controllers)
                models[place].add(
                    own.files + (try files(ofAgent: host, in: region.region, configuration, now)),
                    for: .agent
                )
                models[place].servers += own.server.map { [$0] } ?? []
            }
        }
        return try save(models, outline.controllers, serving: application.serving)
    }

    /// - Returns: their hosts, with those last whose agents close a port that customers use.
    func save(_ models: [HostModel], _ controllers: ControllerTopology, serving: [HostAddress])
        throws(CommandFailure) -> [SetUp.Host]
    {
        var hosts: [SetUp.Host] = []
        for model in models {
            try save(model)
            let address = try HostAddress(model.host)
            hosts.append(
                SetUp.Host(
                    address: model.host,
                    agent: model.hasAgent ? address.agent : nil,
                    controller: controllers.all.first { $0.host == address }?.id,
                    isServing: serving.contains(address)
                )
            )
        }
        return hosts.filter { !$0.isServing } + hosts.filter(\.isServing)
    }

    /// It has neither program.
    func emptyModel(of host: HostAddress) throws(CommandFailure) -> HostModel {
        let files: [HostFile] = [
            HostFile("ca.crt", try read(pki.certificateFile)), HostFile("ca.crl", try read(pki.listFile)),
        ]
        return HostModel(host: host.description, cluster: try pki.index().cluster, files: files)
    }

    // MARK: Controllers

    /// Those of a new cluster's controller, and of its member of etcd.
    func files(ofController node: ControllerNode, among topology: ControllerTopology, _ now: Timestamp)
        throws(CommandFailure) -> [HostFile]
    {
        try (topology.isSingle ? [] : files(ofEtcdMember: node, among: topology, now))
            + files(ofController: node, topology.configuration(of: node), now)
    }

    /// With a new certificate.
    func files(ofController node: ControllerNode, _ configuration: String, _ now: Timestamp) throws(CommandFailure)
        -> [HostFile]
    {
        // Agents may also know an existing controller by other names.
        let last: PKIIndex.Entry? = try pki.index().certificates.last {
            $0.kind == .controller && $0.name == node.id.rawValue
        }
        var names: AlternativeNames = try last.map(pki.names) ?? node.names
        names.dnsNames = Set(names.dnsNames + node.names.dnsNames).sorted()
        names.addresses = Set(names.addresses + node.names.addresses + node.aliases).sorted()
        let (certificate, key): (String, String) = try issue(.controller(node.id), names: names, now)
        return try issuerFiles() + [
            HostFile("controller.crt", certificate), HostFile("controller.key", key, owner: HostFile.controllerUser),
            HostFile("controller.yaml", configuration),
        ]
    }

    func files(ofEtcdMember node: ControllerNode, among topology: ControllerTopology, _ now: Timestamp)
        throws(CommandFailure) -> [HostFile]
    {
        let (own, cluster): (PKIDirectory, String) = (etcdAuthority, try pki.index().cluster)
        if !TextFile.exists(own.indexFile) {
            try own.create(cluster: cluster, days: CertificateLifetime.authority, now: now)
        }
        let certificates: [HostFile] = try etcdCertificates(of: node.id, names: node.names, now)
        let authority: [HostFile] = [
            HostFile("etcd-ca.crt", try read(own.certificateFile)),
            HostFile(EtcdSettings.revocationList, try read(own.listFile)),
        ]
        return authority + certificates + [HostFile(EtcdSettings.fileName, topology.environment(of: node, in: cluster))]
    }

    // MARK: Agents

    /// With the configuration that all hosts of its region share.
    func files(ofAgent host: HostAddress, in region: RegionID, _ now: Timestamp) throws(CommandFailure) -> [HostFile] {
        var own: [HostFile] = try files(ofAgent: host, in: region, try TextFile.read(agentFile(region)), now)
        for prefix in [""] + (try setUp()?.added ?? []).map(\.filePrefix) {
            let file: String = loginFile(region, prefix: prefix)
            if TextFile.exists(file) { own.append(HostFile(prefix + PostgresSetUp.loginFile, try TextFile.read(file))) }
        }
        return own
    }

    func files(ofAgent host: HostAddress, in region: RegionID, _ configuration: String, _ now: Timestamp)
        throws(CommandFailure) -> [HostFile]
    {
        let (certificate, key): (String, String) = try issue(.agent(region: region, id: host.agent), now)
        return [HostFile("agent.yaml", configuration), HostFile("agent.crt", certificate), HostFile("agent.key", key)]
    }
}
