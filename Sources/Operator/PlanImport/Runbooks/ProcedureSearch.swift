/// Where in the outline a section stands.
struct Place {
    /// It is the document, or its title.
    var isTop: Bool = false
    /// It is known to be a part of a runbook.
    var isPart: Bool = false
    /// It is below a heading such as "Backup strategy".
    var isBackground: Bool = false
    /// It is below a heading such as "Recovery procedures".
    var isRecovery: Bool = false
    var purpose: Procedure.Purpose = .recovery

    fileprivate func entering(_ section: Section, asPart isPart: Bool) -> Place {
        var inner: Place = self
        (inner.isTop, inner.isPart) = (false, isPart)
        guard !isPart else { return inner }
        switch section.role {
        case .reference, .circumstance: inner.isBackground = true
        case .routine: inner.isBackground = !isRecovery
        case .drill: (inner.isBackground, inner.purpose) = (false, .routine)
        case .fallback:
            (inner.isBackground, inner.isRecovery, inner.purpose) = (
                false, true, purpose == .routine ? .routine : .fallback
            )
        case .incident, .condition: (inner.isBackground, inner.isRecovery) = (false, true)
        case .recovery: (inner.isBackground, inner.isRecovery) = (false, !section.phrase.begins(with: .routine))
        case .action, .unknown:
            // "Switch to the backup site" is not about making backups.
            let subject = Phrase(
                section.phrase.words.prefix { section.role != .action || $0 != "to" && $0 != "from" }.joined(
                    separator: " "
                )
            )
            inner.isBackground = isBackground || !isRecovery && subject.has(.routine)
            inner.isRecovery = isRecovery || section.phrase.has(.collection)
        case .step, .body, .opening, .closing, .alternative, .warning: break
        }
        return inner
    }
}

/// Finds the procedures of a document, from the leaves of its outline up: each section joins what its subsections have
/// found, as its ``Layout`` says.
struct ProcedureSearch {
    /// Each repeats the shared steps, so this bounds the draft. Long plans have a few dozen.
    private static let maxProcedures: Int = 200

    private(set) var procedures: [Procedure] = []
    /// About sections that were left out.
    private(set) var doubts: [Doubt] = []

    private let document: Markdown
    private let answers: Answers
    private let isEnglish: Bool
    private let recurring: Set<[String]>

    init(in top: Section, of document: Markdown, answers: Answers) {
        (self.document, self.answers, isEnglish) = (document, answers, document.isEnglish)
        let titles: [[String]] = top.descendants.flatMap { Set($0.children.map(\.phrase.words)) }
        recurring = Set(Dictionary(grouping: titles, by: \.self).filter { $0.value.count > 1 }.keys)
        let found: [Procedure] = search(top, at: Place(isTop: true)).filter(\.passages.hasSteps)
        // A row that summarises a section is not a second, shorter procedure.
        let names: Set<String> = Set(
            found.filter { !$0.isEntry }.flatMap(\.headings).compactMap { Names.slug($0.title) }
        )
        procedures = found.filter { !$0.isEntry || !names.contains(Names.slug($0.title) ?? "") }
        guard procedures.contains(where: { !$0.isEntry }), let first = procedures.first(where: \.isEntry) else {
            return
        }
        let doubt = Doubt(
            line: first.line,
            text: "A scenario made from one row or item may lack steps that another section has."
        )
        for index in procedures.indices where procedures[index].isEntry { procedures[index].doubts.append(doubt) }
    }

    /// A subsection with what was found in it.
    private struct Member {
        var sections: [Section]
        var relation: Relation
        /// The ways through it.
        var ways: [Procedure]

        var section: Section { sections[0] }
        var isPrecondition: Bool { relation == .before && section.phrase.isPrecondition }
        var doubts: [Doubt] {
            var seen: Set<Doubt> = []
            return ways.flatMap(\.passages).flatMap(\.doubts).filter { seen.insert($0).inserted }
        }
        /// Warnings, and steps for every incident, apply from the start wherever they stand.
        var comesFirst: Bool { relation == .text(.preface) || relation == .before && section.phrase.isUniversal }
    }

