import ArgumentParser
import Client
import Domain
import Ports

/// `holdfast control-plane restore FILE`: runs on the host of a stopped controller.
struct ControlPlaneRestoreCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores Holdfast's own data from a backup, while no controller runs.",
        discussion: """
            Use this only when the controllers' own database (etcd, or a single controller's data directory) is lost \
            or damaged. It does not restore your applications' data. Stop every controller, then run the command on \
            each controller's host.

            Expect downtime: by default, hosts block application writes while no controller runs. Writes stay blocked \
            after the controllers restart, because the backup may predate a failover. To allow them again, name each \
            application's active region with holdfast declare.

            The command refuses to overwrite existing controller data unless you pass --replace. The old data \
            directory is then moved aside, but the cluster's old data in etcd is deleted.
            """
    )

    @Argument(help: "A file from holdfast control-plane backup or holdfast journal export.") var file: String
    @Option(help: ArgumentHelp("The configuration of this host's controller.", valueName: "controller.yaml"))
    var config = "/etc/holdfast/controller.yaml"
    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "With etcd: the voting controllers from now on; by default those in the backup.",
            valueName: "ids"
        )
    )
    var controllers: [ControllerID] = []
    @Flag(help: "Replace existing data: move the data directory aside, and delete the cluster's data in etcd.")
    var replace = false
    @Option(help: ArgumentHelp("Your name, for the journal; by default the user's name.", valueName: "name"))
    var by: OperatorName?
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var output: OutputOptions

    var changesState: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let request = RestoreRequest(
            file: file,
            configuration: config,
            controllers: controllers,
            replaces: replace,
            by: [by ?? environment.user],
            reason: reason.reason,
            at: environment.now
        )
        let report: RestoreReport
        do throws(PortError) { report = try await environment.backups.restore(request) } catch {
            throw CommandFailure(error.code == .conditionFailed ? .refused : .failed, error.message)
        }
        try output.show(report, in: environment, as: report.lines)
    }
}

extension CommandEnvironment {
    /// The operator's name according to the environment variables.
    fileprivate var user: OperatorName {
        let names = ["SUDO_USER", "USER", "LOGNAME"].compactMap { variables[$0] }.filter { !$0.isEmpty }
        return OperatorName(names.first ?? "root")
    }
}

/// `holdfast break-glass`: runs on the host of a remaining controller.
struct BreakGlassCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "break-glass",
        abstract: "Lets a remaining controller continue alone when the quorum is lost for good. Takes two operators.",
        discussion: """
            Use it only when the majority of the controllers will never come back. First make sure that the lost \
            controllers and their etcd members are shut down and cannot restart: otherwise two regions may write at \
            once.

            Stop the surviving controller, run the command on its host, then start the controller. It becomes the only \
            one, using its local copy of the cluster's state. That copy may be out of date, so writes stay blocked \
            until you name each application's active region with holdfast declare. This cannot be undone.
            """
    )

    @Option(
        help: ArgumentHelp(
            "This controller's configuration. First remove its etcd section, or name a new, empty etcd there.",
            valueName: "controller.yaml"
        )
    )
    var config = "/etc/holdfast/controller.yaml"
    @Option(
        help: ArgumentHelp(
            "An admin's certificate (PEM); give it twice, for two different operators.",
            valueName: "file"
        )
    )
    var cert: [String] = []
    @Option(help: ArgumentHelp("The key of each certificate (PEM), in the same order.", valueName: "file"))
    var key: [String] = []
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard cert.count == 2, key.count == 2 else {
            throw ValidationError("this takes two operators: give --cert and --key for each")
        }
    }

    var changesState: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let request = BreakGlassRequest(
            configuration: config,
            operators: zip(cert, key).map { OperatorFiles(certificate: $0, key: $1) },
            reason: reason.reason,
            at: environment.now
        )
        let report: RestoreReport
        do throws(PortError) { report = try await environment.backups.breakGlass(request) } catch {
            throw CommandFailure(error.code == .conditionFailed ? .refused : .failed, error.message)
        }
        try output.show(report, in: environment, as: report.lines)
    }
}

extension RestoreReport {
    var lines: [StyledText] {
        var lines = [StyledText("\(place) goes on from record \(position) as the controller \(controller)", .good)]
        if let aside { lines.append(StyledText("the old data is in \(aside)")) }
        let others = controllers.filter { $0 != controller }.map(\.rawValue)
        if !others.isEmpty {
            lines.append(
                StyledText("repeat this on the hosts of \(others.joined(separator: " and ")), then start all")
            )
        }
        guard !applications.isEmpty else { return lines }
        lines.append(StyledText("every application is held. Start the controllers, then declare where each is active:"))
        return lines
            + applications.map { StyledText("  holdfast declare \($0) --active REGION --reason WHY", .accent) }
    }
}
