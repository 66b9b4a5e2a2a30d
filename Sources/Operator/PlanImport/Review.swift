/// Something that the document leaves open, with the ways to settle it.
package struct ImportQuestion: Hashable, Sendable {
    /// Counted from 1.
    package let line: Int
    package let text: String
    package let options: [String]
}

/// A decision that the owner of the document should check.
struct Doubt: Hashable {
    /// Counted from 0.
    let line: Int
    let text: String
    var question: ImportQuestion?

    var note: String { "REVIEW: \(text)" }
}

/// For each question that was answered, the index of the option.
package typealias Answers = [ImportQuestion: Int]

/// The ways to read a part of a document. The raw values are shown as options.
protocol Reading: CaseIterable, RawRepresentable<String> {}

extension Reading {
    static func question(_ text: String, at line: Int) -> ImportQuestion {
        ImportQuestion(line: line + 1, text: text, options: allCases.map(\.rawValue))
    }

    init?(_ question: ImportQuestion, in answers: Answers) {
        guard let index = answers[question], question.options.indices.contains(index) else { return nil }
        self.init(rawValue: question.options[index])
    }
}