    /// For a part of a runbook, the result has at least one way, and all of its text.
    private mutating func search(_ section: Section, at place: Place) -> [Procedure] {
        let members: [Member] = members(of: section, at: place)
        let entries: [Procedure] = place.isPart || place.purpose == .routine ? [] : document.entries(in: section)
        let taken: Set<Int> = Set(entries.map(\.line))
        var own: Section = section
        let dropsTables: Bool = !entries.isEmpty && own.blocks.allSatisfy { $0.stepInRow == nil }
        own.blocks.removeAll { taken.contains($0.line) || dropsTables && $0.isInTable }
        let others: [Procedure] = entries + members.filter { $0.relation == .separate }.flatMap(\.ways)
        let core: [Member] = members.filter { [.stage, .alternative, .optional].contains($0.relation) }
        let hasRecoveries: Bool = others.contains { $0.purpose == place.purpose }
        let isAlone: Bool = core.isEmpty && (place.isTop ? others.isEmpty : !hasRecoveries)
        let start: [Instruction] = passages(of: own, at: place, isAlone: isAlone)
        // Steps above several cases, which recover nothing themselves, lead to each of them.
        let leadsOn: Bool =
            hasRecoveries && core.isEmpty && !place.isBackground && !document.restores(in: own.blocks)
            || hasRecoveries && own.blocks.contains { $0.kind == .prose && Phrase($0.title).isUniversal }
        var found: [Procedure] = []
        if !core.isEmpty || !leadsOn && (start.hasSteps || !hasRecoveries) {
            let parts: [Member] = members.filter { $0.relation != .separate }
            found = accepted(runbooks(of: own, start: start, parts: parts, at: place), own, parts: parts, at: place)
        }
        if others.count > Self.maxProcedures {
            doubts.append(
                Doubt(
                    line: others[Self.maxProcedures].line,
                    text: "Only \(Self.maxProcedures) procedures are imported. Import the rest separately."
                )
            )
        }
        let shared: [Instruction] = leadsOn || !start.hasSteps && found.isEmpty ? start : []
        let isOnlyOne: Bool = others.count { $0.purpose == place.purpose } + found.count == 1
        let rest: [Procedure] = others.prefix(Self.maxProcedures).map { other in
            var other: Procedure = other
            if other.parent.isEmpty, !place.isTop { other.parent = section.title }
            guard !place.isBackground else { return other }
            other.passages = sharing(members, with: other, among: others, at: place, isSure: isOnlyOne)
            if other.purpose == place.purpose || !shared.hasSteps {
                let doubt = Doubt(
                    line: section.line,
                    text: "The steps below line \(section.line + 1) were put before each procedure of that section."
                )
                other.passages = shared.noting(isOnlyOne ? nil : doubt) + other.passages
            }
            if !place.isTop,
                section.role == .incident || (isOnlyOne || members.count == 1) && !section.phrase.has(.collection),
                let heading = section.heading
            {
                other.headings.insert(heading, at: 0)
            }
            return other
        }
        return found + rest
    }

    private mutating func members(of section: Section, at place: Place) -> [Member] {
        let layout = Layout(of: section, at: place, in: document, recurring: recurring, answers: answers)
        var members: [Member] = []
        for (index, child) in section.children.enumerated() {
            let relation: Relation = layout.relations[index]
            var ways: [Procedure]
            switch relation {
            case .omitted: continue
            case .text(let kind):
                ways = [Procedure(headings: [], passages: [document.passage(kind, of: child.allBlocks)])]
            case .optional
            where index > 0 || document.evidence(in: section.blocks) >= .list || layout.relations.contains(.stage):
                ways = [Procedure(headings: [], passages: [choice(among: [child])])]
            case .stage, .alternative, .optional, .before, .after, .separate:
                var inner: Place = place.entering(child, asPart: relation != .separate)
                if child.role == .condition, relation == .separate, layout.relations[..<index].contains(.stage) {
                    inner.purpose = .fallback
                }
                ways = search(child, at: inner)
            }
            for way in ways.indices { ways[way].passages = ways[way].passages.noting(layout.doubts[index]) }
            // The rollback of a stage is no way through it.
            let aside: [Procedure] =
                relation == .separate
                ? [] : ways.filter { !$0.headings.isEmpty && $0.purpose != place.purpose && !place.isBackground }
            ways.removeAll { way in aside.contains { $0.line == way.line } }
            if relation == .alternative,
                let last = members.lastIndex(where: { $0.relation != .separate && $0.relation != .text(.remark) }),
                members[last].relation == .alternative, !["a", "1"].contains(child.phrase.enumeration?.mark)
            {
                members[last].sections.append(child)
                members[last].ways += ways
            } else {
                members.append(Member(sections: [child], relation: relation, ways: ways))
            }
            if !aside.isEmpty { members.append(Member(sections: [child], relation: .separate, ways: aside)) }
        }
        return members
    }

