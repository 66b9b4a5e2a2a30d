import AgentCommands
import CLI
import Client
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL
import Program
import StoreSQLite
import UnixSignals

/// The operator's command line, put together.
@main
struct Holdfast {
    static func main() async {
        let arguments: [String] = Array(CommandLine.arguments.dropFirst())
        if EmbeddedAgentCommand.isMeant(by: arguments) {
            await EmbeddedAgentCommand.runToTheEnd(Array(arguments.dropFirst()), completing: StepCommands.completing)
        }
        // The undo action of one run may start another, whose own steps undo nothing.
        unsetenv("HOLDFAST_UNDOING")
        let environment = ProcessInfo.processInfo.environment
        var commandEnvironment = CommandEnvironment(
            variables: environment,
            time: SystemTime(),
            terminal: HostTerminal(type: environment["TERM"]),
            connect: { settings throws(PortError) in try ControllerLinks.all(settings) },
            openJournal: { path throws(PortError) in SQLiteJournal(path) },
            backups: BackupFiles(),
            onHost: SecureShell.run,
            desktop: Desktop(serve: HostDesktop.serve, open: HostDesktop.open)
        )
        commandEnvironment.host = LocalMachine()
        commandEnvironment.validateCommands = { paths, plan throws(PortError) in _ = try CommandsFile(paths, of: plan) }
        commandEnvironment.fenceScripts = {
            (TableFenceSetup.installationScript(for: $0, operatedBy: $1), TableFenceSetup.removalScript(for: $0))
        }
        commandEnvironment.ignoreOutputSignals = { for number in [SIGPIPE, SIGXFSZ] { signal(number, SIG_IGN) } }
        let tool = CommandLineTool(commandEnvironment) { paths, application, access throws(PortError) in
            try EmbeddedCluster(paths, application: application, access: access)
        }
        let code = await code(of: tool, for: arguments)
        exit(code)
    }

    /// A signal stops the command, which restores the terminal and says what goes on without it.
    private static func code(of tool: CommandLineTool, for arguments: [String]) async -> Int32 {
        // nohup(1) starts a program with SIGHUP ignored. The default action is the null pointer.
        let isHangUpIgnored: Bool = signal(SIGHUP, SIG_IGN) != nil
        let signals = await UnixSignalsSequence(trapping: [.sigint, .sigterm] + (isHangUpIgnored ? [] : [.sighup]))
        return await withTaskGroup(of: Int32?.self) { group in
            group.addTask { await tool.run(arguments) }
            group.addTask {
                for await _ in signals { return nil }
                return nil
            }
            while let ended = await group.next() {
                group.cancelAll()
                if let ended { return ended }
            }
            return 1
        }
    }
}
