import Client
import Domain
import FoundationEssentials
import OperatorAPI

/// A response type with a JSON Schema.
protocol SchemaProviding: SendableMetatype {
    static func schema(in schemas: Schemas) throws -> JSON
}

extension SchemaProviding where Self: Codable {
    static func schema(in schemas: Schemas) throws -> JSON { try schemas.describe(Self.self).shape.schema }
}

extension StatusView: SchemaProviding {}
extension ApplicationView: SchemaProviding {}
extension SystemMap: SchemaProviding {}
extension Problem.RequestFields: SchemaProviding {}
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
        let text: String? = DocComments.text(at: "ExecutionProgress.output")
        let output: JSON = [
            "type": "object", "required": ["output"],
            "properties": ["output": try schemas.describe([OutputLine].self).shape.schema.described(text)],
        ]
        return ["allOf": [try ExecutionView.schema(in: schemas), output]]
    }
}

/// Derives JSON Schemas by running each view's `Decodable` initializer against a recording decoder, so they cannot go
/// out of date.
final class Schemas {
    /// The schema of a type, and the doc comment that describes fields of that type.
    struct Shape {
        var schema: JSON
        var text: String?
        /// Its fields, if it is an object.
        var properties: [String: JSON] = [:]
    }

    /// Schema names are public API, and `APITests` pins them. A type is listed here if it was renamed, or if another has
    /// its name.
    private static let publishedNames: [String: String] = [
        "Plan": "PlanDefinition", "Step": "StepDefinition", "Drill": "DrillDefinition", "Question": "AskedQuestion",
        "WatchedDecision": "WatchedDecisionDetails", "ObjectivesView": "ApplicationObjectives",
    ]

    private(set) var named: [String: JSON] = [:]
    private var described: [ObjectIdentifier: (sample: Any, shape: Shape)] = [:]

    /// Also returns a sample value, which the enclosing type needs to continue decoding.
    func describe<Value: Decodable>(_ type: Value.Type) throws -> (sample: Value, shape: Shape) {
        let found: (sample: Any, shape: Shape) = try described[ObjectIdentifier(type)] ?? derive(type)
        described[ObjectIdentifier(type)] = found
        guard let sample = found.sample as? Value else { throw Probe.unknown }
        return (sample, found.shape)
    }

    private func derive<Value: Decodable>(_ type: Value.Type) throws -> (sample: Any, shape: Shape) {
        if let (sample, schema) = try known(type) { return (sample, Shape(schema: schema)) }
        let path: String = DocComments.path(of: type)
        if let type = type as? any (CaseIterable & RawRepresentable).Type { return try choice(type, at: path) }
        guard DocComments.cases(at: path).isEmpty else { return try union(type, at: path) }
        let probe = Probe(self)
        let sample = try Value(from: probe)
        if let schema = probe.scalar { return (sample, Shape(schema: schema, text: DocComments.text(at: path))) }
        return (sample, try object(probe, printed: try Self.printed(sample), at: path))
    }

    /// Fixed schemas for types with their own encoding.
    private func known(_ type: Any.Type) throws -> (Any, JSON)? {
        switch type {
        // Durations are decoded from strings.
        case is String.Type: ("1s", ["type": "string"])
        case is Bool.Type: (true, ["type": "boolean"])
        case is Double.Type: (0.0, ["type": "number"])
        case let type as any FixedWidthInteger.Type: (type.init(0), ["type": "integer"])
        case is Timestamp.Type: (Timestamp(milliseconds: 0), ["type": "string", "format": "date-time"])
        case is DayRange.Type: DayRange("2027-01-01").map { ($0, ["type": "string"]) }
        case is WeeklyWindow.Type: WeeklyWindow("02:00-05:00").map { ($0, ["type": "string"]) }
        case is GateOverride.Type: (GateOverride.targetHealth, ["type": "string"])
        case is FindingPattern.Type: FindingPattern(rawValue: "other:*").map { ($0, ["type": "string"]) }
        case is Parameter.Type: (Parameter.nothing, [:])
        case let type as any Container.Type: try type.described(in: self)
        case _: nil
        }
    }

    /// An enum without associated values is a string.
    private func choice<Value: CaseIterable & RawRepresentable>(_: Value.Type, at path: String) throws -> (
        sample: Any, shape: Shape
    ) {
        guard let sample = Value.allCases.first else { throw Probe.unknown }
        let values: [String] = Value.allCases.map { "\($0.rawValue)" }
        let meanings: [String] = values.map { DocComments.text(at: "\(path)/\($0)") ?? "" }
        var schema: JSON = ["type": "string", "enum": .texts(values)]
        if !meanings.allSatisfy(\.isEmpty) { schema = schema.adding(["x-enum-descriptions": .texts(meanings)]) }
        // A generated client must still parse the codes of later releases.
        if sample is ReasonCode || sample is RecoveryFinding.Code {
            schema = ["anyOf": [try publish(schema, at: path), ["type": "string"]]]
        }
        return (sample, Shape(schema: schema, text: DocComments.text(at: path)))
    }

    /// An enum with associated values is an object whose only key names the case.
    private func union<Value: Decodable>(_: Value.Type, at path: String) throws -> (sample: Any, shape: Shape) {
        var properties: [String: JSON] = [:]
        var samples: [Value] = []
        for name in DocComments.cases(at: path) {
            let probe = Probe(self, choosing: name)
            let sample = try Value(from: probe)
            let values: Shape? = try probe.nested.map {
                try object($0, printed: try Self.printed(sample)?[name], at: "\(path)/\(name)")
            }
            properties[name] = (values ?? probe.fields[name]).map { $0.schema.described($0.text) }
            samples.append(sample)
        }
        guard let sample = samples.first else { throw Probe.unknown }
        return (sample, try object(properties, ["minProperties": 1, "maxProperties": 1], at: path))
    }

