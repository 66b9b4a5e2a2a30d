import AgentFile
import Client
import Domain

/// Starts the backups of a standalone plan on this server, for `init` and `recover`.
package struct ServerBackups {
    private let paths: StandalonePaths
    private let host: any StandaloneHost
    private let environment: CommandEnvironment

    package init(_ paths: StandalonePaths, in environment: CommandEnvironment) throws(CommandFailure) {
        host = try environment.requireHost()
        (self.paths, self.environment) = (paths, environment)
    }

    /// Returns how long services were held, if any were, and with `--init` whether this host could destroy the backups.
    package func take(_ set: String, in region: RegionID, option: String, remedy: String) async throws(CommandFailure)
        -> (downtime: String?, protection: [String])
    {
        let answer: HostAnswer = await run(
            "agent",
            "backup",
            "take",
            set,
            option,
            "--config",
            paths.agentFile(of: region)
        )
        guard answer.hasSucceeded else {
            let reason: String = answer.lines.suffix(5).joined(separator: "\n")
            throw CommandFailure(.failed, "the backup \(set) failed:\n\(reason)\n\(remedy)")
        }
        func outputs(_ name: String) -> [String] {
            let mark: String = "::output \(name)="
            return answer.lines.filter { $0.hasPrefix(mark) }.map { String($0.dropFirst(mark.count)) }
        }
        return (outputs("downtime").last, outputs("protection"))
    }

    /// Runs the plan's drill.
    func drill(_ name: String) async -> HostAnswer {
        await run("drill", "run", paths.plan, name, "--reason", "started by init")
    }

    /// Runs `holdfast` without most of this shell's variables, which the timer will not have either.
    private func run(_ arguments: String...) async -> HostAnswer {
        var words: [String] = ["env", "-i"]
        for (name, value) in environment.variables.sorted(by: { $0.key < $1.key })
        where ["PATH", "HOME", "LD_LIBRARY_PATH"].contains(name) || ComposeDefinition.dockerVariables.contains(name) {
            words.append("\(name)=\(value)")
        }
        return await host.run(words + [host.program] + arguments, input: "")
    }

    /// Returns whether the timer runs.
    package func installTimer() async -> Bool {
        guard Self.hasSystemd else { return false }
        let answer: HostAnswer = await host.run([host.program, "schedule", "install", paths.plan], input: "")
        if !answer.hasSucceeded { environment.warn("the timer was not installed: \(answer.lastLine)") }
        return answer.hasSucceeded
    }

    /// As in sd_booted(3).
    package static var hasSystemd: Bool { TextFile.exists("/run/systemd/system") }
}
