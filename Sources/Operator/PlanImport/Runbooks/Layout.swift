/// What a subsection is to the section that contains it.
enum Relation: Equatable {
    /// It continues the section's runbook.
    case stage
    /// It takes the place of the alternatives next to it.
    case alternative
    /// It applies only sometimes, so it stays one step with its condition.
    case optional
    /// It comes before, or after, each procedure of the section.
    case before, after
    /// It has procedures of its own, or none.
    case separate
    /// It is text of the runbook, without steps.
    case text(Instruction.Kind)
    case omitted
}

/// How the subsections whose headings do not say so relate to each other.
enum Arrangement: String, Reading {
    case separate = "separate procedures"
    case sequence = "parts of one procedure, in this order"
    case alternatives = "alternatives, of which one is carried out"

    fileprivate var relation: Relation {
        switch self {
        case .separate: .separate
        case .sequence: .stage
        case .alternatives: .alternative
        }
    }
}

/// What the owner says that a section is.
enum SectionUse: String, Reading {
    case procedure = "a procedure of its own"
    case before = "the first steps of the other procedures"
    case after = "the last steps of the other procedures"
    case omitted = "no procedure"

    static func question(about section: Section) -> ImportQuestion {
        question("What is \"\(section.title)\"?", at: section.line)
    }

    fileprivate var relation: Relation {
        switch self {
        case .procedure: .separate
        case .before: .before
        case .after: .after
        case .omitted: .omitted
        }
    }
}

/// The relation of each subsection of a section. Answers come first, then numbering and parallel headings, then words.
struct Layout {
    private(set) var relations: [Relation] = []
    /// The subsections whose relation is a guess.
    private(set) var doubts: [Int: Doubt] = [:]

    private let section: Section
    private let place: Place
    private let document: Markdown
    private let evidence: [Evidence]
    private var children: [Section] { section.children }

    /// `recurring` are the headings that occur in several sections, as the parts of a template do.
    init(of section: Section, at place: Place, in document: Markdown, recurring: Set<[String]>, answers: Answers) {
        (self.section, self.place, self.document) = (section, place, document)
        evidence = section.children.map { $0.descendants.map { document.evidence(in: $0.blocks) }.max() ?? .nothing }
        let branches: Set<Int> = parallelBranches
        var known: [Relation?] = children.indices.map { branches.contains($0) ? .alternative : relation(of: $0) }
        for index in children.indices where known[index] == nil && !place.isTop && children[index].role == .unknown {
            guard recurring.contains(children[index].phrase.words), !children[index].phrase.isVariant else { continue }
            known[index] = .stage
        }
        joinNumbered(&known)
        for index in countedSteps { known[index] = .stage }
        let open: [Int] = children.indices.filter { known[$0] == nil }
        let arrangement: Arrangement = arrange(open, besides: known, answers: answers)
        relations = known.map { $0 ?? arrangement.relation }
        if arrangement == .separate, let first = open.first,
            [Terms.openingVerbs, "list"].contains(where: children[first].phrase.begins),
            children[(first + 1)...].contains(where: { $0.role == .incident || $0.role == .recovery })
        {
            (relations[first], doubts[first]) = (.before, nil)
        }
        closeGaps()
        if place.isTop, relations.contains(.stage) { doubtOpenings() }
        for index in children.indices where !answers.isEmpty {
            guard let use = SectionUse(SectionUse.question(about: children[index]), in: answers) else { continue }
            (relations[index], doubts[index]) = (use.relation, nil)
        }
    }

    /// Whether the section is about one incident or one procedure, so that all of it belongs to that.
    private var isSingle: Bool {
        place.isPart
            || !place.isTop && ([.incident, .condition].contains(section.role) || children.allSatisfy(\.isLabel))
    }

