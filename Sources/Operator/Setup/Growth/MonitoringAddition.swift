import Client
import Domain
import FoundationEssentials
import PlanFile
import YAML

/// `holdfast add-monitoring`: puts the standalone plan of this server under an agent and a controller on the same server.
package struct MonitoringAddition {
    private let directory: ClusterDirectory
    private let address: String
    private let paths: StandalonePaths
    private let plan: Plan
    private let environment: CommandEnvironment
    /// `nil` if an earlier run has created the directory.
    private var migration: StandaloneMigration?

    /// Reads and validates everything, and changes nothing.
    package init(
        cluster: String,
        at address: String,
        _ plan: Plan,
        _ paths: StandalonePaths,
        web: String?,
        alerts: String?,
        in environment: CommandEnvironment
    ) async throws(CommandFailure) {
        (self.plan, self.paths, self.environment) = (plan, paths, environment)
        let host = try HostAddress(address)
        self.address = host.description
        guard plan.regions.count == 1 else {
            throw CommandFailure(
                .usage,
                "the plan has several regions, which need their own hosts: see holdfast init --help monitoring"
            )
        }
        try await Self.requireThisServer(at: host, paths, environment)
        guard !TextFile.exists(paths.moved) else {
            directory = ClusterDirectory(path: try TextFile.read(paths.moved).trimming(while: \.isNewline))
            return
        }
        if let file = ["/etc/holdfast/ca.crt", StandaloneHistory.database].first(where: TextFile.exists) {
            throw CommandFailure(
                .refused,
                "this server belongs to a cluster already, because it has \(file): see holdfast add-application"
            )
        }
        // `git add` would publish its keys, and `git clean` delete them.
        let parent: String = paths.isInCheckout ? paths.permanent : paths.directory
        let arguments: [String] = ["--active=\(host)", "--dir=\(parent)/\(cluster)"] + paths.stateOptions
        guard let command = try? InitCommand.parse(arguments + ["--", cluster]) else {
            throw CommandFailure(.usage, "\"\(cluster)\" cannot name a cluster: \(RegionHosts.rule)")
        }
        var migration = try StandaloneMigration(command, from: paths.plan, in: environment)
        var document = try YAMLDocument(migration.planText, at: paths.plan)
        let page: WebPage? = try web.map { text throws(CommandFailure) in try WebPage(text, closed: []) }
        for check in Self.checks(of: page, on: host, migration) { try document.add(check) }
        migration.controllerFiles = try Self.carrySecrets(of: &document, beside: paths)
        if let url = try ApplicationOptions.url(alerts ?? "") {
            migration.controllerFiles += try document.add(AlertWebhook(url: url))
        }
        (migration.planText, migration.controllerSettings) = (document.text, try Self.deadMan(from: paths))
        (directory, self.migration) = (migration.directory, migration)
    }

    /// - Parameters:
    ///   - report: gets each step.
    ///   - stopTimer: ends the standalone schedule.
    /// - Returns: its last words.
    /// - Throws: why the application is not monitored.
    package func run(report: @escaping (String) -> Void, stopTimer: () async throws(CommandFailure) -> Void)
        async throws(CommandFailure) -> String
    {
        _ = try migration?.run(now: environment.now)
        let result: String
        do throws(CommandFailure) {
            try await stopTimer()
            let script: String = HostScript.growth.calling("adopt_state", paths.agent(of: plan.regions[0].id))
            try await RemoteHosts(environment).run(script, on: address)
            result = try await Deployment(of: directory, in: environment, report: report).run()
        } catch {
            throw CommandFailure(
                error.outcome,
                "\(error.message)\nbackups may have stopped until this command succeeds"
            )
        }
        return """
            \(result)
            The plan is now \(directory.planFile(plan.application)). \(directory.path) has the cluster's keys: move it off this server.
            """
    }

    /// The backups and their state stay where they are, so the agent must run there.
    private static func requireThisServer(
        at host: HostAddress,
        _ paths: StandalonePaths,
        _ environment: CommandEnvironment
    )
        async throws(CommandFailure)
    {
        let identity: String = "/proc/sys/kernel/random/boot_id"
        let test: String = HostScript.command(["test", "-e", paths.plan]) + " && cat \(identity)"
        let answer: HostAnswer = await environment.onHost(host.description, test)
        guard answer.hasSucceeded, answer.lines.contains(try TextFile.read(identity).trimming(while: \.isNewline))
        else {
            throw CommandFailure(
                .usage,
                "--address: \(host) is not this server; work as root, and name an address that hostname -I shows"
            )
        }
        let missing: [String] = HostProgram.allCases.map { "holdfast-\($0)" }.filter {
            !TextFile.exists("/usr/bin/\($0)")
        }
        guard missing.isEmpty else {
            throw CommandFailure(
                .refused,
                "nothing was changed: first install the packages \(missing.joined(separator: " and "))"
            )
        }
        guard ServerBackups.hasSystemd else {
            throw CommandFailure(.refused, "this server does not run systemd: see holdfast init --help monitoring")
        }
    }

    private static func checks(of page: WebPage?, on host: HostAddress, _ migration: StandaloneMigration) -> [YAMLEntry]
    {
        let databases: [DatabaseName] =
            migration.plan.plan.checks.contains(where: \.observesDatabase) ? [] : migration.agents.databases
        var checks: [YAMLEntry] = databases.map { name in
            let value: String = " {uses: postgres, with: {database: \(FlowYAML.quoted(name.rawValue))}, critical: true}"
            return YAMLEntry("checks", databases.count == 1 ? "db" : "db-\(name)", value)
        }
        if let page {
            let url: String = FlowYAML.quoted(page.origin(on: host) + page.path)
            checks.append(YAMLEntry("checks", "web", " {uses: http, with: {url: \(url)}, critical: true}"))
        }
        return checks
    }

    /// The controller's user cannot read the files beside the plan.
    private static func carrySecrets(of document: inout YAMLDocument, beside paths: StandalonePaths)
        throws(CommandFailure) -> [HostFile]
    {
        var files: [HostFile] = []
        for section in ["communications", "dns"] {
            let changed: Tree? = try document.tree[section]?.replacingFiles { path throws(CommandFailure) in
                let text: String = try TextFile.read(path.hasPrefix("/") ? path : "\(paths.directory)/\(path)")
                let name: String = "secret-\(files.count + 1).key"
                files.append(HostFile(name, text, owner: HostFile.controllerUser))
                return "/etc/holdfast/\(name)"
            }
            try document.set(section, to: changed)
        }
        return files
    }

    /// The timer's heartbeat becomes the controller's.
    private static func deadMan(from paths: StandalonePaths) throws(CommandFailure) -> String {
        guard TextFile.exists(paths.commands),
            let file = try YAMLDocument(try TextFile.read(paths.commands), at: paths.commands).tree["heartbeat"]?[
                "url_file"
            ]?.text
        else { return "" }
        let url: String = try TextFile.read(file.hasPrefix("/") ? file : "\(paths.directory)/\(file)")
        return "dead_man: {url: \(FlowYAML.quoted(url.trimming(while: \.isWhitespace))), every: 1m}\n"
    }
}

extension YAMLDocument {
    /// Makes it the plan's channel `on-call`, and returns the files that the controllers need for it.
    mutating func add(_ webhook: AlertWebhook) throws(CommandFailure) -> [HostFile] {
        var (section, channels): (Tree, Tree) = (
            tree["communications"] ?? .table, tree["communications"]?["channels"] ?? .table
        )
        channels["on-call"] = try YAMLDocument(webhook.channel, at: "--alerts").tree
        section["channels"] = channels
        try set("communications", to: section)
        return webhook.files
    }
}

extension Tree {
    /// The same with other paths for the settings that name a file to read.
    func replacingFiles(by replacement: (String) throws(CommandFailure) -> String) throws(CommandFailure) -> Tree {
        var result: Tree = self
        for entry in entries ?? [] {
            let isFile: Bool = entry.key.lowercased().hasSuffix("_file") || ["config", "trust"].contains(entry.key)
            if isFile, let path = entry.value.text {
                result[entry.key] = .string(try replacement(path))
            } else {
                result[entry.key] = try entry.value.replacingFiles(by: replacement)
            }
        }
        guard let items else { return result }
        result.content = .list(
            try items.map { item throws(CommandFailure) in try item.replacingFiles(by: replacement) }
        )
        return result
    }
}
