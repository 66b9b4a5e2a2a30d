/// Accounts for each line of the document: it is in a scenario, an objective or a contact, or else kept as a comment.
struct SectionMap {
    let outline: Section
    let document: Markdown
    /// The lines of each scenario.
    let scenarios: [(id: String, lines: Set<Int>)]
    let objectives: Set<Int>
    let contacts: Set<Int>

    private var placed: Set<Int> { objectives.union(contacts).union(scenarios.flatMap(\.lines)) }

    /// One for each heading, and one for the text before the first.
    var sections: [ImportSummary.Section] {
        var runs: [(level: Int, title: String, start: Int, content: [Int])] = [(0, "", 0, [])]
        for block in document.blocks {
            if case .heading(let level) = block.kind {
                runs.append((level, block.title, block.line, []))
            } else if block.kind != .tableHeader {
                runs[runs.count - 1].content += block.lines.filter(document.hasText)
            }
        }
        let placed: Set<Int> = placed
        return runs.filter { $0.level > 0 || !$0.content.isEmpty }.map { run in
            let lines: [Int] = [run.start] + run.content
            return ImportSummary.Section(
                firstLine: run.start + 1,
                lastLine: (run.content.last ?? run.start) + 1,
                level: run.level,
                heading: run.title,
                scenarios: scenarios.filter { lines.contains(where: $0.lines.contains) }.map(\.id),
                objectives: lines.contains(where: objectives.contains),
                contacts: lines.contains(where: contacts.contains),
                comments: !run.content.allSatisfy(placed.contains)
            )
        }
    }

    /// What is not placed, with the doubts about it. Headings and table headers whose content is placed are kept, but
    /// not listed.
    func rest(doubts: [Doubt]) -> (comments: [String], passages: [ImportSummary.Passage]) {
        var (comments, passages, isContinued): ([String], [ImportSummary.Passage], Bool) = ([], [], false)
        let (placed, notes): (Set<Int>, [Int: [Doubt]]) = (placed, Dictionary(grouping: doubts, by: \.line))
        let starts: Set<Int> = Set(outline.top.children.filter { !$0.isLabel }.map(\.line))
        for section in outline.descendants {
            if starts.contains(section.line) { isContinued = false }
            let hasContent: Bool = section.allBlocks.contains { $0.lines.contains(where: placed.contains) }
            for block in section.ownBlocks {
                for line in block.lines where document.hasText(at: line) {
                    let isFrame: Bool =
                        hasContent
                        && (line == section.heading?.line && !section.isLabel
                            || block.kind == .tableHeader && block.lines.count == 2)
                    defer { isContinued = !placed.contains(line) && !isFrame }
                    comments += notes[line]?.map(\.note) ?? []
                    guard !placed.contains(line) else { continue }
                    comments.append("\(line + 1): \(document.lines[line])")
                    guard !isFrame else { continue }
                    if isContinued {
                        passages[passages.count - 1].lastLine = line + 1
                    } else {
                        passages.append(
                            ImportSummary.Passage(firstLine: line + 1, lastLine: line + 1, heading: section.title)
                        )
                    }
                }
            }
        }
        let head: [String] = [
            "The rest of the document, by line. Move what you need into the plan, and delete this.", "",
        ]
        return (comments.isEmpty ? [] : (head + comments).commented, passages)
    }
}