    /// The decoded fields, and those that ``ReadableJSON`` adds.
    private func object(_ probe: Probe, printed: JSON?, at path: String) throws -> Shape {
        var properties: [String: JSON] = [:]
        for (name, field) in probe.fields {
            let isUnlabelled: Bool = name.hasPrefix("_")
            let typeText: String? = field.text ?? (isUnlabelled ? DocComments.text(at: path) : nil)
            properties[name] = field.schema.described(DocComments.text(ofField: name, in: path, typeText: typeText))
            if isUnlabelled { properties.merge(field.properties) { own, _ in own } }
        }
        if case .object(let fields)? = printed {
            for key in fields.keys where properties[key] == nil { properties[key] = Self.convenience(key) }
        }
        return try object(properties, ["required": .texts(probe.required.sorted())], at: path)
    }

    private func object(_ properties: [String: JSON], _ constraints: JSON, at path: String) throws -> Shape {
        let schema: JSON = constraints.adding(["type": "object", "properties": .object(properties)])
        return Shape(schema: try publish(schema, at: path), text: DocComments.text(at: path), properties: properties)
    }

    /// - Returns: a reference to the schema.
    private func publish(_ schema: JSON, at path: String) throws -> JSON {
        let words: [String] = path.split { $0 == "." || $0 == "/" }.map { $0.prefix(1).uppercased() + $0.dropFirst() }
        let name: String = Self.publishedNames[path] ?? words.joined().replacing("View", with: "")
        guard named.updateValue(schema.described(DocComments.text(at: path)), forKey: name) == nil else {
            throw CommandFailure(.failed, "two types have the schema name \(name): add one to Schemas.publishedNames")
        }
        return ["$ref": "#/components/schemas/\(name)"]
    }

    private static func printed(_ sample: some Decodable) throws -> JSON? {
        guard let sample = sample as? any Encodable else { return nil }
        return try JSONDecoder().decode(JSON.self, from: Data(try JSONText.line(of: sample).utf8))
    }

    private static func convenience(_ key: String) -> JSON {
        let field: Substring = key.prefix { $0 != "_" }
        return switch key[field.endIndex...] {
        case "_seconds": ["type": "number", "description": "`\(field)` in seconds."]
        case "_name": ["type": "string", "description": "`\(field)` as messages spell it."]
        case "_kind": ["type": "string", "description": "The key that `\(field)` has; for an event, `subject.kind`."]
        case _: ["type": "string", "description": "The \(key): a named copy of `_0` or `_1`."]
        }
    }
}

extension JSON {
    /// The schema with this description.
    func described(_ text: String?) -> JSON { adding(["description": text.map(JSON.text)]) }
}

private protocol Container {
    static func described(in schemas: Schemas) throws -> (Any, JSON)
}

extension Array: Container where Element: Decodable {
    fileprivate static func described(in schemas: Schemas) throws -> (Any, JSON) {
        (Self(), ["type": "array", "items": try schemas.describe(Element.self).shape.schema])
    }
}

extension Dictionary: Container where Value: Decodable {
    fileprivate static func described(in schemas: Schemas) throws -> (Any, JSON) {
        (Self(), ["type": "object", "additionalProperties": try schemas.describe(Value.self).shape.schema])
    }
}

/// A decoder that supplies every requested field and records it.
private final class Probe: Decoder, SingleValueDecodingContainer {
    let codingPath: [any CodingKey] = []
    let userInfo: [CodingUserInfoKey: Any] = [:]
    let schemas: Schemas
    /// The case that an enum is made to decode.
    let chosenCase: String?
    /// That case's associated values.
    var nested: Probe?
    var scalar: JSON?
    var fields: [String: Schemas.Shape] = [:]
    var required: Set<String> = []
    /// Fields whose presence was tested before they were decoded.
    var optional: Set<String> = []

    init(_ schemas: Schemas, choosing chosenCase: String? = nil) {
        (self.schemas, self.chosenCase) = (schemas, chosenCase)
    }

    static let unknown = CommandFailure(.failed, "a view has a part that cannot be described")

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(Fields(probe: self))
    }
    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Self.unknown }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        let (sample, shape) = try schemas.describe(type)
        scalar = shape.schema
        return sample
    }
}

private struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let probe: Probe
    let codingPath: [any CodingKey] = []
    var allKeys: [Key] { probe.chosenCase.flatMap { Key(stringValue: $0) }.map { [$0] } ?? [] }

    func contains(_ key: Key) -> Bool {
        probe.optional.insert(key.stringValue)
        return true
    }

    func decodeNil(forKey key: Key) -> Bool { false }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        let (sample, shape) = try probe.schemas.describe(type)
        probe.fields[key.stringValue] = shape
        if !probe.optional.contains(key.stringValue) { probe.required.insert(key.stringValue) }
        return sample
    }

    func nestedContainer<Names: CodingKey>(keyedBy type: Names.Type, forKey key: Key) throws -> KeyedDecodingContainer<
        Names
    > {
        let nested = Probe(probe.schemas)
        probe.nested = nested
        return nested.container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer { throw Probe.unknown }
    func superDecoder() throws -> any Decoder { throw Probe.unknown }
    func superDecoder(forKey key: Key) throws -> any Decoder { throw Probe.unknown }
}
