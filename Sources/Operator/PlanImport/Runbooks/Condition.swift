extension Phrase {
    /// Whether it is for when the usual way has failed or is not available.
    var isLastResort: Bool {
        has("last_resort final_resort else_fails failing_that nuclear_option dernier_recours último_recurso")
            || begins(with: "fallback otherwise") || begins(with: "as") && has("fallback")
            || has("if should") && has("that_fails this_fails it_fails that_fail this_fail above_fails still not_help")
    }

    /// Whether a heading, a lead-in or the first sentence of a step limits when it applies. "Check if" does not.
    var statesCondition: Bool {
        isLastResort || Phrase(words.drop(while: Terms.step.matches).joined(separator: " ")).begins(with: .condition)
            || has("only_if if_needed if_necessary if_required when_no if_no") && !begins(with: "check verify see")
            || ["optional", "fallback"].contains(words.last) && !isImperative
    }
}

extension Markdown {
    /// An item that states its own condition needs no note, unless it follows a failure or puts data at risk.
    func opensWithNotableCondition(_ step: Instruction) -> Bool {
        guard let lines = step.source.first else { return false }
        let code: Int = listings(in: lines).first?.firstLine ?? .max
        guard let opening = sentences(in: lines.prefix { $0 < code }).first?.phrase, opening.statesCondition else {
            return false
        }
        return !step.isNumbered || opening.isLastResort || opening.has("fails failed unsuccessful unrecoverable no")
            || opening.has(.negation) || risksData(in: step.source)
    }

    /// Whether the text speaks of deleting or replacing data.
    func risksData(in ranges: [Range<Int>]) -> Bool {
        let text = Phrase(ranges.flatMap { lines[$0] }.joined(separator: " "))
        return text.has(Script.destructive) || text.has("restor* overwrit*")
    }
}

extension Instruction {
    /// With the note that tells the operator when to skip it, or a part of it.
    func markingCondition(of script: Script) -> Instruction {
        guard condition != nil || script.isDestructiveFallback else { return self }
        let text: String =
            condition.map {
                "This step is optional: it is conditional or a fallback (line \($0 + 1)). Skip it unless that applies."
            } ?? "Part of this step is conditional or a fallback. Skip that part unless its case applies."
        var step: Instruction = self
        step.doubts.append(Doubt(line: condition ?? line, text: text))
        step.isChoice = true
        return step
    }
}
