import Client
import Domain
import FoundationEssentials
import PlanFile
import YAML

/// An agent that has a bundle.
struct BundledAgent {
    let id: AgentID
    let region: RegionID
    let host: String
}

extension ClusterDirectory {
    /// In the order in which they were named to `holdfast init` and `add-host`, within each region.
    func agents() throws(CommandFailure) -> [BundledAgent] {
        let names: [String] = try pki.index().certificates.filter { $0.kind == .agent }.map(\.name)
        let ranks: [String: Int] = Dictionary(zip(names, names.indices)) { first, _ in first }
        var agents: [BundledAgent] = []
        for bundle in try hosts() {
            guard let certificate = bundle.file("agent.crt"),
                case .agent(let region, let id) = try holder(of: certificate, in: bundleFile(bundle.host))
            else { continue }
            agents.append(BundledAgent(id: id, region: region, host: bundle.host))
        }
        return agents.sorted { ranks[$0.id.rawValue] ?? 0 < ranks[$1.id.rawValue] ?? 0 }
    }
}

/// What belongs to an application in agent.yaml and in /etc/holdfast.
struct ApplicationFootprint {
    let application: ApplicationID
    /// See ``ApplicationOutline/prefix``.
    let prefix: String
    /// Databases and hooks that only its plan uses.
    var databases: Set<String> = []
    var hooks: Set<String> = []
    /// Whether its backups go on.
    var keepsBackups: Bool = false

    /// Its files on a controller's host.
    var secrets: [String] { ["dns.key", "alerts.url"].map { prefix + $0 } }

    func remove(from document: inout YAMLDocument) throws(CommandFailure) {
        let name: String = application.rawValue
        let servers: [Tree.Entry] = document.entries("databases").filter {
            databases.contains($0.key) || $0.value.owningApplication == application
                || $0.value["dsn_file"]?.text == application.filePrefix + PostgresSetUp.loginFile
        }
        // Only those of `holdfast init`. Their password stays, so that the existing backups can be read.
        let backups: [Tree.Entry] = document.entries("backups").filter { (entry: Tree.Entry) -> Bool in
            guard !keepsBackups,
                entry.value["restic"]?["password_file"]?.text == ClusterBackups.passwordFile
                    || entry.value["pgbackrest"]?["config"]?.text?.hasPrefix(PgBackRestConfiguration.directory) == true
            else { return false }
            let source: String? = entry.value["restore"]?["replaces"]?.text
            return servers.contains { $0.key == source }
        }
        var generated: [String] = ["\(name)-take-over"]
        if !backups.isEmpty { generated += ["stop", "start"].map { ClusterBackups.hook($0, of: application) } }
        let keys: KeyValuePairs<String, [String]> = [
            "fences": [name], "jobs": [name], "databases": servers.map(\.key),
            "directories": document.entries("directories").filter { $0.value["application"]?.text == name }.map(\.key),
            "hooks": hooks.sorted() + generated, "backups": backups.map(\.key),
        ]
        for (section, keys) in keys { for key in keys { try document.remove(key, from: section) } }
    }

    /// Its files on an agent's host, unless the remaining configuration names them.
    func files(unusedBy document: YAMLDocument) -> [String] {
        let words: [Substring] = document.text.split { $0.isWhitespace || "/\"',{}[]".contains($0) }
        return [PostgresSetUp.loginFile, PostgresSetUp.sourceLoginFile, PostgresSetUp.markName].map { prefix + $0 }
            .filter { !words.contains($0[...]) }
    }
}

extension Tree {
    /// Of an entry of `databases` on a server's own host.
    var owningApplication: ApplicationID? {
        (self["server"] ?? self["patroni"])?["application"]?.text.map { ApplicationID($0) }
    }
}

/// Adds applications to the hosts' models and the regions' files, or removes them. Nothing is written before ``save()``.
struct DirectoryEdit {
    let directory: ClusterDirectory
    let agents: [BundledAgent]
    var setUp: SetUp
    private var hosts: [HostModel]
    private var regions: [RegionID: YAMLDocument] = [:]
    private var newLogins: [String: String] = [:]
    private var oldLogins: [String] = []

