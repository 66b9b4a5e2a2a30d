import ArgumentParser
import Client
import Domain
import OperatorAPI
import PlanFile
import Ports
import Reports
import Runbook

/// `holdfast plan`.
struct PlanCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract: "Checks, applies, compares, shows and prints plans.",
        discussion: """
            A plan is the YAML file that says how one application is monitored and recovered.
            """,
        subcommands: [
            PlanImportCommand.self,
            PlanKindsCommand.self, PlanLintCommand.self, PlanCheckCommand.self, PlanApplyCommand.self,
            PlanDiffCommand.self, PlanSchemaCommand.self,
            PlanShowCommand.self, PlanHistoryCommand.self, PlanRemoveCommand.self,
            PlanRenderCommand.self, PlanReviewCommand.self, PlanIAMCommand.self, PlanRBACCommand.self,
        ]
    )
}

/// `holdfast plan kinds`: works without a controller.
private struct PlanKindsCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kinds",
        abstract: "Lists the kinds of steps, checks, DNS providers and channels that a plan can use.",
        discussion: """
            A kind is the value of a uses key in a plan, such as dns.failover. Name one to see its parameters. The \
            command needs no controller.
            """
    )

    @Argument(help: "Show the parameters of this kind, such as postgres.promote.") var name: String?
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let kinds = KindView.all.filter { name == nil || $0.name == name }
        guard !kinds.isEmpty else {
            let name = name ?? ""
            let remedy = name.suggestion(among: KindView.all.map(\.name)) ?? "see holdfast plan kinds"
            throw CommandFailure(.usage, "unknown kind \"\(name)\"; \(remedy)")
        }
        try output.show(kinds, in: environment, as: name == nil ? KindText.overview(kinds) : KindText.details(kinds))
    }
}

/// A valid value of `uses:` in a plan.
private struct KindView: Encodable {
    struct ParameterView: Encodable {
        let name: String
        let isRequired: Bool
        let type: String
        let meaning: String
    }

    /// What it is: a step, a check, a DNS provider or a channel.
    let noun: String
    let name: String
    let meaning: String
    let parameters: [ParameterView]
    /// Sets of parameters of which exactly one is to be given.
    let alternatives: [[String]]

    static let all =
        views(StepKind.self) + views(CheckKind.self) + views(DNSProviderKind.self) + views(ChannelKind.self)

    private static func views<SomeKind: Kind>(_: SomeKind.Type) -> [KindView] { SomeKind.allCases.map { KindView($0) } }

    private init(_ kind: some Kind) {
        noun = type(of: kind).noun
        name = kind.rawValue
        let entry = kind.entry
        meaning = entry.meaning
        parameters = entry.parameters.map {
            ParameterView(name: $0.name, isRequired: $0.isRequiredInFile, type: $0.type.text, meaning: $0.meaning)
        }
        alternatives = entry.alternatives
    }
}

/// Renders the valid values of `uses:`.
private enum KindText {
    static func overview(_ kinds: [KindView]) -> [StyledText] {
        var table = Table("", "USES", "MEANING")
        for kind in kinds {
            table.add(StyledText(kind.noun, .faint), StyledText(kind.name, .strong), StyledText(kind.meaning))
        }
        return table.lines()
    }

    static func details(_ kinds: [KindView]) -> [StyledText] {
        kinds.flatMap { kind in
            [StyledText("\(kind.noun) ", .faint) + StyledText(kind.name, .strong) + StyledText(": \(kind.meaning)")]
                + parameters(of: kind)
        }
    }

    private static func parameters(of kind: KindView) -> [StyledText] {
        guard !kind.parameters.isEmpty else { return [StyledText("  no parameters", .faint)] }
        var table = Table("WITH", "", "VALUE", "MEANING")
        for parameter in kind.parameters {
            table.add(
                StyledText(parameter.name),
                parameter.isRequired ? StyledText("required", .accent) : StyledText(),
                StyledText(parameter.type),
                StyledText(parameter.meaning)
            )
        }
        let choices = kind.alternatives.map { $0.joined(separator: " and ") }.joined(separator: ", or ")
        return table.lines(indent: 2) + (choices.isEmpty ? [] : [StyledText("  required: either \(choices)", .accent)])
    }
}

