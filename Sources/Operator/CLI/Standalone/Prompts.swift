import Client
import Domain

/// Questions to the operator at the terminal. No decision has a default, so a stray Enter decides nothing.
struct Prompts {
    private let environment: CommandEnvironment

    /// `nil` if there is no one to ask.
    init?(in environment: CommandEnvironment, _ output: OutputOptions) {
        guard environment.terminal.isInteractive, output.output == .text else { return nil }
        self.environment = environment
    }

    init?(_ session: StandaloneSession) { self.init(in: session.environment, session.output) }

    func line(_ prompt: String) async throws(CommandFailure) -> String {
        environment.terminal.write(StyledText("\(prompt): ", .accent).rendered(inColour: environment.isOutputColoured))
        guard let line = await environment.typedLine() else {
            environment.terminal.write("\n")
            throw .stoppedByOperator
        }
        return line
    }

    /// One of the choices, by its name or first letter.
    func choice<Choice: RawRepresentable<String>>(_ prompt: String, of choices: [Choice]) async throws(CommandFailure)
        -> Choice
    {
        let names: [String] = choices.map(\.rawValue) + ["quit"]
        while true {
            let answer: String = try await line("\(prompt) [\(names.joined(separator: "/"))]").lowercased()
            guard let name = names.first(where: { $0 == answer || $0.prefix(1) == answer }) else { continue }
            guard let choice = Choice(rawValue: name) else { throw .stoppedByOperator }
            return choice
        }
    }

    func confirms(_ prompt: String) async throws(CommandFailure) -> Bool {
        enum Answer: String { case yes, no }
        return try await choice(prompt, of: [Answer.yes, .no]) == .yes
    }

    /// Asks for the values that were not given, except for secret ones.
    func values(of inputs: [ScenarioInput], given: [String: String]) async throws(CommandFailure) -> [String: String] {
        var values: [String: String] = given
        for input in inputs where input.isSecret != true {
            let hints: [String] = [input.summary, input.type == .text && input.choices == nil ? nil : input.rule]
                .compactMap(\.self)
            let hint: String = hints.isEmpty ? "" : " (\(hints.joined(separator: "; ")))"
            while values[input.id.rawValue] == nil {
                let answer: String = try await line("\(input.id)\(hint)\(input.defaultValue.map { " [\($0)]" } ?? "")")
                values[input.id.rawValue] = answer.isEmpty ? input.defaultValue : input.normalised(answer)
                if values[input.id.rawValue] == nil, !answer.isEmpty {
                    environment.print(StyledText("  it must be \(input.rule)", .warning))
                }
            }
        }
        return values
    }
}
