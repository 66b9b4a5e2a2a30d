import ArgumentParser
import Client
import Domain
import OperatorAPI
import Ports

/// `holdfast schedule`.
struct ScheduleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedule",
        abstract: "Takes a standalone plan's backups and runs its drills on a timer.",
        discussion: "A cluster needs no timer: its agents take the backups, and its controllers run the drills.",
        subcommands: [ScheduleInstallCommand.self, ScheduleRemoveCommand.self, ScheduleRunCommand.self]
    )
}

/// The plan that a schedule is for.
struct ScheduleOptions: ParsableArguments, Sendable {
    @Argument(help: "The plan's file.") var file: String
    @Option(
        help: ArgumentHelp("Where the journal is kept; by default .holdfast beside the plan.", valueName: "directory")
    )
    var stateDir: String?

    func load(toleratingLint: Bool) throws(CommandFailure) -> (Plan, StandalonePaths) {
        try Self.load(file, stateDir, toleratingLint: toleratingLint)
    }

    static func load(_ file: String, _ stateDir: String?, toleratingLint: Bool) throws(CommandFailure) -> (
        Plan, StandalonePaths
    ) {
        let findings: PlanFindings = try PlanFindings(file: file, isStandalone: true)
        guard let plan = findings.plan, plan.application.isWellFormed, toleratingLint || !findings.hasErrors else {
            throw CommandFailure(.failed, "the plan has errors:\n\(findings.errors)")
        }
        return (plan, StandalonePaths(plan: file, application: plan.application, stateDirectory: stateDir))
    }
}

private struct ScheduleInstallCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Installs and starts a systemd timer that runs what is due, every minute.",
        discussion: """
            You need not reinstall the timer after you edit the plan. Without systemd or root, the command prints a \
            line for your crontab instead, and ends with exit code 1.
            """
    )

    @OptionGroup var options: ScheduleOptions
    @OptionGroup var output: OutputOptions

    var changesState: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (plan, paths): (Plan, StandalonePaths) = try options.load(toleratingLint: false)
        try StandaloneSession.requireNotMoved(plan.application, paths)
        do throws(PortError) { try environment.validateCommands?(paths, plan) } catch {
            throw CommandFailure(.failed, error.message)
        }
        for drill in plan.drills where !plan.runsUnattended(drill) {
            environment.warn("the drill \(drill.id) is not scheduled: it needs an operator, or may change production")
        }
        if plan.communications.staffChannels.isEmpty {
            environment.warn("no one is notified of failures; add communications.channels to \(options.file)")
        }
        let timer: SystemdTimer = SystemdTimer(of: plan.application, paths, on: try environment.requireHost())
        try await timer.install(variables: environment.variables)
        let message: String = "\(timer.name).timer is running; for its log: journalctl -u \(timer.name)"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

private struct ScheduleRemoveCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Stops and removes the timer.",
        discussion: "It also stops a backup or drill that the timer is running. It deletes no backups."
    )

    @OptionGroup var options: ScheduleOptions
    @OptionGroup var output: OutputOptions

    var changesState: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (plan, paths): (Plan, StandalonePaths) = try options.load(toleratingLint: true)
        let timer: SystemdTimer = SystemdTimer(of: plan.application, paths, on: try environment.requireHost())
        let wasInstalled: Bool = try await timer.remove()
        let message: String =
            wasInstalled ? "removed \(timer.name).timer" : "no timer is installed; if you use cron, edit your crontab"
        try output.confirm(OperatorAnswer(.done, message), in: environment)
    }
}

/// It is no ``StandaloneCommand``, because it must also notify of a journal that cannot be opened.
struct ScheduleRunCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Takes the backups and runs the drills that are due; the timer calls it.",
        discussion: """
            It runs only drills that neither change production nor need an operator, and stops them if you start a \
            recovery. It also runs the plan's backup checks: after each backup, and every 5 to 60 minutes, depending \
            on the RPO.

            You get one notification when a problem appears, and another when it clears. The command prints nothing if \
            nothing is due, and exits with code 1 if any task fails.
            """
    )

    @OptionGroup var options: ScheduleOptions
    @OptionGroup var output: OutputOptions

    var changesState: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) { throw .standaloneOnly }

    func run(opening open: @escaping StandaloneEngine.Open, in base: CommandEnvironment) async throws(CommandFailure) {
        guard output.output == .text else {
            throw CommandFailure(.usage, "this command prints only a log; remove --output")
        }
        let (plan, found): (Plan, StandalonePaths) = try options.load(toleratingLint: true)
        try base.requireHost().moveStateOutOfCheckout(found)
        let paths = StandalonePaths(
            plan: found.plan,
            application: plan.application,
            stateDirectory: found.customStateDirectory
        )
        try StandaloneSession.requireNotMoved(plan.application, paths)
        let commands: PlanCommands = PlanCommands(file: paths.plan, stateDirectory: paths.customStateDirectory)
        var environment: CommandEnvironment = base
        environment.context = CommandContext(root: HoldfastCommand.self, plan: plan, commands: commands, paths: paths)
        let read: Agenda.Read = { () async throws(CommandFailure) -> Agenda in
            try await Agenda.read(paths, opening: open, in: base)
        }
        try await base.requireHost().runSchedule(of: plan, paths, in: environment, reading: read)
    }
}