    init(_ directory: ClusterDirectory) throws(CommandFailure) {
        guard let setUp = try directory.setUp() else {
            throw CommandFailure(
                .refused,
                "there is no \(directory.setUpFile), so these bundles are too old to be changed: "
                    + "follow \"Without bundles\" in integrations/applications.md of the guide"
            )
        }
        (self.directory, self.setUp) = (directory, setUp)
        (agents, hosts) = (try directory.agents(), try directory.hosts())
        for region in Set(agents.map(\.region)).sorted() where TextFile.exists(directory.agentFile(region)) {
            let file: String = directory.agentFile(region)
            regions[region] = try YAMLDocument(try TextFile.read(file), at: file)
        }
    }

    var controllerHosts: [String] { hosts.filter(\.hasController).map(\.host) }

    mutating func add(_ outline: ApplicationOutline) throws(CommandFailure) {
        for region in [outline.active, outline.standby] {
            let shared = HostSettings(outline, in: region, on: nil)
            for entry in shared.entries { try regions[region.region]?.add(entry) }
            newLogins[directory.loginFile(region.region, prefix: outline.prefix)] = shared.login
            for index in hosts.indices where region.hosts.map(\.description).contains(hosts[index].host) {
                try hosts[index].add(outline, in: region)
            }
        }
        for index in hosts.indices where hosts[index].hasController {
            hosts[index].add(outline.controllerFiles, for: .controller)
        }
        if !outline.prefix.isEmpty { setUp.added = (setUp.added ?? []) + [outline.application] }
    }

    /// `secrets` are its files on the controllers' hosts.
    mutating func remove(_ footprint: ApplicationFootprint, secrets: [String]) throws(CommandFailure) {
        for (region, var document) in regions.sorted(by: { $0.key < $1.key }) {
            try footprint.remove(from: &document)
            regions[region] = document
            guard footprint.files(unusedBy: document).contains(footprint.prefix + PostgresSetUp.loginFile) else {
                continue
            }
            oldLogins.append(directory.loginFile(region, prefix: footprint.prefix))
        }
        for index in hosts.indices {
            try hosts[index].remove(footprint)
            hosts[index].remove(files: secrets)
        }
        setUp.added?.removeAll { $0 == footprint.application }
    }

    func save() throws(CommandFailure) {
        for host in hosts { try directory.save(host) }
        for document in regions.values { try TextFile.replace(document.place, with: document.text, .ownerOnly) }
        // No agent.yaml refers to one that is left.
        for file in oldLogins { try? FileManager.default.removeItem(atPath: file) }
        for (file, text) in newLogins { try TextFile.replace(file, with: text, .ownerOnly) }
        try directory.save(setUp)
    }
}

extension HostModel {
    func agentDocument() throws(CommandFailure) -> YAMLDocument {
        try YAMLDocument(file("agent.yaml") ?? "", at: "\(ClusterDirectory.modelsFolder)/\(host)/files/agent.yaml")
    }

    fileprivate mutating func add(_ outline: ApplicationOutline, in region: RegionHosts) throws(CommandFailure) {
        let settings = HostSettings(outline, in: region, on: try HostAddress(host), isPrepared: true)
        var document: YAMLDocument = try agentDocument()
        try settings.add(to: &document)
        replace("agent.yaml", with: document.text)
        add(settings.files, for: .agent)
        servers += settings.server.map { [$0] } ?? []
    }

    fileprivate mutating func remove(_ footprint: ApplicationFootprint) throws(CommandFailure) {
        guard file("agent.yaml") != nil else { return }
        var document: YAMLDocument = try agentDocument()
        try footprint.remove(from: &document)
        replace("agent.yaml", with: document.text)
        servers.removeAll { $0.application == footprint.application }
        remove(files: footprint.files(unusedBy: document))
        if !servers.contains(where: \.archives) { remove(files: [ClusterArchiving.fileName]) }
    }
}
