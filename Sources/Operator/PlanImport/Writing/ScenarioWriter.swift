import Domain
import PlanFile
import Runbook

/// Writes procedures as scenarios of manual steps, and their commands as hooks that no step uses yet.
struct ScenarioWriter {
    private let document: Markdown
    private let commandsFile: String
    private let backup: String?
    private var names: Names
    private var hookNames = Names()
    /// By the line of the step and the script, so that a shared step has one hook.
    private var written: [Int: [[String]: String]] = [:]
    private(set) var doubts: [Doubt] = []
    private(set) var scenarios: [String] = []
    private(set) var hooks: [String] = []
    private(set) var summaries: [ImportSummary.Scenario] = []

    init(document: Markdown, commandsFile: String, backup: String?) {
        self.document = document
        (self.commandsFile, self.backup) = (commandsFile, backup)
        names = Names(taken: Self.moves.union([Dumps.drill]))
    }

    /// Other commands take scenarios with these names for moves between regions.
    private static let moves: Set<String> = ["failover", "failback", "switchover"]

    mutating func add(_ procedure: Procedure, objectives: ObjectiveChoice) {
        let id: String = name(procedure)
        let scripts: [Script] = procedure.steps.map { Script(of: $0, in: document, isEnglish: document.isEnglish) }
        let steps: [Instruction] = zip(procedure.steps, scripts).map { $0.markingCondition(of: $1) }
        var summary = ImportSummary.Scenario(id: id, line: procedure.line + 1, steps: steps.count)
        var (stepNames, runbook, needs): (Names, [String], [String]) = (Names(), [], [])
        var isInSession: Bool = false
        let locations: [Int] = document.locations(in: procedure)
        // Text around a list, or in another language, may name a host in words that are unknown here.
        let isBareList: Bool =
            document.isEnglish
            && procedure.section.descendants.allSatisfy { section in
                section.role == .circumstance || !section.blocks.contains { $0.kind == .prose }
            }
        let unsettled: [Doubt] = steps.flatMap(\.doubts) + procedure.doubts
        let firstGuess: Int = steps.firstIndex { !$0.doubts.isEmpty || !procedure.doubts.isEmpty } ?? steps.count
        for (index, step) in steps.enumerated() {
            let name: String = stepNames.make(from: step.title, fallback: "step-\(index + 1)")
            let script: Script = scripts[index]
            let warning: [String] = index == 0 ? (procedure.doubts + objectives.doubts).map(\.note) : []
            var body: [String] = needs + ["timeout: 1d", "uses: manual"]
            body += parameters(of: step, warning: warning).under("with")
            if script.hasWarnedCommand { body.append("## A command that stands in a warning is in no hook.") }
            if script.hasAlternatives {
                body.append("## No hook: these commands may be alternatives.")
            } else if script.isDestructiveGuess {
                body.append("## No hook: these commands may destroy data, and may not always apply.")
            } else if script.isTorn {
                body.append("## No hook: the rest of the listing may not be safe on its own.")
            } else if !script.omitted.isEmpty {
                body.append("## A command that the text may only mention is in no hook.")
            }
            if !script.lines.isEmpty, hookNames.taken.count < Self.maxHooks {
                var obstacles: [Script.Obstacle] = script.obstacles + (isInSession ? [.session] : [])
                let isProven: Bool = isBareList && step.isNumbered && script.isPlain && index < firstGuess
                if obstacles.isEmpty, !isProven { obstacles = [.unproven] }
                if let line = locations.last(where: { $0 <= step.line }) ?? locations.first {
                    obstacles.append(.location(line))
                }
                let remedies: [String] = obstacles.map(\.remedy)
                let hook: String = addHook(script.lines, remedies: remedies, named: name, in: id, at: step.line)
                let condition: String = remedies.isEmpty ? "" : ", after you have edited the hook"
                body += [
                    "## To run its commands on the plan's host\(condition):",
                    "# uses: hook", "# with: {region: main, hook: \(hook)}",
                ]
                summary.commands += 1
            }
            isInSession = isInSession || script.changesSession
            // An omitted login may mean that the other commands are for another host.
            let isUncertain: Bool = step.isChoice || step.isUnproven || !script.omitted.isEmpty && script.changesSession
            for suggestion in isUncertain ? [] : Suggestion.all(for: script.lines, backup: backup) {
                body += lines(of: suggestion)
                summary.suggestions.append(
                    ImportSummary.Suggestion(step: name, line: step.line + 1, uses: suggestion.uses)
                )
            }
            runbook += ["- id: \(YAMLScalar.text(name))  # line \(step.line + 1)"] + body.indented
            needs = ["needs: \(YAMLScalar.text(name))"]
        }
        let titles: [String] = procedure.headings.map { heading in
            heading.lines.isEmpty
                ? heading.title : document.text(of: heading, keepsMarker: false).stripped.joined(separator: " ")
        }
        let circumstances: [Block] = procedure.section.children.filter { $0.role == .circumstance && !$0.isWork }
            .flatMap(\.allBlocks)
        let head: [String] =
            [titles.joined(separator: " / ")].text(of: "title")
            + document.passage(of: circumstances).text.text(of: "description")
        scenarios +=
            (head + objectives.lines + runbook.under("runbook")).under(id) + [""]
        doubts += unsettled
        summaries.append(summary)
    }

