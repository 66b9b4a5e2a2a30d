import Client
import Domain
import OperatorAPI
import Reports

/// The OpenAPI 3.1 document, generated from the route table.
struct OpenAPI {
    static let reply: PageReply = {
        do { return try .json(OpenAPI().document()) } catch { return Problem(.failed, "\(error)").reply }
    }()

    private let schemas = Schemas()

    private func document() throws -> JSON {
        var paths: [String: JSON] = [:]
        for route in Route.all {
            paths["/v1" + route.path] = paths["/v1" + route.path, default: [:]].adding([
                route.method.lowercased(): try operation(route)
            ])
        }
        let problem: JSON = try problem()
        let tags: [JSON] = Tag.all.map { ["name": .text($0.name), "description": .text($0.summary)] }
        let token: JSON = ["type": "http", "scheme": "bearer", "description": "From holdfast token add."]
        let about =
            "Answers are what holdfast prints with --output json. Keys are added over time, and never renamed or removed."
        return [
            "openapi": "3.1.0", "info": ["title": "Holdfast", "version": "1", "description": .text(about)],
            "security": [["token": []]], "tags": .list(tags), "paths": .object(paths),
            "components": [
                "securitySchemes": ["token": token], "responses": .object(Self.problems),
                "schemas": JSON.object(schemas.named).adding(["Problem": problem]),
            ],
        ]
    }

    private func operation(_ route: Route) throws -> JSON {
        let (fields, command) = route.example
        let isPost = route.method == "POST"
        let inBody = fields.filter { isPost && !route.hasInPath($0.about.name) }
        let parameters = fields.filter { !isPost || route.hasInPath($0.about.name) }.map { about, isRequired -> JSON in
            [
                "name": .text(about.name), "in": route.hasInPath(about.name) ? "path" : "query",
                "required": .boolean(isRequired),
                "description": .text(about.meaning), "schema": about.schema, "example": about.example,
            ]
        }
        let role = command.map { "Needs the role \($0.needs.rawValue)." }
        let sentences = [role, route.commandLine.map { "Like `holdfast \($0)`." }].compactMap(\.self)
        let refusals = Self.problems.keys.filter { isPost || !["409", "413", "415", "504"].contains($0) }
        let responses = JSON.object(try successes(of: route.output))
            .adding(Dictionary(refusals.map { ($0, ["$ref": "#/components/responses/\($0)"]) }) { $1 })
        let operation: JSON = [
            "operationId": .text(route.name), "summary": .text(route.summary),
            "description": .text(sentences.joined(separator: " ")),
            "parameters": .list(parameters + (command?.takesKey == true ? [Self.key] : [])), "responses": responses,
        ]
        return operation.adding([
            "tags": Tag.of(route).map { .texts([$0.name]) }, "requestBody": inBody.isEmpty ? nil : Self.body(inBody),
        ])
    }

    private static func body(_ fields: [(about: FieldDescription, isRequired: Bool)]) -> JSON {
        let properties = fields.map { about, isRequired -> (String, JSON) in
            let schema: JSON = isRequired ? about.schema : ["anyOf": [about.schema, ["type": "null"]]]
            return (about.name, schema.adding(["description": .text(about.meaning)]))
        }
        let required = fields.filter(\.isRequired).map(\.about.name)
        let schema: JSON = [
            "type": "object", "properties": .object(Dictionary(properties) { $1 }), "required": .texts(required),
            "additionalProperties": false,
        ]
        return ["required": .boolean(!required.isEmpty), "content": ["application/json": ["schema": schema]]]
    }

    private func successes(of output: Route.Output) throws -> [String: JSON] {
        func response(_ description: String, _ content: [String: JSON]) -> JSON {
            ["description": .text(description), "content": .object(content.mapValues { ["schema": $0] })]
        }
        let text: JSON = ["type": "string"]
        switch output {
        case .view(let type):
            return ["200": response("The answer.", ["application/json": try type.schema(in: schemas)])]
        case .events: return ["200": response("Events, for as long as you read.", ["text/event-stream": text])]
        case .document:
            let plain = Dictionary(ReportForm.allCases.map { ($0.rawValue, text) }) { $1 }
            let wrapped: JSON = [
                "type": "object", "required": ["document"],
                "properties": ["document": text.described("The report in Markdown.")],
            ]
            return ["200": response("The document.", plain.merging(["application/json": wrapped]) { $1 })]
        case .report(let types):
            let views = try types.map { try $0.schema(in: schemas) }
            let properties: JSON = [
                "outcome": ["const": "done", "description": "Always `done`: a failure is a `Problem`."],
                "message": text.described("What was done, as the command line says it."),
            ]
            let view: JSON =
                views.isEmpty
                ? ["description": "What it has changed, where that has a view."]
                : ["anyOf": .list(views), "description": "What it has started or changed, or would in a dry run."]
            let report: JSON = [
                "type": "object", "required": ["outcome", "message"], "properties": properties.adding(["view": view]),
            ]
            let done = ["200": response("It is done.", ["application/json": report])]
            guard types.contains(where: { $0 == MoveView.self || $0 == ExecutionProgress.self }) else { return done }
            return done.merging([
                "202": response("It has begun; Location says where to watch it.", ["application/json": report])
            ]) { $1 }
        }
    }

    private static let key: JSON = [
        "name": "Idempotency-Key", "in": "header", "required": false,
        "schema": ["type": "string", "pattern": "^[!-~]{1,255}$"],
        "description": "A repetition with the same key gets the first answer and does nothing, also at a new leader.",
    ]

    private func problem() throws -> JSON {
        let kinds: [Problem.Kind] = Problem.Kind.allCases
        let type: JSON = [
            "type": "string", "enum": .texts(kinds.map { "/problems/\($0.rawValue)" }),
            "x-enum-varnames": .texts(kinds.map { $0.rawValue.uppercased().replacing("-", with: "_") }),
            "x-enum-descriptions": .texts(kinds.map { "\($0.about.title). \($0.about.advice)" }),
        ]
        let view: JSON = ["anyOf": [try MoveView.schema(in: schemas), try RunView.schema(in: schemas)]]
        let properties: JSON = [
            "type": type.described("The kind of problem, and the path of a page about it."),
            "title": ["type": "string", "description": "The kind of problem in a few words."],
            "status": ["type": "integer", "description": "The HTTP status."],
            "detail": ["type": "string", "description": "What is wrong and what to do, as the command line says it."],
            "view": view.described("The move or scenario that was refused, with its `denials`."),
            "requestFields": try Problem.RequestFields.schema(in: schemas)
                .described("How to override the refusal; absent unless every denial offers an override."),
        ]
        return [
            "type": "object", "description": "An error in the format of RFC 9457.",
            "required": ["type", "title", "status", "detail"], "properties": properties,
        ]
    }

    /// Keyed by HTTP status.
    private static var problems: [String: JSON] {
        Dictionary(grouping: Problem.Kind.allCases.filter { $0 != .method }.map(\.about)) { "\($0.status)" }.mapValues {
            all in
            [
                "description": .text(all.map { "\($0.title)." }.joined(separator: " ")),
                "content": ["application/problem+json": ["schema": ["$ref": "#/components/schemas/Problem"]]],
            ]
        }
    }
}
