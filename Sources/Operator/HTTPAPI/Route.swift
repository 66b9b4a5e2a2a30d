import Client
import Domain
import OperatorAPI

/// An HTTP method and path, with the command it maps to and its response. The OpenAPI document is generated from the
/// same value.
struct Route: Sendable {
    /// What one request sends to the controllers. It may be retried.
    struct Work: Sendable {
        /// The first command, or the only one.
        let command: OperatorCommand
        let run: @Sendable (Caller) async throws(CommandFailure) -> PageReply
    }

    /// An API client and its connection to the controllers.
    struct Caller: Sendable {
        let cluster: Cluster
        let headers: [String: String]
        let environment: CommandEnvironment
        let forwarder: RequestForwarder
    }

    /// The response on success.
    enum Output: Sendable {
        case view(any SchemaProviding.Type)
        /// An ``ActionReport``, with one of these as its view.
        case report([any SchemaProviding.Type])
        case document
        case events
    }

    typealias Reading<Value> = @Sendable (Input) throws(CommandFailure) -> Value

    let method: String
    /// Below `/v1`; a part in braces is a field.
    let path: String
    /// Its `operationId`.
    let name: String
    let summary: String
    /// The command line that does the same, without `holdfast`; `nil` if none does.
    let commandLine: String?
    let output: Output
    let work: Reading<Work>

    /// The fields in the path of a request; `nil` if it is another path.
    func fields(in parts: [String]) -> [String: String]? {
        let own = path.split(separator: "/")
        guard own.count == parts.count, zip(own, parts).allSatisfy({ $0.hasPrefix("{") || $0 == $1 }) else {
            return nil
        }
        let named = zip(own, parts).filter { $0.0.hasPrefix("{") }.map { (String($0.dropFirst().dropLast()), $1) }
        return Dictionary(named) { $1 }
    }

    func hasInPath(_ field: String) -> Bool { path.contains("{\(field)}") }

    /// The route's fields, and the command that their example values produce.
    var example: (fields: [(about: FieldDescription, isRequired: Bool)], command: OperatorCommand?) {
        let input = Input()
        let command = try? work(input).command
        return (input.fields, command)
    }
}

extension Route {
    /// A query. The response is the JSON that the CLI prints.
    static func get<View: SchemaProviding & Encodable>(
        _ path: String,
        _ name: String,
        _ summary: String,
        like commandLine: String,
        _ question: @escaping Reading<OperatorQuestion<View>>
    ) -> Route {
        part(path, name, summary, like: commandLine) { input throws(CommandFailure) in Part(try question(input)) { $0 }
        }
    }

    /// Selects part of a query's result.
    struct Part<Whole: Sendable, View>: Sendable {
        let question: OperatorQuestion<Whole>
        let choose: @Sendable (Whole) throws(CommandFailure) -> View

        init(_ question: OperatorQuestion<Whole>, _ choose: @escaping @Sendable (Whole) throws(CommandFailure) -> View)
        {
            (self.question, self.choose) = (question, choose)
        }
    }

    static func part<Whole, View: SchemaProviding & Encodable>(
        _ path: String,
        _ name: String,
        _ summary: String,
        like commandLine: String?,
        _ part: @escaping Reading<Part<Whole, View>>
    ) -> Route {
        Route(
            method: "GET",
            path: path,
            name: name,
            summary: summary,
            commandLine: commandLine,
            output: .view(View.self)
        ) {
            input throws(CommandFailure) in
            let part = try part(input)
            return Work(command: part.question.command) { caller throws(CommandFailure) in
                try .json(try part.choose(try await caller.cluster.ask(part.question)))
            }
        }
    }

    /// A mutating command. The response is the JSON that the CLI prints with `--no-follow`.
    static func post(
        _ path: String,
        _ name: String,
        _ summary: String,
        like commandLine: String,
        shows views: [any SchemaProviding.Type] = [],
        _ command: @escaping Reading<OperatorCommand>
    ) -> Route {
        Route(
            method: "POST",
            path: path,
            name: name,
            summary: summary,
            commandLine: commandLine,
            output: .report(views)
        ) {
            input throws(CommandFailure) in
            let command = try command(input)
            return Work(command: command) { caller throws(CommandFailure) in try await caller.submit(command) }
        }
    }
}

extension Route.Caller {
    /// An operation that continues after the response returns 202, with a `Location` for following it.
    func submit(_ command: OperatorCommand) async throws(CommandFailure) -> PageReply {
        let answer = try await cluster.send(command)
        var reply = try PageReply.json(ActionReport(outcome: .done, message: answer.message, view: answer.body))
        switch (command, answer.body) {
        case (_, .move(let move)) where !move.isDryRun:
            reply.headers["location"] = "/v1/applications/\(move.application)"
        case (.runWithOptions, .execution(let begun, _, _)), (.drill, .execution(let begun, _, _)),
            (.upkeep, .execution(let begun, _, _)):
            reply.headers["location"] = "/v1/executions/\(begun.id)"
        case _: return reply
        }
        reply.status = 202
        return reply
    }
}

extension PageReply {
    static func json(_ value: some Encodable) throws(CommandFailure) -> PageReply {
        PageReply(status: 200, type: "application/json", body: try JSONText.text(of: value) + "\n")
    }
}
