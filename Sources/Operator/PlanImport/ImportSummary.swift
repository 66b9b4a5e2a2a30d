/// What an import has made of a document. Lines are those of the document, counted from 1.
package struct ImportSummary: Encodable, Sendable {
    package struct Scenario: Encodable, Sendable {
        package var id: String
        package var line: Int
        package var steps: Int
        /// How many of the steps have commands.
        package var commands: Int = 0
        package var suggestions: [Suggestion] = []
    }

    /// A built-in step that could replace a command.
    package struct Suggestion: Encodable, Sendable {
        package var step: String
        package var line: Int
        package var uses: String
    }

    /// Text that became no step, and is kept as a comment.
    package struct Passage: Encodable, Sendable {
        package var firstLine: Int
        package var lastLine: Int
        package var heading: String
    }

    /// Where the text under a heading went, without that of its subsections.
    package struct Section: Encodable, Sendable {
        package var firstLine: Int
        package var lastLine: Int
        /// 0 for the text before the first heading.
        package var level: Int
        package var heading: String
        package var scenarios: [String]
        package var objectives: Bool
        package var contacts: Bool
        /// Whether some of it became no step, and is kept as a comment.
        package var comments: Bool
    }

    /// A decision that is marked for review in the draft.
    package struct Doubt: Encodable, Sendable {
        package var line: Int
        package var text: String
    }

    /// A possible value of an objective that the draft does not set.
    package struct Candidate: Encodable, Sendable {
        package var objective: String
        /// `nil` if it is not written as a duration.
        package var value: String?
        package var line: Int
        /// `nil` for the whole plan.
        package var scenario: String?
    }

    package var application: String
    package var scenarios: [Scenario] = []
    /// By the plan's keys.
    package var objectives: [String: String] = [:]
    package var contacts: Int = 0
    package var unplaced: [Passage] = []
    package var sections: [Section] = []
    package var candidates: [Candidate] = []
    package var doubts: [Doubt] = []
    /// All that the owner should review, including the doubts.
    package var notes: [String] = []
}