    private mutating func name(_ procedure: Procedure) -> String {
        let own: String = Names.slug(procedure.title) ?? ""
        let parent: String = Names.slug(procedure.parent) ?? ""
        let phrase = Phrase(procedure.title)
        let prefix: String = Phrase(parent).words.filter { !Terms.filler.matches($0) }.prefix(2).joined(separator: " ")
        let first: String =
            if parent.isEmpty {
                own
            } else if !procedure.branches.isEmpty, Phrase(own).consists(of: .procedure, .platform) {
                "\(prefix) \(phrase.tokens.filter { !Terms.procedure.matches($0) }.joined(separator: " "))"
            } else if Phrase(own).consists(of: .procedure) {
                parent
            } else if phrase.begins(with: .option), phrase.tokens.count > 2 {
                "\(prefix) \(phrase.tokens.dropFirst(2).joined(separator: " "))"
            } else { own }
        let qualified: String = Self.moves.contains(own) ? "manual \(own)" : own.isEmpty ? "" : "\(own) \(parent)"
        return names.make(from: first, qualified, fallback: "scenario-\(summaries.count + 1)")
    }

    /// An agent has at most 256, including its built-in steps. Further commands are only shown.
    private static let maxHooks: Int = 200

    private func parameters(of step: Instruction, warning: [String]) -> [String] {
        let text: [String] =
            step.text.stripped.isEmpty
            ? [step.checklist.isEmpty ? "See line \(step.line + 1) of the document." : "Confirm each item."] : step.text
        // The draft runs as it is, so the operator must see the doubts too.
        let notes: [String] = step.doubts.map(\.note).unique + (step.isChoice ? ["Carry out only what applies."] : [])
        return (warning + notes + text).map(Template.escaping).text(of: "instructions")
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

    /// A script that might do something else than the document means begins with a line that fails.
    private mutating func addHook(
        _ script: [String],
        remedies: [String],
        named name: String,
        in scenario: String,
        at line: Int
    ) -> String {
        if let hook = written[line]?[remedies + script] { return hook }
        let hook: String = hookNames.make(from: name, fallback: "\(scenario)-\(name)")
        let stop: [String] =
            remedies.isEmpty
            ? []
            : ["echo 'edit the hook \(hook): \(remedies.joined(separator: "; ")); then delete this line' >&2; exit 1"]
        hooks += ["# \(scenario), line \(line + 1)"] + (["timeout: 1h"] + (stop + script).text(of: "run")).under(hook)
        written[line, default: [:]][remedies + script] = YAMLScalar.text(hook)
        return YAMLScalar.text(hook)
    }
}
