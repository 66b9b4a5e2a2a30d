/// Cuts a section into steps. It only chooses where to cut: all text is shown, in the document's order.
///
/// It cuts where the document states an order. What it does not cut, the operator reads as one step. A step repeats the
/// headings and lead-ins above it, so that a condition in any language stays with all that it governs.
struct StepReader {
    private let document: Markdown
    private let answers: Answers
    /// The lines of the branches to follow. Any other fork is one step.
    private let route: Set<Int>
    /// At least one. The section's own heading is left to the caller.
    private(set) var steps: [Instruction] = []
    /// Those that the route leaves open.
    private(set) var forks: [Fork] = []
    /// Text for the next step.
    private var pending: [Block] = []
    /// The headings and lead-ins above the current block.
    private var path: [(line: Int, text: String)] = []
    /// The line of the innermost of them that states a condition.
    private var condition: Int?

    init(_ section: Section, in document: Markdown, answers: Answers, following branches: [Section] = []) {
        (self.document, self.answers, route) = (document, answers, Set(branches.map(\.line)))
        read(contentOf: section)
        if steps.isEmpty { add([], title: section.title, at: section.line) }
        attach([])
    }

    private mutating func read(contentOf section: Section) {
        let question: ImportQuestion = Arrangement.question(about: section)
        let answer = Arrangement(question, in: answers)
        let stages: Set<Int> = Set(section.stages.map { section.children[$0].line })
        let groups: [[Section]] = groups(in: section, stages: stages, answer: answer)
        let start: Int = steps.count
        var (succession, seams): (Succession, Seams) = (Succession(), Seams(in: section, of: document))
        for group in groups {
            let work: [Section] = group.filter { $0.isWork || stages.contains($0.line) }
            guard let first = work.first else {
                pending += group.flatMap(\.allBlocks)
                continue
            }
            let next: Int = steps.count
            defer { seams.append(work, steps: next..<steps.count, isChosen: work.contains { route.contains($0.line) }) }
            if let fork = Fork(among: work, in: section, answer: answer) {
                if let branch = work.first(where: { route.contains($0.line) }) {
                    follow(branch, of: fork, in: group)
                    continue
                }
                forks.append(fork)
            }
            defer {
                if work.count == 1, first.heading != nil {
                    succession.append(first.title, line: first.line, steps: next..<steps.count, hasBody: true)
                }
            }
            let isAside: Bool =
                steps.count > start && answer == nil && first.isAside(in: section, stages: stages)
            // The condition of the only part is that of the whole section.
            let isOptional: Bool =
                first.isOptional && (first.evidence < .list || groups.joined().count(where: \.isWork) > 1)
            let caveat: String? = caveat(on: first, in: section, followsSteps: steps.count > start)
            if work.count > 1 || first.line != group[0].line || isOptional || isAside || caveat != nil {
                var step: Instruction = document.choice(among: group, title: (work.count > 1 ? section : first).title)
                if work.count > 1, answer == nil, !work[1].rivals(first) {
                    step.doubts = [Doubt(line: step.line, text: Self.unordered, question: question)]
                } else if let caveat {
                    step.doubts = [Doubt(line: step.line, text: caveat)]
                } else if isAside {
                    let text: String = "The document does not say when this part applies. It may be no step."
                    step.doubts = [Doubt(line: step.line, text: text, question: question)]
                }
                add(step)
                continue
            }
            if first.heading == nil { read(first.blocks, titled: section.title) } else { read(subsection: first) }
            if answer == nil, next < steps.count, first.phrase.begins(with: "manual*"), !first.closes,
                section.blocks.contains(where: document.namesProgram)
                    || section.children.contains(where: { $0.isAutomaticWay(in: section) })
            {
                let text: String =
                    "The manual steps may be an alternative to the automated way. Do not do the work twice."
                steps[next].doubts.append(Doubt(line: first.line, text: text))
            }
            // A heading without text is for what follows it.
            let remarks: ArraySlice<Section> = group.dropFirst().prefix { $0.evidence > .nothing }
            attach(remarks.flatMap(\.allBlocks))
            pending += group[remarks.endIndex...].flatMap(\.allBlocks)
        }
        guard answer == nil else { return }
        review(succession, under: section.title, question: question)
        for (range, doubt) in seams.unproven { mark(range, with: doubt) }
    }

