import Domain

/// The objectives of the plan or of one scenario. A value is taken only if the document leaves no doubt about it.
struct ObjectiveChoice {
    private(set) var taken: [(kind: StatedObjective.Kind, value: Duration, line: Int)] = []
    /// The values of the objectives that were not taken.
    private(set) var candidates: [StatedObjective] = []
    private(set) var doubts: [Doubt] = []
    /// The objectives of a scenario that only the plan has candidates for. One note on them is enough.
    private var deferred: [StatedObjective.Kind] = []
    private let document: Markdown

    /// More would not fit on a screen.
    private static let maxCandidates: Int = 12

    /// `longestRTO` is that of the scenarios. A scenario inherits from `plan` what it does not set.
    /// `unassigned` are values that may be meant for it.
    init(
        among stated: [StatedObjective],
        of owner: String,
        in document: Markdown,
        answers: Answers,
        longestRTO: Duration = .zero,
        plan: ObjectiveChoice? = nil,
        unassigned: [StatedObjective] = []
    ) {
        self.document = document
        for kind in StatedObjective.Kind.allCases {
            let own: [StatedObjective] = stated.filter { $0.kind == kind }
            let open: [StatedObjective] = unassigned.filter { $0.kind == kind }
            guard let first = own.first else {
                if plan?[kind] == nil, !open.isEmpty { deferred.append(kind) }
                if let inherited = plan?[kind], open.contains(where: { $0.value != inherited }) {
                    doubts.append(
                        Doubt(line: open[0].line, text: Self.note(on: open, of: owner, inheriting: inherited))
                    )
                }
                continue
            }
            let all: [StatedObjective] = own + rivals(of: own, among: open)
            let listed: [StatedObjective] = Array(all.prefix(Self.maxCandidates))
            let options: [StatedObjective] = listed.filter { $0.value ?? .zero > .zero }
            let question = ImportQuestion(
                line: first.line + 1,
                text: "Which is the \(kind.rawValue) of \(owner)?",
                options: options.map { "\($0.value?.text ?? ""), \(document.quote($0.line))" } + ["none of these"]
            )
            let answer: Int? = answers[question]
            guard answer.map(options.indices.contains) != false else { continue }
            guard let chosen = answer.map({ options[$0] }) ?? Self.unambiguous(all), let value = chosen.value else {
                let text: String = Self.note(on: all, of: owner, inheriting: plan?[kind])
                doubts.append(Doubt(line: first.line, text: text, question: options.isEmpty ? nil : question))
                candidates += listed
                continue
            }
            let longest: Duration = max(longestRTO, self[.rto] ?? .zero)
            if kind == .downtime, value < longest {
                doubts.append(
                    Doubt(
                        line: chosen.line,
                        text: "The \(kind.rawValue) is left out: it is shorter than an rto of \(longest.text)."
                    )
                )
            } else {
                taken.append((kind, value, chosen.line))
                guard chosen.isUpperEnd, answer == nil else { continue }
                let text: String = "The \(kind.rawValue) of \(owner) is a range. Its upper end, \(value.text), is set."
                doubts.append(Doubt(line: chosen.line, text: text, question: question))
            }
        }
    }

    subscript(kind: StatedObjective.Kind) -> Duration? { taken.first { $0.kind == kind }?.value }

    /// The key `objectives`, with the candidates as comments.
    var lines: [String] {
        let set: [String] = taken.map { "\($0.kind.rawValue): \($0.value.text)  # \(document.quote($0.line))" }
        let open: [String] = candidates.map {
            "\($0.kind.rawValue): \($0.value?.text ?? "DURATION")  # \(document.quote($0.line))"
        }
        return deferred.map { "No \($0.rawValue) is set: see the plan's candidates." }.commented
            + (set.isEmpty ? open.under("objectives").commented : (set + open.commented).under("objectives"))
    }

    /// The other values that may apply to a scenario. If it has a row in a table, the other rows do not.
    private func rivals(of own: [StatedObjective], among open: [StatedObjective]) -> [StatedObjective] {
        let (lines, values): (Set<Int>, Set<Duration?>) = (Set(own.map(\.line)), Set(own.map(\.value)))
        let tables: [[Int]] = document.blocks.split { !$0.isInTable || $0.kind == .tableHeader }.map { $0.map(\.line) }
        let rows: Set<Int> = Set(tables.filter { !lines.isDisjoint(with: $0) }.joined())
        return open.filter { !values.contains($0.value) && !rows.contains($0.line) }.map(\.asCandidate)
    }

    /// `stated` are of one kind, and at least one.
    private static func note(on stated: [StatedObjective], of owner: String, inheriting value: Duration?) -> String {
        var values: [String] = stated.prefix(maxCandidates).map {
            "\($0.value?.text ?? "unreadable") (line \($0.line + 1))"
        }
        if stated.count > maxCandidates { values.append("and \(stated.count - maxCandidates) more") }
        let effect: String = value.map { "so the plan's \($0.text) applies, which may be wrong" } ?? "and is not set"
        return
            "The \(stated[0].kind.rawValue) of \(owner) is unclear, \(effect). Candidates: \(values.joined(separator: ", "))."
    }

