import Client
import Cryptography
import Domain
import FoundationEssentials

/// The directory that `holdfast init` creates on the administrator's machine:
///
/// - `pki`, the authority; `pki/etcd`, one for etcd alone, which admits every certificate of its authority
/// - `hosts.d/HOST`, the ``HostModel`` of each host; `hosts/HOST` is the bundle that is generated from it
/// - `agents/REGION.yaml`, the agent.yaml of the region's hosts, for those that are added later; `REGION.dsn` is their login
/// - `operator`, the files of ~/.config/holdfast
/// - `APPLICATION.yaml`, the first plan of each application
/// - `backup-password.key`, with `--repository`: the password of the ``ClusterBackups``
/// - `history`, the script of a ``StandaloneHistory``
/// - `aws` and `files`, with `--aws`: the ``StackFiles``, and what the hosts get in /etc/holdfast
/// - `kubernetes` and `files`, with `--kubernetes`: Helm values, the ``KubernetesManifests``, and what goes into their Secrets
/// - `set-up.json`, a ``SetUp``
struct ClusterDirectory: Hashable, Sendable {
    let path: String

    var pki: PKIDirectory { PKIDirectory(path: "\(path)/pki") }

    var etcdAuthority: PKIDirectory { PKIDirectory(path: "\(pki.path)/etcd") }

    var operatorFolder: String { "\(path)/operator" }
    var operatorFile: String { "\(operatorFolder)/config.yaml" }

    var backupPasswordFile: String { "\(path)/\(ClusterBackups.passwordFile)" }

    var historyFile: String { "\(path)/history" }

    func planFile(_ application: ApplicationID) -> String { "\(path)/\(application).yaml" }

    func bundleFile(_ host: some CustomStringConvertible) -> String { "\(path)/hosts/\(host)" }

    func agentFile(_ region: RegionID) -> String { "\(path)/agents/\(region).yaml" }
    func loginFile(_ region: RegionID, prefix: String = "") -> String {
        "\(path)/agents/\(region).\(prefix.isEmpty ? "dsn" : prefix + PostgresSetUp.loginFile)"
    }

    /// Whether these are the settings of an operator of this cluster.
    func isTrusted(by settings: ConnectionSettings) -> Bool {
        guard let authority = try? read(pki.certificateFile), !authority.isEmpty else { return false }
        return (try? read(settings.trustFile))?.contains(authority) == true
    }

    func create(_ outline: ClusterOutline, _ plan: FirstPlan, now: Timestamp) throws(CommandFailure) -> SetUp {
        try create(outline.cluster, for: outline.operatorName, outline.controllers, now: now) {
            () throws(CommandFailure) in
            let first: ApplicationOutline = outline.first
            try write(plan.text, to: planFile(first.application), .everyone)
            if let backups = first.backups { try write(backups.password, to: backupPasswordFile, .ownerOnly) }
            let setUp = SetUp(
                application: first.application,
                writePorts: first.writePorts,
                hosts: try makeHosts(outline, now),
                primary: first.primary?.description,
                hasDNS: first.dns != nil && !first.isWatchOnly,
                fencing: first.placement.fencing,
                isWatchOnly: first.isWatchOnly,
                timings: first.timings == .standard ? nil : first.timings,
                hasPatroni: first.patroni == nil ? nil : true
            )
            try save(setUp)
            return setUp
        }
    }

    /// Creates the whole directory, or removes it again on failure. `fill` adds the plan and the hosts.
    func create(
        _ cluster: String,
        for name: OperatorName,
        _ controllers: ControllerTopology,
        now: Timestamp,
        fill: () throws(CommandFailure) -> SetUp
    ) throws(CommandFailure) -> SetUp {
        let contents = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
        guard contents.isEmpty else {
            let advice = "extend it with holdfast add-host or add-application, or name another directory with --dir"
            throw CommandFailure(.refused, "\(path) is there already and stays as it is: \(advice)")
        }
        do throws(CommandFailure) {
            try pki.create(cluster: cluster, days: CertificateLifetime.authority, now: now)
            try pki.enableRenewal()
            for folder in ["hosts", "agents", "operator"] { try makeFolder(folder) }
            try makeOperator(name, controllers, now)
            return try fill()
        } catch {
            try? FileManager.default.removeItem(atPath: path)
            throw error
        }
    }

    private func makeOperator(_ name: OperatorName, _ controllers: ControllerTopology, _ now: Timestamp)
        throws(CommandFailure)
    {
        let issued = try issue(.operator(name), now)
        try write(controllers.line + "\n", to: operatorFile, .everyone)
        try write(issued.certificate, to: "\(path)/operator/operator.crt", .everyone)
        try write(issued.key, to: "\(path)/operator/operator.key", .ownerOnly)
        try write(try read(pki.certificateFile), to: "\(path)/operator/ca.crt", .everyone)
    }
}

extension ClusterDirectory {
    /// The directory of `--dir`; by default the working directory, or the only cluster directory in it.
    init(named option: String?) {
        let folders: [String] = ["."] + ((try? FileManager.default.contentsOfDirectory(atPath: ".")) ?? [])
        let found: [String] = folders.filter { TextFile.exists("\($0)/\(SetUp.fileName)") }
        path = option ?? (found.count == 1 ? found[0] : ".")
    }

    /// Refuses to mix this directory with the controllers of another cluster.
    func requireTrust(_ connection: ConnectionOptions, _ environment: CommandEnvironment) throws(CommandFailure) {
        guard isTrusted(by: try ConnectionSettings(connection, in: environment)) else {
            throw CommandFailure(
                .usage,
                "\(path) is not the directory of this cluster: name that of holdfast init with --dir"
            )
        }
    }

