import ArgumentParser
import Client
import Domain
import OperatorAPI
import Ports

/// `holdfast control-plane`.
struct ControlPlaneCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "control-plane",
        abstract: "Backs up and restores Holdfast's own data.",
        discussion: "For your application's data, see holdfast backup and holdfast restore.",
        subcommands: [ControlPlaneBackupCommand.self, ControlPlaneRestoreCommand.self]
    )
}

/// `holdfast control-plane backup`: groups its commands; without one it takes a backup.
private struct ControlPlaneBackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Backs up Holdfast's own data while it runs, and verifies backups.",
        discussion: """
            A backup contains the journal, the log from which Holdfast rebuilds its state: plans, freezes, active \
            regions and runbook history. It contains neither private keys nor your applications' data.
            """,
        subcommands: [BackupTakeCommand.self, BackupVerifyCommand.self],
        defaultSubcommand: BackupTakeCommand.self
    )
}

/// `holdfast control-plane backup FILE`.
private struct BackupTakeCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "take",
        abstract: "Backs up a running cluster to a new file.",
        discussion: """
            Run it regularly and after each change of a plan, and copy the file to another region: a restore loses \
            everything that was recorded after the backup. Applications are not interrupted. holdfast control-plane restore puts the \
            file back.
            """
    )

    @Argument(help: "The new file.") var file: String
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let settings = try ConnectionSettings(connection, in: environment)
        let cluster = try connection.cluster(in: environment)
        let first = try await cluster.ask(.backup(after: 0))
        var sink = try Self.local { () throws(PortError) in
            try environment.backups.create(file, cluster: settings.cluster, first.head)
        }
        do throws(CommandFailure) {
            try await Self.fill(&sink, from: first, cluster, environment)
        } catch {
            sink.discard()
            throw error
        }
        let check = BackupCheck(cluster: settings.cluster, head: first.head)
        try output.show(check, in: environment, as: check.lines(of: file, environment.times))
    }

    private static func fill(
        _ sink: inout any BackupSink,
        from first: BackupPage,
        _ cluster: Cluster,
        _ environment: CommandEnvironment
    ) async throws(CommandFailure) {
        var page = first
        var progress = Progress(environment)
        while true {
            try local { () throws(PortError) in try sink.add(page.records) }
            guard !sink.isComplete else { break }
            guard !page.records.isEmpty else {
                throw CommandFailure(.failed, "the journal became shorter during the backup: repeat the command")
            }
            progress.show("record \(sink.position)")
            page = try await cluster.ask(.backup(after: sink.position))
        }
        try local { () throws(PortError) in try sink.finish() }
    }

    private static func local<Answer>(_ body: () throws(PortError) -> Answer) throws(CommandFailure) -> Answer {
        do throws(PortError) { return try body() } catch { throw CommandFailure(.failed, error.message) }
    }
}

/// `holdfast control-plane backup verify FILE`: needs no controller.
private struct BackupVerifyCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Checks every record of a backup, and that it can be restored.",
        discussion: """
            It needs no controller and changes nothing. Run it after each backup.
            """
    )

    @Argument(help: "A file from holdfast control-plane backup.") var file: String
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let check: BackupCheck
        do throws(PortError) { check = try environment.backups.verify(file) } catch {
            throw CommandFailure(.failed, error.message)
        }
        try output.show(check, in: environment, as: check.lines(of: file, environment.times))
    }
}

extension BackupCheck {
    fileprivate func lines(of file: String, _ times: TimeText) -> [StyledText] {
        let controllers = head.controllers.summary
        return [
            StyledText("\(file) is valid: \(cluster) up to record \(head.position), \(times.both(head.at))", .good),
            StyledText("controllers: \(controllers); taken from \(head.controller)"),
        ]
    }
}
