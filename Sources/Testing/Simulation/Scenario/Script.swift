import Domain

/// One simulator scenario: a cluster, the faults and their times, and the expected results.
///
/// The file is plain text, a sentence a line; `#` begins a comment. First come lines about the cluster, then `at …` and
/// `when …` lines, then `expect …` lines. Time counts from when the cluster is up and healthy.
package struct Script: Sendable {
    package var name: String
    package var setting: Setting
    /// The duration of the story.
    package var span: Duration
    var cues: [Cue]
    var expectations: [Expectation]

    /// - Parameters:
    ///   - text: the file's contents.
    ///   - file: its name, for errors.
    /// - Throws: the first thing that is wrong, with its line.
    package init(text: String, file: String) throws(ScriptError) {
        var reader = ScriptReader(file: file)
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            try reader.read(try ScriptLine(line, file: file, number: index + 1))
        }
        self = try reader.script()
    }

    init(name: String, setting: Setting, span: Duration, cues: [Cue], expectations: [Expectation]) {
        self.name = name
        self.setting = setting
        self.span = span
        self.cues = cues
        self.expectations = expectations
    }
}

/// Reads a scenario file line by line.
struct ScriptReader {
    private let file: String
    private var draft = SettingDraft()
    /// Set with the first line that is not about the cluster.
    private var setting: Setting?
    private var cues: [Cue] = []
    private var expectations: [Expectation] = []
    private var lastLine = 1

    init(file: String) { self.file = file }

    mutating func read(_ line: ScriptLine) throws(ScriptError) {
        var line = line
        lastLine = line.number
        guard !line.isEmpty else { return }
        switch try line.word("a sentence") {
        case "at": try readCue(.at(try line.duration()), from: line)
        case "when": try readCue(nil, from: line)
        case "expect":
            var reader = ExpectationReader(names: ScriptNames(try settledSetting(line)))
            expectations += try reader.read(&line)
            try line.end()
        case let word: try readSetting(word, from: line)
        }
    }

    /// The result of all lines.
    func script() throws(ScriptError) -> Script {
        let end = ScriptError(file: file, line: lastLine, message: "")
        let setting: Setting
        if let settled = self.setting { setting = settled } else { setting = try draft.setting(or: end) }
        guard let span = draft.span else {
            throw end.saying("the duration is missing: write for example lasts 60s")
        }
        guard !expectations.isEmpty else {
            throw end.saying("no expectation: write for example expect app1 moves to b between 5s and 15s")
        }
        if let late = cues.first(where: { $0.isAfter(span) }) {
            throw ScriptError(
                file: file,
                line: late.line,
                message: "\(late.timeText) is after the end: let it happen before \(span.text), or write lasts longer"
            )
        }
        let name = String(file.split(separator: "/").last ?? "").replacing(".scenario", with: "")
        return Script(name: name, setting: setting, span: span, cues: cues, expectations: expectations)
    }

    private mutating func readSetting(_ word: String, from line: ScriptLine) throws(ScriptError) {
        var line = line
        guard SettingDraft.words.contains(word) else {
            let known = (SettingDraft.words + ["at", "when", "expect"]).joined(separator: ", ")
            throw line.error("no sentence begins with \"\(word)\": begin with one of \(known)")
        }
        guard setting == nil else {
            throw line.error("\"\(word)\" is about the cluster: move the line above the first at, when or expect")
        }
        try draft.read(word, &line)
        try line.end()
    }

    private mutating func readCue(_ time: CueTime?, from line: ScriptLine) throws(ScriptError) {
        var line = line
        let names = ScriptNames(try settledSetting(line))
        let cueTime: CueTime
        if let time { cueTime = time } else { cueTime = .when(try CueCondition.sequence(&line)) }
        let action = try ScriptActionReader(names: names, earlier: cues).read(&line)
        try line.end()
        cues.append(Cue(time: cueTime, action: action, text: line.text, line: line.number))
    }

    private mutating func settledSetting(_ line: ScriptLine) throws(ScriptError) -> Setting {
        if let setting { return setting }
        let settled = try draft.setting(or: line.error(""))
        setting = settled
        return settled
    }
}

extension ScriptError {
    func saying(_ message: String) -> ScriptError { ScriptError(file: file, line: line, message: message) }
}

/// An error in a scenario file, with its place and the fix.
package struct ScriptError: Error, Hashable, Sendable, CustomStringConvertible {
    package var file: String
    package var line: Int
    package var message: String

    package var description: String { "\(file):\(line): \(message)" }
}