    /// The text of a section before its subsections. Prose is a step if nothing else in the section is.
    private func passages(of section: Section, at place: Place, isAlone: Bool) -> [Instruction] {
        let isStep: Bool =
            place.isPart && (section.role == .step || section.phrase.isNumbered && section.phrase.isImperative)
        var read: [Instruction] = StepReader.passages(
            of: section.blocks,
            titled: section.title,
            isStep: isStep,
            in: document
        )
        let evidence: Evidence = document.evidence(in: section.blocks)
        if place.isTop, !isAlone, evidence < .commands, isEnglish || evidence < .list {
            let warnings: [Block] = section.blocks.filter { block in
                [Terms.prohibition, .warning, .before, "always first"].contains { document.says($0, in: [block]) }
            }
            return [document.passage(.preface, of: warnings)]
        }
        let showsHeading: Bool = place.isPart || section.isLabel || section.role == .condition
        let heading: [Block] = showsHeading ? section.heading.map { [$0] } ?? [] : []
        if !read.hasSteps,
            evidence >= .commands && isStep || isAlone && (evidence > .nothing || isStep || section.role == .action),
            place.isPart || section.children.isEmpty || evidence >= .advice
        {
            return [document.passage(.step, of: heading + section.blocks, title: section.title)]
        }
        let preface: Instruction = document.passage(.preface, of: heading)
        let steps: [Int] = read.indices.filter { read[$0].kind == .step }
        if place.isPart, section.role != .condition, section.role != .alternative, Phrase(section.title).has(.condition)
        {
            for index in steps { read[index].isChoice = true }
            for index in steps.dropFirst() { read[index].text = preface.text + read[index].text }
        }
        return section.role == .body && !section.isLabel && !section.title.contains("(") ? read : [preface] + read
    }

