import Client
import Domain
import Foundation
import OperatorAPI

/// A response type with a JSON Schema.
protocol SchemaProviding: SendableMetatype {
    static func schema(in schemas: Schemas) throws -> JSON
}

extension SchemaProviding where Self: Codable {
    static func schema(in schemas: Schemas) throws -> JSON { try schemas.describe(Self.self).schema }
}

extension StatusView: SchemaProviding {}
extension QuestionView: SchemaProviding {}
extension Briefing: SchemaProviding {}
extension ReadinessView: SchemaProviding {}
extension ObjectivesView: SchemaProviding {}
extension ObjectivesHistoryView: SchemaProviding {}
extension ExplanationView: SchemaProviding {}
extension AgentStateView: SchemaProviding {}
extension CensusView: SchemaProviding {}
extension ControllersView: SchemaProviding {}
extension TokenView: SchemaProviding {}
extension Token.Report: SchemaProviding {}
extension PlanView: SchemaProviding {}
extension PlanRevision: SchemaProviding {}
extension PlanChangeView: SchemaProviding {}
extension DrillView: SchemaProviding {}
extension ExecutionView: SchemaProviding {}
extension IncidentView: SchemaProviding {}
extension FollowUpsView: SchemaProviding {}
extension JournalRecord: SchemaProviding {}
extension BackupPage: SchemaProviding {}
extension MoveView: SchemaProviding {}
extension RunView: SchemaProviding {}
extension BackupSetView: SchemaProviding {}

extension Array: SchemaProviding where Element: SchemaProviding {
    static func schema(in schemas: Schemas) throws -> JSON {
        ["type": "array", "items": try Element.schema(in: schemas)]
    }
}

extension ExecutionProgress: SchemaProviding {
    static func schema(in schemas: Schemas) throws -> JSON {
        let output: JSON = [
            "type": "object", "required": ["output"],
            "properties": ["output": try schemas.describe([OutputLine].self).schema],
        ]
        return ["allOf": [try ExecutionView.schema(in: schemas), output]]
    }
}

/// Derives JSON Schemas by running each view's `Decodable` initializer against a recording decoder, so they cannot go
/// out of date.
final class Schemas {
    private(set) var named: [String: JSON] = [:]

    /// Also returns a sample value, which the enclosing type needs to continue decoding.
    func describe<Value: Decodable>(_ type: Value.Type) throws -> (sample: Value, schema: JSON) {
        if let (sample, schema) = try known(type), let sample = sample as? Value { return (sample, schema) }
        let probe = Probe(self)
        let sample = try Value(from: probe)
        if let schema = probe.scalar { return (sample, schema) }
        // Schema names are public API. If a type is renamed, map it to its published name here; `APITests` pins them.
        let name = String(reflecting: type).split(separator: ".").dropFirst().joined().replacing("View", with: "")
        let properties = try neighbours(of: sample).merging(probe.properties) { $1 }
        named[name] = [
            "type": "object", "properties": .object(properties), "required": .texts(probe.required.sorted()),
        ]
        return (sample, ["$ref": "#/components/schemas/\(name)"])
    }

    /// Fixed schemas for types that are not structs, or are too large to describe here.
    private func known(_ type: Any.Type) throws -> (Any, JSON)? {
        func object(_ description: String) -> JSON { ["type": "object", "description": .text(description)] }
        return switch type {
        // Durations are decoded from strings.
        case is String.Type: ("1s", ["type": "string"])
        case is Bool.Type: (true, ["type": "boolean"])
        case is Double.Type: (0.0, ["type": "number"])
        case let type as any FixedWidthInteger.Type: (type.init(0), ["type": "integer"])
        case is Timestamp.Type: (Timestamp(milliseconds: 0), ["type": "string", "format": "date-time"])
        case is DayRange.Type: DayRange("2027-01-01").map { ($0, ["type": "string"]) }
        case is Plan.Type: (Plan(application: "", regions: []), object("The plan with all its defaults."))
        case is FailoverCause.Type:
            (FailoverCause.scenario("", verdict: .failed), object("One key, which cause_kind names."))
        case is JournalEvent.Type:
            (
                JournalEvent.controllers(.leaderElected(controller: "")),
                object("A subject with one kind in it; event_kind names both.")
            )
        case let type as any Container.Type: try type.described(in: self)
        case let type as any (CaseIterable & RawRepresentable).Type: Self.choice(type)
        case _: nil
        }
    }

    private static func choice<Value: CaseIterable & RawRepresentable>(_: Value.Type) -> (Any, JSON)? {
        Value.allCases.first.map { ($0, ["type": "string", "enum": .texts(Value.allCases.map { "\($0.rawValue)" })]) }
    }

    /// The derived fields that ``ReadableJSON`` adds.
    private func neighbours(of sample: some Decodable) throws -> [String: JSON] {
        guard let sample = sample as? any Encodable else { return [:] }
        let printed = try JSONDecoder().decode([String: JSON].self, from: Data(try JSONText.line(of: sample).utf8))
        let keys = printed.keys.filter { $0.contains("_") }
        return Dictionary(keys.map { ($0, ["type": $0.hasSuffix("_seconds") ? "number" : "string"]) }) { $1 }
    }
}

private protocol Container {
    static func described(in schemas: Schemas) throws -> (Any, JSON)
}

extension Array: Container where Element: Decodable {
    fileprivate static func described(in schemas: Schemas) throws -> (Any, JSON) {
        (Self(), ["type": "array", "items": try schemas.describe(Element.self).schema])
    }
}

extension Dictionary: Container where Value: Decodable {
    fileprivate static func described(in schemas: Schemas) throws -> (Any, JSON) {
        (Self(), ["type": "object", "additionalProperties": try schemas.describe(Value.self).schema])
    }
}

/// A decoder that supplies every requested field and records it.
private final class Probe: Decoder, SingleValueDecodingContainer {
    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]
    let schemas: Schemas
    var scalar: JSON?
    var properties: [String: JSON] = [:]
    var required: Set<String> = []
    /// Fields whose presence was tested before they were decoded.
    var optional: Set<String> = []

    init(_ schemas: Schemas) { self.schemas = schemas }

    static let unknown = CommandFailure(.failed, "a view has a part that cannot be described")

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Fields(probe: self))
    }
    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Self.unknown }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let (sample, schema) = try schemas.describe(type)
        scalar = schema
        return sample
    }
}

private struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let probe: Probe
    let codingPath: [any CodingKey] = []
    let allKeys: [Key] = []

    func contains(_ key: Key) -> Bool {
        probe.optional.insert(key.stringValue)
        return true
    }

    func decodeNil(forKey key: Key) -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        let (sample, schema) = try probe.schemas.describe(type)
        probe.properties[key.stringValue] = schema
        if !probe.optional.contains(key.stringValue) { probe.required.insert(key.stringValue) }
        return sample
    }

    func nestedContainer<Names: CodingKey>(keyedBy type: Names.Type, forKey key: Key) throws -> KeyedDecodingContainer<
        Names
    > {
        throw Probe.unknown
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer { throw Probe.unknown }
    func superDecoder() throws -> any Decoder { throw Probe.unknown }
    func superDecoder(forKey key: Key) throws -> any Decoder { throw Probe.unknown }
}
