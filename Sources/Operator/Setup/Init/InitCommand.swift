import ArgumentParser
import Client
import Domain

/// `holdfast init`: needs no controller.
struct InitCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Sets up the backups of this server, or a cluster that fails over between regions.",
        discussion: InitJob.discussion
    )

    @OptionGroup var answers: InitOptions
    @Option(
        help: ArgumentHelp(
            "The directory to write; by default the cluster's name, or the current directory without a cluster.",
            valueName: "directory"
        )
    )
    var dir: String?
    @Option(help: ArgumentHelp("A standalone plan to take over, instead of writing a first plan.", valueName: "plan"))
    var from: String?
    @Option(help: ArgumentHelp("With --from: the --state-dir of its standalone runs.", valueName: "directory"))
    var stateDir: String?
    @OptionGroup var stack: StackOptions
    @OptionGroup var kubernetes: KubernetesOptions
    @OptionGroup var backups: BackupInitOptions
    @OptionGroup var docker: ComposeOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        if let repository = try await BackupProposal(command: self, environment: environment).repository() {
            var accepted: InitCommand = self
            accepted.backups.repository = [repository]
            return try await accepted.run(in: environment)
        }
        try validateComposeOptions()
        if let repository = backups.repository.first, answers.cluster == nil {
            if docker.all {
                return try await AllProjectsInit(command: self, repository: repository, environment: environment).run()
            }
            return try await BackupInit(command: self, repository: repository, environment: environment).run()
        }
        if backups.repository.isEmpty { try backups.requireUnused() } else { try validateClusterBackups() }
        if kubernetes.kubernetes { return try await generateManifests(in: environment) }
        try requireNoKubernetesOption()
        if let level = stack.aws { return try generateStack(level, in: environment) }
        guard stack.agent.isEmpty, stack.network.isEmpty else {
            throw CommandFailure(.usage, "--agent and --network need --aws monitored or --aws automatic")
        }
        if let from { return try migrate(from, in: environment) }
        guard stateDir == nil else {
            throw CommandFailure(.usage, "--state-dir needs --from: name the standalone plan")
        }
        if answers.cluster == nil, ComposeOptions.isBesideFile, !environment.terminal.isInteractive {
            let hint: String = "to back up the Compose application here instead: holdfast init --repository LOCATION"
            environment.complain("note", "this sets up a cluster; \(hint)", .accent)
        }
        try await createCluster(in: environment)
    }

    private func createCluster(in environment: CommandEnvironment) async throws(CommandFailure) {
        var outline: ClusterOutline = try await answers.outline(in: environment)
        if !backups.repository.isEmpty {
            outline.first.backups = try ClusterBackups(self, outline, variables: environment.variables)
        }
        let plan = try FirstPlan(outline.first)
        let directory = ClusterDirectory(path: dir ?? outline.cluster)
        let setUp = try directory.create(outline, plan, now: environment.now)
        var report = InitReport(setUp, in: directory, isPlanValid: outline.first.database != nil, environment)
        var hints: [StyledText] = report.hints(outline.first)
        if let added = outline.first.backups {
            hints += added.hints(for: outline.first, in: directory)
            report.keep = ClusterBackups.filesToKeep(of: outline.first, in: directory)
            report.warnings = added.warnings(for: outline.first)
        }
        try output.show(report, in: environment, as: report.lines(outline.cluster, hints: hints))
        guard output.output == .text else { return }
        plan.cautions(in: report.plan).forEach(environment.warn)
        report.warnings?.forEach(environment.warn)
        if outline.controllers.isSingle { environment.warn(setUp.singleController) }
    }

    private func generateStack(_ level: StackLayout.Level, in environment: CommandEnvironment) throws(CommandFailure) {
        let stack = try StackInit(self, level, in: environment)
        let setUp: SetUp = try stack.run(now: environment.now)
        let inputs = try StackInputs(stack.layout, in: stack.directory)
        let warnings: [String] =
            stack.warnings + inputs.warnings + inputs.problems + (level == .monitored ? [setUp.singleController] : [])
        let cost = StackCost(stack.layout)
        let carried: [String] = stack.carriedHistory.map { [$0.summary] } ?? []
        var report = InitReport(setUp, in: stack.directory, isPlanValid: true, environment)
        (report.carriedOver, report.warnings) = (carried, warnings)
        (report.template, report.monthlyCost) = (stack.directory.templateFile, cost)
        let editing: String =
            "The plan no longer runs standalone. From now on, edit \(report.plan) and \(report.directory)/agents."
        let hints: [String] = cost.lines + carried.map { "Carried over \($0)." } + [editing]
        try output.show(
            report,
            in: environment,
            as: report.lines(stack.layout.cluster, hints: hints.map { StyledText($0) })
        )
        if output.output == .text { warnings.forEach(environment.warn) }
    }

    private func generateManifests(in environment: CommandEnvironment) async throws(CommandFailure) {
        let job = try await KubernetesInit(self, in: environment)
        var report = InitReport(
            try job.run(in: environment),
            in: job.directory,
            isPlanValid: true,
            environment
        )
        let warnings: [String] = job.plan.cautions(in: report.plan)
        (report.hosts, report.warnings) = ([], warnings)
        try output.show(report, in: environment, as: report.lines(job.outline.cluster, hints: []))
        if output.output == .text { warnings.forEach(environment.warn) }
    }

    private func migrate(_ file: String, in environment: CommandEnvironment) throws(CommandFailure) {
        let migration = try StandaloneMigration(self, from: file, in: environment)
        let setUp: SetUp = try migration.run(now: environment.now)
        let warnings: [String] = migration.warnings + [setUp.singleController]
        var report = InitReport(setUp, in: migration.directory, isPlanValid: true, environment)
        (report.carriedOver, report.warnings) = (migration.carriedOver, warnings)
        let hints: [StyledText] =
            migration.carriedOver.map { StyledText("Carried over \($0).") }
            + [StyledText("\(file) no longer runs standalone. From now on, edit \(report.plan).")]
        try output.show(report, in: environment, as: report.lines(migration.cluster, hints: hints))
        if output.output == .text { warnings.forEach(environment.warn) }
    }
}

