import Domain

/// One line of a scenario file, read word by word from the left. `"quoted text"` is one word, and so is a comma.
struct ScriptLine {
    let file: String
    let number: Int
    /// As it was written, without its comment.
    let text: String
    private var words: ArraySlice<Word>

    private struct Word {
        var text: String
        var isQuoted: Bool
    }

    init(_ text: Substring, file: String, number: Int) throws(ScriptError) {
        self.file = file
        self.number = number
        var words: [Word] = []
        var rest = text.drop { $0 == " " }
        while let first = rest.first, first != "#" {
            if first == "\"" {
                guard let end = rest.dropFirst().firstIndex(of: "\"") else {
                    throw ScriptError(file: file, line: number, message: "a quotation has no end: write \" after it")
                }
                words.append(Word(text: String(rest[rest.index(after: rest.startIndex)..<end]), isQuoted: true))
                rest = rest[rest.index(after: end)...]
            } else {
                let word = first == "," ? rest.prefix(1) : rest.prefix { !" ,\"#".contains($0) }
                words.append(Word(text: String(word), isQuoted: false))
                rest = rest[word.endIndex...]
            }
            rest = rest.drop { $0 == " " }
        }
        self.text = String(text[..<rest.startIndex]).trimmingSpaces
        self.words = words[...]
    }

    var isEmpty: Bool { words.isEmpty }

    func error(_ message: String) -> ScriptError { ScriptError(file: file, line: number, message: message) }

    // MARK: Words

    /// The next word; `what` describes the expected word, with an example, for the error message.
    mutating func word(_ what: String) throws(ScriptError) -> String {
        guard let word = words.popFirst() else { throw error("the line ends, but \(what) is missing") }
        guard !word.isQuoted else { throw error("\"\(word.text)\" is not \(what)") }
        return word.text
    }

    /// - Returns: whether these words came next; they are taken if they did.
    mutating func take(_ phrase: String) -> Bool {
        let wanted = phrase.split(separator: " ")
        guard words.count >= wanted.count,
            zip(words, wanted).allSatisfy({ !$0.isQuoted && $0.text == $1 })
        else { return false }
        words = words.dropFirst(wanted.count)
        return true
    }

    mutating func require(_ phrase: String) throws(ScriptError) {
        guard !take(phrase) else { return }
        let found = words.first.map { "not \"\($0.text)\"" } ?? "but the line ends"
        throw error("expected \"\(phrase)\", \(found)")
    }

    /// The next word, for display; `nil` at the end of the line.
    var nextWord: String? { words.first?.text }

    mutating func quotation() throws(ScriptError) -> String {
        guard let word = words.first, word.isQuoted else {
            throw error("expected a text in quotation marks, for example \"isolated\"")
        }
        words = words.dropFirst()
        return word.text
    }

    var isQuotationNext: Bool { words.first?.isQuoted ?? false }

    mutating func end() throws(ScriptError) {
        if let word = words.first { throw error("unexpected \"\(word.text)\": end the line before it") }
    }

    // MARK: Figures

    mutating func duration() throws(ScriptError) -> Duration {
        let word = try word("a time, for example 20s")
        guard let duration = Duration(text: word) else {
            throw error("\"\(word)\" is not a time: write 250ms, 20s or 1m30s")
        }
        return duration
    }

    /// `for 43s`, where a line may have it.
    mutating func lasting() throws(ScriptError) -> Duration? { take("for") ? try duration() : nil }

    mutating func count(_ range: ClosedRange<Int>) throws(ScriptError) -> Int {
        let word = try word("a number")
        guard let number = Int(word), range.contains(number) else {
            throw error("\"\(word)\" is not a number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// A part of all, as a probability: `20%`.
    mutating func percentage() throws(ScriptError) -> Double {
        let word = try word("a percentage, for example 20%")
        guard word.hasSuffix("%"), let number = Double(word.dropLast()), (0...100).contains(number) else {
            throw error("\"\(word)\" is not a percentage: write for example 20%")
        }
        return number / 100
    }
}

extension String {
    fileprivate var trimmingSpaces: String {
        var text = Substring(self)
        while text.last == " " { text.removeLast() }
        return String(text.drop { $0 == " " })
    }
}

/// The names that the lines of a scenario may use.
struct ScriptNames {
    let setting: Setting

    init(_ setting: Setting) { self.setting = setting }

    var sites: [Site] {
        let places = (setting.regions.map(\.id) + setting.controllers.map(\.region)).map { Site.region($0) }
        return Set(places).sorted() + [.store, .nameServer, .customers]
    }

    func site(_ line: inout ScriptLine) throws(ScriptError) -> Site {
        try choose("a place", from: sites, &line)
    }

    func region(_ line: inout ScriptLine) throws(ScriptError) -> RegionID {
        try choose("a region", from: setting.regions.map(\.id), &line)
    }

    /// A region, or the place of a controller.
    func place(_ line: inout ScriptLine) throws(ScriptError) -> RegionID {
        let regions = setting.regions.map(\.id)
        return try choose(
            "a region",
            from: regions + setting.controllers.map(\.region).filter { !regions.contains($0) },
            &line
        )
    }

    func application(_ line: inout ScriptLine) throws(ScriptError) -> ApplicationID {
        try choose("an application", from: setting.applications, &line)
    }

    /// One by its name, or `every application`.
    func applications(_ line: inout ScriptLine) throws(ScriptError) -> [ApplicationID] {
        line.take("every application") ? setting.applications : [try application(&line)]
    }

    func agent(_ line: inout ScriptLine) throws(ScriptError) -> AgentID {
        try choose("an agent", from: setting.agents.map(\.id), &line)
    }

    func controller(_ line: inout ScriptLine) throws(ScriptError) -> ControllerID {
        try choose("a controller", from: setting.controllers.map(\.id), &line)
    }

    func target(_ line: inout ScriptLine) throws(ScriptError) -> ProcessTarget {
        if line.take("the leader") { return .leader }
        if line.take("every controller") { return .controllers(setting.controllers.map(\.id)) }
        if line.take("every agent of") {
            let region = try region(&line)
            return .agents(setting.agents.filter { $0.region == region }.map(\.id))
        }
        let controllers = setting.controllers.map { ProcessTarget.controllers([$0.id]) }
        let agents = setting.agents.map { ProcessTarget.agents([$0.id]) }
        return try choose("a process", from: [.leader] + controllers + agents, &line)
    }

    private func choose<Name: CustomStringConvertible>(
        _ what: String,
        from names: [Name],
        _ line: inout ScriptLine
    ) throws(ScriptError) -> Name {
        let word = try line.word(what)
        guard let name = names.first(where: { $0.description == word }) else {
            let known = names.map(\.description).joined(separator: ", ")
            throw line.error("there is no \"\(word)\" here: \(what) is one of \(known)")
        }
        return name
    }
}
