import ArgumentParser
import Client
import Domain
import FoundationEssentials
import Glibc
import OperatorAPI
import PlanFile
import Runbook
import YAML

/// `holdfast remove-application`.
struct RemoveApplicationCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove-application",
        abstract: "Stops guarding an application, without interrupting its writes.",
        discussion: """
            It needs passwordless ssh to the hosts as root. It suspends failovers, then removes the application's \
            write-blocking rules and settings from the hosts and their setup scripts. Finally, it removes the plan.

            The application keeps running where it is, and its data, PostgreSQL replication and DNS record stay in \
            place. Holdfast stops replicating its directories, and stops the backups that were set up with the cluster.

            If the command fails, fix the problem that it reports and run it again. To undo: holdfast add-application.
            """
    )

    /// Appended to the name of a removed plan's file.
    static let suffix: String = ".removed"

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Option(
        help: ArgumentHelp(
            "For a fence of kind postgres: the file on the hosts with the connection string of the role that installed it.",
            valueName: "file"
        )
    )
    var ownerDsnFile: String?
    @Flag(help: "Show what would happen, and change nothing.") var dryRun: Bool = false
    @OptionGroup var options: MaintenanceOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let maintenance = try Maintenance("remove-application", options, output, environment)
        var removal = try await ApplicationRemoval(
            of: application,
            owner: ownerDsnFile,
            maintenance
        )
        guard !dryRun else { return try output.confirm(OperatorAnswer(.done, removal.preview), in: environment) }
        try await removal.run()
        let message: String = """
            \(application) is removed. The bundles have changed: replace your copies of them
            if cron jobs test for /run/holdfast/active/\(application), remove that test in the active region: a reboot deletes the file
            """
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

/// Takes an application off a running cluster. Its plan goes last, so that an interrupted run can be repeated.
private struct ApplicationRemoval {
    private struct Host {
        let agent: BundledAgent
        let document: YAMLDocument
        /// The keys that leave its agent.yaml.
        let removed: [String]
        /// The commands that make systemd start its jobs at boot only where they are active now.
        let jobs: [String]
    }

    private let application: ApplicationID
    private let maintenance: Maintenance
    /// The arguments of `holdfast-agent fence uninstall`.
    private let fenceArguments: [String]
    private let hasPlan: Bool
    private var edit: DirectoryEdit
    private var footprint: ApplicationFootprint
    private var secrets: [String]
    private var needsPause: Bool = false
    /// The active region's last.
    private var hosts: [Host] = []

    private var remote: RemoteHosts { maintenance.remote }
    private var cluster: Cluster { maintenance.cluster }

    /// Reads the hosts, and changes nothing.
    init(of application: ApplicationID, owner: String?, _ maintenance: Maintenance) async throws(CommandFailure) {
        (self.application, self.maintenance) = (application, maintenance)
        fenceArguments = [application.rawValue] + (owner.map { ["--owner-dsn-file", $0] } ?? [])
        edit = try DirectoryEdit(maintenance.directory)
        let status: StatusView = try await maintenance.cluster.ask(.status)
        let view: ApplicationView? = status.applications.first { $0.application == application }
        let isAdded: Bool = edit.setUp.added?.contains(application) == true
        let isFirst: Bool = application == edit.setUp.application && edit.setUp.isRemoved != true
        guard view != nil || isAdded || isFirst else {
            let remedy: String = application.rawValue.remedy(among: status.applications.map(\.application.rawValue))
            throw CommandFailure(.usage, "there is no application \(application); \(remedy)")
        }
        guard view?.openProposal == nil, !status.openExecutions.contains(where: { $0.application == application })
        else {
            throw CommandFailure(
                .refused,
                "a runbook of \(application) is running: wait for it, or see holdfast executions"
            )
        }
        hasPlan = view != nil
        footprint = ApplicationFootprint(application: application, prefix: isFirst ? "" : application.filePrefix)
        secrets = footprint.secrets
        // Without a plan, only the server's own host says whose database it is.
        for bundle in isFirst && !hasPlan ? try maintenance.hosts() : [] {
            let entries: [Tree.Entry] = try bundle.agentDocument().entries("databases")
            footprint.databases.formUnion(
                entries.filter { $0.value.owningApplication == application }.map(\.key)
            )
        }
        if hasPlan { try await findWhatOnlyItUses(among: status.applications.map(\.application)) }
        try self.edit.remove(footprint, secrets: secrets)
        try await inspectHosts(active: view?.activeRegion)
    }

    private mutating func findWhatOnlyItUses(among applications: [ApplicationID]) async throws(CommandFailure) {
        let own: Plan = try await cluster.ask(.plan(of: application)).plan
        (footprint.databases, footprint.hooks) = (own.values(of: "database"), own.values(of: "hook"))
        needsPause = own.fencing != .none
        for other in applications where other != application {
            let view: PlanView = try await cluster.ask(.plan(of: other))
            footprint.databases.subtract(view.plan.values(of: "database"))
            footprint.hooks.subtract(view.plan.values(of: "hook"))
            secrets.removeAll { view.source.contains("/\($0)") }
        }
        // Operators' own hooks stay.
        footprint.hooks.formIntersection(["take-over"])
    }

