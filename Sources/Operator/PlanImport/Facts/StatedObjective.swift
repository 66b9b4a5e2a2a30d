import Domain

/// A value that the document gives for a recovery objective.
struct StatedObjective {
    /// The raw values are the plan's keys.
    enum Kind: String, CaseIterable {
        case rto, rpo
        case downtime = "max_tolerable_downtime"
    }

    /// What the value is for.
    enum Scope: Equatable {
        /// Nothing but the objective's name and the value: "RTO: 4 hours".
        case plain
        /// One component or scenario, as in a table with a row for each.
        case subject(String)
        /// It has other words or values around it, which may change its meaning.
        case qualified
        /// A measurement, a wish, or an environment other than production.
        case other
    }

    let kind: Kind
    /// `nil` if it is not written as a duration.
    let value: Duration?
    let line: Int
    var scope: Scope
    /// Whether the document gives a range that ends with the value.
    var isUpperEnd: Bool = false
    /// The first cell of its row, or the component or incident under which it stands.
    var about: String = ""

    /// It can contradict another value, but is not taken without asking.
    var asCandidate: StatedObjective {
        var candidate: StatedObjective = self
        if scope != .other { candidate.scope = .qualified }
        return candidate
    }
}

/// Finds the objectives in sentences, lists, headings and tables, in the order of the document.
struct ObjectiveReader {
    private typealias Kind = StatedObjective.Kind
    private typealias Mention = (kind: Kind, range: Range<Int>)

    private(set) var stated: [StatedObjective] = []
    /// The lines under a heading that names a component or an incident.
    private(set) var specific: Set<Int> = []
    private let document: Markdown
    /// The application's name qualifies nothing.
    private let ownWords: Set<String>

    init(_ top: Section, of document: Markdown, application: String) {
        (self.document, ownWords) = (document, Set(Phrase(application).tokens))
        read(top, depth: 0, topic: nil, isOther: false, subject: nil)
    }

    /// `topic` is the objective that a heading above names, and `subject` the component or incident.
    private mutating func read(_ section: Section, depth: Int, topic inherited: Kind?, isOther: Bool, subject: String?)
    {
        let named: [Kind] = Self.kinds(in: section.title)
        let isOther: Bool = isOther || depth > 0 && (Phrase(section.title).has(Self.others) || section.role == .drill)
        let isGeneral: Bool =
            depth == 0 || section.isLabel && section.phrase.begins(with: "target") || section.role == .reference
            || section.role == .circumstance
            || section.phrase.words.allSatisfy { isNeutral($0) }
        let isSpecific: Bool =
            !isGeneral && (depth > 1 || section.role == .incident || section.role == .recovery && named.isEmpty)
        let subject: String? = isSpecific && (subject == nil || !section.isLabel) ? section.title : subject
        var topic: Kind? = named.count == 1 ? named.first : named.isEmpty && section.isLabel ? inherited : nil
        var isLedByOther: Bool = false
        for block in section.ownBlocks where block.kind != .tableHeader {
            var found: [StatedObjective] = read(block, topic: block.kind == .code ? nil : topic)
            if subject != nil, found.isEmpty { found = unreadableFields(in: block) }
            if isOther || isLedByOther { for index in found.indices { found[index].scope = .other } }
            if block.kind == .prose { isLedByOther = block.title.endsWithColon && Phrase(block.title).has(Self.others) }
            if subject != nil { specific.formUnion(found.map(\.line)) }
            for index in found.indices {
                let label: String =
                    document.lines[found[index].line].split(whereSeparator: "|:".contains).first.map(String.init) ?? ""
                found[index].about = Phrase(label).words.allSatisfy(isNeutral) ? subject ?? "" : label
            }
            if found.contains(where: { $0.scope == .plain }), !block.isItem { topic = nil }
            stated += found
        }
        for child in section.children {
            read(child, depth: depth + 1, topic: topic, isOther: isOther, subject: subject)
        }
    }

