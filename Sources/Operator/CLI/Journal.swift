import ArgumentParser
import Client
import Domain
import OperatorAPI
import Ports

/// `holdfast journal`.
struct JournalCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "journal",
        abstract: "Shows the latest records; checks, exports and imports a stopped controller's journal.",
        discussion: """
            The journal is Holdfast's log of what was decided and done, and by whom. Run the subcommands verify, \
            export and import on a controller's host, while that controller is stopped.
            """,
        subcommands: [
            JournalTailCommand.self, JournalVerifyCommand.self, JournalExportCommand.self, JournalImportCommand.self,
        ]
    )
}

/// `holdfast journal tail`.
private struct JournalTailCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tail",
        abstract: "Shows the latest records of the journal.",
        discussion: """
            Each record shows its position in the journal, its time, the leader's election number (term), and what was \
            decided or done. With --follow, the command keeps waiting even while the controllers have no leader.
            """
    )

    @Flag(help: "Keep running and show new records.") var follow = false
    @Option(name: .customShort("n"), help: ArgumentHelp("How many records to show, up to 1000.", valueName: "count"))
    var count = 20
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard (0...1000).contains(count) else { throw ValidationError("-n must be from 0 to 1000") }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        guard follow else {
            let records = Array(try await cluster.lastRecords(max(1, count)).suffix(count))
            return try output.show(records, in: environment, as: JournalText.lines(records, environment.times))
        }
        // The records after an outage matter most, so this never gives up.
        var tolerance = OutageTolerance(environment, maxDuration: nil)
        var last: JournalPosition?
        while !Task.isCancelled {
            do throws(CommandFailure) {
                let records = try await next(after: last, of: cluster)
                tolerance.end()
                try show(last == nil ? records.suffix(count) : records, in: environment)
                last = records.last?.position ?? last ?? 0
            } catch {
                try tolerance.tolerate(error, isSilent: false)
            }
            // It runs until it is stopped.
            guard (try? await environment.wait(Self.pause)) != nil else { return }
        }
    }

    private func next(after last: JournalPosition?, of cluster: Cluster) async throws(CommandFailure) -> [JournalRecord]
    {
        guard let last else { return try await cluster.lastRecords(max(1, count)) }
        return try await cluster.ask(.journal(after: last, limit: Self.recordsAtOnce))
    }

    /// With `--follow`, prints one JSON object per record, because an array would never be closed.
    private func show(_ records: [JournalRecord], in environment: CommandEnvironment) throws(CommandFailure) {
        switch output.output {
        case .text: environment.print(JournalText.lines(records, environment.times))
        case .json:
            for record in records { environment.terminal.write(try JSONText.line(of: record) + "\n") }
        }
    }

    private static let pause = Duration.milliseconds(500)
    private static let recordsAtOnce = 500
}

/// Renders records of the journal as text.
private enum JournalText {
    static func lines(_ records: [JournalRecord], _ times: TimeText) -> [StyledText] {
        records.map { record in
            StyledText("\(record.position)", .faint) + "  " + StyledText(times.clock(record.at))
                + StyledText("  term \(record.term)  ", .faint) + StyledText(record.event.summary)
        }
    }
}

extension Cluster {
    /// The last records of the journal, oldest first.
    func lastRecords(_ count: Int) async throws(CommandFailure) -> [JournalRecord] {
        // The journal can be read without a leader too.
        let end: UInt64 = try await answerAndFailure(to: .controllers).view.position.rawValue
        var position = JournalPosition(end - min(end, UInt64(count)))
        var records: [JournalRecord] = []
        // That controller may be behind, and records are appended meanwhile.
        while true {
            let page: [JournalRecord] = try await ask(.journal(after: position, limit: Self.pageSize))
            records = (records + page).suffix(count)
            guard page.count == Self.pageSize, let last = page.last else { return records }
            position = last.position
        }
    }

    /// The most that a controller returns.
    private static let pageSize: Int = 1000
}

