import ArgumentParser
import Client
import Domain
import FoundationEssentials
import OperatorAPI
import Setup

/// `holdfast add-monitoring`.
struct AddMonitoringCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-monitoring",
        abstract: "Monitors this server's application, and pages you when it fails.",
        discussion: """
            Run it as root on a server with backups, after you have installed the packages holdfast-agent and \
            holdfast-controller. These two daemons take the place of the timer. The backups, drills, alerts and history \
            stay, and the database gets a check. Nothing is restarted, and no port is closed:

            holdfast add-monitoring acme --address 10.1.0.5 --web 80/

            Earlier restores can then no longer be undone. If the command fails, fix the problem that it reports and \
            run it again.
            """
    )

    @Argument(help: "A name for the new cluster, and for its directory beside the plan.") var cluster: String
    @Option(help: ArgumentHelp("The address at which other hosts reach this server.", valueName: "host"))
    var address: String
    @Option(help: ArgumentHelp("The port and path of the application's health check.", valueName: "port/path"))
    var web: String?
    @Option(help: ArgumentHelp("Where alerts go, if the plan does not say yet.", valueName: "url")) var alerts: String?
    @OptionGroup var standalone: StandaloneOptions
    @OptionGroup var output: OutputOptions

    var changesState: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let file: String = try planFile()
        let (plan, paths): (Plan, StandalonePaths) = try ScheduleOptions.load(
            file,
            standalone.stateDir,
            toleratingLint: false
        )
        let timer = SystemdTimer(of: plan.application, paths, on: try environment.requireHost())
        let addition = try await MonitoringAddition(
            cluster: cluster,
            at: address,
            plan,
            paths,
            web: web,
            alerts: alerts,
            in: environment
        )
        let message: String = try await addition.run(
            report: { [output] step in if output.output == .text { environment.print(StyledText(step)) } },
            stopTimer: { () async throws(CommandFailure) in _ = try await timer.remove() }
        )
        if alerts == nil, plan.communications.channels.isEmpty {
            environment.warn("the plan has no channel, so no one is paged: add one under communications")
        }
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }

    /// The only one in the working directory, or else the only one with a timer.
    private func planFile() throws(CommandFailure) -> String {
        if let plan = standalone.plan { return plan }
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: ".")) ?? []
        let here: [String] = names.filter { $0.hasSuffix(".commands.yaml") }.map {
            $0.replacing(".commands.", with: ".")
        }
        let found: [String] = here.isEmpty ? SystemdTimer.plans(of: nil).filter(\.hasDefaultState).map(\.file) : here
        guard found.count == 1 else {
            let problem: String =
                found.isEmpty ? "there is no plan here (holdfast init creates one)" : "there are several plans"
            throw CommandFailure(.usage, "\(problem): name it with --plan")
        }
        return found[0]
    }
}
