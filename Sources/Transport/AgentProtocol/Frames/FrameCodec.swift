import Domain
import SwiftProtobuf

/// Converts frames to lines and back: the proto3 JSON mapping of `holdfast.v1.Frame`. Each connection has one memory for both ways.
package struct FrameCodec: Sendable {
    private let maxLineLength: Int

    /// - Parameter maxLineLength: the limit of the frames that it sends and that grow with the applications.
    package init(maxLineLength: Int = ProtocolLimits.maxLineLength) { self.maxLineLength = maxLineLength }

    /// The frame as a line, with the line feed that ends it.
    ///
    /// Human-readable texts are cut to the protocol's limit. A message that is still too long is shortened where that
    /// loses nothing important: a report must get through.
    ///
    /// - Throws: `lineTooLong`, or `malformed` for a value that JSON cannot express.
    package func encode(_ frame: ProtocolFrame, _ memory: inout ReportMemory) throws(Refusal) -> [UInt8] {
        if let line = memory.knownLine(of: frame) { return line }
        // No report may refer to one that was not sent.
        var afterSending: ReportMemory = memory
        let line = try bytes(of: afterSending.shortened(WireFrame(frame), of: frame))
        guard line.count > limit(of: frame) else {
            memory = afterSending
            memory.learn(line + [Self.lineFeed], of: frame)
            return line + [Self.lineFeed]
        }
        guard let shorter = frame.shortened, shorter != frame else { throw FrameFault.lineTooLong.refusal }
        return try encode(shorter, &memory)
    }

    /// Parses a line without its end, and checks everything in it against the limits of the protocol.
    package func decode(_ line: [UInt8], _ memory: inout ReportMemory) throws(FrameFault) -> ProtocolFrame {
        guard line.count <= ProtocolLimits.maxLineLength else { throw FrameFault.lineTooLong }
        if let report = memory.repetition?.read(line) { return .agent(.report(report)) }
        let frame = try parse(line)
        let read: ProtocolFrame
        do {
            read = try memory.completed(try frame.read(), from: frame, line)
        } catch {
            throw FrameFault(error.refusal, endsConnection: false)
        }
        if case .agent(.hello) = read, let step = PeerProgram.agent.refusal(of: frame.hello.release) {
            throw FrameFault(Refusal(.unavailable, "the agent is refused: \(step)"), endsConnection: true)
        }
        return read
    }

    private func limit(of frame: ProtocolFrame) -> Int {
        switch frame {
        case .agent(.hello), .agent(.report), .controller(.ack), .controller(.assignment): maxLineLength
        case .agent, .controller, .chunk, .renewal: ProtocolLimits.maxShortLineLength
        }
    }

    private func parse(_ line: [UInt8]) throws(FrameFault) -> WireFrame {
        do {
            return try WireFrame(jsonUTF8Bytes: line, options: Self.decoding)
        } catch {
            throw FrameFault(Refusal(.malformed, JSONFault(error).message), endsConnection: true)
        }
    }

    private func bytes(of frame: WireFrame) throws(Refusal) -> [UInt8] {
        do {
            return try frame.jsonUTF8Bytes(options: Self.encoding)
        } catch {
            throw Refusal(.malformed, "a frame cannot be written as JSON: \(error)")
        }
    }

    private static let lineFeed = UInt8(ascii: "\n")

    private static var decoding: JSONDecodingOptions {
        var options = JSONDecodingOptions()
        options.ignoreUnknownFields = true
        return options
    }

    /// Equal frames give equal lines, except for the names within a `Struct`, which the library never sorts.
    private static var encoding: JSONEncodingOptions {
        var options = JSONEncodingOptions()
        options.useDeterministicOrdering = true
        return options
    }
}

/// Why a line is invalid, and whether the connection can go on after it (handbook, 4.1).
package struct FrameFault: Error, Hashable, Sendable {
    package let refusal: Refusal
    /// True for a line that is too long or not JSON, and for the hello of an agent that is too old: the meaning of the
    /// next line is then unknown.
    package let endsConnection: Bool

    package init(_ refusal: Refusal, endsConnection: Bool) {
        self.refusal = refusal
        self.endsConnection = endsConnection
    }

    /// The fault of every line that exceeds the limit.
    package static let lineTooLong = FrameFault(
        Refusal(
            .lineTooLong,
            "a line is longer than its receiver reads; send less in one frame, or longer bodies as chunks"
        ),
        endsConnection: true
    )
}

/// Explains in plain words what is wrong with the JSON of a line.
struct JSONFault {
    let message: String

    init(_ error: any Error) {
        let problem = (error as? JSONDecodingError).map(Self.problem) ?? "it cannot be read"
        message = "not a frame: \(problem); a line is one JSON object, the proto3 JSON mapping of holdfast.v1.Frame"
    }

    private static func problem(_ error: JSONDecodingError) -> String {
        switch error {
        case .failure, .missingFieldNames: "it is not a JSON object"
        case .malformedNumber, .leadingZero: "a number is not written as JSON numbers are"
        case .numberRange: "a number is out of the range of its field"
        case .malformedMap, .unquotedMapKey: "an object with names and values is malformed"
        case .malformedBool: "a flag is neither true nor false"
        case .malformedString: "a text is not written as JSON texts are"
        case .invalidUTF8: "a text is not UTF-8"
        case .schemaMismatch: "a value is of another type than its field"
        case .unrecognizedEnumValue: "a name is not valid for its field"
        case .illegalNull: "a value is null"
        case .truncated: "it ends before it is complete"
        case .malformedDuration: "a duration is not written like \"1.5s\""
        case .malformedTimestamp: "a time is not written in ISO 8601"
        case .malformedFieldMask: "a field mask is malformed"
        case .trailingGarbage: "something follows the object"
        case .conflictingOneOf: "it has more than one kind of frame"
        case .messageDepthLimit: "it is nested too deeply"
        case .unknownField(let name): "the field \(name) is not known"
        }
    }
}