/// The JSON output for a new cluster.
private struct InitReport: Encodable {
    var outcome = "done"
    var directory: String
    var plan: String
    var `operator`: String
    /// In the order in which to set them up.
    var hosts: [HostView]
    var steps: [SetUpStep]
    /// Only with `--from`.
    var carriedOver: [String]?
    var warnings: [String]?
    /// Only with `--repository`: the files to keep outside the regions.
    var keep: [String]?
    /// Only with `--aws`.
    var template: String?
    var monthlyCost: StackCost?

    init(_ setUp: SetUp, in directory: ClusterDirectory, isPlanValid: Bool, _ environment: CommandEnvironment) {
        self.directory = directory.path
        plan = directory.planFile(setUp.application)
        self.operator = directory.operatorFolder
        hosts = setUp.hosts.map { HostView($0.address, in: directory) }
        steps = setUp.steps(in: directory, SetUpProgress(isPlanValid: isPlanValid), environment)
    }

    func hints(_ outline: ApplicationOutline) -> [StyledText] {
        let isForgotten = outline.database == nil && outline.takeOver.isEmpty && outline.writePorts.contains(5432)
        let database = "This plan promotes no database. For PostgreSQL, remove \(directory) and add --postgres 15/main."
        let standby =
            "The page must answer in the standby, without a database. If it cannot, remove \(directory) and add --needs-database."
        let ports: String = outline.writePorts.map(String.init).joined(separator: ", ")
        let found: [String] =
            outline.patroni.map {
                $0.summary + (outline.isWatchOnly ? [] : ["The standby's fence closes the ports \(ports)."])
            } ?? []
        return found.map { StyledText($0) } + (isForgotten ? [StyledText(database, .warning)] : [])
            + (outline.database != nil && outline.page != nil && !outline.startup.needsDatabase
                ? [StyledText(standby)] : [])
    }

    func lines(_ cluster: String, hints: [StyledText]) -> [StyledText] {
        var lines: [StyledText] = [StyledText("\(directory) has the cluster \(cluster). Next:", .good)]
        for (index, step) in steps.enumerated() {
            lines.append(StyledText("\(index + 1). \(step.title)"))
            lines.append(StyledText("   \(step.command)", .strong))
        }
        return lines + hints + [
            StyledText("At any time, holdfast check says what is done and what comes next."),
            StyledText("Keep \(directory) safe and off the hosts: it has their keys, and can issue certificates."),
        ]
    }
}

/// A host and its bundle, for programs.
struct HostView: Encodable {
    let host: String
    let bundle: String

    init(_ host: String, in directory: ClusterDirectory) {
        self.host = host
        bundle = directory.bundleFile(host)
    }
}

/// The answers as options.
struct InitOptions: ParsableArguments {
    @Argument(help: "The cluster's name; one cluster guards all your applications.")
    var cluster: String?

    @Option(
        help:
            "The first application; by default named after the cluster or, without one, the Compose project or database."
    )
    var application: String?

    @Option(
        help: ArgumentHelp(
            "The active region and its hosts. The first host runs the application and its database.",
            valueName: "region=host,host"
        )
    )
    var active: String?

    @Option(help: ArgumentHelp("The standby region and its hosts, in the same order.", valueName: "region=host,host"))
    var standby: [String] = []

    @Option(
        help: ArgumentHelp(
            "A third region that only monitors. Automatic failover needs it, and (except on Kubernetes) two hosts in each region.",
            valueName: "region=host,host"
        )
    )
    var witness: [String] = []

    @Option(
        help: ArgumentHelp(
            "Where to run the third controller, or the only one, normally outside the active and standby regions. The default is the witness's first host, "
                + "or the standby's last host if you use --fencing confirmed without a witness. With --aws, give only a region.",
            valueName: "region=host"
        )
    )
    var controller: String?

    @Option(
        help: ArgumentHelp(
            "The number of controllers: 3 (one per region) or 1. The default is 3, or 1 with --controller, --from or only two sites. Nothing fails over while the only controller is down. Cannot be used with --aws.",
            valueName: "number"
        )
    )
    var controllers: String?

    @OptionGroup var settings: ApplicationOptions

    @Option(help: ArgumentHelp("Your name in the journal (audit log); by default your user name.", valueName: "name"))
    var `operator`: String?
}
