import Domain

/// The objectives of the plan or of one scenario. A value is taken only if the document leaves no doubt about it.
struct ObjectiveChoice {
    private(set) var taken: [(kind: StatedObjective.Kind, value: Duration, line: Int)] = []
    /// The values of the objectives that were not taken.
    private(set) var candidates: [StatedObjective] = []
    private(set) var doubts: [Doubt] = []
    private let document: Markdown

    /// More would not fit on a screen.
    private static let maxCandidates: Int = 12

    /// `longestRTO` is that of the scenarios. A scenario inherits from `plan` what it does not set.
    init(
        among stated: [StatedObjective],
        of owner: String,
        in document: Markdown,
        answers: Answers,
        longestRTO: Duration = .zero,
        plan: ObjectiveChoice? = nil
    ) {
        self.document = document
        for kind in StatedObjective.Kind.allCases {
            let all: [StatedObjective] = stated.filter { $0.kind == kind }
            guard let first = all.first else { continue }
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
                let values: String = listed.map { "\($0.value?.text ?? "unreadable") (line \($0.line + 1))" }.joined(
                    separator: ", "
                )
                let effect: String =
                    plan?[kind].map { "so the plan's \($0.text) applies, which may be wrong" } ?? "and is not set"
                let text: String = "The \(kind.rawValue) of \(owner) is unclear, \(effect). Candidates: \(values)."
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
        return doubts.map(\.note).commented
            + (set.isEmpty ? open.under("objectives").commented : (set + open.commented).under("objectives"))
    }

    /// A plain statement that no other contradicts, or else the value that all components have.
    private static func unambiguous(_ stated: [StatedObjective]) -> StatedObjective? {
        let plain: StatedObjective? = stated.first { $0.scope == .plain }
        let rivals: [StatedObjective] = stated.filter {
            plain == nil ? $0.scope != .other : $0.scope == .plain || $0.scope == .qualified && $0.value != nil
        }
        guard Set(rivals.map(\.value)).count == 1, rivals[0].value != .zero else { return nil }
        return plain ?? rivals.first { $0.scope != .qualified }
    }
}

extension ObjectiveReader {
    /// What may override the plan's objectives for a procedure without its `own`: other values under a similar name.
    func exceptions(to plan: ObjectiveChoice, for procedure: Procedure, besides own: [StatedObjective])
        -> [StatedObjective]
    {
        let words: Set<String> = Set(procedure.headings.flatMap { Phrase($0.title).subject })
        return stated.compactMap { objective in
            guard procedure.purpose == .recovery, objective.scope != .other, objective.kind != .downtime,
                let inherited = plan[objective.kind], objective.value != inherited,
                !own.contains(where: { $0.kind == objective.kind }),
                !words.isDisjoint(with: Phrase(objective.about).subject)
            else { return nil }
            var candidate: StatedObjective = objective
            candidate.scope = .qualified
            return candidate
        }
    }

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
        let plain: Set<StatedObjective.Kind> = Set(
            general.filter { $0.scope == .plain && !specific.contains($0.line) }.map(\.kind)
        )
        // What holds for every procedure holds for the plan.
        let common: [StatedObjective] = (own.first ?? []).filter { objective in
            !general.contains { $0.kind == objective.kind }
                && own.allSatisfy { $0.contains { $0.line == objective.line } }
        }
        let plan: [StatedObjective] = general.map { objective in
            var objective: StatedObjective = objective
            if objective.scope != .other, specific.contains(objective.line) || hasOwnedRows && objective.scope.isSubject
            {
                objective.scope = plain.contains(objective.kind) ? .other : .qualified
            }
            return objective
        }
        return (
            plan + common,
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
