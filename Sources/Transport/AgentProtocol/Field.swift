import Domain
import SwiftProtobuf

/// Reads single fields of received messages. Each function throws a fault with the field's name.
enum Field {
    static func name<Name: Identifier>(_ text: String, _ field: @autoclosure () -> String) throws(FieldFault) -> Name {
        let name = Name(text)
        guard name.isWellFormed else {
            throw FieldFault(
                field(),
                "is not a name: 1 to 63 letters, digits, '-', '_' or '.', not beginning with a sign"
            )
        }
        return name
    }

    static func counter<Number: Counter>(
        _ number: UInt64,
        _ field: @autoclosure () -> String,
        atLeast least: UInt64 = 0
    ) throws(FieldFault) -> Number {
        guard (least...ProtocolLimits.highestCounter).contains(number) else {
            throw FieldFault(field(), "is \(number), but must be from \(least) to 2^63 - 1")
        }
        return Number(number)
    }

    static func number(_ number: UInt32, _ field: String, _ range: ClosedRange<UInt32>) throws(FieldFault) -> Int {
        guard range.contains(number) else {
            throw FieldFault(field, "is \(number), but must be from \(range.lowerBound) to \(range.upperBound)")
        }
        return Int(number)
    }

    static func duration(_ duration: Google_Protobuf_Duration, _ field: String) throws(FieldFault) -> Duration {
        let value = Duration(
            secondsComponent: duration.seconds,
            attosecondsComponent: Int64(duration.nanos) * 1_000_000_000
        )
        guard (.zero...ProtocolLimits.maxDuration).contains(value) else {
            throw FieldFault(field, "is not from 0s to ten years")
        }
        return value
    }

    /// A required duration above zero.
    static func positiveDuration(_ duration: Google_Protobuf_Duration?, _ field: String) throws(FieldFault) -> Duration
    {
        let value = try requiredDuration(duration, field)
        guard value > .zero else { throw FieldFault(field, "must be more than 0s") }
        return value
    }

    static func requiredDuration(_ duration: Google_Protobuf_Duration?, _ field: String) throws(FieldFault) -> Duration
    {
        guard let duration else { throw FieldFault(field, "is missing") }
        return try Field.duration(duration, field)
    }

    static func optionalDuration(_ duration: Google_Protobuf_Duration?, _ field: String) throws(FieldFault) -> Duration?
    {
        guard let duration else { return nil }
        return try Field.duration(duration, field)
    }

    /// Human-readable text. Characters that would move a terminal's cursor become spaces.
    static func text(_ text: String, _ field: String) throws(FieldFault) -> String {
        guard text.utf8.count <= ProtocolLimits.maxTextLength else {
            throw FieldFault(field, "is longer than \(ProtocolLimits.maxTextLength) bytes")
        }
        return text.withoutControlCharacters
    }

    /// A required message.
    static func message<Message: WireReadable>(
        _ message: Message?,
        _ field: String
    ) throws(FieldFault) -> Message.Noun {
        guard let message else { throw FieldFault(field, "is missing") }
        do {
            return try message.read()
        } catch {
            throw error.within(field)
        }
    }

    static func optionalMessage<Message: WireReadable>(
        _ message: Message?,
        _ field: String
    ) throws(FieldFault) -> Message.Noun? {
        guard let message else { return nil }
        return try Field.message(message, field)
    }

    /// A list in which no two entries have the same key.
    static func list<Message: WireReadable, Key: Hashable>(
        _ messages: [Message],
        _ field: String,
        atMost limit: Int,
        key: (Message.Noun) -> Key
    ) throws(FieldFault) -> [Message.Noun] {
        guard messages.count <= limit else { throw FieldFault(field, "has more than \(limit) entries") }
        var nouns: [Message.Noun] = []
        nouns.reserveCapacity(messages.count)
        var keys: Set<Key> = []
        for (index, message) in messages.enumerated() {
            let noun: Message.Noun
            do { noun = try message.read() } catch { throw error.within("\(field)[\(index)]") }
            guard keys.insert(key(noun)).inserted else {
                throw FieldFault("\(field)[\(index)]", "repeats an earlier entry")
            }
            nouns.append(noun)
        }
        return nouns
    }

    /// Distinct names.
    static func names<Name: Identifier>(
        _ texts: [String],
        _ field: String,
        atMost limit: Int
    ) throws(FieldFault) -> [Name] {
        guard texts.count <= limit else { throw FieldFault(field, "has more than \(limit) entries") }
        var names: [Name] = []
        var seen: Set<Name> = []
        for (index, text) in texts.enumerated() {
            let name: Name = try Field.name(text, "\(field)[\(index)]")
            guard seen.insert(name).inserted else { throw FieldFault("\(field)[\(index)]", "repeats \(name)") }
            names.append(name)
        }
        return names
    }

    /// Values that become environment variables or outputs: no NUL anywhere, no `=` in a name.
    static func table(
        _ table: [String: String],
        _ field: String,
        atMost limit: Int
    ) throws(FieldFault) -> [String: String] {
        guard table.count <= limit else { throw FieldFault(field, "has more than \(limit) entries") }
        for (name, value) in table {
            guard (1...ProtocolLimits.maxTextLength).contains(name.utf8.count),
                !name.utf8.contains(where: { $0 == UInt8(ascii: "=") || $0 < UInt8(ascii: " ") })
            else { throw FieldFault(field, "has a name that is empty, too long, or holds '=' or a control character") }
            guard !value.utf8.contains(0) else { throw FieldFault(field, "has a NUL in the value of \(name)") }
        }
        return table
    }

    static func figures(_ figures: [String: Double], _ field: String) throws(FieldFault) -> [String: Double] {
        guard figures.count <= ProtocolLimits.maxFigures else {
            throw FieldFault(field, "has more than \(ProtocolLimits.maxFigures) entries")
        }
        for (name, figure) in figures {
            guard (1...ProtocolLimits.maxFigureNameLength).contains(name.utf8.count),
                name.withoutControlCharacters == name
            else { throw FieldFault(field, "has a name that is empty, too long, or holds a control character") }
            guard figure.isFinite else { throw FieldFault(field, "has a value that is not finite: \(name)") }
        }
        return figures
    }
}

/// An invalid value in a frame, and its place.
struct FieldFault: Error {
    /// From the frame to the field, for example `report.checks[3].age`.
    private(set) var path: String
    let problem: String
    let code: Refusal.Code

    init(_ field: String, _ problem: String, code: Refusal.Code = .malformed) {
        path = field
        self.problem = problem
        self.code = code
    }

    /// The same fault, with the path from the enclosing message.
    func within(_ field: String) -> FieldFault {
        var fault = self
        fault.path = path.isEmpty ? field : "\(field).\(path)"
        return fault
    }

    var refusal: Refusal { Refusal(code, path.isEmpty ? problem : "\(path) \(problem)") }
}

/// A generated message that can be converted into a type of the domain, with every value checked.
protocol WireReadable {
    associatedtype Noun
    func read() throws(FieldFault) -> Noun
}

extension String {
    func oneLine() -> String { oneLine(atMost: ProtocolLimits.maxTextLength) }
}
