import Client
import Domain
import FoundationEssentials
import PlanFile
import Runbook
import YAML

/// A plan's commands file, split into the agent.yaml of each host.
///
/// What ran on the operator's machine goes to the first host of its region, and a hook with `ssh` to the host it names.
struct AgentSettings {
    struct Host {
        fileprivate(set) var files: CarriedFiles
        fileprivate(set) var sections: Tree = .table

        /// agent.yaml, without its controllers.
        var text: String { sections.yaml }
    }

    private(set) var hosts: [HostAddress: Host] = [:]
    private(set) var carriedOver: [String] = []
    private(set) var warnings: [String] = []
    private let file: String
    private let regions: [RegionHosts]
    private let source: String
    /// Every agent of a region runs its checks, and so needs their hooks.
    private let checkHooks: Set<String>

    /// The default of standalone hooks, so that only the step's timeout limits them. An agent's default is 60 s.
    private static let timeout: String = "24h"
    private static let sections: [String] = ["hooks", "backups", "databases", "parameters", "services"]

    init(_ paths: StandalonePaths, of plan: Plan, on regions: [RegionHosts]) throws(CommandFailure) {
        file = paths.commands
        source = URL(fileURLWithPath: paths.directory).absoluteURL.standardized.path
        self.regions = regions
        checkHooks = Set(plan.checks.compactMap { $0.with["hook"]?.scalarText })
        if let conflict = paths.commandsConflict { throw CommandFailure(.failed, conflict) }
        guard TextFile.exists(file) else { return }
        let text: String = try TextFile.read(file)
        let tree: Tree?
        do { tree = try Tree(yaml: text, rules: .configuration) } catch {
            throw CommandFailure(.failed, "\(file):\(error.place): \(error.message)")
        }
        for region in regions {
            // A witness also runs the steps of cold regions that have no host.
            let cold: [RegionID] = plan.regions.filter { $0.runFrom == region.region }.map(\.id)
                .filter { id in !regions.contains { $0.region == id } }
            for section in Self.sections {
                let own: [Tree.Entry] = ([region.region] + cold)
                    .flatMap { tree?["regions"]?[$0.rawValue]?[section]?.entries ?? [] }
                let shared: [Tree.Entry] = tree?[section]?.entries ?? []
                for entry in shared.filter({ entry in !own.contains { $0.key == entry.key } }) + own {
                    for host in try destinations(of: entry, section, in: region) { try place(entry, section, on: host) }
                }
            }
        }
        summarise()
        if tree?["heartbeat"] != nil {
            warnings.append("the heartbeat is not carried over: set dead_man in controller.yaml")
        }
    }

    /// The agents with the hooks of their files, without the built-in ones.
    var lintFacts: LintFacts {
        LintFacts(
            agents: regions.flatMap { region in
                region.hosts.map { host in
                    let hooks: [HookName] = hosts[host]?.sections["hooks"]?.entries?.map { HookName($0.key) } ?? []
                    return LintFacts.Agent(id: host.agent, region: region.region, hooks: hooks, fence: nil)
                }
            }
        )
    }

    var databases: [DatabaseName] {
        regions.flatMap(\.hosts).flatMap { hosts[$0]?.sections["databases"]?.entries ?? [] }
            .map { DatabaseName($0.key) }.unique
    }

    private mutating func summarise() {
        for address in regions.flatMap(\.hosts) {
            guard let host = hosts[address] else { continue }
            let lists: [(String, [String])] =
                Self.sections.map { ($0, host.sections[$0]?.entries?.map(\.key) ?? []) } + [("files", host.files.names)]
            let parts: [String] = lists.filter { !$1.isEmpty }.map { "\($0) \($1.joined(separator: ", "))" }
            carriedOver.append("to \(address): \(parts.joined(separator: "; "))")
            warnings += host.files.leftBehind.sorted { $0.key < $1.key }.map { path, reason in
                "\(path) is not carried over, because \(reason): if a command needs it, copy it to "
                    + "/etc/holdfast/\(CarriedFiles.folder)/\(path) on \(address)"
            }
        }
        guard !hosts.isEmpty else { return }
        warnings.append(
            "commands now run on those hosts, by default as root. Your environment variables, ssh keys and cloud "
                + "credentials are not carried over, nor are programs and files at absolute paths"
        )
    }

    private func key(of entry: Tree.Entry, _ section: String) -> String {
        "\(URL(fileURLWithPath: file).lastPathComponent):\(entry.keyPlace.line): \(section).\(entry.key)"
    }

    private func destinations(of entry: Tree.Entry, _ section: String, in region: RegionHosts) throws(CommandFailure)
        -> [HostAddress]
    {
        guard let login = entry.value["ssh"]?.text.map(Login.init) else {
            return section == "hooks" && checkHooks.contains(entry.key) ? region.hosts : [region.first]
        }
        guard let address = login.address, regions.flatMap(\.hosts).contains(address) else {
            let listing: String = login.address == nil ? "" : "list it under that name among its region's hosts, or "
            throw CommandFailure(
                .usage,
                "\(key(of: entry, section)) runs on \(login.host), which gets no agent: \(listing)remove ssh: and call ssh in its command"
            )
        }
        return region.hosts.filter { $0 == address }
    }