    /// The section's own runbook, once for each way through the one part that has several. With more such parts, and
    /// where it is unclear at which line the alternatives end, the operator chooses within a step.
    private func runbooks(of section: Section, start: [Instruction], parts: [Member], at place: Place) -> [Procedure] {
        var (start, parts): ([Instruction], [Member]) = (start, parts)
        // "Alternatively" alone stands against what precedes it.
        if let lone = parts.firstIndex(where: { $0.relation == .alternative && $0.sections.count == 1 }) {
            if let rival = parts[..<lone].lastIndex(where: { $0.relation == .stage }) {
                let other: Member = parts.remove(at: lone)
                parts[rival].sections += other.sections
                parts[rival].ways += other.ways
            } else if start.hasSteps {
                var first: Section = section
                first.children = []
                let doubt = Doubt(
                    line: parts[lone].section.line,
                    text:
                        "This was read as replacing all steps below line \(section.line + 1). Check whether it needs some of them."
                )
                for way in parts[lone].ways.indices {
                    parts[lone].ways[way].passages = parts[lone].ways[way].passages.noting(doubt)
                }
                parts[lone].sections.insert(first, at: 0)
                parts[lone].ways.insert(Procedure(headings: [], passages: start), at: 0)
                start = []
            }
        }
        let forks: [Int] = parts.indices.filter {
            parts[$0].ways.count > 1 && ![.before, .after].contains(parts[$0].relation)
        }
        let fork: Int? = forks.first.flatMap { index in
            let isClear: Bool =
                parts[index].sections.last.map { !$0.isLabel || section.role != .step && $0.endsWithItsSteps } == true
            // A guess must not take a part of a step away from its runbook.
            let splitsStep: Bool = section.role == .step && !parts[index].doubts.isEmpty
            return forks.count == 1 && isClear && !splitsStep ? index : nil
        }
        let body: Int =
            start.hasSteps
            ? 0 : parts.firstIndex { $0.relation == .stage || $0.relation == .alternative } ?? parts.count
        let first: [Int] = parts.indices.filter { parts[$0].comesFirst || $0 >= body && parts[$0].isPrecondition }
        let ways: [Procedure] = fork.map { parts[$0].ways } ?? [Procedure(headings: [], passages: [])]
        return ways.prefix(Self.maxProcedures).map { way in
            let rest: [Instruction] = parts.indices.filter { !first.contains($0) }.flatMap {
                $0 == fork ? way.passages : passages(of: parts[$0])
            }
            let isNamed: Bool = way.headings.isEmpty || !place.isTop && !section.role.isStage
            return Procedure(
                headings: (isNamed ? section.heading.map { [$0] } ?? [] : []) + way.headings,
                purpose: place.isBackground ? .routine : place.purpose,
                passages: first.flatMap { passages(of: parts[$0]) } + start + rest
            )
        }
    }

    private func passages(of member: Member) -> [Instruction] {
        guard member.ways.count > 1 else { return member.ways.flatMap(\.passages) }
        var step: Instruction = choice(among: member.sections)
        step.doubts = member.doubts
        return [step]
    }

    private func choice(among sections: [Section]) -> Instruction {
        document.passage(
            .step,
            of: sections.flatMap(\.allBlocks),
            title: sections.count == 1 ? sections[0].title : "Choose",
            isChoice: true
        )
    }

    /// The runbooks, if heading and content together say that the section is a procedure.
    private mutating func accepted(_ runbooks: [Procedure], _ section: Section, parts: [Member], at place: Place)
        -> [Procedure]
    {
        let question: ImportQuestion = SectionUse.question(about: section)
        if place.isPart { return runbooks }
        guard runbooks.contains(where: \.passages.hasSteps) else { return [] }
        if answers[question] != nil { return runbooks }
        let sections: [Section] = parts.filter { $0.ways.contains(where: \.passages.hasSteps) }.flatMap(\.sections)
            .flatMap(\.descendants)
        let hasSteps: Bool = sections.contains { $0.role == .step || $0.role == .action && $0.phrase.isNumbered }
        let evidence: Evidence =
            hasSteps ? .steps : ([section] + sections).map { document.evidence(in: $0.blocks) }.max() ?? .nothing
        let isNamed: Bool =
            [.incident, .recovery, .fallback, .condition, .body, .action].contains(section.role)
            && !section.phrase.has(.routine) || section.role == .incident
        let isTaken: Bool
        var isSure: Bool = true
        if place.isBackground {
            isTaken =
                evidence == .steps && section.role != .reference
                && (hasSteps || section.allBlocks.contains(where: document.hasCommands))
            isSure = isTaken || evidence < .steps || section.role == .reference
        } else if place.purpose == .routine {
            isTaken = evidence >= (isEnglish ? .commands : .list)
        } else if place.isTop {
            isTaken = evidence >= (section.children.isEmpty ? .advice : .list)
        } else if isNamed || section.role == .recovery && evidence >= .list {
            let isProse: Bool = section.allBlocks.contains { $0.kind == .prose } && !section.phrase.has(.collection)
            isTaken =
                evidence >= .advice || section.role == .condition || sections.contains { $0.role == .body }
                || !isEnglish && isProse
            isSure = evidence >= .advice || !isProse
        } else {
            let instructs: Bool =
                section.blocks.contains { document.narratesSteps($0) }
                || document.areInstructions(section.blocks.filter(\.isItem))
            isTaken = instructs || evidence >= (place.isRecovery ? .advice : isEnglish ? .commands : .list)
            isSure = place.isRecovery || evidence == .steps && isEnglish || evidence < .list && !instructs
        }
        // A checklist alone often belongs to the procedures around it.
        if isTaken, !place.isTop, place.purpose == .recovery, section.role != .incident, section.children.isEmpty,
            section.blocks.allSatisfy({ $0.kind == .task })
        {
            isSure = false
        }
        // So does prose alone.
        if isTaken, !place.isTop, evidence < .list,
            !section.allBlocks.contains(where: { $0.isItem || $0.kind == .code })
        {
            isSure = false
        }
        guard !isSure else { return isTaken ? runbooks : [] }
        let text: String =
            isTaken
            ? "became a scenario, but may be no procedure, or a part of others."
            : "was left out, but may be a procedure."
        let doubt = Doubt(line: section.line, text: "\"\(section.title)\" \(text)", question: question)
        guard isTaken else {
            doubts.append(doubt)
            return []
        }
        return runbooks.map {
            Procedure(headings: $0.headings, purpose: $0.purpose, passages: $0.passages, doubts: [doubt])
        }
    }

