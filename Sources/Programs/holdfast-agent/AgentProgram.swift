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
        abstract: "Monitors one host, controls whether it accepts writes, and runs recovery steps on it.",
        version: ProgramVersion.text,
        subcommands: [GuardCommand.self] + StepCommands.all + [TableFenceCommand.self, PatroniCommand.self],
        defaultSubcommand: GuardCommand.self
    )

    static func main() async { await runToTheEnd(completing: StepCommands.completing) }
}

/// holdfast-agent: runs checks, holds write leases and runs hooks on this host.
struct GuardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "guard",
        abstract: "Runs the agent: performs health checks, controls writes and runs recovery steps."
    )

    @Option(help: "The configuration file.")
    var config = AgentConfiguration.defaultPath

    @Flag(help: "Test the configuration file and what it refers to, report any problems, and exit.")
    var check = false

    @Flag(help: "After the agent has exited, block writes when its leases expire; for systemd's ExecStopPost.")
    var fenceExpired = false

    @Flag(
        help: "With --fence-expired: block writes at once, except where they need no lease, as during a pause."
    )
    var atOnce = false

    @Flag(help: "Block writes with nftables, unless the host has a lease; run at boot.")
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
        if fenceAtBoot { return await orphans.closeAtBoot() }
        async let workers: Void = OrphanedWorkers.stop(by: config, atOnce: atOnce, log: logger)
        if atOnce {
            await orphans.closeNow()
        } else {
            _ = await orphans.closeAtDeadlines()
        }
        await workers
    }
}
