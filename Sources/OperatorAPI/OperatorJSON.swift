// The only import beside Domain in this target. Never Foundation itself: the agent's program links this target.
import FoundationEssentials

/// Operators' commands and their answers as the JSON documents that travel in `chunk` frames (handbook, 4.1).
package enum OperatorJSON {
    package static func body(of command: OperatorCommand) throws -> [UInt8] {
        [UInt8](try JSONEncoder().encode(command))
    }

    package static func command(from body: [UInt8]) throws -> OperatorCommand {
        try JSONDecoder().decode(OperatorCommand.self, from: Data(body))
    }

    /// An answer that cannot be written becomes one that says so: the operator waits for it.
    package static func body(of answer: OperatorAnswer) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            return [UInt8](try encoder.encode(answer))
        } catch {
            return [UInt8](#"{"outcome":1,"message":"the answer cannot be written as JSON"}"#.utf8)
        }
    }

    package static func answer(from body: [UInt8]) throws -> OperatorAnswer {
        try JSONDecoder().decode(OperatorAnswer.self, from: Data(body))
    }
}