    /// A procedure between the sections that it shares with its neighbours.
    private func sharing(
        _ members: [Member],
        with procedure: Procedure,
        among all: [Procedure],
        at place: Place,
        isSure: Bool
    ) -> [Instruction] {
        var (before, after): ([Instruction], [Instruction]) = ([], [])
        var own: [Instruction] = procedure.passages
        let starts: [Int] =
            all.filter { $0.purpose == place.purpose }.map(\.line)
            + members.filter { $0.relation == .stage }.map(\.section.line)
        for member in members where member.relation != .separate {
            let (line, question): (Int, ImportQuestion) = (
                member.section.line, SectionUse.question(about: member.section)
            )
            if case .text(let kind) = member.relation {
                guard procedure.purpose == place.purpose || kind == .preface else { continue }
                if kind == .remark, line > procedure.line {
                    after += passages(of: member)
                } else {
                    before += passages(of: member)
                }
            }
            guard member.relation == .before || member.relation == .after else { continue }
            let isStated: Bool = member.section.phrase.isUniversal || answers[question] != nil
            guard procedure.purpose == place.purpose || isStated && procedure.purpose == .fallback else {
                if member.relation == .before, line < procedure.line, answers[question] == nil {
                    own = own.noting(
                        Doubt(
                            line: line,
                            text:
                                "The section at line \(line + 1) was not put before drills and rollbacks. Check whether they need it."
                        )
                    )
                }
                continue
            }
            // Between two procedures, a preparation is for what follows, and a verification for what precedes it.
            let isBetween: Bool = starts.contains { $0 < line } && starts.contains { $0 > line }
            guard isStated || !isBetween || (member.relation == .before) == (line < procedure.line) else { continue }
            let span: ClosedRange<Int> = min(line, procedure.line)...max(line, procedure.line)
            guard
                !members.contains(where: {
                    $0.section.line != line && span.contains($0.section.line)
                        && $0.section.title == member.section.title
                })
            else { continue }
            let isFirst: Bool =
                member.relation == .before || !isStated && line < procedure.line && member.section.phrase.isImperative
            let doubt = Doubt(
                line: line,
                text:
                    "The section at line \(line + 1) was put \(isFirst ? "before" : "after") the procedures next to it. Check that it applies.",
                question: question
            )
            let shared: [Instruction] = passages(of: member).noting(
                isStated || isSure && isFirst == (line < procedure.line) ? nil : doubt
            )
            if isFirst { before += shared } else { after += shared }
        }
        return before + own + after
    }
}

extension Section {
    /// Whether nothing follows its one list or listing. A label has no end, so more text may be meant for all alternatives.
    fileprivate var endsWithItsSteps: Bool {
        !blocks.drop { $0.kind == .prose }.contains { $0.kind == .prose } && blocks.contains { $0.kind != .prose }
    }
}
