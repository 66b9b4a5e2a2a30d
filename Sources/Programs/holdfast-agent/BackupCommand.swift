import DriverFactory
import Driver
import ArgumentParser
import ConfigurationFile
import Domain
import FoundationEssentials
import Glibc
import Ports
import Program

/// holdfast-agent backup: the built-in hooks for backups of its region, also for manual use.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Tests backups of this region, as steps of a runbook do.",
        subcommands: [BackupTestCommand.self]
    )
}

struct BackupTestCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract:
            "Restores the newest backup into a temporary server or instance, runs the queries there, and removes it."
    )

    @Argument(help: "The name of the backups in the configuration file.")
    var backup: BackupName

    @Option(help: "The configuration file.")
    var config = AgentConfiguration.defaultPath

    @Option(help: "A query that must not answer NULL, false, 0 or nothing; may be repeated.")
    var query: [String] = []

    func run() async throws {
        // It removes the restored files even when its output is no longer read.
        signal(SIGPIPE, SIG_IGN)
        let (definitions, directories) = try AgentConfiguration.read(config) { file throws(PortError) in
            (try file.backupDefinitions, file.fencing.directories)
        }
        guard let definition = definitions[backup] else {
            throw PortError(.rejected, "\(config) defines no backups \(backup)")
        }
        let queries = query + stepQueries
        let driver = definition.makeDriver(named: backup)
        try await unlessStopped {
            try await driver.testRestore(queries: queries, noting: directories, print: StepOutput.say)
        }
    }

    /// The queries of the step, where it runs for one.
    private var stepQueries: [String] {
        let environment = ProcessInfo.processInfo.environment
        let names = (1...).lazy.map { "HOLDFAST_\(BackupName.query.uppercased())\($0)" }
        return names.map { environment[$0] }.prefix { $0 != nil }.compactMap { $0 }
    }
}

extension BackupName: ExpressibleByArgument {}
