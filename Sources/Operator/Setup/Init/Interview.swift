import Client
import Domain

/// Takes values from options, and prompts on the terminal for the rest.
struct Interview {
    struct Question {
        /// The equivalent command-line option.
        let option: String
        let text: String
        /// The default, for an empty answer or a missing option.
        var defaultAnswer = ""
    }

    let environment: CommandEnvironment
    /// Whether to prompt. Otherwise a missing option takes its default.
    let isAsking: Bool

    /// The parsed answer. `read` parses the text, which is empty if there is no answer, or throws an error that says
    /// what to enter.
    func answer<Value>(
        _ question: Question,
        given: String?,
        as read: (String) throws(CommandFailure) -> Value
    ) async throws(CommandFailure) -> Value {
        guard given == nil, isAsking else {
            do {
                return try read(given ?? question.defaultAnswer)
            } catch {
                throw CommandFailure(error.outcome, "\(question.option): \(error.message)")
            }
        }
        while true {
            let defaultAnswer = question.defaultAnswer.isEmpty ? "" : " [\(question.defaultAnswer)]"
            environment.terminal.write("\(question.text)\(defaultAnswer): ")
            guard let answer = await environment.typedLine() else {
                throw CommandFailure(.failed, "stopped: nothing was written")
            }
            do {
                return try read(answer.isEmpty ? question.defaultAnswer : answer)
            } catch {
                environment.print(StyledText("  \(error.message)", .warning))
            }
        }
    }

    /// The values of a repeatable option. On a terminal they are separated by spaces.
    func answers<Value>(
        _ question: Question,
        given: [String],
        as read: (String) throws(CommandFailure) -> Value
    ) async throws(CommandFailure) -> [Value] {
        try await answer(question, given: given.first) { text throws(CommandFailure) in
            try (given.isEmpty ? text.split(whereSeparator: \.isWhitespace).map(String.init) : given).map(read)
        }
    }
}
