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
        for bundle in try bundles() {
            guard let certificate = bundle.file("agent.crt"),
                case .agent(let region, let id) = try holder(of: certificate, in: bundle.path)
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

    /// Its files on a controller's host.
    var secrets: [String] { ["dns.key", "alerts.url"].map { prefix + $0 } }

    func remove(from document: inout AgentDocument) throws(CommandFailure) {
        let name: String = application.rawValue
        let servers: [Tree.Entry] = document.entries("databases").filter {
            databases.contains($0.key) || $0.value.owningApplication == application
                || $0.value["dsn_file"]?.text == application.filePrefix + PostgresSetUp.loginFile
        }
        // Only those of `holdfast init`. Their password stays, so that the existing backups can be read.
        let backups: [Tree.Entry] = document.entries("backups").filter { (entry: Tree.Entry) -> Bool in
            guard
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
    func files(unusedBy document: AgentDocument) -> [String] {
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

/// Adds applications to the bundles and the regions' files, or removes them. Nothing is written before ``save()``.
struct DirectoryEdit {
    let directory: ClusterDirectory
    let agents: [BundledAgent]
    var setUp: SetUp
    private var bundles: [StoredBundle]
    private var regions: [RegionID: AgentDocument] = [:]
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
        (agents, bundles) = (try directory.agents(), try directory.bundles())
        for region in Set(agents.map(\.region)).sorted() where TextFile.exists(directory.agentFile(region)) {
            let file: String = directory.agentFile(region)
            regions[region] = try AgentDocument(try TextFile.read(file), at: file)
        }
    }

    var controllerHosts: [String] { bundles.filter(\.hasController).map(\.host) }

    mutating func add(_ outline: ApplicationOutline) throws(CommandFailure) {
        for region in [outline.active, outline.standby] {
            let shared = try HostSettings(outline, in: region, on: nil)
            for entry in shared.entries { try regions[region.region]?.add(entry) }
            newLogins[directory.loginFile(region.region, prefix: outline.prefix)] = shared.login
            for index in bundles.indices where region.hosts.map(\.description).contains(bundles[index].host) {
                try bundles[index].add(outline, in: region)
            }
        }
        for index in bundles.indices where bundles[index].hasController {
            try bundles[index].insert(outline.controllerFiles, before: "controller.yaml")
        }
        setUp.added = (setUp.added ?? []) + [outline.application]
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
        for index in bundles.indices {
            try bundles[index].remove(footprint)
            for name in secrets { bundles[index].remove(file: name) }
        }
        setUp.added?.removeAll { $0 == footprint.application }
    }

    func save() throws(CommandFailure) {
        for bundle in bundles { try bundle.save() }
        for document in regions.values { try TextFile.replace(document.place, with: document.text, .ownerOnly) }
        // No agent.yaml refers to one that is left.
        for file in oldLogins { try? FileManager.default.removeItem(atPath: file) }
        for (file, text) in newLogins { try TextFile.replace(file, with: text, .ownerOnly) }
        try directory.save(setUp)
    }
}

extension StoredBundle {
    private static let indent: String = "        "

    private static func marks(_ application: ApplicationID) -> (begin: String, end: String) {
        ("# Application \(application): begin", "# Application \(application): end")
    }

    private func document() throws(CommandFailure) -> AgentDocument {
        try AgentDocument(file("agent.yaml") ?? "", at: "agent.yaml in \(path)")
    }

    fileprivate mutating func add(_ outline: ApplicationOutline, in region: RegionHosts) throws(CommandFailure) {
        let settings = try HostSettings(outline, in: region, on: try HostAddress(host), isPrepared: true)
        var document: AgentDocument = try document()
        for entry in settings.entries { try document.add(entry) }
        replace("agent.yaml", with: document.text)
        var commands: [String] = settings.requirements
        if let server = settings.server {
            // A subshell with its own functions, because the bundle may have none, or those of an earlier release.
            commands += ["added_server() (", "set -e\n" + server.functions.text] + server.variables
            commands += ["set_up_server >&2", #"echo "$filling""#, ")", #"filling="$filling; $(added_server)""#]
        }
        let (begin, end): (String, String) = Self.marks(outline.application)
        try insert([begin] + commands + settings.files + [end], before: "agent.yaml")
    }

    fileprivate mutating func insert(_ commands: [String], before file: String) throws(CommandFailure) {
        guard let place = text.firstRange(of: "\n\(Self.indent)put \(file) ") else {
            throw CommandFailure(
                .refused,
                "\(path) was edited: restore its line \"put \(file)\", indented by eight spaces"
            )
        }
        text.insert(contentsOf: commands.map { "\n\(Self.indent)\($0)" }.joined(), at: place.lowerBound)
    }

    fileprivate mutating func remove(_ footprint: ApplicationFootprint) throws(CommandFailure) {
        guard file("agent.yaml") != nil else { return }
        var document: AgentDocument = try document()
        try footprint.remove(from: &document)
        replace("agent.yaml", with: document.text)
        let (begin, end): (String, String) = Self.marks(footprint.application)
        cut(from: begin, through: end)
        // The server of the first application has no such section.
        if cut(from: "application=\(footprint.application) ", through: " set_up_server") {
            for command in ["try_agent", "adopt_archiving"] { cut(from: command, through: command) }
            text.replace("\nhas_server=yes\n", with: "\n", maxReplacements: 1)
        }
        for name in footprint.files(unusedBy: document) { remove(file: name) }
    }

    fileprivate mutating func remove(file name: String) { cut(from: "put \(name) ", through: "\nend of \(name)") }

    /// Removes whole lines, and returns whether there were any.
    @discardableResult
    private mutating func cut(from first: String, through last: String) -> Bool {
        guard let start = text.firstRange(of: "\n" + Self.indent + first)?.lowerBound,
            let end = text[start...].firstRange(of: last + "\n")?.upperBound
        else { return false }
        text.replaceSubrange(start..<end, with: "\n")
        return true
    }
}
