/// A passage of a procedure, in the document's words.
struct Instruction {
    enum Kind {
        /// It becomes a manual step.
        case step
        /// It is shown with the next step.
        case preface
        /// It is shown with the previous step.
        case remark
        /// It describes the scenario.
        case description
    }

    var kind: Kind
    var title: String = ""
    var line: Int
    var text: [String]
    var checklist: [String] = []
    /// The lines from which its commands come.
    var source: [Range<Int>] = []
    /// All lines that it shows.
    var shown: [Range<Int>] = []
    /// Whether the operator decides if it applies, or which part of it.
    var isChoice: Bool = false
    /// Whether it is an item of a numbered list, so that the author has given it its place.
    var isNumbered: Bool = false
    var doubts: [Doubt] = []

    /// Adds what follows it in the document.
    mutating func append(_ other: Instruction) {
        text += other.text
        checklist += other.checklist
        source += other.source
        shown += other.shown
        doubts += other.doubts
        isChoice = isChoice || other.isChoice
    }
}

/// One way through a part of the document, which becomes a scenario.
struct Procedure {
    /// It decides which shared steps apply.
    enum Purpose {
        case recovery
        /// A rollback or failback.
        case fallback
        /// A drill or a backup.
        case routine
    }

    /// The headings that name it, the outermost first.
    var headings: [Block]
    /// The title of the enclosing section, which tells equal titles apart.
    var parent: String = ""
    var purpose: Purpose = .recovery
    var passages: [Instruction]
    var doubts: [Doubt] = []

    var title: String { headings.last?.title ?? "Recovery" }
    var line: Int { headings.last?.line ?? passages.first?.line ?? 0 }
    /// Whether it comes from a row or an item, and so has no heading in the document.
    var isEntry: Bool { headings.last?.lines.isEmpty == true }
    var lines: Set<Int> { Set((headings.map(\.lines) + passages.flatMap(\.shown)).joined()) }
    var description: [String] { passages.filter { $0.kind == .description }.flatMap(\.text) }

    /// With their prefaces and remarks.
    var steps: [Instruction] {
        var (steps, pending): ([Instruction], [Instruction]) = ([], [])
        for var passage in passages {
            switch passage.kind {
            case .description: break
            case .remark where pending.isEmpty && !steps.isEmpty: steps[steps.count - 1].append(passage)
            case .preface, .remark: pending.append(passage)
            case .step:
                passage.text = pending.flatMap(\.text) + passage.text
                passage.doubts = pending.flatMap(\.doubts) + passage.doubts
                steps.append(passage)
                pending = []
            }
        }
        for passage in pending where !steps.isEmpty { steps[steps.count - 1].append(passage) }
        return steps
    }
}

extension [Instruction] {
    var hasSteps: Bool { contains { $0.kind == .step } }

    /// With a doubt at the first step.
    func noting(_ doubt: Doubt?) -> [Instruction] {
        guard let doubt, let first = firstIndex(where: { $0.kind == .step }) else { return self }
        var noted: [Instruction] = self
        noted[first].doubts.append(doubt)
        return noted
    }
}

extension Markdown {
    /// The blocks as one passage. Only a step has commands.
    func passage(_ kind: Instruction.Kind, of blocks: [Block], title: String = "", isChoice: Bool = false)
        -> Instruction
    {
        let lines: [Range<Int>] = blocks.map(\.lines)
        return Instruction(
            kind: kind,
            title: title,
            line: blocks.first?.line ?? 0,
            text: blocks.flatMap { text(of: $0) },
            source: kind == .step ? lines : [],
            shown: lines,
            isChoice: isChoice
        )
    }
}