/// `holdfast journal verify`: works on a stopped controller's directory.
private struct JournalVerifyCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Checks every record of a stopped controller's journal; ends with exit code 1 if it is damaged.",
        discussion: """
            It changes nothing. Stop the controller first; the others can keep running.
            """
    )

    @Option(help: "The controller's data directory.") var dataDir = "/var/lib/holdfast/controller"
    @Option(
        help: ArgumentHelp(
            "Also check that the journal in etcd, as configured in this file, continues the local one.",
            valueName: "controller.yaml"
        )
    )
    var etcd: String?
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let check: JournalCheck
        do throws(PortError) {
            check = try verify(try environment.openJournal(dataDir), in: environment)
        } catch {
            throw CommandFailure(.failed, error.message)
        }
        if let damage = check.damage {
            let hint =
                "save the undamaged records with: holdfast journal export --data-dir \(ShellText.word(dataDir)) FILE, and restore a backup"
            throw CommandFailure(.failed, "\(damage); good up to record \(check.lastGood). To repair, \(hint)")
        }
        var lines = [StyledText("good up to the last record, \(check.lastGood)", .good)]
        if let etcd {
            let last = try await continuation(in: etcd, environment)
            lines.append(StyledText("etcd continues it up to record \(last)", .good))
        }
        try output.show(check, in: environment, as: lines)
    }

    private func continuation(
        in etcd: String,
        _ environment: CommandEnvironment
    ) async throws(CommandFailure) -> JournalPosition {
        do throws(PortError) {
            return try await environment.openJournal(dataDir).verifyContinuation(inEtcdOf: etcd)
        } catch {
            throw CommandFailure(.failed, error.message)
        }
    }

    private func verify(
        _ journal: any StoppedJournal,
        in environment: CommandEnvironment
    ) throws(PortError) -> JournalCheck {
        var progress = Progress(environment)
        return try journal.verify { position throws(PortError) in
            guard !Task.isCancelled else { throw PortError(.unavailable, "stopped at record \(position)") }
            progress.show("record \(position)")
        }
    }
}

/// `holdfast journal export`: works on a stopped controller's directory.
private struct JournalExportCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Exports the undamaged records of a stopped controller's journal to a new file.",
        discussion: """
            The journal holds the cluster's plans and history. Export it when etcd or the controller's database is \
            damaged or lost, and there is no newer backup. holdfast control-plane restore reads the file, \
            which has one JSON object a line. The journal itself is not changed.
            """
    )

    @Argument(help: "The new file.") var file: String
    @Option(help: "The controller's data directory.") var dataDir = "/var/lib/holdfast/controller"
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let check: JournalCheck
        do throws(PortError) {
            check = try environment.openJournal(dataDir).export(to: file)
        } catch {
            throw CommandFailure(.failed, error.message)
        }
        let line = StyledText("\(file) has the records up to \(check.lastGood)")
        try output.show(check, in: environment, as: [line])
        if let damage = check.damage { environment.warn("\(damage); the records after it were left out") }
    }
}

/// `holdfast journal import`: works on a stopped controller's directory, or makes one.
private struct JournalImportCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Fills an empty data directory with the journal's old records, which etcd no longer has.",
        discussion: """
            Use it when a new controller reports that its data directory lacks old records. Run it on that \
            controller's host, while the controller is stopped. The other controllers and your applications are not \
            affected.
            """
    )

    @Argument(help: "A file from holdfast control-plane backup or holdfast journal export.") var file: String
    @Option(help: "The controller's data directory; it may be missing.") var dataDir = "/var/lib/holdfast/controller"
    @Option(help: ArgumentHelp("The id of this controller.", valueName: "id")) var controller: ControllerID
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let last: JournalPosition
        do throws(PortError) {
            last = try environment.openJournal(dataDir).seed(from: file, of: controller)
        } catch {
            throw CommandFailure(.failed, error.message)
        }
        let line = StyledText("\(dataDir) has the records up to \(last); start the controller \(controller) now")
        try output.show(JournalCheck(lastGood: last, damage: nil), in: environment, as: [line])
    }
}
