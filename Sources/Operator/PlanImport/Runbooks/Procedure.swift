/// A manual step, in the document's words.
struct Instruction {
    var title: String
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
    /// The line that makes all of it conditional or a fallback.
    var condition: Int?
    /// Whether nothing shows that it is needed as well as the other steps.
    var isUnproven: Bool = false
    var doubts: [Doubt] = []

    /// Adds what follows it in the document.
    mutating func append(_ other: Instruction) {
        text += other.text
        source += other.source
        shown += other.shown
    }
}

/// One contiguous part of the document, or one route through its forks. It becomes a scenario.
struct Procedure {
    /// It decides which shared steps apply.
    enum Purpose {
        case recovery
        /// A rollback or failback.
        case fallback
        /// A drill or a backup.
        case routine
    }

    let section: Section
    /// The sections around it, the outermost first.
    let ancestors: [Section]
    let purpose: Purpose
    /// The branches that it follows, the outermost first.
    var branches: [Section] = []
    /// All of the section but the other branches, in order. ``Surroundings`` adds to them.
    var steps: [Instruction]
    var doubts: [Doubt] = []

    /// What its first step quotes.
    var context: [Block] = []

    var title: String { (branches.last ?? section).heading?.title ?? "Recovery" }
    var line: Int { section.line }
    /// The title of the enclosing section, which tells equal titles apart.
    var parent: String {
        branches.isEmpty ? ancestors.dropFirst().last { $0.line != line }?.title ?? "" : section.title
    }
    var lines: Set<Int> { Set((headings.map(\.lines) + steps.flatMap(\.shown)).joined()) }

    /// The headings that name it, the outermost first.
    var headings: [Block] {
        (ancestors.dropFirst().filter {
            $0.line != line && !$0.phrase.consists(of: .collection, .procedure, .recovery, "disaster failure")
        } + [section] + branches)
        .compactMap(\.heading)
    }
}

extension Markdown {
    /// The blocks as they stand, without commands for a hook.
    func passage(of blocks: [Block], title: String = "") -> Instruction {
        Instruction(
            title: title,
            line: blocks.first?.line ?? 0,
            text: blocks.flatMap { text(of: $0) },
            shown: blocks.map(\.lines)
        )
    }

    /// The sections as one step, in which the operator decides as a reader of the document would.
    func choice(among sections: [Section], title: String) -> Instruction {
        var step: Instruction = passage(of: sections.flatMap(\.allBlocks), title: title)
        (step.source, step.isChoice) = (sections.flatMap(\.linesOutsideWarnings), true)
        return step
    }

    /// About as many bytes as the blocks take in a draft, where each line is indented.
    func size(of blocks: [Block]) -> Int {
        blocks.reduce(0) { lines[$1.lines].reduce($0) { $0 + $1.utf8.count + 16 } }
    }

    /// The blocks as text to read rather than to carry out.
    func quotation(of blocks: [Block]) -> [String] {
        passage(of: blocks).text.stripped.map { $0.isEmpty ? ">" : "> " + $0 } + [""]
    }
}

extension Section {
    var citation: String { "\"\(title.prefix(100))\" (line \(line + 1))" }

    fileprivate var linesOutsideWarnings: [Range<Int>] {
        role == .warning ? [] : blocks.map(\.lines) + children.flatMap(\.linesOutsideWarnings)
    }
}
