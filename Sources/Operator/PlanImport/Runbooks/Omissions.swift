/// The instructions that no procedure has. A heading cannot prove that they are not needed, so each scenario names them.
struct Omissions {
    /// One for each main section that has any.
    private(set) var doubts: [Doubt] = []

    private let document: Markdown
    /// The code blocks that only set variables.
    private var settings: [(block: Block, names: Set<Substring>)] = []

    init(from procedures: [Procedure], in top: Section, of document: Markdown, answers: Answers) {
        self.document = document
        let placed: Set<Int> = Set(procedures.flatMap(\.lines))
        for section in top.children {
            let question: ImportQuestion = SectionUse.question(about: section)
            guard SectionUse(question, in: answers) != .omitted else { continue }
            let rest: [Block] = section.allBlocks.filter { !$0.lines.contains(where: placed.contains) }
            let isWhole: Bool = rest.count == section.allBlocks.count
            settings += rest.compactMap { block in document.variables(setBy: block).map { (block, $0) } }
            guard document.evidence(in: rest) >= .commands || isWhole && Phrase(section.title).has(.condition) else {
                continue
            }
            doubts.append(
                Doubt(
                    line: section.line,
                    text:
                        "\"\(section.title)\" has instructions that were left out. Check whether a scenario needs them.",
                    question: isWhole && answers[question] == nil ? question : nil
                )
            )
        }
    }

    /// For the first step of each scenario.
    var notes: [String] {
        guard !doubts.isEmpty else { return [] }
        let lines: String = doubts.prefix(10).map { "\($0.line + 1)" }.joined(separator: ", ")
        let more: String = doubts.count > 10 ? ", …" : ""
        return [
            "REVIEW: Instructions below line \(lines)\(more) of the document were left out. Check whether you need them."
        ]
    }

    /// The procedure, after the nearest earlier block that sets a variable which it uses.
    func completing(_ procedure: Procedure) -> Procedure {
        guard !settings.isEmpty else { return procedure }
        let text: String = procedure.passages.flatMap(\.text).joined(separator: "\n")
        let used: Set<Substring> = Set(text.matches(of: /\$\{?(\w+)/).map(\.1)).filter { !text.contains("\($0)=") }
        guard
            let block = settings.last(where: { $0.block.line < procedure.line && !$0.names.isDisjoint(with: used) })?
                .block
        else { return procedure }
        var step: Instruction = document.passage(.step, of: [block], title: "Set variables")
        step.doubts = [
            Doubt(
                line: block.line,
                text: "Later steps use the variables from line \(block.line + 1). Check their values."
            )
        ]
        var completed: Procedure = procedure
        completed.passages.insert(step, at: 0)
        return completed
    }
}

extension Markdown {
    /// `nil` if the block does anything else.
    fileprivate func variables(setBy block: Block) -> Set<Substring>? {
        guard block.kind == .code else { return nil }
        let code: [String] = lines[block.lines].map(\.stripped).filter { !"#`~".contains($0.first ?? "#") }
        let names: [Substring] = code.compactMap { $0.wholeMatch(of: /(?:export )?(\w+)=\S*(?:\s+#.*)?/)?.1 }
        return !names.isEmpty && names.count == code.count ? Set(names) : nil
    }
}
