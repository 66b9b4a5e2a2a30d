import ArgumentParser
import Client
import Domain
import OperatorAPI
import PlanFile
import Runbook

/// `holdfast add-application`.
struct AddApplicationCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-application",
        abstract: "Adds an application: sets up its standby, split-brain protection and plan.",
        discussion: """
            It needs passwordless ssh to the hosts as root. Other applications are not interrupted. The new \
            application's PostgreSQL may be restarted once, and its ports are blocked for a few seconds while Holdfast \
            takes control. --dry-run shows the changes.

            holdfast add-application wiki --active us-east-1 --postgres 15/wiki --writes 5433 --web 8000/health \
            --needs-database --job wiki.service --reason "guard the wiki"

            If the command fails, fix the problem that it reports and run it again. To undo: holdfast \
            remove-application.
            """
    )

    @Argument(help: "The application's name.") var application: ApplicationID
    @Option(
        help: ArgumentHelp(
            "The region where it runs now. By default all its hosts take part; the first has the application.",
            valueName: "region[=host,host]"
        )
    )
    var active: String
    @Option(
        help: ArgumentHelp(
            "The region that takes over; by default the other one that serves in the cluster's first plan.",
            valueName: "region[=host,host]"
        )
    )
    var standby: String?
    @Option(help: ArgumentHelp("The region that only watches; by default the remaining one.", valueName: "region"))
    var witness: String?
    @OptionGroup var settings: ApplicationOptions
    @Flag(help: "Show what would happen, and change nothing.") var dryRun: Bool = false
    @OptionGroup var options: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let job = try Maintenance("add-application", options, skipping: [], output, environment)
        let (edit, cluster): (DirectoryEdit, Cluster) = (try DirectoryEdit(job.directory), job.cluster)
        let status: StatusView = try await cluster.ask(.status)
        try await requireNew(status, edit, cluster)
        let outline: ApplicationOutline = try await outline(edit, status, try await cluster.ask(.agents), environment)
        let places: [ControllerID: RegionID] = status.controllers.reduce(into: [:]) { $0[$1.id] = $1.place?.region }
        let facts = LintFacts(controllers: places.count == status.controllers.count ? places : nil)
        let plan = try FirstPlan(outline, facts: facts)
        let addition = try await ApplicationAddition(outline, plan, edit, job)
        let file: String = job.directory.planFile(application)
        if output.output == .text { plan.cautions(in: file).forEach(environment.warn) }
        guard !dryRun else { return try output.confirm(OperatorAnswer(.done, addition.preview), in: environment) }
        try await addition.run(reason: options.reason.reason, report: job.report)
        let message: String =
            "\(application) is added, with the plan \(file). The bundles have changed: replace your copies of them\n"
            + "next: holdfast ready"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }

    private func requireNew(_ status: StatusView, _ edit: DirectoryEdit, _ cluster: Cluster)
        async throws(CommandFailure)
    {
        let isKnown: Bool = status.applications.contains { $0.application == application }
        // An interrupted run leaves its provisional plan.
        if let plan = isKnown ? try await cluster.ask(.plan(of: application)).plan : nil,
            !plan.isWatchOnly || !plan.checks.isEmpty
        {
            throw CommandFailure(
                .refused,
                "\(application) already has a plan: change it with holdfast plan apply, or start over with holdfast remove-application"
            )
        }
        guard application != edit.setUp.application || edit.setUp.isRemoved == true else {
            throw CommandFailure(
                .refused,
                "\(application) is the application of holdfast init: continue with holdfast check, or run holdfast remove-application first"
            )
        }
    }

    private func outline(
        _ edit: DirectoryEdit,
        _ status: StatusView,
        _ views: [AgentStateView],
        _ environment: CommandEnvironment
    ) async throws(CommandFailure) -> ApplicationOutline {
        let retired: Set<AgentID> = Set(views.filter { $0.isDrained && !$0.isConnected }.map(\.agent))
        let agents: [BundledAgent] = edit.agents.filter { !retired.contains($0.id) }
        let first: Plan? = Self.firstPlan(edit)
        let active: RegionHosts = try Self.hosts("--active", active, among: agents, besides: [])
        let others: [RegionID] = Set(agents.map(\.region)).subtracting([active.region]).sorted()
        let serving: [RegionID] = others.filter { first?.region($0)?.role != .witness }
        guard let named = standby ?? (serving.count == 1 ? serving[0].rawValue : nil) else {
            throw CommandFailure(.usage, "--standby is missing: name the region that takes over")
        }
        let standby: RegionHosts = try Self.hosts("--standby", named, among: agents, besides: [active])
        let rest: [RegionID] = others.filter { $0 != standby.region }
        let watching: RegionID? = rest.first { first?.region($0)?.role == .witness } ?? rest.first
        let interview = Interview(environment: environment, isAsking: false)
        let witness: RegionHosts? = try (witness ?? watching?.rawValue).map { text throws(CommandFailure) in
            try Self.hosts("--witness", text, among: agents, besides: [active, standby])
        }
        let prefix: String = application.filePrefix
        let patroni: PatroniSetUp? = try await settings.findPatroni(
            active,
            standby,
            witness,
            prefix: prefix,
            environment
        )
        if let member = patroni?.members.first(where: { member in
            !agents.contains { $0.host == member.host.description }
        }) {
            let remedy: String = "add its host with holdfast add-host first"
            throw CommandFailure(.refused, "Patroni's member on \(member.host) has no agent: \(remedy)")
        }
        let placement = Placement(
            active: patroni?.active.region ?? active,
            standby: patroni?.standby.region ?? standby,
            witness: witness,
            fencing: try await settings.fencing(
                interview,
                default: (first?.fencing ?? edit.setUp.fencing) == .confirmed ? .confirmed : .lease
            ),
            hasSingleController: status.controllers.count == 1
        )
        return try await settings.outline(
            of: application,
            prefix: prefix,
            placement,
            patroni,
            interview,
            defaultTimings: edit.setUp.timings
        )
    }

    private static func firstPlan(_ edit: DirectoryEdit) -> Plan? {
        let file: String = edit.directory.planFile(edit.setUp.application)
        let text: String? = (try? TextFile.read(file)) ?? (try? TextFile.read(file + RemoveApplicationCommand.suffix))
        return text.flatMap { PlanFile.read(text: $0, fileName: file).plan }
    }

    private static func hosts(
        _ option: String,
        _ text: String,
        among agents: [BundledAgent],
        besides others: [RegionHosts]
    ) throws(CommandFailure) -> RegionHosts {
        let name = String(text.prefix { $0 != "=" })
        let known: [String] = agents.filter { $0.region.rawValue == name }.map(\.host)
        do throws(CommandFailure) {
            guard !known.isEmpty else {
                let remedy: String = name.remedy(among: Set(agents.map(\.region.rawValue)).sorted())
                throw CommandFailure(.usage, "the cluster has no region \(name); \(remedy)")
            }
            let region = try RegionHosts(
                text == name ? "\(name)=\(known.joined(separator: ","))" : text,
                besides: others
            )
            if let host = region.hosts.first(where: { !known.contains($0.description) }) {
                throw CommandFailure(.usage, "\(host) has no agent in \(name): add it with holdfast add-host first")
            }
            return region
        } catch {
            throw CommandFailure(.usage, "\(option): \(error.message)")
        }
    }
}
