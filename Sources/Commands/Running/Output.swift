import ArgumentParser
import Domain
import OperatorAPI

/// How a command prints what it has to say.
struct OutputOptions: ParsableArguments {
    enum Format: String, ExpressibleByArgument, CaseIterable, Sendable {
        case text
        case json
    }

    @Option(help: "The format: text for people, json for programs.")
    var output = Format.text

    /// Prints a view: as it is for programs, as lines for people.
    func show(
        _ view: some Encodable,
        in environment: CommandEnvironment,
        as lines: @autoclosure () -> [StyledText]
    ) throws(CommandFailure) {
        switch output {
        case .text: environment.print(lines())
        case .json: environment.terminal.write(try JSONText.text(of: view) + "\n")
        }
    }

    /// Prints that an order was carried out.
    func confirm(_ answer: OperatorAnswer, in environment: CommandEnvironment) throws(CommandFailure) {
        let report = ActionReport(outcome: .done, message: answer.message, view: answer.body.map(UnwrappedView.init))
        try show(report, in: environment, as: answer.message.isEmpty ? [] : StyledText.lines(of: answer.message))
    }
}

/// What `--output json` prints of an order, and of everything that failed.
struct ActionReport: Encodable {
    var outcome: String
    var message: String
    var view: UnwrappedView?

    init(outcome: OperatorAnswer.Outcome, message: String, view: UnwrappedView?) {
        self.outcome = outcome.name
        self.message = message
        self.view = view
    }
}

/// A view without the envelope that says which one it is: the caller knows.
struct UnwrappedView: Encodable {
    private let content: any Encodable

    init(_ view: OperatorView) { content = view.content }

    func encode(to encoder: any Encoder) throws { try content.encode(to: encoder) }
}

extension OperatorView {
    /// The value in it.
    var content: any Encodable & Sendable {
        switch self {
        case .status(let view): view
        case .explanation(let view): view
        case .agents(let views): views
        case .plan(let view): view
        case .planChange(let view): view
        case .incidents(let views): views
        case .incident(let view): view
        case .executions(let views): views
        case .execution(let view, let output, let next):
            ExecutionProgress(view: view, output: output, nextOutput: next)
        case .move(let view): view
        case .journal(let records): records
        case .controllers(let view): view
        case .objectives(let views): views
        case .objectivesHistory(let view): view
        case .drills(let views): views
        case .readiness(let views): views
        case .backup(let page): page
        case .followUps(let view): view
        }
    }
}

/// An execution with the latest output of its hooks, which programs find among its fields.
struct ExecutionProgress: Encodable, Sendable {
    let view: ExecutionView
    let output: [OutputLine]
    /// From which line on to ask for the next output.
    let nextOutput: Int

    private enum Keys: CodingKey {
        case output
    }

    func encode(to encoder: any Encoder) throws {
        try view.encode(to: encoder)
        var container = encoder.container(keyedBy: Keys.self)
        try container.encode(output, forKey: .output)
    }
}
