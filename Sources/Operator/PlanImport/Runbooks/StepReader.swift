/// Cuts the blocks under one heading into steps, in order. All of their text ends up in a passage.
struct StepReader {
    private let document: Markdown
    private let title: String
    /// Whether the text refers to steps by their numbers, which the operator must then see.
    private let keepsNumbers: Bool
    private var passages: [Instruction] = []
    /// Text since the last step.
    private var pending: [Block] = []
    /// Whether the last step is one of several ways, such as "Option A".
    private var isInBranch: Bool = false
    /// Whether the last step is a whole code block outside any list.
    private var followsListing: Bool = false

    /// Without lists and commands, the result is one preface. In a section that `isStep`, only lists are cut.
    static func passages(of blocks: [Block], titled title: String, isStep: Bool = false, in document: Markdown)
        -> [Instruction]
    {
        var reader = StepReader(
            document: document,
            title: title,
            keepsNumbers: document.says("step steps", in: blocks.filter(\.isItem))
        )
        if isStep, !blocks.contains(where: { $0.kind == .numbered || $0.kind == .task || $0.stepInRow != nil }) {
            reader.pending = blocks
        } else {
            reader.read(blocks)
        }
        reader.flush()
        return reader.passages
    }

    private mutating func read(_ blocks: [Block]) {
        let lastNumbered: Int = blocks.last { $0.kind == .numbered }?.line ?? -1
        var (rest, isInList): (ArraySlice<Block>, Bool) = (blocks[...], false)
        while let block = rest.first {
            let run: [Block] = block.isItem ? Array(rest.prefix { $0.kind == block.kind }) : [block]
            rest = rest.dropFirst(run.count)
            let isCode: Bool = block.kind == .code && document.hasCommands(block)
            if block.isItem || isCode, isForbidden {
                let warning: [Block] = pending.suffix(1) + run
                pending.removeLast()
                flush()
                passages.append(document.passage(.remark, of: warning))
            } else if block.number == 1, followsListing, lead?.instructs == false,
                !run.contains(where: document.hasCommands)
            {
                // It may say what the commands do, which must not be done a second time.
                pending += run
            } else if block.kind == .numbered {
                if block.number == 1, !document.areInstructions(run), lead?.phrase.begins(with: .circumstance) == true,
                    block.line < lastNumbered,
                    run.last?.line != lastNumbered
                {
                    pending += run
                    continue
                }
                add(list: run)
                isInList = true
            } else if let action = block.stepInRow {
                add(block, title: action, text: document.fields(of: block))
            } else if isInList, block.line < lastNumbered || pending.isEmpty && block.kind == .code {
                // What is not indented below its item.
                pending.append(block)
                if block.kind != .prose { flush() }
            } else if block.kind == .task {
                add(tasks: run)
            } else if block.kind == .bullet, document.areInstructions(run) || run.allSatisfy(document.hasCommands),
                lead?.phrase.begins(with: .circumstance) != true
            {
                add(list: run)
            } else if isCode {
                add(code: block)
            } else {
                pending += run
            }
        }
    }

    /// The sentence that introduces the next block.
    private var lead: Sentence? {
        pending.last.flatMap { $0.kind == .prose ? document.sentences(in: $0.lines).last : nil }
    }

    /// After "Never do this:".
    private var isForbidden: Bool {
        guard let lead, lead.spans.isEmpty, lead.phrase.forbids, !lead.phrase.has(.condition) else { return false }
        return lead.text.endsWithColon && !lead.instructs || lead.phrase.words.count <= 3 && !lead.text.contains(".")
    }

    private mutating func add(list items: [Block]) {
        let isOptional: Bool = passages.hasSteps && items[0].number ?? 1 == 1 && lead.map { $0.phrase.isBranch } == true
        if lead?.phrase.has(.choice) ?? Phrase(title).has(.choice) || isOptional {
            return add(
                document.passage(.step, of: items, title: lead?.text ?? title, isChoice: true),
                opening: lead?.phrase
            )
        }
        for item in items {
            guard hasNestedSteps(item) else {
                add(
                    item,
                    title: item.title,
                    text: document.text(of: item, keepsMarker: keepsNumbers && item.number != nil)
                )
                continue
            }
            let head: [String] = document.text(of: item.head, keepsMarker: keepsNumbers)
            if document.hasCommands(item.head) {
                add(item.head, title: item.title, text: head)
            } else {
                flush()
                passages.append(Instruction(kind: .preface, line: item.line, text: head, shown: [item.head.lines]))
            }
            passages += Self.passages(of: item.children, titled: item.title, in: document)
            isInBranch = false
        }
    }