    /// What may be the procedure's recovery time under another name: any duration that is not shown to be
    /// that of a step, a stage or something else.
    func otherTimes(in procedure: Procedure, besides introduction: Set<Int>, than rto: Duration?) -> [StatedObjective] {
        let lines: Set<Int> = procedure.lines.subtracting(introduction).subtracting(stated.map(\.line))
        // What ends the last stage may be about all of them.
        let stages: Set<Int> = Set(
            procedure.section.descendants.flatMap { parent in
                parent.children.dropLast().filter { $0.mark != nil || $0.opens }.flatMap(\.descendants).map(\.line)
            }
        ).subtracting(procedure.branches.flatMap(\.descendants).map(\.line))
        return procedure.section.descendants.flatMap { section -> [StatedObjective] in
            guard !stages.contains(section.line), !section.phrase.has(Self.otherDurations) else { return [] }
            let isStage: Bool = section.line != procedure.line && (section.isWork || section.mark != nil)
            return (isStage ? section.blocks : section.ownBlocks).filter { $0.kind != .code }.flatMap { block in
                block.lines.filter(lines.contains).flatMap { otherTimes(at: $0, of: block, than: rto) }
            }
        }
    }

    private func otherTimes(at line: Int, of block: Block, than rto: Duration?) -> [StatedObjective] {
        let text: String = String(document.lines[line].prefix(Self.maxLength))
        let durations: [StatedDuration] = StatedDuration.all(in: StatedDuration.tokens(of: text))
        guard !durations.isEmpty else { return [] }
        let parts: [Substring] = text.split(whereSeparator: ":：|—".contains)
        let (phrase, label): (Phrase, Phrase) = (Phrase(text), Phrase(parts.first ?? ""))
        let isInStep: Bool = block.kind == .numbered || block.kind == .task || block.stepInRow != nil
        let isRemark: Bool = !isInStep && !label.isStep && (parts.count > 1 || !text.instructs)
        let isDeadline: Bool =
            phrase.has("within target deadline") && (phrase.has(.recovery) || phrase.has("back online operational"))
        guard isDeadline || isRemark && !label.has(Self.otherDurations) else { return [] }
        // An estimate within the objective agrees with it.
        let limit: Duration = phrase.has("estima* expected") ? rto ?? .zero : .zero
        return durations.filter { $0.value != rto && $0.value > limit }.map {
            StatedObjective(kind: .rto, value: $0.value, line: line, scope: .qualified)
        }
    }

    /// Such as "RTO: depends on the vendor".
    private func unreadableFields(in block: Block) -> [StatedObjective] {
        block.lines.flatMap { line -> [StatedObjective] in
            let parts: [Substring] = document.lines[line].split(whereSeparator: ":：|".contains)
            guard parts.count > 1, parts[1].contains(where: \.isLetter), Phrase(parts[0]).words.allSatisfy(isNeutral)
            else { return [] }
            return Self.kinds(in: String(parts[0])).map {
                StatedObjective(kind: $0, value: nil, line: line, scope: .qualified)
            }
        }
    }

    private func read(_ block: Block, topic: Kind?) -> [StatedObjective] {
        if case .row(let header, let cells) = block.kind { return inRow(header, cells, at: block.line, topic: topic) }
        let lines: Range<Int> = block.head.lines
        let own: [StatedObjective] = lines.flatMap { line -> [StatedObjective] in
            var text: String = document.lines[line]
            guard topic != nil || !Self.kinds(in: text).isEmpty else { return [] }
            text = String(text.dropFirst(text.markerLength).drop(while: "> ".contains))
            // A sentence that is wrapped.
            if lines.contains(line + 1), let next = document.lines[line + 1].stripped.first,
                next.isLowercase || next.isNumber,
                Self.kinds(in: document.lines[line + 1]).isEmpty
            {
                text += " " + document.lines[line + 1]
            }
            return StatedDuration.tokens(of: String(text.prefix(Self.maxLength))).split(separator: ".").flatMap {
                inSentence(Array($0), at: line, topic: topic)
            }
        }
        let named: [Kind] = Self.kinds(in: block.title)
        return own
            + block.children.flatMap { read($0, topic: named.count == 1 && own.isEmpty ? named.first : nil) }.map {
                nested in
                var nested: StatedObjective = nested
                if named.isEmpty, nested.scope == .plain { nested.scope = scope(ofSubject: block.title) }
                return nested
            }
    }

