import Client
import Domain
import OperatorAPI
import PlanFile
import YAML

/// Sets up an application on a running cluster. No port closes until every host has accepted its new agent.yaml.
///
/// A repeated run replaces what an interrupted one has left, passwords included.
struct ApplicationAddition {
    private struct Host {
        let agent: BundledAgent
        let settings: HostSettings
        let document: YAMLDocument
        let isServing: Bool
        /// A reload does not change an existing fence.
        let needsRestart: Bool
        /// The shell functions and variables of its bundle.
        let preamble: [String]
    }

    private let outline: ApplicationOutline
    private let plan: FirstPlan
    private let cluster: Cluster
    private let remote: RemoteHosts
    private var edit: DirectoryEdit
    /// The primary's first, then the others of the active region.
    private var hosts: [Host] = []
    private var serverChanges: [String] = []

    private var planFile: String { edit.directory.planFile(outline.application) }

    /// Reads the hosts, and changes nothing.
    init(
        _ outline: ApplicationOutline,
        _ plan: FirstPlan,
        _ edit: DirectoryEdit,
        _ job: Maintenance
    ) async throws(CommandFailure) {
        (self.outline, self.plan, self.edit, cluster, remote) = (outline, plan, edit, job.cluster, job.remote)
        if outline.inherited == nil, TextFile.exists(planFile), try TextFile.read(planFile) != plan.text {
            throw CommandFailure(.refused, "\(planFile) exists, and is never overwritten: move it away")
        }
        let leftovers = ApplicationFootprint(
            application: outline.application,
            prefix: outline.prefix,
            keepsBackups: outline.inherited != nil
        )
        try self.edit.remove(leftovers, secrets: outline.inherited == nil ? leftovers.secrets : [])
        try self.edit.add(outline)
        let connected: Set<AgentID> = Set(try await cluster.ask(.agents).filter(\.isConnected).map(\.agent))
        for region in outline.isWatchOnly ? [] : [outline.active, outline.standby] {
            for agent in edit.agents where region.hosts.map(\.description).contains(agent.host) {
                guard connected.contains(agent.id) else {
                    let advice: String = "start it, or name the other hosts as \(region.region)=HOST,HOST"
                    throw CommandFailure(.refused, "the agent on \(agent.host) is not connected: \(advice)")
                }
                hosts.append(try await inspect(agent, in: region, replacing: leftovers))
            }
        }
        hosts = hosts.filter(isPrimary) + hosts.filter { !isPrimary($0) }
        try await apply(plan.provisional, "preflight", dryRun: true)
        try await requireRunningInActive()
        guard let primary = hosts.first(where: isPrimary) else { return }
        serverChanges =
            if let patroni = outline.patroni { patroni.changes } else {
                try await run(["preview_primary"], on: primary)
            }
    }

    private func isPrimary(_ host: Host) -> Bool { host.agent.host == outline.primary?.description }

    /// With the regions swapped, the live application would be stopped and its files replaced.
    private func requireRunningInActive() async throws(CommandFailure) {
        guard !outline.isWatchOnly else { return }
        let tests: [(function: String, subject: String, fact: String)] =
            outline.jobs.map { ("unit_runs", $0, "runs") }
            + outline.directories.map { ("has_files", $0.path, "has files") }
        for test in tests {
            let script: String = HostScript.applications.calling(test.function, test.subject)
            guard try await remote.read(script, on: outline.standby.first.description).contains("yes"),
                try await !remote.read(script, on: outline.active.first.description).contains("yes")
            else { continue }
            throw CommandFailure(
                .refused,
                "\(test.subject) \(test.fact) on \(outline.standby.first), but not on \(outline.active.first): "
                    + "--active must name the region where \(outline.application) runs now"
            )
        }
    }

    private func inspect(
        _ agent: BundledAgent,
        in region: RegionHosts,
        replacing leftovers: ApplicationFootprint
    ) async throws(CommandFailure) -> Host {
        let settings = HostSettings(outline, in: region, on: try HostAddress(agent.host))
        var document = try await YAMLDocument(on: agent.host, remote)
        let hasFence: Bool = document.tree["fences"]?[outline.application.rawValue] != nil
        try leftovers.remove(from: &document)
        for fence in document.entries("fences") {
            let ports: [Tree] = fence.value["ports"].map { $0.items ?? [$0] } ?? []
            guard let port = outline.writePorts.first(where: { ports.map(\.text).contains(String($0)) }) else {
                continue
            }
            throw CommandFailure(
                .refused,
                "port \(port) on \(agent.host) belongs to the fence of \(fence.key): name this application's own port with "
                    + "--writes. Applications that share a database server belong in one plan"
            )
        }
        try settings.add(to: &document)
        let server: [String] = settings.server.map { [$0.functions.text, $0.assignment] } ?? []
        return Host(
            agent: agent,
            settings: settings,
            document: document,
            isServing: outline.serving.map(\.description).contains(agent.host),
            needsRestart: hasFence,
            preamble: server
        )
    }

