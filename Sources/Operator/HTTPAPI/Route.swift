import Client
import Domain
import OperatorAPI

/// One method at one path: the command that it stands for, and what it answers. Its description in OpenAPI is made of the same.
struct Route: Sendable {
    /// What one request asks of the controllers. It may be tried several times.
    struct Work: Sendable {
        /// The first command, or the only one.
        let command: OperatorCommand
        let run: @Sendable (Visitor) async throws(CommandFailure) -> PageReply
    }

    /// A program, and its way to the controllers.
    struct Visitor: Sendable {
        let cluster: Cluster
        let headers: [String: String]
        let environment: CommandEnvironment
        let forwarder: RequestForwarder
    }

    /// What it answers with if all goes well.
    enum Output: Sendable {
        case view(any Described.Type)
        /// An ``ActionReport``, with one of these as its view.
        case report([any Described.Type])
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

    /// Its fields, and what it makes of their examples.
    var example: (fields: [(about: FieldDescription, isRequired: Bool)], command: OperatorCommand?) {
        let input = Input()
        let command = try? work(input).command
        return (input.fields, command)
    }
}

extension Route {
    /// A question, whose answer is what the command line prints.
    static func get<View: Described & Encodable>(
        _ path: String,
        _ name: String,
        _ summary: String,
        like commandLine: String,
        _ question: @escaping Reading<OperatorQuestion<View>>
    ) -> Route {
        part(path, name, summary, like: commandLine) { input throws(CommandFailure) in Part(try question(input)) { $0 }
        }
    }

    /// A part of the answer to a question.
    struct Part<Whole: Sendable, View>: Sendable {
        let question: OperatorQuestion<Whole>
        let choose: @Sendable (Whole) throws(CommandFailure) -> View

        init(_ question: OperatorQuestion<Whole>, _ choose: @escaping @Sendable (Whole) throws(CommandFailure) -> View)
        {
            (self.question, self.choose) = (question, choose)
        }
    }

    static func part<Whole, View: Described & Encodable>(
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
            return Work(command: part.question.command) { visitor throws(CommandFailure) in
                try .json(try part.choose(try await visitor.cluster.ask(part.question)))
            }
        }
    }

    /// An order, whose answer is what the command line prints with `--no-follow`.
    static func post(
        _ path: String,
        _ name: String,
        _ summary: String,
        like commandLine: String,
        shows views: [any Described.Type] = [],
        _ order: @escaping Reading<OperatorCommand>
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
            let order = try order(input)
            return Work(command: order) { visitor throws(CommandFailure) in try await visitor.give(order) }
        }
    }
}

extension Route.Visitor {
    /// What goes on after the answer has 202, and the place where it can be watched.
    func give(_ order: OperatorCommand) async throws(CommandFailure) -> PageReply {
        let answer = try await cluster.send(order)
        var reply = try PageReply.json(ActionReport(outcome: .done, message: answer.message, view: answer.body))
        switch (order, answer.body) {
        case (_, .move(let move)) where !move.isDryRun:
            reply.headers["location"] = "/v1/applications/\(move.application)"
        case (.run, .execution(let begun, _, _)), (.drill, .execution(let begun, _, _)):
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