    /// The operator sees one step at a time, so each that can do harm repeats the note, unless it has one already.
    private mutating func mark(_ range: Range<Int>, with doubt: Doubt) {
        for index in range where steps[index].condition == nil {
            let isDue: Bool = index == range.lowerBound || document.risksData(in: steps[index].source)
            if isDue, steps[index].doubts.isEmpty { steps[index].doubts = [doubt] }
            steps[index].isUnproven = true
        }
    }

    private mutating func review(_ succession: Succession, under title: String, question: ImportQuestion? = nil) {
        let lead: String = "\(title) \(path.last?.text ?? "")"
        for (range, doubt) in succession.doubts(under: lead, isEnglish: document.isEnglish, question: question) {
            mark(range, with: doubt)
        }
    }

    private static let unordered: String = "These parts are one step, because they may be alternatives or a sequence."

    /// Why a part may not be due where it stands.
    private func caveat(on part: Section, in parent: Section, followsSteps: Bool) -> String? {
        if followsSteps, part.isFailbackStage(of: parent) {
            "This failback may be for another day. Skip it until the original site is ready."
        } else if part.isLatePreparation(in: parent) {
            "This part may be due before the steps above it."
        } else if part.isAutomaticWay(in: parent) {
            "This part may run by itself, or be an alternative to the manual steps."
        } else {
            nil
        }
    }

    private mutating func read(subsection: Section) {
        let count: Int = steps.count
        pending += subsection.ownBlocks.prefix(1)
        under(subsection.heading) { $0.read(contentOf: subsection) }
        if steps.count == count { add([], title: subsection.title, at: subsection.line) }
    }

    /// Remarks between two branches belong to the first. Warnings, and remarks around the fork, are for all.
    private mutating func follow(_ branch: Section, of fork: Fork, in group: [Section]) {
        let start: Int = steps.count
        for part in group {
            let owner: Int? = fork.branches.last { $0.line <= part.line }?.line
            if part.line == branch.line {
                read(subsection: part)
            } else if owner != part.line,
                part.role == .warning || [nil, branch.line, fork.branches.last?.line].contains(owner)
            {
                pending += part.allBlocks
            }
        }
        attach([])
        steps[start].text = fork.signpost(at: branch) + steps[start].text
        steps[start].doubts += fork.doubts
    }

    /// The section's own text and its subsections, divided where an order is stated. Only the first may lack work.
    private func groups(in section: Section, stages: Set<Int>, answer: Arrangement?) -> [[Section]] {
        let evidence: Evidence = document.evidence(in: section.blocks)
        let isWork: Bool = evidence >= .list || evidence > .nothing && !section.children.contains(where: \.isWork)
        let own = Section(text: section.blocks, evidence: isWork ? evidence : .nothing)
        let marks: [String] = section.children.compactMap(\.mark)
        let offersChoice: Bool =
            section.phrase.has(.choice) || document.says(.choice, in: section.blocks.suffix(1).filter { !$0.isItem })
        // Numbers that start again belong to several procedures, and a late prerequisite is not meant to come late.
        let isLate: Bool = section.children.drop {
            evidence < .steps && (!$0.isWork || $0.opens || $0.role == .circumstance)
        }
        .contains { $0.phrase.isPrecondition && $0.mark == nil }
        if answer == nil, isLate || marks.count(where: { $0 == "1" }) > 1 { return [[own] + section.children] }
        // Chapters are numbered too.
        let countsSteps: Bool = section.children.contains { $0.mark != nil && ($0.role == .action || $0.role.isStage) }
        var (groups, previous): ([[Section]], Section?) = ([[own]], isWork ? own : nil)
        for child in section.children {
            if child.isWork || stages.contains(child.line) {
                let isNext: Bool? = previous.map { previous in
                    if let answer { return answer == .sequence || previous.opens || child.closes }
                    if child.rivals(previous) || [previous, child].areVariants && previous.heading != nil {
                        return false
                    }
                    if Means.areOnlyDifference(between: previous.title, and: child.title) { return false }
                    if offersChoice, child.role != .step, previous.heading != nil { return child.closes }
                    let areCounted: Bool =
                        countsSteps && child.mark != nil && (previous.mark != nil || previous.heading == nil)
                        && ![previous, child].allSatisfy {
                            $0.role == .recovery || $0.role == .incident || $0.phrase.isVariant
                        }
                    let areRemedies: Bool = child.mark == nil && child.role == .recovery && previous.role == .recovery
                    return stages.contains(child.line) && !areRemedies || areCounted || child.follows(previous)
                }
                if isNext != false { groups.append([]) }
                previous = child
            }
            groups[groups.count - 1].append(child)
        }
        return groups
    }

