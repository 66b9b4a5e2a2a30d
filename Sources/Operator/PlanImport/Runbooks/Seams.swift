/// The places where a procedure goes on under another heading.
///
/// A heading can begin a fallback or another procedure in any words, so no list of words finds them all. Once work
/// has been done, a further part is required only if something shows that it continues that work. A chapter's number
/// does not.
struct Seams {
    /// The steps of each part for which nothing does.
    private(set) var unproven: [(steps: Range<Int>, doubt: Doubt)] = []
    private let parent: Section
    private let document: Markdown
    /// The last part that did more than prepare or check.
    private var work: Section?
    /// Whether a check has followed it, with which the procedure may have ended.
    private var isChecked: Bool = false

    init(in parent: Section, of document: Markdown) { (self.parent, self.document) = (parent, document) }

    /// `isChosen` says that the scenario is named after one of the parts.
    mutating func append(_ parts: [Section], steps: Range<Int>, isChosen: Bool) {
        guard let first = parts.first, !first.opens, first.role != .circumstance else { return }
        guard let part = parts.first(where: { !$0.closes }) else {
            isChecked = work != nil
            return
        }
        let blocks: [Block] = parts.flatMap(\.allBlocks)
        let isRisky: Bool = document.risksData(in: blocks.map(\.lines)) || document.restores(in: blocks)
        guard isRisky || blocks.contains(where: document.hasCommands) || part.evidence >= .list else { return }
        // A choice already tells the operator to decide.
        let matters: Bool =
            isRisky || parts.count == 1 && !part.isOptional && blocks.contains(where: document.hasCommands)
        if let work, !isChosen, matters, !continues(work, with: part, isRisky: isRisky) {
            let text: String =
                "\(part.citation) may be a fallback or a separate procedure. "
                + "Check that you need it after the steps above."
            unproven.append((steps, Doubt(line: part.line, text: text, question: Arrangement.question(about: parent))))
        }
        (work, isChecked) = (part, false)
    }

    private func continues(_ work: Section, with part: Section, isRisky: Bool) -> Bool {
        let isCalledStep: Bool =
            part.role == .step || part.mark != nil && (!part.phrase.isNumbered || parent.role.isStage)
        if isCalledStep || part.continues(work) || part.phrase.begins(with: .then)
            || parent.phrase.has(.ordered) || document.says(.ordered, in: parent.blocks)
        {
            return true
        }
        if isRisky, isChecked || parent.closes { return false }
        // "Recovery steps" announces the main work.
        if part.role == .body, !document.restores(in: work.allBlocks) { return true }
        // A numbered heading above one action is an item of a list. Above a list of its own, it may be a chapter.
        let isItem: Bool = part.mark != nil && [work, part].allSatisfy { $0.evidence < .steps && $0.stages.isEmpty }
        return part.phrase.isImperative
            ? part.mark != nil || !isRisky || work.phrase.isImperative
            : isItem && (!isRisky || !document.restores(in: work.allBlocks))
    }
}
