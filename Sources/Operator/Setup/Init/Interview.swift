import Client
import Domain
import Foundation

/// Takes what options say, and asks the person at the terminal for the rest.
struct Interview {
    struct Question {
        /// What says the same on the command line.
        let option: String
        let text: String
        /// What an empty answer means, and a missing option.
        var usual = ""
    }

    let environment: CommandEnvironment
    /// Otherwise a missing option means the usual answer.
    let isAsking: Bool

    /// The value of an answer. `read` makes it of the text, which is empty where there is no answer, or says what to write instead.
    func answer<Value>(
        _ question: Question,
        given: String?,
        as read: (String) throws(CommandFailure) -> Value
    ) async throws(CommandFailure) -> Value {
        guard given == nil, isAsking else {
            do {
                return try read(given ?? question.usual)
            } catch {
                throw CommandFailure(error.outcome, "\(question.option): \(error.message)")
            }
        }
        while true {
            let usual = question.usual.isEmpty ? "" : " [\(question.usual)]"
            environment.terminal.write("\(question.text)\(usual): ")
            let answer = try await typedLine()
            do {
                return try read(answer.isEmpty ? question.usual : answer)
            } catch {
                environment.print(StyledText("  \(error.message)", .warning))
            }
        }
    }

    private func typedLine() async throws(CommandFailure) -> String {
        while true {
            switch environment.terminal.typedLine() {
            case .complete(let line): return line.trimmingCharacters(in: .whitespaces)
            case .ended: throw Self.stopped
            case .pending:
                do { try await environment.wait(Self.looking) } catch { throw Self.stopped }
            }
        }
    }

    private static let stopped = CommandFailure(.failed, "stopped: nothing was written")
    /// Short enough to go on at once.
    private static let looking = Duration.milliseconds(50)
}