    /// The blocks under one heading or item.
    private mutating func read(_ blocks: [Block], titled title: String) {
        let items: [Int] = blocks.indices.filter { blocks[$0].kind == .numbered || blocks[$0].stepInRow != nil }
        guard let first = items.first else { return read(unnumbered: blocks, titled: title) }
        let lead: Block? = blocks[..<first].last.flatMap { $0.kind == .prose ? $0 : nil }
        let sentence: Sentence? = lead.flatMap { document.sentences(in: $0.lines).last }
        let phrase: Phrase = sentence?.phrase ?? Phrase("")
        let numbers: [Int] = items.compactMap { blocks[$0].number }
        let startsAgain: Bool = zip(numbers, numbers.dropFirst()).contains { $1 < $0 }
        // A list after commands may say what they do, which must not be done a second time.
        let mayExplain: Bool =
            blocks[..<first].contains { $0.kind == .code && document.hasCommands($0) } && !phrase.begins(with: .then)
            && (phrase.isBranch || phrase.has(.instead) || !blocks[first...].contains(where: document.hasCommands))
        let isReplaced: Bool = blocks[(items.last ?? first)...].contains {
            $0.kind == .prose && Phrase($0.title).begins(with: .otherwise)
        }
        let areCases: Bool =
            items.count > 1 && items.count(where: { Role(title: blocks[$0].title) == .incident }) * 2 > items.count
        let isChoice: Bool = startsAgain || areCases || isReplaced || phrase.has(.choice) || Phrase(title).has(.choice)
        if phrase.forbids, !phrase.has(.condition), sentence?.text.endsWithColon == true || phrase.words.count <= 3 {
            return add(document.passage(of: blocks, title: title))
        }
        var runs: [[Block]] = zip(items, items.dropFirst() + [blocks.count]).map { Array(blocks[$0..<$1]) }
        if let text = doubt(aboutOrderOf: runs) {
            add(blocks, title: title, isChoice: true)
            return steps[steps.count - 1].doubts.append(Doubt(line: blocks[first].line, text: text))
        }
        if isChoice || mayExplain
            || phrase.begins(with: .circumstance) && !document.areInstructions(items.map { blocks[$0] })
        {
            return add(blocks, title: title, isChoice: isChoice)
        }
        let loose: [Block] = looseCode(after: runs)
        let doubts: [Doubt] = loose.prefix(1).map {
            Doubt(
                line: $0.line,
                text:
                    "The code below the list may belong to any item or none, so it has no hook. Do not run it twice."
            )
        }
        // Items without code of their own may need it, so the operator must see both at once.
        if let next = loose.first, ![Terms.condition, .otherwise].contains(where: Phrase(next.title).begins),
            items.allSatisfy({ document.listings(in: blocks[$0].lines).isEmpty })
        {
            var step: Instruction = document.passage(of: blocks, title: title)
            step.doubts = doubts
            return add(step)
        }
        runs[runs.count - 1].removeLast(loose.count)
        let introduction: Int = lead == nil ? first : first - 1
        if blocks[..<introduction].contains(where: { $0.kind == .code && document.hasCommands($0) }) {
            add(Array(blocks[..<introduction]), title: title)
            pending += blocks[introduction..<first]
        } else {
            pending += blocks[..<first]
        }
        let governs: Bool = sentence?.text.endsWithColon == true || phrase.has(.condition)
        under(governs ? lead : nil) { $0.read(items: runs, titled: title) }
        attach(loose)
        steps[steps.count - 1].doubts += doubts
    }

    /// What follows a list, if it has code that neither the layout nor a lead-in ties to the end of the list.
    private func looseCode(after runs: [[Block]]) -> [Block] {
        guard runs.count > 1, let last = runs.last, !runs.dropLast().joined().contains(where: { $0.kind == .code }),
            let code = last.firstIndex(where: { $0.kind == .code && document.hasCommands($0) })
        else { return [] }
        let item: Sentence? = document.sentences(in: last[0].lines).last
        let isAnnounced: Bool =
            document.listings(in: last[0].lines).isEmpty
            && (item?.text.endsWithColon == true || item?.phrase.has("following below") == true)
        let lead = Phrase(last[code - 1].title)
        let isNext: Bool = code > 1 && ([Terms.then, .verification].contains(where: lead.begins) || lead.forbids)
        return isAnnounced || isNext ? [] : Array(last.dropFirst())
    }