/// `holdfast plan lint`: works without a controller.
private struct PlanLintCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lint",
        abstract: "Checks a plan for mistakes; ends with exit code 1 if there are errors.",
        discussion: """
            It needs no controller. Errors prevent a plan from being applied, warnings point out risks, and notes give \
            facts such as the longest time until a failover.

            To also check the plan against your running agents, use holdfast plan apply --dry-run. If you run the plan \
            without a cluster, use holdfast ready FILE, which also checks that the commands it calls are defined.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @Flag(
        inversion: .prefixedNo,
        help:
            "Check it for standalone runs, or for a cluster. Default: standalone if it has a commands file and has not moved to a cluster."
    )
    var standalone: Bool?
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let findings = try PlanFindings(file: file, isStandalone: standalone)
        try findings.report(on: file, to: environment, as: output.output)
    }
}

extension PlanFindings {
    /// Prints them.
    ///
    /// - Throws: if there are errors.
    fileprivate func report(
        on file: String,
        to environment: CommandEnvironment,
        as form: OutputOptions.Format
    ) throws(CommandFailure) {
        switch form {
        case .text: environment.print(lines)
        case .json: environment.terminal.write(try JSONText.text(of: self) + "\n")
        }
        guard !hasErrors else { throw CommandFailure(.failed, "\(file): \(summary)") }
        if isStandalone, let plan {
            let paths = StandalonePaths(plan: file, application: plan.application, stateDirectory: nil)
            do throws(PortError) { try environment.validateCommands?(paths, plan) } catch {
                throw CommandFailure(.failed, error.message)
            }
        }
        guard form == .text else { return }
        environment.print(
            StyledText("\(file) can be \(isStandalone ? "run standalone" : "applied"): \(summary)", .good)
        )
    }
}

/// `holdfast plan check`.
private struct PlanCheckCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Checks a plan; with --live also whether its steps would succeed now.",
        discussion: """
            Without --live, this only validates the file, like holdfast plan lint. With --live, it also asks the \
            cluster about problems that would make a recovery step fail, such as a missing permission or replica, and \
            exits with code 1 if there are any. It changes nothing.

            The live results come from probes that Holdfast's agents run on your hosts, and can be up to 30 minutes \
            old. DNS and notification settings are tested only on the controller that handles the request.

            Once the plan is applied, Holdfast pages you if a problem that --live detects would block the next \
            failover. To see the current result, run holdfast ready.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @Flag(help: "Also ask the cluster.") var live = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        if !live { try connection.requireNone() }
        let findings = try PlanFindings(file: file, isStandalone: live ? false : nil)
        guard live, !findings.hasErrors else {
            return try findings.report(on: file, to: environment, as: output.output)
        }
        let request = OperatorCommand.applyPlan(
            source: findings.source,
            fileName: file,
            reason: "check",
            dryRun: true,
            overrides: PlanOverride.allCases
        )
        let answer = try await connection.cluster(in: environment).send(request)
        guard case .planChange(let change) = answer.body else { throw .otherVersion }
        try output.show(change, in: environment, as: change.findings.map { StyledText($0) })
        guard change.blockers == 0 else {
            throw CommandFailure(.failed, "\(file): \(change.blockers) of these would stop a step now")
        }
        guard output.output == .text else { return }
        environment.print(StyledText("agents and controllers know of nothing that would stop a step now", .good))
    }
}

/// `holdfast plan apply`.
private struct PlanApplyCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Applies a plan.",
        discussion: """
            Applying an application's first plan allows writes in the region that has role: active. Updating a plan \
            neither moves the application nor interrupts its writes.

            The command is refused if the plan has errors, or while the application is changing region or being \
            recovered. During an outage, it also refuses a plan that weakens the recovery, for example by dropping a \
            standby region.

            To undo: apply the previous file again. holdfast plan show prints the plan that is applied now.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @OptionGroup var reason: ReasonOptions
    @Flag(help: "Show what would happen, and change nothing.") var dryRun = false
    @Option(name: .customLong("override"), help: "Apply a plan that weakens the recovery during an outage.")
    var overrides: [PlanOverride] = []
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let findings = try PlanFindings(file: file, isStandalone: false)
        guard !findings.hasErrors else {
            throw CommandFailure(.failed, "\(file) has errors and was not applied:\n\(findings.errors)")
        }
        let request = OperatorCommand.applyPlan(
            source: findings.source,
            fileName: file,
            reason: reason.reason,
            dryRun: dryRun,
            overrides: overrides.isEmpty ? nil : overrides
        )
        let answer = try await connection.cluster(in: environment).send(request)
        if output.output == .text, case .planChange(let change) = answer.body {
            let known = Set(change.knownNotes ?? [])
            let rest = StyledText(
                "unchanged notes: \(known.count); to read them: holdfast plan check \(ShellText.word(file)) --live",
                .faint
            )
            environment.print(
                change.findings.filter { !known.contains($0) }.map { StyledText($0) } + (known.isEmpty ? [] : [rest])
            )
        }
        try output.confirm(answer, in: environment)
    }
}

/// `holdfast plan remove`.
private struct PlanRemoveCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove",
        abstract: "Removes the plan of an application, and keeps its history.",
        discussion: """
            Holdfast stops checking the application and paging about it. Its hosts and DNS records stay as they are.

            The command is refused while a runbook is unfinished, or while Holdfast still controls the application's \
            writes on a host in the active region. Without a plan, that host would block writes.

            To undo: print the plan with holdfast plan history, set role: active on the region where the application \
            last ran, and apply it. Then put its DNS records back under Holdfast's control with holdfast dns adopt.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .removePlan(application, reason: reason.reason) }
}

