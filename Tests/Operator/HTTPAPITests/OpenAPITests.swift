import Domain
import Foundation
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import HTTPAPI
@testable import OperatorFixtures

extension JSON {
    fileprivate init(parsing text: String) throws { self = try JSONDecoder().decode(JSON.self, from: Data(text.utf8)) }

    fileprivate var stringOrEmpty: String { string ?? "" }
}

struct OpenAPITests {
    private static let parsed = Result { try JSON(parsing: OpenAPI.reply.body) }
    private let document: JSON
    private let schemas: JSON

    init() throws {
        document = try Self.parsed.get()
        schemas = try #require(Self.parsed.get()["components"]?["schemas"])
    }

    private func undescribed(in node: JSON, at path: String) -> [String] {
        let own = (node["properties"]?.members ?? [:]).filter {
            $0.value["description"]?.stringOrEmpty.isEmpty != false
        }
        let nested = node.members.flatMap { undescribed(in: $0.value, at: "\(path)/\($0.key)") }
        return own.keys.map { "\(path).\($0)" } + nested + node.elements.flatMap { undescribed(in: $0, at: path) }
    }

    /// Stricter than JSON Schema, which permits keys that it does not list.
    private func mismatches(_ value: JSON, _ schema: JSON, at path: String = "") -> [String] {
        if let name = schema["$ref"]?.stringOrEmpty.split(separator: "/").last {
            return schemas[String(name)].map { mismatches(value, $0, at: path) } ?? ["no schema \(name)"]
        }
        if let options = schema["anyOf"]?.elements {
            return options.map { mismatches(value, $0, at: path) }.min { $0.count < $1.count } ?? []
        }
        if let item = schema["items"] { return value.elements.flatMap { mismatches($0, item, at: path) } }
        guard schema != [:] else { return [] }
        var found = (schema["required"]?.elements ?? []).filter { value[$0.stringOrEmpty] == nil }.map {
            "\(path) lacks \($0)"
        }
        for (key, field) in value.members {
            let inner = schema["properties"]?[key] ?? schema["additionalProperties"]
            found += inner.map { mismatches(field, $0, at: "\(path).\(key)") } ?? ["\(path).\(key) is not listed"]
        }
        return found
    }

    private func mismatches(printing value: some Encodable, as name: String) throws -> [String] {
        mismatches(try JSON(parsing: try JSONText.line(of: value)), ["$ref": .text(name)])
    }

    @Test func everyFieldHasADescription() {
        #expect(undescribed(in: document, at: "") == [], "add doc comments, and run deploy/dev/generate-api-docs")
    }

    @Test func everyOperationHasADeclaredTag() throws {
        let declared = try #require(document["tags"]).elements.map { $0["name"] }
        let operations = try #require(document["paths"]).members.values.flatMap { $0.members.values }
        #expect(Set(operations.map { $0["tags"]?.elements.first }) == Set(declared))
    }

    @Test func planIsTypedDownToItsSteps() throws {
        #expect(try mismatches(printing: Samples.planWithContacts, as: "Plan") == [])
    }

    @Test(arguments: [
        JournalEvent.failover(
            .held(application: "shop", target: nil, denials: [Denial(.dataLoss, "22m", acceptLoss: .seconds(60))])
        ),
        .incident(.opened(id: "INC-1", subject: .dnsNeighbours("public", "shop"), title: "a renamed case")),
        .incident(.opened(id: "INC-2", subject: .quorum, title: "a case without values")),
        .agent(.fence(agent: "a1", application: "shop", .gapChanged(nil))),
        .followUp(.reminded(.review("shop"))),
    ])
    func eventIsTypedWithItsConvenienceKeys(event: JournalEvent) throws {
        #expect(try mismatches(printing: event, as: "JournalEvent") == [])
    }

    @Test func problemTypesHaveNamesForGeneratedClients() throws {
        let type = try #require(schemas["Problem"]?["properties"]?["type"])
        let index = try #require(type["enum"]?.elements.firstIndex(of: "/problems/unknown-name"))
        #expect(type["x-enum-varnames"]?.elements[index] == "UNKNOWN_NAME")
    }

    @Test func refusalNamesRequestFieldsOnlyIfTheyPassEveryDenial() throws {
        func refusal(_ denials: [Denial]) throws -> JSON {
            var problem = Problem(.refused, "denied")
            problem.view = .run(
                RunView(
                    application: "shop",
                    scenario: "restore",
                    region: "a",
                    steps: [],
                    changes: [],
                    denials: denials,
                    obstacles: []
                )
            )
            return try JSON(parsing: problem.reply.body)
        }
        let denials = [
            Denial(.dataLoss, "3m", acceptLoss: .seconds(240)), Denial(.readiness, "down", override: .readiness),
        ]
        let body = try refusal(denials)
        #expect(body["requestFields"] == ["overrides": ["readiness"], "acceptedLoss": "4m"])
        #expect(mismatches(body, ["$ref": "Problem"]) == [])
        #expect(try refusal(denials + [Denial(.freeze, "frozen")])["requestFields"] == nil)
    }
}