    /// The output of a dry run.
    var preview: String {
        let additions: [String] = hosts.map { host in
            "\(host.document.place) would get "
                + host.settings.entries.map { "\($0.section).\($0.key)" }.joined(separator: ", ")
        }
        let copies: [String] = outline.directories.map {
            "\($0.path) on \(outline.standby.first) would be replaced by a copy from \(outline.active.first)"
        }
        return ([plan.text] + serverChanges + additions + copies + ["nothing was changed"]).joined(separator: "\n")
    }

    func run(reason: String, report: (String) -> Void) async throws(CommandFailure) {
        for host in hosts where host.settings.server?.kind == .postgres && !isPrimary(host) {
            try await run(["require_standby"], on: host)
        }
        for host in outline.controllerFiles.isEmpty ? [] : edit.controllerHosts {
            try await remote.run(Self.script(outline.controllerFiles.map(\.command), on: host), on: host)
        }
        for host in hosts where host.settings.server != nil {
            report("setting up the PostgreSQL \(isPrimary(host) ? "primary" : "standby") on \(host.agent.host)")
            try await run((isPrimary(host) ? ["part=prepare-postgres"] : []) + ["set_up_server"], on: host).forEach(
                report
            )
        }
        for host in hosts {
            report("checking the new agent.yaml on \(host.agent.host)")
            try await stage(host)
        }
        try await reserveLease(reason)
        try edit.save()
        try TextFile.replace(planFile, with: plan.text, .everyone)
        report("reloading the agents, and applying the plan")
        try await activate(hosts.filter { !$0.isServing })
        try await activate(hosts.filter(\.isServing))
        do throws(CommandFailure) { try await apply(plan.text, reason) } catch {
            let command: String = "holdfast plan apply \(ShellText.word(planFile)) --reason \(ShellText.word(reason))"
            throw CommandFailure(
                error.outcome,
                "\(error.message)\nwrites go on, but \(outline.application) is not guarded. When that is repaired: \(command)"
            )
        }
        guard outline.dns != nil, !outline.isWatchOnly else { return }
        report("adopting the DNS record")
        do throws(CommandFailure) {
            _ = try await cluster.send(
                .adoptDNS(application: outline.application, group: "public", override: nil, reason: reason)
            )
        } catch {
            let command: String = "holdfast dns adopt \(outline.application) public --reason \(ShellText.word(reason))"
            throw CommandFailure(
                error.outcome,
                "\(error.message)\neverything else is done. When that is repaired: \(command)"
            )
        }
    }

    private func stage(_ host: Host) async throws(CommandFailure) {
        let hasServer: Bool = host.settings.server != nil
        var commands: [String] = host.document.tree["directories"] == nil ? [] : [HostScript.needRsync.inlined]
        commands += (hasServer ? ["find_server"] : []) + host.settings.files.map(\.command)
        commands.append(host.document.staging())
        try await run(commands, on: host)
    }

    private func activate(_ hosts: [Host]) async throws(CommandFailure) {
        for host in hosts {
            let script: String = HostScript.applications.calling("activate", host.needsRestart ? "restart" : "reload")
            try await remote.run(script, on: host.agent.host)
        }
        let names: String = hosts.map(\.agent.host).joined(separator: ", ")
        try await remote.wait(
            for: "the new fence on \(names): journalctl -u holdfast-agent there says why",
            .seconds(30)
        ) {
            () async throws(CommandFailure) in
            let ready: [AgentID] = try await cluster.ask(.agents)
                .filter { $0.fences.contains { $0.application == outline.application && $0.defect == nil } }.map(
                    \.agent
                )
            return hosts.allSatisfy { ready.contains($0.agent.id) }
        }
    }

    private func apply(_ text: String, _ reason: String, dryRun: Bool = false) async throws(CommandFailure) {
        _ = try await cluster.send(.applyPlan(source: text, fileName: planFile, reason: reason, dryRun: dryRun))
    }

    /// A fence stays closed without a plan. With this one it opens, whatever happens to the rest of the command.
    private func reserveLease(_ reason: String) async throws(CommandFailure) {
        try await apply(plan.provisional, reason)
        let view: ApplicationView? = try await cluster.ask(.status).applications.first {
            $0.application == outline.application
        }
        guard let region = view?.activeRegion, region != outline.active.region else { return }
        throw CommandFailure(
            .refused,
            "the controllers still have \(outline.application) as active in \(region). If it has moved, run holdfast declare "
                + "\(outline.application) --active \(outline.active.region) --reason moved, and then this command again"
        )
    }

    @discardableResult
    private func run(_ commands: [String], on host: Host) async throws(CommandFailure) -> [String] {
        try await remote.read(Self.script(host.preamble + commands, on: host.agent.host), on: host.agent.host)
    }

    /// With the functions of a bundle. The commands run in a subshell, because they may exit early.
    static func script(_ commands: [String], on host: String) -> String {
        let subshell: [String] = ["(", HostScript.command(["same_host", host])] + commands + [")"]
        return HostScript.bundle.text + HostScript.unpack.text + HostScript.applications.running(subshell)
    }
}
