import ArgumentParser
import Client
import Domain
import FoundationEssentials
import OperatorAPI

/// `holdfast uninstall`. The pause keeps the active fences open, stopping the controllers rules out a move, and each
/// host checks for itself that removing its fences makes nothing writable.
struct UninstallCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "uninstall",
        abstract: "Stops Holdfast on all hosts and removes its fences, without interrupting writes.",
        discussion: """
            First remove load balancer health checks of the agents' /active endpoint, which will stop responding. The \
            command connects to the hosts by ssh as root, and refuses to uninstall if that would make a standby \
            writable. The agents' backups, the WAL archiving of holdfast init and file replication stop. Packages, Holdfast's journal, DNS records and \
            PostgreSQL replication stay in place.

            If the command fails, fix the problem that it reports and run it again.
            """
    )

    @Argument(help: "The cluster's name, as confirmation.") var cluster: String
    @Option(
        help: ArgumentHelp(
            "For a fence of kind postgres: the file on the hosts with the connection string of the role that installed it.",
            valueName: "application=file"
        )
    )
    var ownerDsnFile: [String] = []
    @Flag(help: "Check every host, and change nothing.") var dryRun: Bool = false
    @OptionGroup var options: MaintenanceOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard let wrong = ownerDsnFile.first(where: { !$0.contains("=/") }) else { return }
        throw ValidationError("--owner-dsn-file \(wrong): write APPLICATION=FILE, such as shop=/root/owner.dsn")
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let job = try Maintenance("uninstall", options, output, environment)
        let name: String = try job.directory.pki.index().cluster
        guard name == cluster else {
            throw CommandFailure(
                .usage,
                "\(job.directory.path) is the directory of the cluster \(name), not \(cluster)"
            )
        }
        // Written once the pause is in effect. It lets a second run continue without controllers.
        let progress: String = "\(job.directory.path)/uninstalling"
        let isStopped: Bool = TextFile.exists(progress) ? (try? await job.cluster.ask(.status)) == nil : false
        let applications: [String] =
            isStopped ? try TextFile.read(progress).split(separator: "\n").map(String.init) : try await fences(job)
        let hosts: [HostModel] = try job.hosts()

        job.report("checking the hosts")
        for bundle in hosts {
            let commands: [String] = bundle.hasAgent ? removal(of: applications, isDry: true) : []
            try await job.run(commands.isEmpty ? ":" : HostScript.uninstall.running(commands), on: bundle.host)
        }
        guard !dryRun else {
            let message: String = "Holdfast can be uninstalled from \(hosts.count) hosts; nothing was changed"
            return try output.confirm(OperatorAnswer(.done, message), in: environment)
        }
        if !isStopped {
            try await job.pause()
            try TextFile.replace(progress, with: applications.map { "\($0)\n" }.joined(), .everyone)
        }
        do throws(CommandFailure) { try await remove(applications, from: hosts, job) } catch {
            throw CommandFailure(
                .failed,
                "\(error.message)\nuntil then, restart no active host or database: its fence would close"
            )
        }
        try retireBundles(in: job.directory, progress: progress)
        try output.confirm(OperatorAnswer(.done, Self.farewell), in: environment)
    }

    /// The applications that may have a fence on some host.
    private func fences(_ job: Maintenance) async throws(CommandFailure) -> [String] {
        let status: StatusView = try await job.cluster.ask(.status)
        if let moving = status.applications.first(where: { $0.openProposal != nil || !$0.isActivated }) {
            throw CommandFailure(.refused, "the move of \(moving.application) is not finished: see holdfast status")
        }
        for view in status.applications {
            guard let other = view.regions.first(where: { $0.region != view.activeRegion && $0.guardiansOpen > 0 })
            else { continue }
            throw CommandFailure(
                .refused,
                "a fence of \(view.application) is open in \(other.region), which is not active: see holdfast agents"
            )
        }
        try await job.requireEveryHost()
        let fenced: [ApplicationID] = try await job.cluster.ask(.agents).flatMap(\.fences).map(\.application)
        return Set(fenced + status.applications.map(\.application)).map(\.rawValue).sorted()
    }

    private func remove(_ applications: [String], from hosts: [HostModel], _ job: Maintenance)
        async throws(CommandFailure)
    {
        job.report("stopping the controllers")
        for step in ["kill_controller", "disable_controller"] {
            for bundle in hosts where bundle.hasController {
                try await job.run(HostScript.uninstall.calling(step), on: bundle.host)
            }
        }
        for bundle in hosts where bundle.hasAgent {
            job.report("stopping the agent and removing the fences on \(bundle.host)")
            let commands: [String] =
                ["disable_agent"] + removal(of: applications, isDry: false) + ["release_jobs", "stop_archiving"]
            try await job.run(HostScript.uninstall.running(commands), on: bundle.host)
        }
    }

    private func removal(of applications: [String], isDry: Bool) -> [String] {
        applications.map { application in
            var words: [String] = ["remove_fence", application]
            if let owner = ownerDsnFile.last(where: { $0.hasPrefix("\(application)=") }) {
                words += ["--owner-dsn-file", String(owner.dropFirst(application.count + 1))]
            }
            return HostScript.command(words + (isDry ? ["--dry-run"] : []))
        }
    }

    /// A bundle would fence its host again, and no controller would open that fence.
    private func retireBundles(in directory: ClusterDirectory, progress: String) throws(CommandFailure) {
        do {
            try FileManager.default.moveItem(
                atPath: "\(directory.path)/hosts",
                toPath: "\(directory.path)/hosts.uninstalled"
            )
            try FileManager.default.removeItem(atPath: progress)
        } catch {
            throw CommandFailure(
                .failed,
                "Holdfast is uninstalled, but \(directory.path)/hosts cannot be renamed: \(error.systemReason)"
            )
        }
    }

    private static let farewell: String = """
        Holdfast is stopped and disabled, and its fences are removed. Nothing fails over or replicates files any more.
        Its scheduled backups and WAL archiving have stopped too: if you relied on them, set up another backup job now.
        In the active region, enable the services that only hooks or command fences started, so that they start at boot.
        Cron jobs that test /run/holdfast/active would stop at the next reboot: remove that test there.
        Discard your copies of the bundles. You can now remove the packages, the _holdfast TXT records and the DNS key.
        """
}