/// `holdfast plan show`.
private struct PlanShowCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Prints the applied plan as it was written.",
        discussion: """
            For earlier versions, use holdfast plan history.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Option(help: "Fail unless this version is the applied one.") var version: PlanVersion?
    @Flag(help: "Also print all defaults and the steps that Holdfast adds.") var normalised = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let view = try await connection.cluster(in: environment).ask(.plan(of: application, version: version))
        try output.show(view, in: environment, as: lines(of: normalised ? PlanText.text(of: view.plan) : view.source))
    }
}

private func lines(of file: String) -> [StyledText] {
    file.split(separator: "\n", omittingEmptySubsequences: false).dropLast(file.hasSuffix("\n") ? 1 : 0).map {
        StyledText($0)
    }
}

/// `holdfast plan history`.
private struct PlanHistoryCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Lists the versions of a plan with who applied them and why, or prints one.",
        discussion: """
            To go back to an earlier version, print it into a file and apply that.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Argument(help: "Print this version as it was written.") var version: PlanVersion?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        if let version {
            let view = try await cluster.ask(.pastPlan(of: application, version: version))
            return try output.show(view, in: environment, as: lines(of: view.source))
        }
        let revisions = try await cluster.ask(.planHistory(application))
        var table = Table("VERSION", "APPLIED", "BY", "REASON")
        for one in revisions {
            table.add(
                StyledText("\(one.version)", .strong),
                StyledText(environment.times.both(one.at)),
                StyledText(one.by.rawValue),
                StyledText(one.reason)
            )
        }
        try output.show(revisions, in: environment, as: table.lines())
    }
}

/// `holdfast plan diff`.
private struct PlanDiffCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Compares a file with the applied plan; comments and formatting do not count.",
        discussion: """
            Use it to preview holdfast plan apply. Omitting a setting counts as the same as writing its default value.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let findings = try PlanFindings(file: file)
        guard let plan = findings.plan else {
            throw CommandFailure(.failed, "\(file) cannot be read:\n\(findings.errors)")
        }
        let applied = try await connection.cluster(in: environment).ask(.plan(of: plan.application))
        let difference = PlanDifference(from: PlanText.text(of: applied.plan), to: PlanText.text(of: plan))
        let same = StyledText("\(file) is the same as the applied plan, version \(applied.version)")
        let lines = difference.isEmpty ? [same] : difference.text
        try output.show(difference, in: environment, as: lines)
    }
}

/// `holdfast plan render`: works without a controller.
private struct PlanRenderCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "render",
        abstract: "Prints a plan as a recovery document: each scenario with its commands and steps.",
        discussion: """
            The document is meant for on-call engineers and auditors. The command needs no controller, except with \
            --live. It prints Markdown, or with --html a self-contained web page:

            holdfast plan render shop.yaml --html > shop.html
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @Flag(help: "Write HTML.") var html = false
    @Flag(help: "Ask a controller for the version, the last review and the last drills.") var live = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        if !live { try connection.requireNone() }
        let findings = try PlanFindings(file: file)
        guard let plan = findings.plan, !findings.hasErrors else {
            throw CommandFailure(.failed, "\(file) has errors:\n\(findings.errors)")
        }
        let source = file.split(separator: "/").last.map(String.init) ?? file
        var record: PlanDocument.Record?
        if live {
            record = try await PlanDocument.Record(of: plan.application, from: try connection.cluster(in: environment))
        }
        let risks = findings.warnings + PlanDocument.notableRisks(among: Lint.findings(in: plan))
        let document = PlanDocument(
            plan: plan,
            source: source,
            risks: risks,
            date: environment.times.now,
            record: record
        ).document
        let text = html ? document.html : document.markdown
        switch output.output {
        case .text: environment.terminal.write(text)
        case .json: environment.terminal.write(try JSONText.text(of: ["document": text]) + "\n")
        }
    }
}

/// `holdfast plan review`.
private struct PlanReviewCommand: MutatingCommand {
    static let configuration = CommandConfiguration(
        commandName: "review",
        abstract: "Records that you have reviewed the applied plan of an application.",
        discussion: """
            Holdfast records who reviewed which version. The plan's reviews key sets the interval between reviews. To \
            see when the next one is due, run holdfast actions.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @OptionGroup var reason: ReasonOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    var request: OperatorCommand { .reviewPlan(application, reason: reason.reason) }
}

extension ConnectionOptions {
    fileprivate func requireNone() throws(CommandFailure) {
        guard let option = givenOption else { return }
        throw CommandFailure(.usage, "\(option) needs --live; add that, or remove \(option)")
    }
}