    private func doubt(aboutOrderOf runs: [[Block]]) -> String? {
        if document.isInventory(runs.map { $0[0] }) {
            return "This list names things, not actions. Its numbers may state no order."
        }
        guard document.areChapters(runs) else { return nil }
        return "These may be chapters with separate procedures, not steps. If so, make them headings and import again."
    }

    /// Each run is an item with the text up to the next one.
    private mutating func read(items runs: [[Block]], titled title: String) {
        var groups: [[[Block]]] = []
        for run in runs {
            if groups.last?.last.map({ areAlternatives($0, run) || differInMeans($0, run) }) != true {
                groups.append([])
            }
            groups[groups.count - 1].append(run)
        }
        var succession = Succession()
        for group in groups {
            let (item, rest): (Block, [Block]) = (group[0][0], Array(group.joined().dropFirst()))
            let hasBody: Bool =
                !rest.isEmpty || item.lines.count(where: document.hasText) > 1
                || document.lines[item.line].contains(":")
            let next: Int = steps.count
            if group.count == 1, hasNestedSteps(item) {
                if document.hasCommands(item.head) {
                    add([item.head], title: item.title)
                } else {
                    pending.append(item.head)
                }
                under(item.head) { $0.read(item.children, titled: item.title) }
                attach(rest)
            } else {
                add([item] + rest, title: item.stepInRow ?? item.title, isChoice: group.count > 1)
                if !zip(group, group.dropFirst()).allSatisfy(areAlternatives) {
                    steps[steps.count - 1].doubts.append(Doubt(line: item.line, text: Self.unordered))
                }
            }
            let risksData: Bool = document.risksData(in: [item.lines])
            succession.append(
                item.stepInRow ?? item.title,
                line: item.line,
                steps: next..<steps.count,
                hasBody: hasBody,
                risksData: risksData
            )
        }
        review(succession, under: title)
    }

    private func differInMeans(_ first: [Block], _ second: [Block]) -> Bool {
        var titles: [String] = [first[0], second[0]].map { $0.stepInRow ?? $0.title }
        // The means may follow a title in bold.
        if titles[0] == titles[1] { titles = [first[0], second[0]].map { document.lines[$0.line] } }
        return Means.areOnlyDifference(between: titles[0], and: titles[1])
    }

    private func areAlternatives(_ first: [Block], _ second: [Block]) -> Bool {
        let titles: [Phrase] = [Phrase(first[0].title), Phrase(second[0].title)]
        // The same command with a further option may be its variant.
        let commands: [String] = [first, second].compactMap {
            document.listings(in: $0[0].lines).first?.commands.first { !$0.hasPrefix("#") }
        }
        let words: [Set<Substring>] = commands.map { Set($0.split(separator: " ")) }
        return words.count == 2 && words[0].isStrictSubset(of: words[1]) || titles[1].begins(with: .otherwise)
            || titles[1].has("alternativ*") || titles.allSatisfy({ $0.words.first == "for" })
            || titles.allSatisfy { $0.begins(with: .condition) || $0.begins(with: .option) || $0.hasTrailingCondition }
            || Phrase(document.passage(of: first).text.stripped.last ?? "").tokens.last == "or"
    }

    /// What is nested below a condition, a choice or a prohibition must stay with it.
    private func hasNestedSteps(_ item: Block) -> Bool {
        item.children.contains { $0.kind == .numbered }
            && !document.sentences(in: item.head.lines).map(\.phrase).contains {
                $0.isBranch || $0.has(.condition) || $0.has(.choice) || $0.forbids
            }
    }

    private mutating func read(unnumbered blocks: [Block], titled title: String) {
        let tasks: [Block] = Array(blocks.drop { $0.kind == .prose })
        let texts: [[String]] = tasks.map { document.text(of: $0, keepsMarker: false).stripped }
        if let first = tasks.first, tasks.allSatisfy({ $0.kind == .task && !document.hasCommands($0) }),
            texts.allSatisfy({ $0.count == 1 })
        {
            pending += blocks.dropLast(tasks.count)
            let items: [String] = texts.flatMap(\.self)
            return add(
                Instruction(title: title, line: first.line, text: [], checklist: items, shown: tasks.map(\.lines))
            )
        }
        var (runs, hasCommands, isPreparation): ([[Block]], Bool, Bool) = ([[]], false, false)
        let isLinear: Bool = !blocks.contains { $0.kind == .prose && Phrase($0.title).begins(with: .otherwise) }
        var isInBranch: Bool = false
        for (block, next) in zip(blocks, blocks.dropFirst().map(\.kind) + [.prose]) {
            if block.kind == .prose, next == .code {
                let lead = Phrase(block.title)
                let isNext: Bool =
                    isPreparation || [Terms.then, .verification, .closingVerbs].contains(where: lead.begins)
                isInBranch = isInBranch || lead.isBranch
                if hasCommands, isLinear, isNext, !isInBranch { runs.append([]) }
                isPreparation = lead.begins(with: .openingVerbs)
            }
            hasCommands = hasCommands || block.kind == .code
            runs[runs.count - 1].append(block)
        }
        for run in runs { read(run: run, titled: runs.count > 1 ? run[0].title : title) }
    }

