import Domain
// The only import beside Domain in this target.
import FoundationEssentials

/// Operators' commands and their answers as the JSON documents that travel in `chunk` frames (handbook, 4.1).
package enum OperatorJSON {
    package static func body(of call: OperatorCall) throws -> [UInt8] {
        try sorted(Envelope(call: call, release: "\(Release.current)"))
    }

    /// - Throws: ``Refusal`` with the upgrade step if the sender is too old, or a decoding error.
    package static func call(from body: [UInt8]) throws -> OperatorCall {
        let sender: Sender = try JSONDecoder().decode(Sender.self, from: Data(body))
        if let step = PeerProgram.command.refusal(of: sender.release.flatMap { Release($0) }) {
            throw Refusal(.unavailable, "the request is refused: \(step)")
        }
        return try JSONDecoder().decode(Envelope.self, from: Data(body)).call
    }

    /// What the journal keeps of a command with an idempotency key. It must not change between releases, or a request
    /// that is repeated across an upgrade would count as another one.
    package static func fingerprint(of command: OperatorCommand) throws -> String {
        try fingerprint(ofValue: command)
    }

    /// The other fingerprint that journals of format 5 and earlier may have for a run without options; otherwise `nil`.
    package static func storedFingerprint(of command: OperatorCommand) throws -> String? {
        try RunRequest(command).flatMap(PlainRun.init).map { try fingerprint(ofValue: ["run": $0]) }
    }

    private static func fingerprint(ofValue value: some Encodable) throws -> String {
        String(String(decoding: try sorted(value), as: UTF8.self).fingerprint, radix: 16)
    }

    private static func sorted(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return [UInt8](try encoder.encode(value))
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

private struct Envelope: Codable {
    let call: OperatorCall
    let release: String
}

/// The part of an envelope that every release can read.
private struct Sender: Decodable {
    let release: String?
}

private struct PlainRun: Encodable {
    let scenario: ScenarioID
    let application: ApplicationID
    let reason: String
    let dryRun: Bool

    private enum CodingKeys: String, CodingKey {
        case scenario = "_0"
        case application, reason, dryRun
    }

    init?(_ run: RunRequest) {
        (scenario, application, reason, dryRun) = (run.scenario, run.application, run.reason, run.dryRun)
        guard run == RunRequest(scenario, application: application, reason: reason, dryRun: dryRun) else { return nil }
    }
}
