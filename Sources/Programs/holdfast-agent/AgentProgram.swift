import AgentCommands
import ArgumentParser
import CLinux
import ConfigurationFile
import Logging
import Ports
import Program

@main
struct AgentProgram: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast-agent",
        abstract: "Runs checks, holds write leases and runs hooks on one host.",
        version: ProgramVersion.text,
        subcommands: [GuardCommand.self] + StepCommands.all + [TableFenceCommand.self],
        defaultSubcommand: GuardCommand.self
    )

    static func main() async { await runToTheEnd(completing: StepCommands.completing) }
}

/// holdfast-agent: runs checks, holds write leases and runs hooks on this host.
struct GuardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "guard",
        abstract: "Runs checks, holds write leases and runs hooks on this host."
    )

    @Option(help: "The configuration file.")
    var config = AgentConfiguration.defaultPath

    @Flag(help: "Only test what the configuration file names, and report what is wrong. Nothing is started or changed.")
    var check = false

    @Flag(help: "Close the fences that a dead agent left open, each when its lease ends; for ExecStopPost.")
    var fenceExpired = false

    @Flag(
        help: "With --fence-expired: close at once, without waiting for the leases to end. Fail-open fences stay open."
    )
    var atOnce = false

    @Flag(help: "Close the fences that have no lease; run at boot.")
    var fenceAtBoot = false

    func run() async throws {
        if check { throw ExitCode(await AgentCheck(of: config).run() ? 0 : 1) }
        LoggingSystem.bootstrapHoldfast()
        let logger = Logger(label: "holdfast-agent")
        guard fenceExpired || fenceAtBoot else {
            // It allocates little, but stays for months.
            holdfast_share_one_heap()
            return try await WorkingAgent(by: config, logger).run()
        }
        let orphans = try FencingConfiguration.orphans(by: config, atBoot: fenceAtBoot, log: logger)
        if fenceAtBoot {
            await orphans.closeAtBoot()
        } else if atOnce {
            await orphans.closeNow()
        } else {
            _ = await orphans.closeAtDeadlines()
        }
    }
}
