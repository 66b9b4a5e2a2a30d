import ArgumentParser
import CommandSyntax
import Domain
import Runbook

/// Makes the commands in a message work where the operator has typed this one.
///
/// Controllers, agents and views write commands for the default cluster. They know nothing of `--config` or of a plan
/// file, so those are added here, as the text is printed.
package struct CommandContext: Sendable {
    private enum Target: Sendable {
        case cluster(options: [String])
        case authority(options: [String])
        case plan(Plan, PlanCommands, AgentInvocation)
    }

    private let root: any ParsableCommand.Type
    private let target: Target

    /// For a command line that names a cluster or a certificate authority; `nil` if it uses the defaults.
    package init?(root: any ParsableCommand.Type, arguments: [String]) {
        guard let syntax = CommandSyntax(of: arguments, in: root) else { return nil }
        let names: [String] = syntax.isPKI ? ["--dir"] : syntax.connects ? Self.connectionOptions : []
        let given: [(name: String, value: String?)] = syntax.options(in: arguments)
        let options: [String] = given.compactMap { name, value in
            guard names.contains(name), let value else { return nil }
            return "\(name)\(value.hasPrefix("-") ? "=" : " ")\(ShellText.word(value))"
        }
        guard !options.isEmpty else { return nil }
        self.root = root
        target = syntax.isPKI ? .authority(options: options) : .cluster(options: options)
    }

    /// For a standalone plan.
    package init(root: any ParsableCommand.Type, plan: Plan, commands: PlanCommands, paths: StandalonePaths) {
        // A message does not say which region's agent it is about, and the wrong one could do harm.
        let region: RegionID = plan.regions.count == 1 ? plan.regions[0].id : "REGION"
        let agent = AgentInvocation(isEmbedded: true, configuration: ShellText.word(paths.agentFile(of: region)))
        self.root = root
        target = .plan(plan, commands, agent)
    }

    package func completing(_ text: String) -> String {
        var result: String = ""
        var position: String.Index = text.startIndex
        for command in PrintedCommand.all(of: root, in: text) where command.isComplete {
            guard let line = line(for: command, written: text[command.range]) else { continue }
            result += "\(text[position..<command.range.lowerBound])\(line)"
            position = command.range.upperBound
        }
        result += text[position...]
        guard case .plan(_, _, let agent) = target else { return result }
        return agent.completing(result)
    }

    /// `nil` if it stays as it is.
    private func line(for command: PrintedCommand, written: Substring) -> String? {
        guard !command.options.contains("--help"), !command.namesPlanFile,
            !command.options.contains(where: Self.connectionOptions.contains)
        else { return nil }
        switch target {
        case .cluster(let options):
            guard command.syntax.connects else { return nil }
            return "\(written) \(options.joined(separator: " "))"
        case .authority(let options):
            // A new authority needs a directory of its own.
            guard command.syntax.isPKI, command.syntax.path != ["pki", "init"], !command.options.contains("--dir")
            else { return nil }
            return "\(written) \(options.joined(separator: " "))"
        case .plan(let plan, let commands, _):
            guard command.mayConcern(plan.application) else { return nil }
            guard let words = command.words(for: plan, in: commands.file) else {
                return commands.equivalent(of: command.syntax.path + command.positionals)
            }
            return ([commands.line(words)] + command.options).joined(separator: " ")
        }
    }

    private static let connectionOptions: [String] = ["--controller", "--cert", "--key", "--ca", "--config"]
}

extension CommandSyntax {
    /// Other commands use `--config` and `--controller` for other things.
    fileprivate var connects: Bool { option("--ca") != nil }
    fileprivate var isPKI: Bool { path.first == "pki" }
    fileprivate var takesPlanAsArgument: Bool {
        option("--plan") != nil && ["application", "file"].contains(positionals.first?.valueName ?? "")
    }
}

extension PrintedCommand {
    fileprivate var namesPlanFile: Bool {
        guard syntax.takesPlanAsArgument, let name = positionals.first else { return options.contains("--plan") }
        return name.contains("/") || name.contains("'") || PlanCommands.hasExtension(name)
    }

    /// A hook's error may quote a command for another application.
    fileprivate func mayConcern(_ application: ApplicationID) -> Bool {
        guard syntax.positionals.first?.valueName == "application", let name = positionals.first else { return true }
        return name == application.rawValue || name == "APPLICATION"
    }

    /// The subcommands and arguments of the standalone command that takes the same options; `nil` if there is none.
    fileprivate func words(for plan: Plan, in file: String) -> [String]? {
        if syntax.takesPlanAsArgument { return syntax.path + [file] + Array(positionals.dropFirst()) }
        if syntax.option("--plan") != nil { return syntax.path + positionals }
        if syntax.path == ["executions", "follow"] { return ["executions", "show"] + positionals }
        let request = Attribution(by: "", reason: "")
        let moves: [String: FailoverCause] = [
            "failover": .failover(request), "switchover": .switchover(request), "failback": .failback(request),
        ]
        return moves[syntax.path[0]].flatMap(plan.movingScenario(for:)).map { ["run", file, $0.id.rawValue] }
    }
}
