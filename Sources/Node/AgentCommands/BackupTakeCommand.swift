import ArgumentParser
import Driver
import Program

struct BackupTakeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "take",
        abstract: "Takes a backup, copies it to the other repositories, and applies retention."
    )

    @OptionGroup var options: BackupOptions

    @Flag(name: .customLong("init"), help: "First create the repositories that do not exist.")
    var createsRepositories: Bool = false

    @Flag(help: "Take a backup only if one is due according to take.every.")
    var ifDue: Bool = false

    @Flag(help: "Continue the backups of another host or cluster, because this host now has the production data.")
    var takeOver: Bool = false

    func run() async throws {
        let (driver, context, _) = try options.load()
        var request = TakeWorkflow.Options()
        (request.isScheduled, request.createsRepositories, request.takesOver) = (ifDue, createsRepositories, takeOver)
        try await unlessStopped { [request] in
            try await context.run { try await TakeWorkflow(of: driver, context: context).run(request) }
        }
    }
}

struct BackupExpireCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "expire",
        abstract: "Deletes the backups that Holdfast has taken and take.retention no longer keeps."
    )

    @OptionGroup var options: BackupOptions

    @Flag(help: "Only show which backups would be deleted, and why the others are kept.")
    var dryRun: Bool = false

    func run() async throws {
        let (driver, context, _) = try options.load()
        try await unlessStopped { [dryRun] in
            try await context.run { try await TakeWorkflow(of: driver, context: context).expire(isDryRun: dryRun) }
        }
    }
}
