/// What the owner says that the subsections of a section are.
enum Arrangement: String, Reading {
    case separate = "separate procedures"
    case sequence = "parts of one procedure, in this order"
    case alternatives = "alternatives, of which one is carried out"

    static func question(about section: Section) -> ImportQuestion {
        question("What are the sections of \"\(section.heading?.title ?? "the document")\"?", at: section.line)
    }
}

// Where the document states an order. Without such a statement, text stays together.
extension Section {
    /// Whether it may say what to do.
    var isWork: Bool {
        switch role {
        case .warning: false
        case .step: true
        case .circumstance: evidence >= .commands && !phrase.has("prevent* expected") && hasListing
        case .reference: evidence >= .commands
        case .body, .opening, .closing, .alternative, .condition, .action, .fallback: evidence > .nothing
        case .incident, .recovery: evidence > (isLabel ? .text : .nothing)
        case .drill, .routine, .unknown: evidence > .text
        }
    }

    private var hasListing: Bool { allBlocks.contains { $0.kind == .code } }

    /// Whether, inside a procedure, it applies only sometimes.
    var isOptional: Bool {
        [.alternative, .condition, .fallback, .drill, .incident].contains(role) && !phrase.isNumbered
            || role == .fallback || Phrase(title).has(.condition)
    }

    /// Such as "Phase 4: Failback", in a procedure that is not itself the failback.
    func isFailbackStage(of parent: Section) -> Bool {
        role == .step && Phrase(phrase.words.dropFirst().joined(separator: " ")).begins(with: .failback)
            && (!parent.phrase.has(.failback) || parent.phrase.has("failover fail_over"))
    }

    /// Whether it says what to have ready, but stands below the steps.
    func isLatePreparation(in parent: Section) -> Bool {
        role == .opening && mark == nil && (phrase.begins(with: .before) || phrase.has("prepar*"))
            && parent.children.contains { $0.line < line && $0.role == .body }
            && !parent.children.contains { $0.line > line && [.body, .step, .recovery].contains($0.role) }
    }

    /// Such as "Automatic failover" next to "Manual failover".
    func isAutomaticWay(in parent: Section) -> Bool {
        phrase.begins(with: "automat*") && parent.children.contains { $0.phrase.begins(with: "manual*") }
    }

    /// Whether nothing but its position says that it follows the steps above it. "4.3" numbers a chapter, not a step.
    func isAside(in parent: Section, stages: Set<Int>) -> Bool {
        if let mark, !mark.contains(".") || parent.role == .step { return false }
        let followsSteps: Bool = parent.children.contains { $0.line < line && $0.role == .body }
        if stages.contains(line), mark == nil || !followsSteps { return false }
        let mayRepeat: Bool =
            role == .body && evidence == .commands
            && parent.children.contains { $0.line < line && !$0.opens && $0.evidence == .steps }
        return mayRepeat || [.reference, .routine, .unknown].contains(role)
    }

    /// Whether it only makes sense before other steps.
    var opens: Bool { role == .opening || role == .action && phrase.begins(with: .openingVerbs) }
    /// Whether it only makes sense after other steps.
    var closes: Bool { role == .closing || role == .action && phrase.begins(with: .closingVerbs) }

    /// The "2" of "Step 2" and "2. Restore", or the "2a" of "Undo step 2a".
    var mark: String? {
        let tokens: ArraySlice<String> =
            phrase.isNumbered
            ? phrase.tokens[...] : phrase.tokens.prefix(4).drop { !Terms.step.matches($0) }.dropFirst()
        let digits: ArraySlice<String> = tokens.prefix { $0.first?.isNumber == true }
        return digits.isEmpty ? nil : digits.joined(separator: ".")
    }

    /// The subsections that headings or numbers make stages of one procedure.
    var stages: [Int] {
        let steps: [Int] = children.indices.filter {
            children[$0].role == .step || children[$0].mark != nil && !children[$0].phrase.isNumbered
        }
        let continued: [Int] = children.indices.dropFirst().filter { children[$0].continues(children[$0 - 1]) }
        let work: [Int] = children.indices.filter {
            let child: Section = children[$0]
            return ![.reference, .warning, .drill, .fallback, .circumstance].contains(child.role)
                && (child.isWork || child.phrase.isImperative)
        }
        let numbered: [Int] = work.filter { children[$0].phrase.isNumbered }
        let series: [Int] = numbered.count > 1 ? numbered : work.filter { children[$0].role != .routine }
        let parts: [Section] = series.map { children[$0] }
        let actions: [Section] = parts.filter { $0.role == .action }
        let areOrders: Bool = parts.count(where: { $0.phrase.isImperative || $0.role.isStage }) * 2 >= parts.count
        let isFramed: Bool = actions.contains(where: \.opens) && parts.contains(where: \.closes)
        let isSeries: Bool =
            parts.count > 1 && parts.count(where: \.hasCases) * 5 < parts.count
            && (isFramed && (areOrders || numbered.count > 1)
                || numbered.count > 1 && areOrders && (!actions.isEmpty || !parts.contains { $0.role == .recovery }))
        return Set(steps + continued + continued.map { $0 - 1 } + (isSeries ? series : [])).sorted()
    }

    /// Whether it is an incident, or lists incidents.
    var hasCases: Bool {
        role == .incident && (!isLabel || isWork)
            || children.contains { $0.role == .incident && (!$0.isLabel || $0.phrase.begins(with: .scenario)) }
    }

    /// Whether its list goes on where the other's ends.
    func continues(_ other: Section) -> Bool {
        guard let last = other.blocks.compactMap(\.number).last, role != .incident else { return false }
        return blocks.compactMap(\.number).first == last + 1
    }

    /// Whether the headings offer two ways: "3a" and "3b", or "Restore from a dump" and "Restore from a snapshot".
    func rivals(_ previous: Section) -> Bool {
        let pair: [Section] = [previous, self]
        if Phrase(title).has(.instead) || phrase.begins(with: .otherwise) { return true }
        if pair.allSatisfy({ $0.role == .alternative || $0.role == .condition }) { return true }
        if role == .alternative, !["a", "1"].contains(phrase.enumeration?.mark) { return true }
        if let mark, mark.last?.isLetter == true, previous.mark?.filter(\.isNumber) == mark.filter(\.isNumber) {
            return true
        }
        let stems: Set<ArraySlice<String>> = Set(pair.map { $0.phrase.words.prefix { !Terms.means.matches($0) } })
        return stems.count == 1 && pair.allSatisfy { $0.phrase.has(.means) }
    }

    /// Whether, without numbers, the headings show that it is no other way to do what the previous section does.
    func follows(_ previous: Section) -> Bool {
        if previous.opens || previous.closes || previous.role == .circumstance || closes || role == .step {
            return true
        }
        if phrase.isVariant && role != .alternative || previous.phrase.isVariant { return false }
        switch role {
        case .condition, .fallback, .reference, .circumstance, .drill, .opening, .alternative: return true
        case .body: return previous.role != .recovery && previous.phrase.words != phrase.words
        case .unknown, .routine:
            return previous.role == .step || (previous.role == .body || previous.evidence == .steps) && evidence < .list
        case .step, .closing, .incident, .recovery, .action, .warning: return previous.role == .step
        }
    }
}

extension Phrase {
    /// Such as "Kubernetes", "From a snapshot" or "Option B".
    var isVariant: Bool {
        consists(of: .platform) || begins(with: .means) || words.first == "for"
            || begins(with: .option) && enumeration != nil
    }

    /// Whether what it introduces applies only sometimes.
    var isBranch: Bool { isVariant || begins(with: .condition) || begins(with: .otherwise) }
}
