// The only import beside Domain in this target.
import FoundationEssentials

/// Operators' commands and their answers as the JSON documents that travel in `chunk` frames (handbook, 4.1).
package enum OperatorJSON {
    /// Equal calls encode to equal bytes.
    package static func body(of call: OperatorCall) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return [UInt8](try encoder.encode(Envelope(call: call)))
    }

    package static func call(from body: [UInt8]) throws -> OperatorCall {
        try JSONDecoder().decode(Envelope.self, from: Data(body)).call
    }

    /// An answer that cannot be encoded is replaced by an error answer, because the operator is waiting.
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

/// A bare command is encoded at the top level. With a token or a key it is nested under `call`, so an older controller
/// fails to decode it instead of ignoring them.
private struct Envelope: Codable {
    let call: OperatorCall

    private enum Keys: CodingKey {
        case call
    }

    init(call: OperatorCall) { self.call = call }

    init(from decoder: any Decoder) throws {
        let inner = try decoder.container(keyedBy: Keys.self).decodeIfPresent(OperatorCall.self, forKey: .call)
        call = try inner ?? OperatorCall(OperatorCommand(from: decoder))
    }

    func encode(to encoder: any Encoder) throws {
        guard call.token != nil || call.key != nil else { return try call.command.encode(to: encoder) }
        var fields = encoder.container(keyedBy: Keys.self)
        try fields.encode(call, forKey: .call)
    }
}