    private mutating func place(_ entry: Tree.Entry, _ section: String, on address: HostAddress) throws(CommandFailure)
    {
        let key: String = key(of: entry, section)
        let login: Login? = entry.value["ssh"]?.text.map(Login.init)
        var host: Host = hosts[address] ?? Host(files: CarriedFiles(source: source))
        var definitions: Tree = host.sections[section] ?? .table
        guard definitions[entry.key] == nil else {
            throw CommandFailure(
                .usage,
                "\(key) is defined for two regions that \(address) runs: give each its own host"
            )
        }
        var value: Tree = entry.value
        if section == "hooks" {
            value = login.map { Self.remote(value, as: $0) } ?? Self.local(value, &host.files)
            if value["timeout"]?.isNothing ?? true { value["timeout"] = .string(Self.timeout) }
            if login != nil, value["user"] == nil { warnings.append("\(key) names no user, so it now runs as root") }
        } else {
            value = resource(value, at: key, on: address, &host.files)
            if value["server"] != nil { host.sections["fences"] = .table }
        }
        definitions[entry.key] = value
        host.sections[section] = definitions
        hosts[address] = host
    }

    // MARK: Hooks

    /// The value of `ssh`: `[user@]host`, or `ssh://[user@]host[:port]`.
    private struct Login {
        let user: String?
        let host: String

        init(_ text: String) {
            let parts: [Substring] = text.trimmingPrefix("ssh://").split(separator: "@")
            user = parts.count > 1 ? parts.dropLast().joined(separator: "@") : nil
            host = parts.last.map { HostAndPort($0)?.host ?? String($0) } ?? ""
        }

        var address: HostAddress? { try? HostAddress(host) }
    }

    /// As over ssh, it runs as the login's user and starts in that user's home directory.
    private static func remote(_ hook: Tree, as login: Login) -> Tree {
        var hook: Tree = hook
        hook["ssh"] = nil
        hook["user"] = login.user.map(Tree.string)
        hook["run"] = hook["run"]?.text.map { .string("cd\n" + $0) }
        for key in ["command", "inspect"] {
            hook[key] = hook[key].map { .strings(["sh", "-c", #"cd && exec "$@""#, "sh"] + $0.words) }
        }
        return hook
    }

    private static func local(_ hook: Tree, _ files: inout CarriedFiles) -> Tree {
        var hook: Tree = hook
        files.add(namedIn: hook["run"]?.text ?? "")
        for key in ["command", "inspect"] {
            guard var words = hook[key]?.words, let program = words.first else { continue }
            for argument in words.dropFirst() { files.add(namedIn: argument) }
            words[0] = Self.program(program, &files)
            hook[key] = .strings(words)
        }
        hook["directory"] = .string(CarriedFiles.folder)
        return hook
    }

    private static func program(_ word: String, _ files: inout CarriedFiles) -> String {
        word.contains("/") ? input(word, &files) : word
    }

    /// The path on the host of a file that is only read.
    private static func input(_ path: String, _ files: inout CarriedFiles) -> String {
        path.hasPrefix("/") ? path : files.add(path) ?? "\(CarriedFiles.folder)/\(path.trimmingPrefix("./"))"
    }

    // MARK: Backups, databases, parameters and services

    /// The keys that name data, which never travels.
    private static let dataKeys: Set<String> = [
        "data", "directory", "file", "log", "path", "programs", "repository", "scratch",
    ]

    /// Rewrites relative paths, which would otherwise start at /etc/holdfast.
    private mutating func resource(_ tree: Tree, at key: String, on host: HostAddress, _ files: inout CarriedFiles)
        -> Tree
    {
        var result: Tree = tree
        for entry in tree.entries ?? [] where entry.key != "environment" && !entry.value.isNothing {
            let key: String = "\(key).\(entry.key)"
            guard let first = entry.value.words.first else {
                result[entry.key] = resource(entry.value, at: key, on: host, &files)
                continue
            }
            // A bucket's `log` is a prefix, and a repository may be a URL.
            let isRelative: Bool = !first.hasPrefix("/") && !first.contains(":") && tree["bucket"] == nil
            if ["run", "start", "stop"].contains(entry.key) {
                let arguments: [String] = entry.value.words.dropFirst().map { word in
                    files.add(word).map { "/etc/holdfast/\($0)" } ?? word
                }
                result[entry.key] = .strings([Self.program(first, &files)] + arguments)
            } else if entry.key.hasSuffix("_file") || ["config", "trust"].contains(entry.key) {
                result[entry.key] = .string(Self.input(first, &files))
            } else if entry.key.hasSuffix("_env") {
                warnings.append("\(key): set \(first) on \(host), with systemctl edit holdfast-agent")
            } else if Self.dataKeys.contains(entry.key), isRelative {
                result[entry.key] = .string(files.absolute(first))
                warnings.append("\(key): data is not carried over, so \(host) must have \(files.absolute(first))")
            }
        }
        return result
    }
}

extension Tree {
    /// The items of a list, for which a single value may stand.
    fileprivate var words: [String] { (items ?? [self]).compactMap(\.text) }
}
