import ArgumentParser
import Client
import HTTPAPI
import Ports
import Setup

/// The command `holdfast`.
struct HoldfastCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "holdfast",
        abstract: "Monitors your applications and runs your disaster recovery plans.",
        discussion: """
            The guide, with tutorials: /usr/share/doc/holdfast/guide/README.md

            Exit codes: 0 done, 1 failed, 2 wrong usage, 3 refused by a safety rule,
            4 no quorum, no leader or no controller.
            """,
        version: ProgramVersion.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Inspect",
                subcommands: [
                    StatusCommand.self, ReadyCommand.self, ConsoleCommand.self, RecoveryPointsCommand.self,
                    ExplainCommand.self, MapCommand.self, ObjectivesCommand.self,
                ]
            ),
            CommandGroup(
                name: "Prepare",
                subcommands: [
                    PlanCommand.self, BackupCommand.self, DrillCommand.self, ScheduleCommand.self, DiscardCommand.self,
                    ExpireCommand.self, PruneCommand.self,
                    DNSCommand.self,
                    NotifyCommand.self,
                ]
            ),
            CommandGroup(
                name: "Act",
                subcommands: [
                    RestoreCommand.self, UndoCommand.self, FailoverCommand.self, SwitchoverCommand.self,
                    FailbackCommand.self, RunCommand.self,
                    RecoverCommand.self,
                    ApproveCommand.self, RejectCommand.self, FreezeCommand.self, UnfreezeCommand.self,
                    PauseCommand.self, ResumeCommand.self,
                ]
            ),
            CommandGroup(
                name: "Follow up",
                subcommands: [IncidentsCommand.self, ExecutionsCommand.self, ReportCommand.self, ActionsCommand.self]
            ),
            CommandGroup(
                name: "Control plane",
                subcommands: [
                    AgentsCommand.self, ControllersCommand.self, ControlPlaneCommand.self,
                    JournalCommand.self, DeclareCommand.self, BreakGlassCommand.self,
                ]
            ),
            CommandGroup(name: "Set up", subcommands: SetupCommands.all(with: AddMonitoringCommand.self)),
            CommandGroup(name: "Integrate", subcommands: [APICommand.self, TokenCommand.self, CompletionCommand.self]),
        ]
    )

    /// What to print when parsing ends early. The parser's own list of all commands would fill five screens.
    static func text(for error: any Error, of arguments: [String]) -> String {
        let text: String = fullMessage(for: error)
        if text == helpMessage() { return overview }
        return text == helpMessage(for: InitJob.command) ? InitJob.help(for: arguments, from: text) : text
    }
}

// MARK: The help

extension HoldfastCommand {
    /// The everyday commands. The help lists all others by name only.
    static let summaries: [String: String] = [
        "status": "Show what is wrong, and what to do about it",
        "ready": "Check whether a recovery would succeed now",
        "console": "Open the web console",
        "recovery-points": "List the backups of an application's data",
        "plan": "Lint, apply, compare or import a plan",
        "backup": "Back up an application's data now",
        "drill": "Test that the backups can be restored, or run another drill",
        "restore": "Restore an application's data to an earlier time",
        "undo": "Put back the data that a restore has replaced",
        "failover": "Move an application out of a failed region",
        "switchover": "Move it between healthy regions",
        "failback": "Move it back to its home region",
        "run": "Run any scenario of a plan",
        "recover": "Rebuild a lost server from its recovery sheet",
        "approve": "Answer yes to a runbook's question (no: reject)",
        "incidents": "List, acknowledge or resolve incidents",
        "executions": "Follow, retry, abort or undo the run of a runbook",
        "report": "Print the report of a drill, a recovery or an incident",
        "agents": "List or drain agents",
        "control-plane": "Back up or restore Holdfast's own data",
    ]

    private static var overview: String {
        var everyday: [String] = []
        var rare: [String] = []
        for group in configuration.groupedSubcommands {
            let names: [String] = group.subcommands.map { $0._commandName }
            let described: [String] = names.compactMap { name in summaries[name].map { row(name, $0) } }
            let others: [String] = names.filter { summaries[$0] == nil }
            if !described.isEmpty { everyday += ["\(group.name.uppercased()):"] + described }
            if !others.isEmpty { rare.append(row(group.name, others.joined(separator: ", "))) }
        }
        return """
            \(configuration.abstract)

            GET STARTED:
              holdfast init              Back up this server, or set up a cluster
              holdfast add-monitoring    Then monitor it; add-standby adds failover

            USAGE: holdfast COMMAND [OPTIONS] | holdfast help COMMAND | holdfast --version

            \(everyday.joined(separator: "\n"))

            MORE COMMANDS:
            \(rare.joined(separator: "\n"))

            \(configuration.discussion)
            """
    }

    /// Two columns, wrapped for a terminal of 80.
    private static func row(_ name: String, _ text: String) -> String {
        let indentation = String(repeating: " ", count: 18)
        var lines: [String] = []
        var line: String = "  \(name)\(indentation.dropFirst(name.count + 2))"
        for word in text.split(separator: " ") {
            if line.count + word.count >= 80 {
                lines.append(line)
                line = indentation
            }
            line += " \(word)"
        }
        return (lines + [line]).joined(separator: "\n")
    }
}

/// `holdfast completion`
struct CompletionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Prints the completion script for a shell.",
        discussion: """
            The packages install these scripts. Without a package, add this line to ~/.bashrc:

            source <(holdfast completion bash)
            """
    )

    @Argument(help: "bash, zsh or fish.", completion: .list(CompletionShell.allCases.map(\.rawValue)))
    var shell: String

    func run() throws {
        guard let known = CompletionShell(rawValue: shell) else {
            throw ValidationError("There is no completion for '\(shell)': choose bash, zsh or fish.")
        }
        throw CleanExit.message(HoldfastCommand.completionScript(for: known))
    }
}
