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

    /// Text that is only a comment in the draft.
    package struct Passage: Encodable, Sendable {
        package var firstLine: Int
        package var lastLine: Int
        package var heading: String
    }

    package var application: String
    package var scenarios: [Scenario] = []
    /// By the plan's keys.
    package var objectives: [String: String] = [:]
    package var contacts: Int = 0
    package var unplaced: [Passage] = []
    /// Decisions that a person should review.
    package var notes: [String] = []
}