    /// What is nested below a condition, a choice or a prohibition must stay with it.
    private func hasNestedSteps(_ item: Block) -> Bool {
        let nested: [Block] = item.children.filter(\.isItem)
        guard
            nested.contains(where: { $0.kind == .numbered })
                || nested.count > 1 && nested.allSatisfy({ Phrase($0.title).isImperative && document.hasCommands($0) })
        else { return false }
        return !document.sentences(in: item.head.lines).map(\.phrase).contains {
            $0.isBranch || $0.has(.condition) || $0.has(.choice) || $0.forbids
        }
    }

    private mutating func add(tasks: [Block]) {
        let texts: [[String]] = tasks.map { document.text(of: $0, keepsMarker: false).stripped }
        guard texts.allSatisfy({ $0.count == 1 }), !tasks.contains(where: document.hasCommands) else {
            return add(list: tasks)
        }
        add(
            Instruction(
                kind: .step,
                title: title,
                line: tasks[0].line,
                text: [],
                checklist: texts.flatMap(\.self),
                shown: tasks.map(\.lines)
            ),
            opening: nil
        )
    }

    private mutating func add(code block: Block) {
        let listing: Listing? = document.listings(in: block.lines).first
        let starts: [Int] = lead?.phrase.isBranch == true ? [] : listing?.numberedLines ?? []
        guard !starts.isEmpty else {
            let name: String = lead.flatMap { $0.phrase.isImperative ? $0.text : nil } ?? listing?.comment ?? title
            var step: Instruction = document.passage(.step, of: [block], title: name)
            step.source = pending.suffix(1).map(\.lines) + step.source
            let first: Phrase? = pending.last.map { Phrase($0.title) }
            defer { followsListing = true }
            // Nothing says that it is the next step rather than another way, so the operator reads both together.
            if followsListing, name == title, passages.last?.kind == .step, first?.isBranch != true,
                lead?.phrase.isBranch != true
            {
                pending.append(block)
                return flush()
            }
            return add(
                step,
                opening: first?.isBranch == true ? first : lead?.phrase ?? listing?.comment.map { Phrase($0) }
            )
        }
        let cuts: [Int] = [block.line] + starts.dropFirst() + [block.lines.upperBound]
        for (index, start) in starts.enumerated() {
            let part = Block(kind: .code, lines: cuts[index]..<cuts[index + 1])
            add(part, title: document.lines[start], text: document.text(of: part))
        }
    }

    private mutating func add(_ block: Block, title: String, text: [String]) {
        let step = Instruction(
            kind: .step,
            title: title.isEmpty ? self.title : title,
            line: block.line,
            text: text,
            source: [block.lines],
            shown: [block.lines],
            isNumbered: block.kind == .numbered
        )
        let opening = Phrase(title)
        // In a list, "On the standby, …" says where, not whether.
        add(step, opening: opening.isVariant && !opening.begins(with: .option) ? nil : opening)
    }

    /// Alternatives never follow each other: they join one step, in which the operator chooses.
    private mutating func add(_ step: Instruction, opening: Phrase?) {
        let isBranch: Bool = opening?.isBranch == true || opening?.hasTrailingCondition == true
        defer { (isInBranch, followsListing) = (isBranch, false) }
        let followsOr: Bool = pending.count == 1 && lead?.phrase.consists(of: .otherwise) == true
        if let last = passages.last, last.kind == .step,
            isBranch && isInBranch || followsOr || opening?.begins(with: .otherwise) == true
                || Phrase(last.text.stripped.last ?? "").tokens.last == "or"
        {
            flush()
            passages[passages.count - 1].append(step)
            passages[passages.count - 1].isChoice = true
            return
        }
        let introduces: Bool =
            pending.last?.kind == .tableHeader || step.source.first == pending.last?.lines
            || lead.map { !$0.text.stripped.hasSuffix(".") && $0.spans.isEmpty } == true
        let introduction: Block? = introduces ? pending.popLast() : nil
        flush()
        if let introduction { passages.append(document.passage(.preface, of: [introduction])) }
        passages.append(step)
    }

    /// Text after a step belongs to it, so that a warning is never shown too late.
    private mutating func flush() {
        guard !pending.isEmpty else { return }
        if passages.last?.kind == .step, passages.last?.checklist.isEmpty == true {
            passages[passages.count - 1].append(document.passage(.step, of: pending))
        } else {
            passages.append(document.passage(passages.hasSteps ? .remark : .preface, of: pending))
        }
        pending = []
    }
}

extension Phrase {
    /// Such as "Kubernetes", "From a snapshot" or "Option B".
    var isVariant: Bool {
        consists(of: .platform) || begins(with: .means) || words.first == "for"
            || begins(with: .option) && enumeration != nil
    }

    /// Japanese and Korean put "if" at the end of its clause.
    fileprivate var hasTrailingCondition: Bool {
        words.contains { $0.first?.isEastAsian == true && Terms.condition.matches($0) }
    }

    /// Whether what it introduces applies only sometimes.
    var isBranch: Bool { isVariant || begins(with: .condition) || begins(with: .otherwise) }
}