    /// The value on which all statements agree. One that is unreadable disagrees.
    private static func unambiguous(_ stated: [StatedObjective]) -> StatedObjective? {
        let rivals: [StatedObjective] = stated.filter { $0.scope != .other }
        guard Set(rivals.map(\.value)).count == 1, rivals[0].value != .zero else { return nil }
        return rivals.first { $0.scope == .plain } ?? rivals.first { $0.scope != .qualified }
    }
}

extension ObjectiveReader {
    /// The statements for the whole plan, and those for each procedure: in its text, or in a row with its title.
    func divided(among procedures: [Procedure], introduction: Set<Int>) -> (
        plan: [StatedObjective], procedures: [[StatedObjective]]
    ) {
        let own: [[StatedObjective]] = procedures.map { procedure in
            // What one of several ways, stages or components states does not hold for the scenario.
            let parts: [Range<Int>] = procedure.steps.filter(\.isChoice).flatMap(\.source) + procedure.parts
            let lines: Set<Int> = procedure.lines.subtracting(introduction)
            let inside: [StatedObjective] = stated.filter { lines.contains($0.line) && $0.scope != .other }
            // A failback does not have the objectives of the incident above it.
            let names: [String] = procedure.headings.suffix(procedure.purpose == .fallback ? 1 : .max).compactMap {
                Names.slug($0.title)
            }
            let isNamed: (String) -> Bool = {
                Names.slug($0).map(names.contains) == true || procedure.recovers(from: $0)
            }
            return stated.compactMap { objective in
                var objective: StatedObjective = objective
                if case .subject(let subject) = objective.scope,
                    isNamed(subject)
                {
                    objective.scope = .plain
                    return objective
                }
                guard lines.contains(objective.line) || objective.scope == .qualified && isNamed(objective.about) else {
                    return nil
                }
                let isLoneRow: Bool =
                    objective.scope.isSubject
                    && !inside.contains { $0.kind == objective.kind && $0.scope != objective.scope }
                if objective.scope != .other, isLoneRow || parts.contains(where: { $0.contains(objective.line) }) {
                    objective.scope = .qualified
                }
                return objective
            }
        }
        let owned: Set<Int> = Set(own.joined().map(\.line))
        let hasOwnedRows: Bool = stated.contains { owned.contains($0.line) && $0.scope.isSubject }
        let general: [StatedObjective] = stated.filter { !owned.contains($0.line) }
        // What holds for every procedure holds for the plan.
        let common: [StatedObjective] = (own.first ?? []).filter { objective in
            !general.contains { $0.kind == objective.kind }
                && own.allSatisfy { $0.contains { $0.line == objective.line } }
        }
        let plan: [StatedObjective] =
            general.map { objective in
                specific.contains(objective.line) || hasOwnedRows && objective.scope.isSubject
                    ? objective.asCandidate : objective
            } + common
        // Scenarios inherit the plan's value, so any other in the document puts it in doubt.
        let kinds: Set<StatedObjective.Kind> = Set(plan.map(\.kind))
        let rivals: [StatedObjective] = stated.filter { objective in
            owned.contains(objective.line) && kinds.contains(objective.kind) && objective.scope != .other
                && !common.contains { $0.line == objective.line && $0.kind == objective.kind }
        }
        return (
            plan + rivals.map(\.asCandidate),
            own.map {
                $0.filter { objective in
                    objective.kind != .downtime && objective.scope != .other
                        && !common.contains { $0.line == objective.line && $0.kind == objective.kind }
                }
            }
        )
    }
}

extension Procedure {
    /// The lines of the subsections that are about one stage or component.
    fileprivate var parts: [Range<Int>] {
        let route: Set<Int> = Set(branches.map(\.line))
        return section.descendants.dropFirst().filter { part in
            ![.body, .opening, .closing, .circumstance, .reference].contains(part.role)
                && !part.phrase.consists(of: .recovery, .procedure, "rto rpo target time point")
                && !part.descendants.contains { route.contains($0.line) }
        }.flatMap(\.allBlocks).map(\.lines)
    }

    /// As "Cluster recovery" does from "Cluster failure".
    fileprivate func recovers(from incident: String) -> Bool {
        let phrase = Phrase(incident)
        return purpose == .recovery && phrase.has(.incident) && !phrase.subject.isEmpty
            && phrase.subject == Phrase(title.withoutAsides).subject
    }
}

extension Phrase {
    /// The words that tell one incident or procedure from another.
    fileprivate var subject: Set<String> {
        let generic: [Terms] = [.filler, .recovery, .procedure, .scenario, "failure outage disaster rto rpo"]
        let specific: [String] = tokens.filter { token in !generic.contains { $0.matches(token) } }
        return Set(specific.drop { $0.count == 1 || $0.allSatisfy(\.isNumber) })
    }
}

extension StatedObjective.Scope {
    fileprivate var isSubject: Bool { if case .subject = self { true } else { false } }
}

extension Markdown {
    func quote(_ line: Int) -> String {
        "line \(line + 1): \(lines[line].withoutBold.unescaping().split(separator: " ").joined(separator: " "))"
    }
}