    /// `nil` if the heading does not say.
    private func relation(of index: Int) -> Relation? {
        let (child, evidence): (Section, Evidence) = (children[index], evidence[index])
        let isInside: Bool = isSingle || child.isLabel && !place.isTop
        if place.isBackground, child.isLabel, child.role != .step, evidence < .list { return .text(.remark) }
        let hasCases: Bool = child.children.contains { $0.role == .incident && !$0.isLabel }
        if place.isBackground && child.role == .recovery || place.isTop && hasCases && child.role != .step {
            return .separate
        }
        switch child.role {
        case .step: return .stage
        case .body:
            return child.children.contains { $0.role == .recovery && !$0.isLabel } && place.isTop
                ? nil : .stage
        case .opening: return .before
        case .closing: return .after
        case .alternative: return .alternative
        case .condition: return child.isLabel || place.isPart || child.phrase.has("optional*") ? .optional : .separate
        case .incident:
            return child.isLabel && evidence < .advice && !child.phrase.begins(with: .scenario)
                ? .text(.remark) : .separate
        case .fallback:
            return section.role == .step && !place.isTop
                ? .optional : isInside && evidence < .advice ? .text(.remark) : .separate
        case .warning: return evidence >= .list && Phrase(child.title).has(.outdated) ? .omitted : .text(.preface)
        case .circumstance:
            if place.isTop { return .separate }
            let isWork: Bool = evidence >= .commands && !child.phrase.has("prevent* expected")
            return isWork
                ? (child.phrase.has("detection symptom*") ? .before : .stage)
                : .text(place.isPart ? .remark : .description)
        case .reference: return isInside ? (evidence == .steps ? .after : .text(.remark)) : .separate
        case .routine, .drill: return !isInside ? .separate : evidence < .advice ? .text(.remark) : nil
        case .action:
            let tidies: Bool =
                child.phrase.consists(of: "cleanup clean up") && !children.contains { $0.role == .routine }
            return tidies ? .after : nil
        case .recovery, .unknown:
            if isInside, evidence < .list, child.phrase.begins(with: "what"),
                children[..<index].contains(where: { $0.role == .body })
            {
                return .text(.remark)
            }
            return evidence >= (isInside || child.role == .recovery ? .advice : .list)
                ? nil : isInside ? .text(.remark) : .separate
        }
    }

    /// Headings that differ only in a letter, a condition or a means: "Weg A" and "Weg B", "Step 3a" and "Step 3b",
    /// "Restore from a dump" and "Restore from a snapshot".
    private var parallelBranches: Set<Int> {
        let groups: [[String]?: [Int]] = Dictionary(grouping: children.indices) { index in
            let (phrase, role): (Phrase, Role) = (children[index].phrase, children[index].role)
            if let mark = role == .step ? phrase.enumeration?.mark : phrase.tokens.first, mark.count == 2,
                mark.first?.isNumber == true, mark.last?.isLetter == true
            {
                return [String(mark.prefix(1))]
            }
            if role == .condition || phrase.begins(with: .otherwise) {
                return place.isTop && !children[index].isLabel ? nil : ["if"]
            }
            guard [.recovery, .action, .unknown, .routine].contains(role), evidence[index] >= .advice else {
                return nil
            }
            if let (noun, mark) = phrase.enumeration, mark.first?.isLetter == true, !Terms.verbs.matches(noun),
                noun != "part", noun != "appendix"
            {
                return role == .unknown || !place.isTop ? [noun] : nil
            }
            if phrase.isVariant { return place.isTop ? nil : [] }
            return phrase.has(.means) ? Array(phrase.words.prefix { !Terms.means.matches($0) }) : nil
        }
        return Set(groups.filter { $0.key != nil && $0.value.count > 1 }.values.joined())
    }

    /// The only series of headings that count steps after the same words: "Undo step 1", "Undo step 2".
    private var countedSteps: [Int] {
        let series: [[String]: [Int]] = Dictionary(grouping: children.indices) { index in
            Array(children[index].phrase.tokens.prefix { Int($0) == nil })
        }.filter { $0.key.last.map(Terms.step.matches) == true }
        guard series.count == 1, let (stem, members) = series.first, stem.count > 1, members.count > 1 else {
            return []
        }
        let numbers: [Int] = members.compactMap { Int(children[$0].phrase.tokens.dropFirst(stem.count).first ?? "") }
        return numbers == Array(1...members.count) && !children.contains { $0.role == .body } ? members : []
    }

