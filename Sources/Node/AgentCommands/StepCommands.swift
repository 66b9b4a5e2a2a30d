import ArgumentParser
import CommandSyntax
import Domain

/// The commands behind an agent's built-in steps.
package enum StepCommands {
    package static var all: [any ParsableCommand.Type] {
        [DatabaseCommand.self, BackupCommand.self, ParameterCommand.self, ServiceCommand.self, FilesCommand.self]
    }

    /// The text, with its commands written for the program and the configuration file of this process.
    package static func completing(_ text: String) -> String { invocation?.completing(text) ?? text }

    private static let invocation: AgentInvocation? = {
        let words: [String] = CommandLine.arguments.dropFirst().flatMap { (word: String) -> [String] in
            word.hasPrefix("--config=") ? ["--config", String(word.trimmingPrefix("--config="))] : [word]
        }
        guard let file = words.lastIndex(of: "--config").flatMap({ words.dropFirst($0 + 1).first }),
            file != AgentConfiguration.defaultPath
        else { return nil }
        return AgentInvocation(isEmbedded: words.first == "agent", configuration: ShellText.word(file))
    }()
}
