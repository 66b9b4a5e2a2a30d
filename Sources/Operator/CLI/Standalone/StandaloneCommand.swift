import ArgumentParser
import Client
import Domain
import FoundationEssentials
import Setup

/// A command that also works on a plan file, without a cluster.
protocol StandaloneCommand: RunnableCommand, Sendable {
    var connection: ConnectionOptions { get }
    var standalone: StandaloneOptions { get }
    /// The argument that names an application, or a plan file in its place.
    var subject: ApplicationID? { get }
    var access: JournalAccess { get }
    /// Whether a copy of the journal will do while a run has the lock.
    var onlyReads: Bool { get }
    /// Whether it stops a drill that the schedule runs.
    var preemptsDrills: Bool { get }

    /// By default the same as with a cluster. That suits commands that only read the journal.
    func run(standalone session: StandaloneSession) async throws(CommandFailure)
}

extension StandaloneCommand {
    var subject: ApplicationID? { nil }
    var access: JournalAccess { .exclusive }
    var onlyReads: Bool { false }
    var preemptsDrills: Bool { self is any OperatorCommandSource }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await run(in: session.environment)
    }

    /// The plan file to work on; `nil` if the command is for a cluster.
    func planFile(in environment: CommandEnvironment) throws(CommandFailure) -> String? {
        let file: String? = try namedOrUsedPlan(in: environment)
        guard file != nil || standalone.stateDir == nil else { throw .standaloneOnly }
        if file != nil, let option = connection.givenOption {
            throw CommandFailure(
                .usage,
                "a plan file runs without a cluster; remove \(option), or name the application instead"
            )
        }
        return file
    }

    private func namedOrUsedPlan(in environment: CommandEnvironment) throws(CommandFailure) -> String? {
        if let plan = standalone.plan { return plan }
        let hasCluster: Bool = connection.namesCluster(in: environment)
        if let name = subject?.rawValue {
            // The name of a cluster's application may have dots too.
            let hasExtension: Bool = PlanCommands.hasExtension(name)
            if name.contains("/") || hasExtension && (!hasCluster || TextFile.exists(name)) { return name }
        }
        guard !hasCluster else { return nil }
        if let plan = planUsedHere { return plan }
        guard environment.host != nil, let plan = try scheduledPlan() else { return nil }
        environment.complain("plan", plan, .faint)
        return plan
    }

    /// The plan whose timer is installed on this host. Beside another plan, such as that of staging, it is not assumed.
    private func scheduledPlan() throws(CommandFailure) -> String? {
        let plans: [(file: String, hasDefaultState: Bool)] = SystemdTimer.plans(of: subject)
        guard plans.count <= 1 else {
            let files: String = plans.map(\.file).joined(separator: ", ")
            throw CommandFailure(.usage, "this host has several plans; choose one with --plan: \(files)")
        }
        guard let plan = plans.first, plan.hasDefaultState, standalone.stateDir == nil else { return nil }
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: ".")) ?? []
        let stems: [String] = names.compactMap { $0.wholeMatch(of: /(.*)\.commands\.ya?ml/).map { String($0.1) } }
        let isAlone: Bool = stems.allSatisfy { plan.file.hasPrefix($0.asAbsolutePath + ".") }
        return isAlone ? plan.file : nil
    }

    /// The plan that has run in the working directory, if there is no doubt which.
    private var planUsedHere: String? {
        let root: String = standalone.stateDir ?? StandalonePaths.defaultStateDirectory
        let names: [String] =
            subject.map { [$0.rawValue] } ?? (try? FileManager.default.contentsOfDirectory(atPath: root)) ?? []
        let plans: [String] = names.compactMap { try? TextFile.read("\(root)/\($0)/\(StandalonePaths.planPointer)") }
            .unique
        return plans.count == 1 ? plans.first : nil
    }
}

/// Where a standalone plan and its state are.
struct StandaloneOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Work standalone on this plan, without a cluster.", valueName: "file"))
    var plan: String?
    @Option(
        help: ArgumentHelp(
            "Where standalone runs keep their history; by default .holdfast beside the plan.",
            valueName: "directory"
        )
    )
    var stateDir: String?
}

/// The answers that a standalone run would ask for in a terminal, and the files that it writes.
struct RunOptions: ParsableArguments {
    struct Steps: ExpressibleByArgument {
        let names: [StepID]

        init(argument: String) { names = argument.split(separator: ",").map { StepID($0) } }
    }

    @Option(
        help: ArgumentHelp(
            "Standalone only: confirm these approvals and manual steps, separated by commas.",
            valueName: "steps"
        )
    )
    var approve: [Steps] = []
    @Option(
        help: ArgumentHelp(
            "When resuming a standalone run, retry these steps, which failed or have an unknown result.",
            valueName: "steps"
        )
    )
    var retry: [Steps] = []
    @Option(
        help: ArgumentHelp(
            "When resuming a standalone run, skip these steps. Wait steps can also be skipped in a new run.",
            valueName: "steps"
        )
    )
    var skip: [Steps] = []
    @Option(
        help: ArgumentHelp(
            "Standalone only: confirm that this region serves now. A new journal in a Git checkout asks for it once.",
            valueName: "region"
        )
    )
    var active: String?
    @Option(help: ArgumentHelp("Standalone only: write the result as JUnit XML.", valueName: "file"))
    var junit: String?
    @Option(
        help: ArgumentHelp(
            "Standalone only: write the HTML report here instead of in the state directory.",
            valueName: "file"
        )
    )
    var report: String?

    func validate() throws {
        for case let path? in [junit, report] where path.hasSuffix(".yaml") || path.hasSuffix(".yml") {
            // An earlier report is markup.
            guard let text = try? TextFile.read(path), !text.hasPrefix("<") else { continue }
            throw ValidationError("the report would overwrite \(path); name an .xml or .html file")
        }
        if junit != nil, junit == report {
            throw ValidationError("--junit and --report name the same file; change one")
        }
    }

    var isUsed: Bool { !(approve + retry + skip).isEmpty || junit != nil || report != nil || active != nil }
}

extension CommandFailure {
    static let standaloneOnly = CommandFailure(
        .usage,
        "the standalone options need a plan file; remove them, or name the file"
    )
}
