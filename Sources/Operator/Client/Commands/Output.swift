import ArgumentParser
import Domain
import FoundationEssentials
import OperatorAPI

/// The output format of a command.
package struct OutputOptions: ParsableArguments, Sendable {
    package enum Format: String, ExpressibleByArgument, CaseIterable, Sendable {
        case text
        case json
    }

    @Option(help: "The format: text for humans, json for programs.")
    package var output = Format.text

    package init() {}

    /// Prints a view as JSON or as text.
    package func show(
        _ view: some Encodable,
        in environment: CommandEnvironment,
        as lines: @autoclosure () -> [StyledText]
    ) throws(CommandFailure) {
        switch output {
        case .text: environment.print(lines())
        case .json: environment.terminal.write(try JSONText.text(of: view) + "\n")
        }
    }

    /// Prints the confirmation of a successful command.
    package func confirm(_ answer: OperatorAnswer, in environment: CommandEnvironment) throws(CommandFailure) {
        let report = ActionReport(outcome: .done, message: answer.message, view: answer.body)
        try show(report, in: environment, as: answer.message.isEmpty ? [] : StyledText.lines(of: answer.message))
    }
}

/// Encodes JSON with sorted keys, so that equal values produce identical output.
package enum JSONText {
    /// As `--output json` prints it: indented.
    package static func text(of value: some Encodable) throws(CommandFailure) -> String {
        try encode(value, .prettyPrinted)
    }

    package static func line(of value: some Encodable) throws(CommandFailure) -> String { try encode(value, []) }

    private static func encode(
        _ value: some Encodable,
        _ formatting: JSONEncoder.OutputFormatting
    ) throws(CommandFailure) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, formatting]
        do {
            return String(decoding: try encoder.encode(ReadableJSON(value)), as: UTF8.self)
        } catch {
            throw CommandFailure(.failed, "the answer cannot be written as JSON: \(error)")
        }
    }
}
