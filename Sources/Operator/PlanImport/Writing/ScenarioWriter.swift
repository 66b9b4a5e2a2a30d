import Domain
import PlanFile
import Runbook

/// Writes procedures as scenarios of manual steps, and their commands as hooks that no step uses yet.
struct ScenarioWriter {
    private let commandsFile: String
    private let backup: String?
    private var names: Names
    private var hookNames = Names()
    private(set) var scenarios: [String] = []
    private(set) var hooks: [String] = []
    private(set) var summaries: [ImportSummary.Scenario] = []

    init(commandsFile: String, backup: String?) {
        (self.commandsFile, self.backup) = (commandsFile, backup)
        names = Names(taken: Self.moves.union([Dumps.drill]))
    }

    /// Other commands take scenarios with these names for moves between regions.
    private static let moves: Set<String> = ["failover", "failback", "switchover"]

    mutating func add(_ procedure: Procedure, objectives: [String]) {
        let own: String = Names.slug(procedure.title) ?? ""
        let parent: String? = Names.slug(procedure.parent)
        let isGeneric: Bool = Phrase(own).consists(of: .procedure) && parent != nil
        let qualified: String = Self.moves.contains(own) ? "manual \(own)" : own.isEmpty ? "" : "\(own) \(parent ?? "")"
        let id: String = names.make(
            from: isGeneric ? procedure.parent : own,
            qualified,
            fallback: "scenario-\(summaries.count + 1)"
        )
        var summary = ImportSummary.Scenario(
            id: id,
            line: (procedure.blocks.first?.lines.lowerBound ?? 0) + 1,
            steps: procedure.steps.count
        )
        var (stepNames, runbook, needs): (Names, [String], [String]) = (Names(), [], [])
        var isInSession: Bool = false
        for (index, step) in procedure.steps.enumerated() {
            let name: String = stepNames.make(from: step.title, fallback: "step-\(index + 1)")
            var body: [String] = needs + ["timeout: 1d", "uses: manual"] + parameters(of: step).under("with")
            if !step.commands.isEmpty, hookNames.taken.count < Self.maxHooks {
                let hook: String = addHook(for: step, named: name, in: id, isInSession: isInSession)
                body += ["## To run its commands:", "# uses: hook", "# with: {region: main, hook: \(hook)}"]
                summary.commands += 1
                isInSession = isInSession || step.commands.contains(where: Self.changesSession)
            }
            for suggestion in Suggestion.all(for: step.commands, backup: backup) {
                body += lines(of: suggestion)
                summary.suggestions.append(
                    ImportSummary.Suggestion(step: name, line: step.line + 1, uses: suggestion.uses)
                )
            }
            runbook +=
                step.comments.commented + ["- id: \(YAMLScalar.text(name))  # line \(step.line + 1)"] + body.indented
            needs = ["needs: \(YAMLScalar.text(name))"]
        }
        let head: [String] = procedure.heading.text(of: "title") + procedure.description.text(of: "description")
        scenarios += (head + objectives + runbook.under("runbook")).under(id) + [""]
        summaries.append(summary)
    }

    /// An agent has at most 256, including its built-in steps. Further commands are only shown.
    private static let maxHooks: Int = 200

    private func parameters(of step: Instruction) -> [String] {
        let text: [String] =
            step.text.stripped.isEmpty
            ? [step.checklist.isEmpty ? "See line \(step.line + 1) of the document." : "Confirm each item."] : step.text
        return text.map(Template.escaping).text(of: "instructions")
            + step.checklist.map { "- \(YAMLScalar.text(Template.escaping($0)))" }.under("checklist")
    }

    private func lines(of suggestion: Suggestion) -> [String] {
        let lines: [String?] = [
            "## Built in, for \(suggestion.command):", "# uses: \(suggestion.uses)",
            "# with: {\(suggestion.parameters)}",
            suggestion.definition.map { "## In \(commandsFile): \($0)" }, suggestion.advice.map { "## \($0)" },
        ]
        return lines.compactMap(\.self)
    }

    /// A script that would do something else than the document means begins with a line that fails.
    private mutating func addHook(for step: Instruction, named name: String, in scenario: String, isInSession: Bool)
        -> String
    {
        let hook: String = hookNames.make(from: name, fallback: "\(scenario)-\(name)")
        let code: [String] = step.commands.filter { !$0.stripped.hasPrefix("#") }
        let obstacle: String? =
            if code.joined(separator: "\n").contains(/<[A-Za-z][^<>\n]{0,60}[^<>\s]>|YYYY|XXXX|\/path\/to\//) {
                "fill in the placeholders"
            } else if code.contains(where: Self.isLogin) {
                "replace the login by ssh: USER@HOST"
            } else if isInSession {
                "repeat the cd, export or login of earlier steps"
            } else { nil }
        let stop: [String] =
            obstacle.map { ["echo 'edit the hook \(hook): \($0), and delete this line' >&2; exit 1"] } ?? []
        hooks +=
            ["# \(scenario), line \(step.line + 1)"]
            + (["timeout: 1h"] + (stop + step.commands).text(of: "run")).under(hook)
        return YAMLScalar.text(hook)
    }

    /// A person types all steps into one shell, but each hook has its own.
    private static func changesSession(_ line: String) -> Bool {
        isLogin(line) || line.contains(/(?:^|&&|;)\s*(?:cd|export|source)\s/)
    }

    /// The lines after it are meant for another host or user.
    private static func isLogin(_ line: String) -> Bool {
        line.prefix { $0 != "#" }.wholeMatch(
            of:
                /\s*(?:ssh(?: +-[iplJoF] +\S+| +-\w+)* +\S+(?: +-[ip] +\S+)*|(?:sudo +)?su(?: +-)?(?: +\w+)?|sudo +-[is](?:(?: +-)?u +\w+)?)\s*/
        ) != nil
    }
}
