/// The items of one list, or the subsections of one section, that have become consecutive steps.
///
/// Authors number alternatives too, so numbers alone prove no sequence. Instructions for different things do, and so do
/// the stages of an incident and words such as "then". Other parts keep their place, with a doubt.
struct Succession {
    private var parts: [Part] = []

    /// `hasBody` says whether there is more to it than the title.
    mutating func append(_ title: String, line: Int, steps: Range<Int>, hasBody: Bool, risksData: Bool = false) {
        parts.append(Part(title, line: line, steps: steps, hasBody: hasBody, risksData: risksData))
    }

    /// By the steps of each part. Both parts of a pair get one: after the first, the harm may be done.
    func doubts(under lead: String, isEnglish: Bool, question: ImportQuestion? = nil) -> [Range<Int>: Doubt] {
        guard !Phrase(lead).has(.ordered), !Phrase(lead).has("order sequence") else { return [:] }
        // Labels cannot be told from instructions without knowing the verbs. Those of a checklist all apply.
        let doubtsLabels: Bool = isEnglish && !Phrase(lead).has(.verification) && !Phrase(lead).has(Self.checklists)
        var (found, remedy): ([Range<Int>: Doubt], Part?) = ([:], nil)
        for (previous, part) in zip(parts, parts.dropFirst()) {
            if previous.remedy != nil { remedy = previous }
            // A label orders nothing, so it does not show that data must be replaced after a recovery.
            let earlier: Part? = previous.isLabel ? previous : part.risksData ? remedy : nil
            let neighbour: Part? = doubtsLabels && part.isLabel ? earlier : nil
            guard !part.isNext, let rival = neighbour ?? remedy.flatMap({ part.repeats($0) ? $0 : nil }) else {
                continue
            }
            for (one, other) in [(rival, part), (part, rival)] where found[one.steps] == nil {
                let text: String =
                    "\"\(one.name)\" may be an alternative to \"\(other.name)\" (line \(other.line + 1)). "
                    + "Check whether you need both, and skip what does not apply."
                found[one.steps] = Doubt(line: one.line, text: text, question: question)
            }
        }
        return found
    }

    private static let checklists: Terms = "checklist* checks prereq* post"
}

private struct Part {
    let line: Int
    let steps: Range<Int>
    let risksData: Bool
    /// The title up to a colon, without its number.
    let name: String
    /// Whether it only names a thing, and is neither called a step nor a stage of an incident.
    let isLabel: Bool
    /// Whether it says that it comes after another.
    let isNext: Bool
    /// The word with which it recovers or closes something.
    let remedy: String?
    /// What the remedy is applied to.
    private let object: Set<String>
    private let isInstruction: Bool

    init(_ title: String, line: Int, steps: Range<Int>, hasBody: Bool, risksData: Bool) {
        let clauses: [Substring] = title.withoutAsides.split(whereSeparator: ":：—–".contains)
            .filter { !Phrase($0).words.allSatisfy(Terms.step.matches) }
        (self.line, self.steps, self.risksData) = (line, steps, risksData)
        name = String((clauses.first ?? "").drop { !$0.isLetter }.prefix(60)).stripped
        let phrase = Phrase(Phrase(name).words.drop(while: Terms.step.matches).joined(separator: " "))
        let isStage: Bool = [Self.stages, .before, .preparation, .verification, .after, .reference].contains(
            where: phrase.has
        )
        isInstruction = phrase.isImperative
        isNext = phrase.begins(with: .then) || phrase.has("remaining next")
        isLabel =
            (hasBody || clauses.count > 1) && (1...5).contains(phrase.words.count) && !isInstruction && !isStage
            && !Phrase(title).isStep && !phrase.begins(with: .condition) && !phrase.consists(of: .procedure)
        let task: [String] = phrase.words.prefix { !Terms.means.matches($0) && $0 != "to" }
            .filter { !Terms.filler.matches($0) && !Self.qualifiers.matches($0) }
        let isRemedy: (String) -> Bool = { Terms.recovery.matches($0) || Self.remedies.matches($0) }
        let isSentence: Bool = isInstruction || task.count > 4
        remedy = isStage ? nil : task.prefix(isSentence ? 1 : .max).first(where: isRemedy)
        object = Set(task.filter { !isRemedy($0) }.map { $0.hasSuffix("s") ? String($0.dropLast()) : $0 })
    }

    /// Whether both may recover the same thing. Unless both are instructions, one that names none may mean any.
    func repeats(_ other: Part) -> Bool {
        guard let remedy, let earlier = other.remedy else { return false }
        let isVague: Bool = (object.isEmpty || other.object.isEmpty) && !(isInstruction && other.isInstruction)
        return object == other.object || isVague && remedy.prefix(4) == earlier.prefix(4)
    }

    private static let remedies: Terms = "close closure fail roll"
    /// They say how or how much, but not what.
    private static let qualifiers: Terms = """
        all full complete entire whole partial selective specific single bulk manual* automat* emergency quick script
        procedure run execute perform initiate trigger attempt try over back point time
        """
    private static let stages: Terms = """
        detect* assess* analysis declar* initial initiation immediate activation isolation notif* cutover check* test*
        monitor* cleanup teardown document* report* review cause* timeline temporary gradual*
        """
}