    /// A list whose numbers run on across headings is one procedure. So are numbered headings that are instructions.
    private func joinNumbered(_ known: inout [Relation?]) {
        for index in children.indices.dropFirst() {
            guard let last = children[index - 1].blocks.compactMap(\.number).last, children[index].role != .incident,
                children[index].blocks.compactMap(\.number).first == last + 1
            else { continue }
            for member in [index - 1, index] where known[member] != .alternative { known[member] = .stage }
        }
        let numbered: [Int] = children.indices.filter { children[$0].phrase.isNumbered }
        let phrases: [Phrase] = numbered.map { children[$0].phrase }
        let orders: [Role] = numbered.filter { children[$0].phrase.isImperative }.map { children[$0].role }
        let actions: Int = orders.count { $0 == .action || $0.isStage }
        let areMost: Bool = actions * 2 >= numbered.count
        let opens: Bool = phrases.contains { $0.begins(with: .openingVerbs) }
        let areOrders: Bool =
            actions > 0 && orders.count * 2 >= numbered.count
            && (isSingle || opens || areMost && !section.phrase.has(.collection))
        // What stands between "Stop" and "Start" is needed, whatever its heading.
        let areEnclosed: Bool = !place.isTop && opens && actions > 1 && phrases.last?.isImperative == true
        let areShared: Bool = place.isPart && [.opening, .closing].contains(section.role)
        guard numbered.count > 1, areOrders || areEnclosed || areShared,
            numbered.count(where: { children[$0].role == .incident }) * 5 < numbered.count
        else { return }
        for index in numbered where known[index] != .alternative && children[index].role != .warning {
            let role: Role = children[index].role
            if place.isTop, role == .reference || index == numbered.last && role == .drill { continue }
            if role == .fallback, index == numbered.last { continue }
            known[index] = role == .condition ? .optional : .stage
        }
    }

    private mutating func arrange(_ open: [Int], besides known: [Relation?], answers: Answers) -> Arrangement {
        guard let first = open.first else { return .separate }
        let (guess, isSure): (Arrangement, Bool) = guess(open.map { children[$0] }, besides: known)
        guard !isSure, !place.isBackground else { return guess }
        let hasOwn: Bool = document.evidence(in: section.blocks) >= .list
        let indices: [Int] = open.count > 1 ? open : children.indices.filter { known[$0] ?? .stage == .stage }
        var peers: [Section] = indices.map { children[$0] }
        if hasOwn, open.count == 1 { peers.insert(section, at: 0) }
        let more: String = peers.count > 6 ? ", …" : ""
        let titles: String = peers.prefix(6).map { "\"\($0.title)\"" }.joined(separator: ", ")
        let question: ImportQuestion = Arrangement.question("What are \(titles)\(more)?", at: children[first].line)
        if let answer = Arrangement(question, in: answers) { return answer }
        let lines: String = peers.prefix(6).map { "\($0.line + 1)" }.joined(separator: ", ")
        let risk: String =
            guess == .sequence
            ? "If they are alternatives, carry out only one." : "Check whether one needs the steps of another."
        let doubt = Doubt(
            line: children[first].line,
            text: "The sections at lines \(lines)\(more) were read as \(guess.rawValue). \(risk)",
            question: question
        )
        for index in open { doubts[index] = doubt }
        return guess
    }