    private func inSentence(_ tokens: [String], at line: Int, topic: Kind?) -> [StatedObjective] {
        let (mentions, durations): ([Mention], [StatedDuration]) = (
            Self.mentions(in: tokens), StatedDuration.all(in: tokens)
        )
        guard let first = mentions.first, let last = mentions.last else {
            return durations.isEmpty ? [] : topic.map { values(of: $0, in: tokens, after: [], at: line) } ?? []
        }
        // "RTO/RPO: 4h/1h", and "a 4-hour RTO and a 1-hour RPO".
        let isPaired: Bool = mentions.count > 1 && mentions[1].range.lowerBound - first.range.upperBound <= 1
        let isLeading: Bool = zip(durations, mentions).allSatisfy { $0.range.upperBound == $1.range.lowerBound }
        if durations.count == mentions.count,
            isLeading || isPaired && durations[0].range.lowerBound >= last.range.upperBound
        {
            let used: Set<Int> = Set((mentions.map(\.range) + durations.map(\.range)).joined())
            let isPlain: Bool = tokens.indices.allSatisfy { used.contains($0) || isNeutral(tokens[$0]) }
            return zip(mentions, durations).map {
                StatedObjective(
                    kind: $0.kind,
                    value: $1.value,
                    line: line,
                    scope: isPlain ? .plain : .qualified,
                    isUpperEnd: $1.isUpperEnd
                )
            }
        }
        var prefix: [String] = Array(tokens[..<first.range.lowerBound].drop { $0.first?.isNumber == true })
        // "Wiederanlaufzeit (RTO)" spells it out, and "Disk loss (RTO 1h)" is a heading.
        if prefix.last == "(" { prefix = prefix.filter(Self.others.matches) }
        // "An RPO of 1 hour loses …" explains the term.
        if isPaired || prefix == ["an"] || prefix == ["a"] { prefix.append("→") }
        return zip(mentions, mentions.dropFirst().map(\.range.lowerBound) + [tokens.count]).flatMap { mention, end in
            let found: [StatedObjective] = values(
                of: mention.kind,
                in: Array(tokens[mention.range.upperBound..<end]),
                after: prefix,
                at: line
            )
            let leading: StatedDuration? =
                found.isEmpty ? durations.first { $0.range.upperBound == mention.range.lowerBound } : nil
            return leading.map { [StatedObjective(kind: mention.kind, value: $0.value, line: line, scope: .qualified)] }
                ?? found
        }
    }

    /// What follows the name of an objective, or stands in its cell.
    private func values(of kind: Kind, in tokens: [String], after prefix: [String], at line: Int) -> [StatedObjective] {
        let durations: [StatedDuration] = StatedDuration.all(in: tokens)
        guard let first = durations.first else {
            let isValue: Bool = tokens.contains { StatedDuration.isUnit($0) && $0.count > 1 || Self.vague.matches($0) }
            return isValue && !prefix.contains(where: Self.others.matches)
                ? [StatedObjective(kind: kind, value: nil, line: line, scope: .qualified)] : []
        }
        let before: [String] = prefix + tokens[..<first.range.lowerBound]
        let after: ArraySlice<String> = tokens[first.range.upperBound...]
        let spoken: [String] = before.joined(separator: " ").withoutAsides.split(separator: " ").map(String.init)
        let isPlain: Bool =
            spoken.allSatisfy(isNeutral) && durations.allSatisfy { $0.value == first.value } && first.value > .zero
            && after.first?.first.map { $0.isLetter || "-–/().;".contains($0) } != false
            && !after.contains { Self.others.matches($0) || Self.reservations.matches($0) }
        let scope: StatedObjective.Scope =
            before.contains(where: Self.others.matches) && durations.count == 1 ? .other : isPlain ? .plain : .qualified
        return durations.map(\.value).unique.map {
            StatedObjective(kind: kind, value: $0, line: line, scope: scope, isUpperEnd: first.isUpperEnd)
        }
    }

