/// A part of the document that becomes a scenario.
struct Procedure {
    var title: String
    /// The title of the enclosing section, which tells equal titles apart.
    var parent: String
    var heading: [String] = []
    var description: [String] = []
    var steps: [Instruction] = []
    /// All that it was made from.
    var blocks: [Block]
}

/// Decides which sections are runbooks, and which of their subsections belong to them.
struct ProcedureSearch {
    let document: Markdown

    func procedures(in outline: Section) -> [Procedure] {
        search(outline, parent: "", isTop: true, isBackground: false)
            .sorted { $0.blocks.first?.lines.lowerBound ?? 0 < $1.blocks.first?.lines.lowerBound ?? 0 }
    }

    /// `isTop` holds for the document and its title. `isBackground` holds below headings such as "Backup strategy".
    private func search(_ section: Section, parent: String, isTop: Bool, isBackground inherited: Bool) -> [Procedure] {
        let isBackground: Bool =
            switch section.role {
            case .reference, .routine, .circumstance: !isTop
            case .incident, .recovery, .step: false
            case .part, .unknown: inherited || section.phrase.has(.routine)
            }
        let members: Set<Int> = members(of: section, isTop: isTop)
        var own: Section = section
        own.children = members.sorted().map { section.children[$0] }
        let whole: Procedure? =
            isRunbook(own, isBackground: isBackground)
            ? StepReader.procedure(of: own, under: parent, in: document) : nil
        let others: [Section] = section.children.indices.filter { whole == nil || !members.contains($0) }.map {
            section.children[$0]
        }
        return (whole.map { [$0] } ?? section.blocks.compactMap { procedure(inRow: $0, under: section.title) })
            + others.flatMap { child in
                search(
                    child,
                    parent: isTop ? "" : section.title,
                    isTop: section.heading == nil && section.children.count == 1,
                    isBackground: isBackground
                )
            }
    }

    /// The subsections that continue a section's runbook, as opposed to having their own.
    private func members(of section: Section, isTop: Bool) -> Set<Int> {
        let children: [Section] = section.children
        let steps: [Int] = children.indices.filter { children[$0].role == .step }
        let separate: Set<Int> = Set(children.indices.filter { isSeparate(children[$0], in: section) })
        let isOneRunbook: Bool = separate.allSatisfy { children[$0].phrase.begins(with: .fallback) }
        let lists: [Int] = children.indices.filter { children[$0].phrase.words.last == "steps" }
        return Set(
            children.indices.filter { index in
                let child: Section = children[index]
                if let first = steps.first, let last = steps.last, (first...last).contains(index),
                    child.role != .incident
                {
                    return true
                }
                // "Database recovery" with nothing but "Scenario: corruption" below it.
                if !isTop, children.count == 1, section.role == .recovery, !section.phrase.has(.collection),
                    child.phrase.begins(with: .scenario)
                {
                    return true
                }
                if separate.contains(index) { return false }
                if !isTop, isOneRunbook, lists == [index] { return true }
                if child.isLabel, section.heading != nil, !isTop { return true }
                if section.role == .incident || section.phrase.has("checklist") {
                    return !isTop || child.role != .reference
                }
                return (child.role == .part || child.role == .circumstance && !isTop)
                    && (isOneRunbook || !steps.isEmpty || section.blocks.contains { $0.kind == .numbered })
            }
        )
    }

    private func isSeparate(_ child: Section, in section: Section) -> Bool {
        guard child.role != .step else { return false }
        if section.role == .incident {
            return child.role == .incident && (!child.isLabel || child.phrase.begins(with: .scenario))
        }
        if child.isLabel {
            return child.role == .incident && section.children.count { $0.role == .incident } > 1
                || section.heading == nil && child.role == .recovery
        }
        return child.role == .incident || child.role == .recovery
            || child.children.contains { isSeparate($0, in: child) || !$0.isLabel && $0.role == .unknown }
    }

    private func isRunbook(_ section: Section, isBackground: Bool) -> Bool {
        let parts: [Section] = section.descendants.filter { $0.role != .circumstance || $0.phrase.has("rto rpo") }
        let blocks: [Block] = parts.flatMap(\.blocks)
        if parts.contains(where: { $0.role == .step }) || blocks.contains(where: { $0.stepInRow != nil }) {
            return true
        }
        if isBackground { return section.role != .reference && blocks.areInstructions(.numbered) }
        if blocks.contains(where: {
            $0.kind == .numbered || $0.kind == .task || $0.listings.contains(where: \.isActionable)
        }) {
            return true
        }
        guard [.incident, .recovery, .part].contains(section.role) else { return false }
        if parts.contains(where: { $0.blocks.areInstructions(.bullet) }) { return true }
        return section.role == .incident && parts.contains { $0.role == .part }
            || blocks.contains {
                Phrase($0.title).consists(of: .procedure)
                    || $0.kind == .prose && Phrase($0.title).isImperative
                    || [.prose, .bullet].contains($0.kind) && !$0.commands.isEmpty
            }
    }

    /// A row of a table such as "Scenario | Response".
    private func procedure(inRow block: Block, under parent: String) -> Procedure? {
        guard case .row(let header, let cells) = block.kind, let title = cells.first,
            Phrase(header.first ?? "").has("scenario failure incident disaster event"),
            let action = zip(header, cells).dropFirst().first(where: { Phrase($0.0).consists(of: .procedure) })
        else { return nil }
        let step = Instruction(
            title: action.1,
            line: block.lines.lowerBound,
            text: document.fields(of: block),
            commands: block.commands
        )
        return Procedure(title: title, parent: parent, heading: [title], steps: [step], blocks: [block])
    }
}

extension [Block] {
    /// Whether at least half of the items of this kind begin with a verb.
    func areInstructions(_ kind: Block.Kind) -> Bool {
        let orders: Int = count { $0.kind == kind && Phrase($0.title).isImperative }
        return orders > 0 && orders * 2 >= count { $0.kind == kind }
    }
}

extension Block {
    /// The action in a row of a table such as "Step | Action | Owner".
    var stepInRow: String? {
        guard case .row(let header, let cells) = kind, let first = header.first,
            Phrase(first).consists(of: "step")
                || first == "#" && header.contains(where: { Phrase($0).has("step action task") })
        else { return nil }
        return cells.first { $0.contains(where: \.isLetter) }
    }
}

extension Markdown {
    /// A table row with one line for each column, or as it is written if it has more than the text of its cells.
    func fields(of row: Block) -> [String] {
        guard case .row(let header, let cells) = row.kind,
            Phrase(cells.joined(separator: " ")).tokens == Phrase(lines[row.lines].joined(separator: " ")).tokens
        else { return text(of: row) }
        return zip(header, cells).map { "\($0): \($1)" }
    }
}