    /// A single listing is cut at comments such as "# 2. Restore".
    private mutating func read(run: [Block], titled title: String) {
        let code: [Int] = run.indices.filter { run[$0].kind == .code }
        guard code.count == 1, let index = code.first,
            let starts = document.listings(in: run[index].lines).first?.numberedLines, !starts.isEmpty,
            !Phrase(title).has(.choice),
            ![Terms.prohibition, .choice].contains(where: { document.says($0, in: run[..<index].suffix(1)) })
        else { return add(run, title: title) }
        pending += run[..<index]
        let cuts: [Int] = [run[index].line] + starts.dropFirst() + [run[index].lines.upperBound]
        let parts: [[Block]] = starts.indices.map {
            [Block(kind: .code, lines: cuts[$0]..<cuts[$0 + 1], title: document.lines[starts[$0]])]
        }
        under(run[..<index].last.flatMap { $0.title.endsWithColon ? $0 : nil }) { $0.read(items: parts, titled: title) }
        attach(Array(run[(index + 1)...]))
    }

    private mutating func under(_ lead: Block?, _ read: (inout StepReader) -> Void) {
        let outer: Int? = condition
        defer { condition = outer }
        if let lead {
            // A condition above the first step, or of the chosen branch, is that of the scenario.
            if !steps.isEmpty, !route.contains(lead.line),
                document.sentences(in: lead.lines).contains(where: \.phrase.statesCondition)
            {
                condition = lead.line
            }
            let text: String = document.text(of: lead).stripped.map(\.stripped).joined(separator: " ")
            path.append((lead.line, "[\(text.count > Self.maxLead ? "…" : "")\(text.suffix(Self.maxLead))]"))
        }
        read(&self)
        if lead != nil { path.removeLast() }
    }

    private mutating func add(_ blocks: [Block], title: String, at line: Int = 0, isChoice: Bool = false) {
        var step: Instruction = document.passage(of: blocks, title: title)
        if let row = blocks.first, row.isInTable {
            step.text = document.fields(of: row) + document.passage(of: Array(blocks.dropFirst())).text
        }
        (step.line, step.source) = (blocks.first?.line ?? line, step.shown)
        step.isChoice = isChoice
        step.isNumbered = blocks.first?.kind == .numbered && !path.contains { Phrase($0.text).has(.condition) }
        add(step)
    }

    private mutating func add(_ step: Instruction) {
        var step: Instruction = step
        let above: [String] = path.filter { $0.line < pending.first?.line ?? .max }.map(\.text)
        step.text = above + document.passage(of: pending).text + step.text
        step.shown += pending.map(\.lines)
        let opensScenario: Bool = steps.isEmpty || pending.contains { route.contains($0.line) }
        let isConditional: Bool =
            (step.isNumbered || !opensScenario)
            && (Phrase(step.title).statesCondition && step.isChoice || document.opensWithNotableCondition(step))
        step.condition = isConditional ? step.line : condition
        steps.append(step)
        pending = []
    }

    /// In characters. The first step below a longer lead-in has all of it.
    private static let maxLead: Int = 400

    /// Text after a step belongs to it, so that a warning is not shown too late. A checklist ends its step.
    private mutating func attach(_ blocks: [Block]) {
        pending += blocks
        guard let first = pending.first else { return }
        guard steps.last?.checklist.isEmpty == true else { return add([], title: first.title, at: first.line) }
        steps[steps.count - 1].append(document.passage(of: pending))
        pending = []
    }
}

extension Phrase {
    /// Japanese and Korean put "if" at the end of its clause.
    fileprivate var hasTrailingCondition: Bool {
        words.contains { $0.first?.isEastAsian == true && Terms.condition.matches($0) }
    }
}