    private func inRow(_ header: [String], _ cells: [String], at line: Int, topic: Kind?) -> [StatedObjective] {
        let subject: String = cells.first ?? ""
        let isNamedByRow: Bool = !Self.kinds(in: subject).isEmpty
        let found: [StatedObjective] = zip(header, cells).dropFirst(isNamedByRow ? 1 : 0).flatMap {
            column,
            cell -> [StatedObjective] in
            let name: [String] = StatedDuration.tokens(of: isNamedByRow ? subject : column)
            let isNamed: Bool = !Self.mentions(in: name).isEmpty
            var value: [String] = StatedDuration.tokens(of: String(cell.prefix(Self.maxLength))).filter { $0 != "." }
            let isComment: Bool = Phrase(column).has(Self.comments)
            if isComment, isNamedByRow { return [] }
            guard isNamed || topic != nil && Phrase(column).has("target objective") else {
                if Phrase(column + " " + subject).has(Self.others) { return [] }
                return inSentence(value, at: line, topic: isComment ? nil : topic).map(\.asCandidate)
            }
            if value.count == 1 { value += name.filter(StatedDuration.isUnit).prefix(1) }
            var read: [StatedObjective] = inSentence(name + value, at: line, topic: topic)
            if read.isEmpty, !isNamedByRow {
                read = Self.kinds(in: column).map {
                    StatedObjective(kind: $0, value: nil, line: line, scope: .qualified)
                }
            }
            let scope: StatedObjective.Scope =
                cell == subject ? .plain : scope(ofSubject: isNamedByRow ? column : subject)
            for index in read.indices where read[index].scope == .plain || scope == .other { read[index].scope = scope }
            return read
        }
        return isNamedByRow && found.contains { $0.value != nil } ? found.filter { $0.value != nil } : found
    }

    private func scope(ofSubject subject: String) -> StatedObjective.Scope {
        let phrase = Phrase(subject)
        if phrase.has(Self.others) { return .other }
        return phrase.tokens.allSatisfy {
            isNeutral($0) && !["service", "system", "application", "data", "loss"].contains($0)
        } ? .plain : .subject(subject)
    }

    private func isNeutral(_ token: String) -> Bool { Self.neutral.matches(token) || ownWords.contains(token) }

    private static func kinds(in text: String) -> [Kind] { mentions(in: Phrase(text).tokens).map(\.kind).unique }

    /// "Recovery time objective (RTO)" is one mention.
    private static func mentions(in tokens: [String]) -> [Mention] {
        var found: [Mention] = []
        for index in tokens.indices where tokens[index].first == "r" || tokens[index].first == "m" {
            guard let (kind, words) = names.first(where: { tokens[index...].starts(with: $0.words) }) else { continue }
            var start: Int = index
            if let last = found.last, last.kind == kind, index - last.range.upperBound <= 1 {
                start = found.removeLast().range.lowerBound
            }
            found.append((kind, start..<index + words.count))
        }
        return found
    }

    /// An objective is stated in a sentence or two.
    private static let maxLength: Int = 2000
    private static let names: [(kind: Kind, words: [String])] = [
        (.rto, ["rto"]), (.rto, ["recovery", "time", "objective"]), (.rpo, ["rpo"]),
        (.rpo, ["recovery", "point", "objective"]),
        (.downtime, ["mtd"]), (.downtime, ["mtpd"]), (.downtime, ["maximum", "tolerable", "downtime"]),
        (.downtime, ["max", "tolerable", "downtime"]),
    ]

    /// The only words that may stand before a value that is taken without asking.
    private static let neutral: Terms = """
        - – / ) ; a an the our we and of for is are be at to up has have must should with most max maximum under
        within less than below between about approximately target targets objective objectives goal value promise
        aim commit agreed expected overall whole global prod production service system application acceptable
        tolerable data loss downtime recovery time point rto rpo ziel* wert maximal höchstens beträgt der die das
        objetivo* meta alvo valor máximo menos hasta até de el es objectif* cible цель целев* до 目标 目標 목표
        """
    private static let others: Terms = """
        achieved actual measured observed tested results reduce improve* was were previous* former* old future
        roadmap baseline planned proposed example staging stage dev development test qa uat sandbox preprod non
        gemessen* medido 实测
        """
    private static let reservations: Terms = """
        if when once unless not tbd only except half business working means → or normal normally conditions assuming
        provided depending ou oder critical core
        """
    private static let otherDurations: Terms = "symptom* trigger* detection retention frequency interval ttl data_loss"
    private static let vague: Terms = "zero 0 none daily hourly nightly weekly tbd"
    private static let comments: Terms = "note* definition description meaning how rationale basis comment* mechanism"
}