    private func guess(_ open: [Section], besides known: [Relation?]) -> (Arrangement, isSure: Bool) {
        let introduction: [Block] = section.ownBlocks.filter { !$0.isItem }
        let recoveries: Int = open.count { $0.role == .recovery }
        let areOrders: Bool =
            open.count(where: \.phrase.isImperative) * 2 >= open.count && open.contains { $0.role == .action }
        let neighbours: [Section] =
            place.isTop ? children + children.filter { $0.role != .fallback }.flatMap(\.children) : children
        if neighbours.contains(where: { $0.role == .incident && !$0.isLabel }) { return (.separate, true) }
        if known.contains(.alternative) {
            if open.allSatisfy({ $0.role == .action }) { return (.sequence, true) }
            if place.isTop { return (.separate, true) }
            let isPeer: Bool = recoveries == open.count || known.count { $0 == .alternative } == 1
            return (isPeer ? .alternatives : isSingle ? .sequence : .separate, open.count == 1)
        }
        guard open.count > 1 else {
            let stages: [Int] = children.indices.filter { known[$0] == .stage }
            let rivals: [Block] = section.blocks + stages.flatMap { children[$0].allBlocks }
            guard document.evidence(in: rivals) >= .list else { return (isSingle ? .sequence : .separate, true) }
            // Two parts that each restore are rarely meant to run in a row.
            let isRival: Bool = (recoveries == 1 || open[0].phrase.isVariant) && document.restores(in: rivals)
            if isRival || place.isTop { return (.separate, place.isTop && open[0].role != .action) }
            return (.sequence, open[0].role != .unknown)
        }
        if !place.isTop, document.says(.choice, in: introduction) { return (.alternatives, true) }
        if section.phrase.has(.collection), !open[0].phrase.begins(with: .openingVerbs) { return (.separate, true) }
        if document.says(.ordered, in: introduction), !document.says("order_to order_of", in: introduction),
            !place.isTop || areOrders
        {
            return (.sequence, isSingle)
        }
        let remedies: Int = open.count {
            $0.role == .recovery || $0.phrase.begins(with: "promote restart repair replace")
        }
        if isSingle, remedies == open.count,
            open.contains(where: { $0.phrase.has(.means) || $0.phrase.has("promote failover") })
        {
            return (.alternatives, false)
        }
        let opens: Bool = open[0].phrase.begins(with: .openingVerbs)
        if !opens, remedies > 0, !open.contains(where: \.phrase.isNumbered), open.contains(where: standsAlone) {
            if !isSingle, areOrders, open.last?.phrase.begins(with: "start restart resume reopen") == false {
                return (.separate, false)
            }
            if isSingle, remedies == open.count { return (.alternatives, false) }
        }
        if areOrders, isSingle || opens { return (.sequence, opens && remedies < 2) }
        let isFramed: Bool = known.contains(.before) || known.contains(.after) || section.role == .incident
        if isFramed, remedies < 2, open.allSatisfy({ $0.role == .action || $0.role == .recovery }) {
            // A common opening or end does not chain main sections that stand alone or hold several recoveries.
            let areWhole: Bool = open.contains { child in
                standsAlone(child) || child.children.count { $0.role == .recovery } > 1
            }
            return (place.isTop && areWhole ? .separate : .sequence, false)
        }
        if section.phrase.has("checklist") { return (.sequence, true) }
        let isNumbered: Bool = open.allSatisfy { $0.phrase.isNumbered || $0.phrase.enumeration != nil }
        let areLeaves: Bool = !open.contains {
            $0.allBlocks.contains { $0.kind == .numbered } || $0.children.contains { !$0.isLabel }
        }
        if isNumbered, recoveries * 2 <= open.count,
            !place.isTop && (isSingle || section.role == .body) || areLeaves && (!place.isTop || recoveries < 2)
        {
            return (.sequence, false)
        }
        if isSingle {
            let areWays: Bool =
                open.contains(where: \.phrase.isVariant) || open.count { document.restores(in: $0.allBlocks) } > 1
            if open.allSatisfy(\.phrase.isImperative) || !areWays && open.allSatisfy(\.isLabel) {
                return (.sequence, false)
            }
            return (.alternatives, false)
        }
        if areOrders, !place.isTop { return (.sequence, false) }
        return (
            .separate,
            recoveries == open.count && (place.isTop || !isNumbered)
                || place.isTop && recoveries > (isFramed ? 1 : 0) && !areOrders
        )
    }

    /// Whether a subsection names its own extent, manner or occasion, as the next step of a runbook would not.
    private func standsAlone(_ child: Section) -> Bool {
        child.phrase.has(.extent) || child.phrase.begins(with: "manual* direct*")
            || child.blocks.first.map { $0.kind == .prose && Phrase($0.title).begins(with: .condition) } == true
    }

    /// A main section "Before …" that names no recovery may prepare for something else, such as an upgrade.
    private mutating func doubtOpenings() {
        for (index, child) in children.enumerated() where relations[index] == .before {
            guard child.phrase.begins(with: .before), !child.phrase.has(.recovery), !child.phrase.isUniversal,
                !child.phrase.isPrecondition
            else { continue }
            doubts[index] = Doubt(
                line: child.line,
                text: "\"\(child.title)\" may prepare for something else than a recovery. If so, skip its steps.",
                question: SectionUse.question(about: child)
            )
        }
    }

    /// Nothing between two stages is left out of their runbook.
    private mutating func closeGaps() {
        let stages: [Int] = relations.indices.filter { relations[$0] == .stage }
        guard let first = stages.first, let last = stages.last else { return }
        let areSteps: Bool = children[first].role != .body || children[last].role != .body || isSingle
        for index in first...last where areSteps && [.separate, .before, .after].contains(relations[index]) {
            let child: Section = children[index]
            guard child.role != .incident || child.isLabel, !child.phrase.isUniversal else { continue }
            let isOptional: Bool = [.condition, .fallback, .incident].contains(child.role)
            relations[index] = isOptional ? .optional : evidence[index] < .advice ? .text(.remark) : .stage
            doubts[index] = nil
        }
    }
}

extension Markdown {
    /// Whether a step or a command in the blocks recovers something, as opposed to preparing for that.
    func restores(in blocks: [Block]) -> Bool {
        blocks.contains { block in
            (block.isItem || block.kind == .code)
                && lines[block.lines].map { Phrase($0) }.contains { $0.has(.recovery) || $0.has(Self.restoring) }
        }
    }

    private static let restoring: Terms = "promote load gunzip zcat mongorestore"
}
