import Domain
import PlanFile
import Runbook

/// A plan made from a Markdown document.
///
/// A draft may be incomplete, but must not mislead. ``Source`` cleans the text, ``Section`` outlines it, and
/// ``ProcedureSearch`` chooses the parts that become scenarios. ``StepReader`` cuts each into steps without dropping or
/// moving text, and ``Surroundings`` adds its context. Each guess is a ``Doubt``, which is noted at its place unless
/// the owner has answered its question. ``SectionMap`` accounts for every line.
package struct Draft {
    package private(set) var plan: String = ""
    /// `nil` if there are neither commands nor backups.
    package private(set) var commands: String?
    package private(set) var summary: ImportSummary
    /// What answers would settle, in the order of the document.
    package private(set) var questions: [ImportQuestion] = []

    private let document: Markdown
    private let outline: Section

    package var planFile: String { "\(summary.application).yaml" }
    package var commandsFile: String { "\(summary.application).commands.yaml" }
    package var mentionsDumps: Bool {
        document.lines.contains { line in ["pg_dump", "pg_restore", "psql"].contains { line.contains($0) } }
            || ["postgres*", "dump*"].allSatisfy(Phrase(document.lines.joined(separator: " ")).has)
    }

    /// Without `application`, the name comes from the document's title, or else from its absolute `path`.
    package init(
        _ source: Source,
        path: String,
        application: String? = nil,
        dumps: Dumps? = nil,
        answers: Answers = [:]
    ) {
        document = Markdown(lines: source.lines)
        outline = Section(document)
        let folders: [String] = path.fields(separatedBy: "/").reversed()
        let title: [String] = outline.children.prefix(1).filter { $0.heading?.kind == .heading(level: 1) }.map(\.title)
        summary = ImportSummary(application: application ?? Self.name(from: title + folders))
        if !source.redacted.isEmpty {
            summary.notes.append(
                "What looks like a secret is now \(SecretDetector.mark): line \(source.redacted.map(String.init).joined(separator: ", "))."
            )
        }
        if let series = dumps?.series, series.count > 1 {
            summary.notes.append(
                "Only \(series[0]) is tested, not \(series.dropFirst().prefix(5).joined(separator: ", ")): see names in \(commandsFile)."
            )
        }
        write(source: YAMLScalar.text(folders.first ?? path), dumps: dumps, answers: answers)
    }

    private static func name(from titles: [String]) -> String {
        let generic: Terms = """
            disaster recovery dr drp bcp plan plans runbook* playbook* guide procedure* backup* restore business continuity strategy policy
            plano desastre* recupera* notfall* drills manual doc docs documentation ops operations readme md markdown tmp home root
            """
        return titles.firstNonNil { title in
            Names.slug(
                Phrase(title.withoutAsides).tokens.filter { !generic.matches($0) && !Terms.filler.matches($0) }.prefix(
                    3
                ).joined(separator: " ")
            )
        } ?? "app"
    }

    private mutating func write(source: String, dumps: Dumps?, answers: Answers) {
        let name: String = summary.application
        // It is part of the path of a socket, which must be short.
        let backup = String(name.prefix(20))
        let search = ProcedureSearch(in: outline.top, of: document, answers: answers)
        var procedures: [Procedure] = search.procedures
        if procedures.isEmpty {
            summary.notes.append(
                "No steps were found: number them under a heading in the document, or write them in the draft."
            )
            let step = Instruction(title: "Follow the document", line: 0, text: ["Follow \(source)."])
            procedures = [
                Procedure(
                    section: Section(text: [], evidence: .nothing),
                    ancestors: [],
                    purpose: .recovery,
                    steps: [step]
                )
            ]
        }
        let (general, own): (ObjectiveChoice, [ObjectiveChoice]) = objectives(of: procedures, answers: answers)
        let surroundings = Surroundings(of: procedures, in: outline.top, of: document, answers: answers)
        procedures = procedures.map(surroundings.completing)
        let leftOut: [Doubt] = search.doubts + omissions(from: procedures, answers: answers)
        var writer = ScenarioWriter(document: document, commandsFile: commandsFile, backup: dumps == nil ? nil : backup)
        for (procedure, objectives) in zip(procedures, own) {
            writer.add(procedure, objectives: objectives)
        }
        let contacts: [StatedContact] = StatedContact.all(in: outline, of: document)
        let map = SectionMap(
            outline: outline,
            document: document,
            scenarios: zip(writer.summaries, procedures).map { ($0.id, $1.lines) },
            objectives: Set(([general] + own).flatMap(\.taken).map(\.line)),
            contacts: Set(contacts.map(\.line))
        )
        let rest: [String]
        (rest, summary.unplaced) = map.rest(doubts: leftOut)
        (summary.scenarios, summary.sections, summary.contacts) = (writer.summaries, map.sections, contacts.count)
        summarise(general, own, doubts: leftOut + writer.doubts)
        let checks: [String] = checks(besides: dumps?.check(of: backup, rpo: general[.rpo]) ?? [])
        let help: [String] = [
            "To automate a step, replace its `uses` and `with` by a commented pair below them.",
            "Read its hook in \(commandsFile) first, and fill in what is in CAPITALS.",
        ]
        plan = Self.file([
            (["Imported from \(source), to which the line numbers refer. Every imported step is manual."]
                + (writer.hooks.isEmpty ? [] : help)).commented,
            ["version: 1", "application: \(YAMLScalar.text(name))"],
            general.doubts.map(\.note).commented + general.lines,
            ["main: {role: active}"].under("regions"),
            checks,
            (writer.scenarios + (dumps?.scenario(of: backup) ?? [])).under("scenarios"), dumps?.drills ?? [],
            communications(with: contacts), rest,
        ])
        guard dumps != nil || !writer.hooks.isEmpty else { return }
        commands = Self.file([
            ["# Imported from \(source). A hook runs only once a step in \(planFile) uses it."],
            dumps?.definition(named: backup) ?? [], writer.hooks.under("hooks"),
        ])
    }

    /// The main sections, and the neighbours of incidents, with instructions of which no scenario has made a step.
    private func omissions(from procedures: [Procedure], answers: Answers) -> [Doubt] {
        let placed: Set<Int> = Set(procedures.flatMap(\.steps).flatMap(\.source).map(\.lowerBound))
        let shown: Set<Int> = Set(procedures.flatMap(\.lines))
        let entries: [Section] = outline.top.descendants.dropFirst()
            .filter { $0.children.contains { $0.role == .incident && !$0.isLabel } }
            .flatMap(\.children).filter {
                $0.evidence >= .advice && !$0.isLabel && [.incident, .unknown, .routine].contains($0.role)
                    && !shown.contains($0.line)
            }
        return (outline.top.children.filter { $0.evidence >= .commands } + entries).compactMap { section in
            let question: ImportQuestion = SectionUse.question(about: section)
            guard section.role != .warning, answers[question] == nil,
                !section.allBlocks.contains(where: { $0.lines.contains(where: placed.contains) })
            else { return nil }
            let text: String =
                "\"\(section.title)\" has instructions that became no steps. Check whether a scenario needs them."
            return Doubt(line: section.line, text: text, question: question)
        }
    }

    private static func file(_ parts: [[String]]) -> String {
        parts.filter { !$0.isEmpty }.map { $0.stripped.joined(separator: "\n") + "\n" }.joined(separator: "\n")
    }

    /// Those of the whole plan, and those of each procedure.
    private func objectives(of procedures: [Procedure], answers: Answers) -> (ObjectiveChoice, [ObjectiveChoice]) {
        let reader = ObjectiveReader(outline.top, of: document, application: summary.application)
        let introduction: Set<Int> = Set(outline.top.ownBlocks.flatMap(\.lines))
        let (general, specific): ([StatedObjective], [[StatedObjective]]) =
            reader.divided(among: procedures, introduction: introduction)
        let rto: Duration? = ObjectiveChoice(among: general, of: "the plan", in: document, answers: [:])[.rto]
        let heirs: [Bool] = zip(procedures, specific).map { procedure, stated in
            procedure.purpose != .routine && !stated.contains { $0.kind == .rto }
        }
        let times: [[StatedObjective]] = zip(procedures, heirs).map { procedure, inherits in
            inherits ? reader.otherTimes(in: procedure, besides: introduction, than: rto) : []
        }
        // A scenario cannot refuse the plan's value. If one may have another, the rest get it one by one.
        let contested: [StatedObjective] = general + (rto == nil ? [] : times.flatMap(\.self))
        let plan = ObjectiveChoice(among: contested, of: "the plan", in: document, answers: answers)
        let assigned: Set<Int> = Set(specific.joined().map(\.line))
        let unassigned: [StatedObjective] = general.filter {
            $0.scope != .other && $0.kind != .downtime && !assigned.contains($0.line)
        }
        let withheld: [StatedObjective] = plan[.rto] == nil ? unassigned.filter { $0.kind == .rto } : []
        let own: [ObjectiveChoice] = procedures.enumerated().map { index, procedure in
            var stated: [StatedObjective] = specific[index]
            if heirs[index], let value = plan[.rto] ?? rto {
                stated += times[index].allSatisfy { $0.value == value } ? withheld : times[index]
            }
            return ObjectiveChoice(
                among: stated,
                of: "\"\(procedure.title)\"",
                in: document,
                answers: answers,
                plan: plan,
                unassigned: procedure.purpose == .routine ? [] : unassigned
            )
        }
        let longest: Duration = own.compactMap { $0[.rto] }.max() ?? .zero
        return (
            ObjectiveChoice(among: contested, of: "the plan", in: document, answers: answers, longestRTO: longest), own
        )
    }

    private mutating func summarise(_ general: ObjectiveChoice, _ own: [ObjectiveChoice], doubts: [Doubt]) {
        for objective in general.taken { summary.objectives[objective.kind.rawValue] = objective.value.text }
        let owners: [String?] = [nil] + summary.scenarios.map { Optional($0.id) }
        summary.candidates = zip(owners, [general] + own).flatMap { owner, choice in
            choice.candidates.map {
                ImportSummary.Candidate(
                    objective: $0.kind.rawValue,
                    value: $0.value?.text,
                    line: $0.line + 1,
                    scenario: owner
                )
            }
        }
        let distinct: Set<Doubt> = Set(general.doubts + own.flatMap(\.doubts) + doubts)
        let all: [Doubt] = distinct.sorted { ($0.line, $0.text) < ($1.line, $1.text) }
        summary.doubts = all.map { ImportSummary.Doubt(line: $0.line + 1, text: $0.text) }
        summary.notes += all.map { "Line \($0.line + 1): \($0.text)" }
        var asked: Set<ImportQuestion> = []
        questions = all.compactMap(\.question).filter { asked.insert($0).inserted }
    }

    private mutating func checks(besides checks: [String]) -> [String] {
        guard let health = HealthCheck(in: document) else { return checks }
        summary.notes.append(health.note)
        return checks.isEmpty ? health.lines.under("checks").commented : checks + health.lines.commented.indented
    }

    private func communications(with contacts: [StatedContact]) -> [String] {
        guard !contacts.isEmpty else { return [] }
        // Contacts and channels share their names, and this is the usual one of the first channel.
        var names = Names(taken: ["on-call"])
        let channels: [String] = [#"on-call: {uses: webhook, with: {url: "https://alerts.example.com/holdfast"}}"#]
            .under("channels")
        let entries: [String] = contacts.flatMap { contact -> [String] in
            let role: String = contact.fields[.role] ?? ""
            let id: String = names.make(from: role, contact.fields[.name] ?? "", "\(role) contact", fallback: "contact")
            let fields: [String] = StatedContact.Field.allCases.compactMap { field in
                contact.fields[field].map { "\(field): \(YAMLScalar.text($0))" }
            }
            return ["# \(document.quote(contact.line))"] + fields.under(id)
        }
        return (["## To be paged, add a channel here:"] + channels.commented + entries.under("contacts")).under(
            "communications"
        )
    }
}