    /// The paths in one of its folders, sorted.
    func files(in folder: String) -> [String] {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: "\(path)/\(folder)")) ?? []
        return names.sorted().map { "\(path)/\(folder)/\($0)" }
    }

    /// Creates bundles for additional hosts without changing existing files.
    func add(_ hosts: RegionHosts, now: Timestamp) throws(CommandFailure) {
        try requireOwnHosts()
        let (region, file) = (hosts.region, agentFile(hosts.region))
        guard TextFile.exists(file) else {
            guard TextFile.exists("\(path)/agents") else {
                let advice = "name the directory that holdfast init has made with --dir"
                throw CommandFailure(.usage, "\(path) is not the directory of a cluster: \(advice)")
            }
            let others = (try? FileManager.default.contentsOfDirectory(atPath: "\(path)/agents")) ?? []
            let advice =
                region.rawValue.suggestion(
                    among: others.filter { $0.hasSuffix(".yaml") }.map { $0.replacing(".yaml", with: "") }
                )
                ?? "write it like those beside it, and add the region to your plans"
            throw CommandFailure(.failed, "there is no \(file), which the hosts of a region have in common: \(advice)")
        }
        for host in hosts.hosts { try requireNew(host) }
        for host in hosts.hosts {
            var model: HostModel = try emptyModel(of: host)
            model.add(try files(ofAgent: host, in: region, now), for: .agent)
            try save(model)
        }
    }

    /// The host of the PostgreSQL server that the agents of a region log in to.
    func server(of region: RegionID) throws(CommandFailure) -> String? {
        guard TextFile.exists(loginFile(region)) else { return nil }
        return try TextFile.read(loginFile(region)).firstMatch(of: /host=(\S+)/).map { String($0.1) }
    }

    /// Puts new certificates and the present revocation list into the bundle of a host.
    func renew(_ host: HostAddress, now: Timestamp) throws(CommandFailure) {
        let file = bundleFile(host)
        guard TextFile.exists(file) else {
            throw CommandFailure(.failed, "there is no \(file) to renew: leave out --renew, or correct --dir")
        }
        var model: HostModel = try model(of: host)
        for program in HostProgram.allCases {
            guard let old = model.file("\(program).crt") else { continue }
            let issued = try issue(try holder(of: old, in: file), now)
            model.replace("\(program).crt", with: issued.certificate)
            model.replace("\(program).key", with: issued.key)
        }
        try updateRevocationLists(in: &model)
        try renewIssuers(in: &model, now)
        try save(model)
    }

    func updateRevocationLists(in model: inout HostModel) throws(CommandFailure) {
        model.replace("ca.crl", with: try read(pki.listFile))
        if model.file(EtcdSettings.revocationList) != nil {
            model.replace(EtcdSettings.revocationList, with: try read(etcdAuthority.listFile))
        }
    }

    func holder(of certificate: String, in file: String) throws(CommandFailure) -> PeerIdentity {
        let serial = try CommandFailure.wrapping { () throws(CryptographyError) in
            try Certificate(pem: certificate).serial
        }
        guard let entry = try pki.index().certificates.first(where: { $0.serial == serial.hex }) else {
            throw CommandFailure(.failed, "\(file) has a certificate that \(pki.path) has not issued")
        }
        return entry.region.map { .agent(region: $0, id: AgentID(entry.name)) } ?? .controller(ControllerID(entry.name))
    }

    private func requireNew(_ host: HostAddress) throws(CommandFailure) {
        let known = try pki.index().certificates.last { $0.kind == .agent && $0.name == host.agent.rawValue }
        guard let known else { return }
        let bundle = bundleFile(host)
        let advice =
            TextFile.exists(bundle)
            ? "to set it up: ssh root@\(host) sh < \(ShellText.word(bundle))"
            : "its bundle was deleted; for a new certificate: \(known.renewal(in: pki))"
        throw CommandFailure(.refused, "\(host) was added before, and nothing is changed; \(advice)")
    }
}

extension ClusterDirectory {
    func issue(
        _ identity: PeerIdentity,
        names: AlternativeNames = AlternativeNames(),
        by authority: PKIDirectory? = nil,
        days: Int? = nil,
        _ now: Timestamp
    ) throws(CommandFailure) -> (certificate: String, key: String) {
        let (pki, holder) = (authority ?? pki, CertificateHolder(identity: identity))
        let spec = CertificateSpec(
            holder: holder,
            dnsNames: names.dnsNames,
            addresses: names.addresses,
            days: days,
            isRenewal: true
        )
        let file = "\(pki.path)/\(try pki.issue(spec, now: now).file)"
        return (try read("\(file).crt"), try read("\(file).key"))
    }

    func makeFolder(_ name: String) throws(CommandFailure) {
        do {
            try FileManager.default.createDirectory(
                atPath: "\(path)/\(name)",
                withIntermediateDirectories: false,
                attributes: [.posixPermissions: 0o700]
            )
        } catch {
            throw CommandFailure(.failed, "cannot create \(path)/\(name): \(error.systemReason)")
        }
    }

    func read(_ file: String) throws(CommandFailure) -> String {
        try CommandFailure.wrapping { () throws(CryptographyError) in try TextFile.readPEM(file) }
    }

    func write(_ text: String, to file: String, _ access: PEMFile.Access) throws(CommandFailure) {
        try CommandFailure.wrapping { () throws(CryptographyError) in try PEMFile.create(file, text, access: access) }
    }
}
