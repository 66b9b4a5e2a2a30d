import Domain
import OperatorAPI

// Secret inputs come from the environment or from the terminal: every user of the host can read a command's arguments.
extension CommandEnvironment {
    /// The values of the secret ones among the inputs. A dry run needs none.
    ///
    /// - Throws: if one is missing or invalid, or is among the values of `--input`.
    package func secrets(for inputs: [ScenarioInput], besides arguments: [String: String], isDryRun: Bool = false)
        async throws(CommandFailure) -> [String: String]
    {
        if let exposed = inputs.secrets.first(where: { arguments[$0.id.rawValue] != nil }) {
            let remedy: String = "remove it, and set \(exposed.variable) or enter it when asked"
            throw CommandFailure(
                .usage,
                "the input \(exposed.id) is secret, and --input shows it in the process list; \(remedy)"
            )
        }
        guard !isDryRun else { return [:] }
        var values: [String: String] = [:]
        for input in inputs.secrets {
            if let value = variables[input.variable] {
                values[input.id.rawValue] = value
            } else if terminal.isInteractive {
                values[input.id.rawValue] = try await hiddenLine(for: input)
            }
        }
        if let name = values.first(where: { $0.value.unicodeScalars.contains("\u{FFFD}") })?.key {
            throw CommandFailure(.usage, "the input \(name) is not valid UTF-8; encode it with base64")
        }
        do throws(InvalidInputs) { return try inputs.secrets.values(from: values) } catch {
            throw CommandFailure(.usage, error.message)
        }
    }

    /// Spaces at its ends are part of it.
    package func hiddenLine(for input: ScenarioInput) async throws(CommandFailure) -> String {
        terminal.setEcho(false)
        defer {
            terminal.setEcho(true)
            terminal.writeError("\n")
        }
        let hint: String = input.summary.map { "\($0); " } ?? ""
        terminal.writeError(StyledText("\(input.id) (\(hint)not shown): ").plain)
        while true {
            switch terminal.typedLine() {
            case .complete(""): continue
            case .complete(let line):
                guard case .complete = terminal.typedLine() else { return line }
                throw CommandFailure(.usage, "the input \(input.id) must be \(input.rule)")
            case .ended: throw CommandFailure(.usage, "no value was entered for \(input.id)")
            case .pending:
                guard (try? await wait(.milliseconds(50))) != nil else { throw CommandFailure(.failed, "interrupted") }
            }
        }
    }
}

extension Cluster {
    /// Sends a command that starts a scenario or answers a question, with the secret inputs that it needs.
    package func send(_ command: OperatorCommand, withSecretsFrom environment: CommandEnvironment)
        async throws(CommandFailure) -> OperatorAnswer
    {
        let inputs: [ScenarioInput]
        if command.inputs.isEmpty {
            // Most commands need none, and a failover should not wait for a query.
            do throws(CommandFailure) { return try await send(command) } catch {
                guard error.outcome == .usage, error.detail != .unknownName,
                    let needed = try? await secretInputs(of: command), !needed.isEmpty
                else {
                    throw error
                }
                inputs = needed
            }
        } else {
            inputs = try await secretInputs(of: command)
        }
        let secrets: [String: String] = try await environment.secrets(
            for: inputs,
            besides: command.inputs,
            isDryRun: command.isQuestion
        )
        var complete: OperatorCommand = command
        complete.inputs.merge(secrets) { $1 }
        return try await send(complete)
    }

    /// Those of the scenario that the command starts, or of the question that it approves.
    private func secretInputs(of command: OperatorCommand) async throws(CommandFailure) -> [ScenarioInput] {
        guard case .answer(let id, true, _, _) = command else {
            return try await scenario(of: command)?.inputs?.secrets ?? []
        }
        return try await ask(.status).questions.first { $0.id == id }?.inputs?.secrets ?? []
    }

    /// The scenario that the command starts.
    package func scenario(of command: OperatorCommand) async throws(CommandFailure) -> Scenario? {
        if let run = RunRequest(command) {
            return try await ask(.plan(of: run.application)).plan.scenario(run.scenario)
        }
        guard case .move(let move) = command else { return nil }
        return try await ask(.plan(of: move.application)).plan.movingScenario(for: move.cause(by: ""))
    }
}