    private mutating func inspectHosts(active: RegionID?) async throws(CommandFailure) {
        let reached: [String] = try maintenance.hosts().map(\.host)
        let agents: [BundledAgent] = edit.agents.filter { reached.contains($0.host) }
        let fenced: [AgentStateView] = try await cluster.ask(.agents).filter {
            ($0.isConnected || !$0.isDrained) && $0.fences.map(\.application).contains(application)
        }
        if let missing = fenced.first(where: { !agents.map(\.id).contains($0.agent) }) {
            throw CommandFailure(
                .refused,
                "agent \(missing.agent) fences \(application), but is skipped or has no bundle in \(edit.directory.path): "
                    + "drain it if its host is lost, or follow \"Without bundles\" in integrations/applications.md of the guide"
            )
        }
        var hasActiveFence: Bool = fenced.contains { $0.region == active }
        for agent in agents.filter({ $0.region != active }) + agents.filter({ $0.region == active }).reversed() {
            let old = try await YAMLDocument(on: agent.host, remote)
            var document: YAMLDocument = old
            try footprint.remove(from: &document)
            let removed: [String] = (old.tree.entries ?? []).map(\.key).flatMap { section in
                old.entries(section).filter { document.tree[section]?[$0.key] == nil }.map { "\(section).\($0.key)" }
            }
            let units: [String] =
                old.tree["jobs"]?[application.rawValue].map { ($0.items ?? [$0]).compactMap(\.text) } ?? []
            let function: String = agent.region == active ? "enable_job" : "disable_job"
            let jobs: [String] = active == nil ? [] : units.map { HostScript.command([function, $0]) }
            hosts.append(Host(agent: agent, document: document, removed: removed, jobs: jobs))
            guard removed.contains("fences.\(application)") else { continue }
            hasActiveFence = hasActiveFence || agent.region == active
            let preflight: [String] = ["holdfast-agent", "fence", "uninstall"] + fenceArguments + ["--dry-run"]
            try await remote.run(HostScript.command(preflight), on: agent.host)
        }
        needsPause = needsPause && hasActiveFence
    }

    /// The output of a dry run.
    var preview: String {
        let changes: [String] = hosts.filter { !$0.removed.isEmpty }.map {
            "\($0.document.place) would lose \($0.removed.joined(separator: ", "))"
        }
        return (changes + (hasPlan ? ["the plan of \(application) would be removed"] : []) + ["nothing was changed"])
            .joined(separator: "\n")
    }

    mutating func run() async throws(CommandFailure) {
        for host in hosts where !host.removed.isEmpty {
            try await remote.run(HostScript.applications.running([host.document.staging()]), on: host.agent.host)
        }
        if needsPause { try await maintenance.pause(application) }
        for host in hosts {
            if !host.removed.isEmpty {
                maintenance.report("removing \(host.removed.joined(separator: ", ")) on \(host.agent.host)")
            }
            try await clear(host)
        }
        try edit.save()
        let file: String = edit.directory.planFile(application)
        guard !TextFile.exists(file) || rename(file, file + RemoveApplicationCommand.suffix) == 0 else {
            throw CommandFailure(.failed, "cannot rename \(file): move it away, and run this command again")
        }
        if hasPlan {
            maintenance.report("removing the plan")
            _ = try await cluster.send(.removePlan(application, reason: maintenance.reason))
        }
        if footprint.prefix.isEmpty {
            edit.setUp.isRemoved = true
            try edit.directory.save(edit.setUp)
        }
        for host in edit.controllerHosts
        where await !maintenance.environment.onHost(host, Self.deleting(secrets)).hasSucceeded {
            maintenance.environment.warn("\(host) may still have its secrets; run there: \(Self.deleting(secrets))")
        }
    }

    private func clear(_ host: Host) async throws(CommandFailure) {
        let commands: [String] = [
            HostScript.command(["remove_application", "\(!host.removed.isEmpty)"] + fenceArguments),
            Self.deleting(footprint.files(unusedBy: host.document)),
        ]
        // Only the first application has backups from `holdfast init`.
        let endsArchive: Bool =
            footprint.prefix.isEmpty && !host.document.text.contains(PgBackRestConfiguration.directory)
        let first: [String] = host.jobs + (endsArchive ? ["stop_archiving"] : [])
        try await remote.run(HostScript.applications.running(first + commands), on: host.agent.host)
        guard !host.removed.isEmpty else { return }
        try await remote.wait(for: "the agent on \(host.agent.host): journalctl -u holdfast-agent there says why") {
            () async throws(CommandFailure) in
            try await cluster.ask(.agents).contains {
                $0.agent == host.agent.id && $0.isConnected && !$0.fences.map(\.application).contains(application)
            }
        }
    }

    /// With the timestamped copies that bundles keep.
    private static func deleting(_ files: [String]) -> String {
        "rm -f" + files.map { ShellText.word("/etc/holdfast/\($0)") }.map { " \($0) \($0).2*Z" }.joined()
    }
}

extension Plan {
    /// The values of a parameter in its checks and steps.
    fileprivate func values(of parameter: String) -> Set<String> {
        let actions: [Action] = scenarios.flatMap(\.runbook).flatMap {
            [$0.action, $0.compensation].compactMap(\.self)
        }
        return Set((checks.map(\.with) + actions.map(\.with)).compactMap { $0[parameter]?.scalarText })
    }
}
