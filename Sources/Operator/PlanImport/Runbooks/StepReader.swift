/// A part of a procedure that becomes a manual step.
struct Instruction {
    var title: String
    var line: Int
    var text: [String]
    var checklist: [String] = []
    /// The lines of shell in its text.
    var commands: [String] = []
    /// Headings before it that tell an operator nothing, such as "Recovery steps".
    var comments: [String] = []
}

/// Cuts a section into steps. All of its text ends up in a step or in the description.
struct StepReader {
    private let document: Markdown
    private var procedure: Procedure
    /// Text that introduces the next step.
    private var pending: [String] = []
    private var comments: [String] = []

    /// `nil` if the section has no steps.
    static func procedure(of section: Section, under parent: String, in document: Markdown) -> Procedure? {
        let heading: [String] = section.heading.map { document.text(of: $0) } ?? []
        var reader = StepReader(
            document: document,
            procedure: Procedure(title: section.title, parent: parent, heading: heading, blocks: section.allBlocks)
        )
        reader.read(section, isTop: true)
        guard !reader.procedure.steps.isEmpty else { return nil }
        reader.pending += reader.comments
        reader.extendLastStep()
        return reader.procedure
    }

    private mutating func read(_ section: Section, isTop: Bool) {
        if !isTop, let heading = section.heading {
            let hasCommands: Bool = section.allBlocks.contains {
                $0.kind == .numbered || $0.listings.contains(where: \.isActionable)
            }
            if section.role == .circumstance, !hasCommands || section.phrase.has("prevention symptom* cause*"),
                section.children.isEmpty
            {
                procedure.description += section.allBlocks.flatMap { document.text(of: $0) }
                return
            }
            if Phrase(section.title).consists(of: .procedure), section.role != .step {
                comments += document.text(of: heading).stripped
            } else {
                pending += document.text(of: heading)
            }
        }
        let before: Int = procedure.steps.count
        readBlocks(of: section, isTop: isTop)
        if procedure.steps.count > before {
            extendLastStep()
        } else if isTop, !section.children.isEmpty {
            procedure.description += pending
            pending = []
        } else if isTop
            || (section.blocks.isEmpty
                ? section.role == .step && section.children.isEmpty
                : section.role == .step || section.role == .part || !section.isLabel)
        {
            addStep(
                section.title,
                at: section.ownBlocks.first?.lines.lowerBound ?? 0,
                commands: section.blocks.flatMap(\.commands)
            )
        } else if !section.blocks.isEmpty, before > 0 {
            extendLastStep()
        }
        for child in section.children { read(child, isTop: false) }
    }

    private mutating func readBlocks(of section: Section, isTop: Bool) {
        let blocks: [Block] = section.blocks
        let lastNumbered: Int? = blocks.lastIndex { $0.kind == .numbered }
        let areBulletsSteps: Bool = lastNumbered == nil && section.role != .step && blocks.areInstructions(.bullet)
        let before: Int = procedure.steps.count
        for (index, block) in blocks.enumerated() {
            let (line, hasStep): (Int, Bool) = (block.lines.lowerBound, procedure.steps.count > before)
            let previous: Block? = index > 0 ? blocks[index - 1] : nil
            let isActionable: Bool = block.listings.contains(where: \.isActionable)
            let item: [String] = document.text(
                of: block,
                keepsMarker: ![.numbered, .bullet, .task].contains(block.kind)
            )
            if block.kind == .numbered || block.kind == .bullet && areBulletsSteps
                || block.kind == .task && item.stripped.count > 1
            {
                pending += item
                addStep(block.title.isEmpty ? section.title : block.title, at: line, commands: block.commands)
            } else if let title = block.stepInRow {
                pending += document.fields(of: block)
                addStep(title, at: line, commands: block.commands)
            } else if block.kind == .tableHeader, blocks.dropFirst(index + 1).first?.stepInRow != nil,
                block.lines.count == 2
            {
                comments.append(document.lines[line])
            } else if block.kind == .task {
                if previous?.kind != .task || procedure.steps.last?.checklist.isEmpty != false {
                    addStep(section.title, at: line)
                }
                procedure.steps[procedure.steps.count - 1].checklist += item.stripped
            } else if hasStep,
                previous?.kind == .numbered && block.kind != .prose || block.kind != .prose && index < lastNumbered ?? 0
                    || section.role == .step
            {
                pending += item.isEmpty ? [] : document.text(of: block)
                extendLastStep(commands: isActionable ? block.commands : [])
            } else if block.kind == .code, section.role != .step, let parts = block.listings.first?.numberedParts,
                !parts.isEmpty
            {
                add(parts, of: block)
            } else {
                pending += document.text(of: block)
                guard isActionable else { continue }
                let candidates: [String?] = [
                    isTop || hasStep || section.role == .part ? nil : section.title,
                    previous.flatMap { Phrase($0.title).isImperative ? $0.title : nil }, block.listings.first?.comment,
                ]
                addStep(candidates.compactMap(\.self).first ?? section.title, at: line, commands: block.commands)
            }
        }
    }

    private mutating func add(_ parts: [(title: String, listing: Listing)], of block: Block) {
        var rest: Range<Int> = block.lines
        for (index, part) in parts.enumerated() {
            let end: Int = index + 1 < parts.count ? parts[index + 1].listing.firstLine : rest.upperBound
            pending += document.text(of: Block(kind: .code, lines: rest.prefix { $0 < end }))
            rest = rest.drop { $0 < end }
            addStep(part.title, at: part.listing.firstLine, commands: part.listing.commands)
        }
    }

    private mutating func addStep(_ title: String, at line: Int, commands: [String] = []) {
        procedure.steps.append(
            Instruction(title: title, line: line, text: pending, commands: commands, comments: comments)
        )
        (pending, comments) = ([], [])
    }

    private mutating func extendLastStep(commands: [String] = []) {
        procedure.steps[procedure.steps.count - 1].text += pending
        procedure.steps[procedure.steps.count - 1].commands += commands
        pending = []
    }
}
