import ArgumentParser
import Client
import CommandSyntax
import Domain
import OperatorAPI
import Ports

/// The program `holdfast`: reads its arguments, runs the command, and reports a failure in one line.
package struct CommandLineTool: Sendable {
    private var environment: CommandEnvironment

    private let openEngine: StandaloneEngine.Open

    package init(_ environment: CommandEnvironment, openEngine: @escaping StandaloneEngine.Open) {
        (self.environment, self.openEngine) = (environment, openEngine)
    }

    /// Runs one command to its end.
    ///
    /// - Parameter arguments: without the name of the program.
    /// - Returns: the exit code (handbook, 4.2).
    package func run(_ arguments: [String]) async -> Int32 {
        do {
            var parsed: any ParsableCommand = try HoldfastCommand.parseAsRoot(arguments)
            guard let command = parsed as? any RunnableCommand else {
                try parsed.run()
                return checkingOutput(code(.done))
            }
            try CommandSyntax(of: arguments, in: HoldfastCommand.self)?.checkOptions(in: arguments)
            var tool: CommandLineTool = self
            if !Self.verbatimCommands.contains(where: { arguments.starts(with: $0) }) {
                tool.environment.context = CommandContext(root: HoldfastCommand.self, arguments: arguments)
            }
            if command.changesState { environment.ignoreOutputSignals() }
            return checkingOutput(await tool.run(command), isRequired: !command.changesState)
        } catch {
            return checkingOutput(explain(error, of: arguments))
        }
    }

    /// They print what users have written.
    private static let verbatimCommands: [[String]] = [
        ["plan", "show"], ["plan", "history"], ["plan", "diff"], ["journal"],
    ]

    private func checkingOutput(_ result: Int32, isRequired: Bool = true) -> Int32 {
        guard let reason = environment.terminal.outputFailure else { return result }
        let message: String = "the output is incomplete: \(reason)"
        guard isRequired || result != code(.done) else {
            environment.warn("\(message); the command itself has succeeded")
            return result
        }
        environment.complain("error", message, .bad)
        return result == code(.done) ? code(.failed) : result
    }

    private func run(_ command: any RunnableCommand) async -> Int32 {
        do throws(CommandFailure) {
            if let command = command as? any StandaloneCommand, let file = try command.planFile(in: environment) {
                try await StandaloneSession.run(command, on: file, opening: openEngine, in: environment)
            } else if let recover = command as? RecoverCommand {
                try await recover.run(opening: openEngine, in: environment)
            } else if let schedule = command as? ScheduleRunCommand {
                try await schedule.run(opening: openEngine, in: environment)
            } else {
                try await command.run(in: environment)
            }
            return code(.done)
        } catch {
            return report(error, to: command.output)
        }
    }

    /// Requests for help or the version are not errors; everything else is a usage error.
    private func explain(_ error: any Error, of arguments: [String]) -> Int32 {
        let text = HoldfastCommand.text(for: error, of: arguments)
        guard HoldfastCommand.exitCode(for: error).isSuccess else {
            var lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
            let missing = lines[0].split(separator: "'").first { $0.hasPrefix("--") }?.split(separator: " ").first
            if let meant = Self.likelyCommand(in: arguments) ?? Self.option(missing, misspeltIn: arguments) {
                lines.insert("Did you mean '\(meant)'?", at: 1)
            }
            lines.insert(contentsOf: Self.alternatives(to: arguments), at: 1)
            environment.terminal.writeError(lines.joined(separator: "\n") + "\n")
            return code(.usage)
        }
        environment.terminal.write(text + "\n")
        return code(.done)
    }

    private func report(_ failure: CommandFailure, to output: OutputOptions) -> Int32 {
        let report = ActionReport(outcome: failure.outcome, message: failure.message, view: failure.view)
        if output.output == .json, !failure.isShown, let text = try? JSONText.text(of: report) {
            environment.terminal.write(text + "\n")
        }
        environment.complain(failure.outcome == .refused ? "refused" : "error", failure.message, .bad)
        return code(failure.outcome)
    }

    private func code(_ outcome: OperatorAnswer.Outcome) -> Int32 { Int32(outcome.rawValue) }
}

extension CommandLineTool {
    /// The argument of `backup` or `restore` may be meant as an application, or as a file of Holdfast's own data.
    private static func alternatives(to arguments: [String]) -> [String] {
        let ownData: [String] = [ControlPlaneCommand._commandName] + arguments
        guard (try? HoldfastCommand.parseAsRoot(ownData)) is any RunnableCommand else { return [] }
        let form: String =
            arguments.first == "backup" ? "backup [--application NAME | --plan FILE]" : "restore [NAME] --to TIME"
        return [
            "For an application's data: holdfast \(form)",
            "For Holdfast's own data: holdfast \(ownData.map(ShellText.word).joined(separator: " "))",
        ]
    }

    /// Suggests a command for an unknown word, such as `plan lint` for `lint`. The parser itself only suggests options.
    private static func likelyCommand(in arguments: [String]) -> String? {
        var command: any ParsableCommand.Type = HoldfastCommand.self
        var path = [HoldfastCommand._commandName]
        for word in arguments {
            let subcommands = command.configuration.subcommands
            guard let known = subcommands.first(where: { $0._commandName == word }) else {
                let groups = subcommands.filter { $0.configuration.subcommands.contains { $0._commandName == word } }
                let name = word.likelyName(among: subcommands.map { $0._commandName })
                let end = groups.count == 1 ? groups.map { $0._commandName } + [word] : name.map { [$0] }
                return end.map { (path + $0).joined(separator: " ") }
            }
            command = known
            path.append(word)
        }
        return nil
    }

    /// The missing option, if an argument looks like a misspelling of it. The parser reports unknown options only when
    /// none is missing.
    private static func option(_ missing: Substring?, misspeltIn arguments: [String]) -> String? {
        guard let missing = missing.map(String.init), !arguments.contains(missing) else { return nil }
        let options = arguments.filter { $0.hasPrefix("--") }
        return options.contains { $0.likelyName(among: [missing]) != nil } ? missing : nil
    }
}
