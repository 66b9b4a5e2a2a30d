import AgentFile
import AgentState
import ConfigurationFile
import Domain
import Driver
import DriverFactory
import Foundation
import Host
import TestSupport
import Testing

/// A host with one set of backups, `main`, on which the agent's program runs.
struct RestoreHost {
    struct Run {
        let end: CommandEnd
        let text: String

        subscript(output: String) -> String? {
            let prefix: String = "::output \(output)="
            return text.split(separator: "\n").last { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
        }
    }

    let scratch: Scratch
    /// Added to each `test` and `restore`.
    var overrides: String = ""

    init() throws { scratch = try Scratch() }

    var directories: AgentDirectories { AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run")) }

    var records: [RestoreRecord] {
        get throws { try RestoreLedger(of: "main", in: directories).records() }
    }

    var phases: [RestoreRecord.Phase] {
        get throws { try records.map(\.phase) }
    }

    var definition: BackupDefinition {
        get throws { try ConfigurationFile.read(ConfiguredBackup.self, from: scratch.file("main.yaml")).definition }
    }

    /// The entries beside `data` that restores have made.
    var copies: [String] {
        get throws {
            try FileManager.default.contentsOfDirectory(atPath: scratch.path).filter { $0.hasPrefix("data.") }
        }
    }

    func configure(_ backup: String) throws {
        try scratch.write("main.yaml", backup)
        try scratch.write(
            "agent.yaml",
            "{controllers: [], state_dir: state, runtime_dir: run, backups: {main: \(backup)}}"
        )
    }

    func judge(by limits: BackupLimits = BackupLimits()) async throws -> BackupJudgement {
        try await BackupSet(definition.makeDriver(named: "main")).judge(by: limits, within: .seconds(120)).get()
    }

    /// Runs a script in the host's directory, and returns its output.
    @discardableResult
    func sh(_ script: String) async throws -> String {
        let result: Run = await run(script, [:])
        try #require(result.end == .exited(0), "\(script): \(result.text)")
        return result.text.trimmed
    }

    /// Runs `holdfast-agent backup`. The programs that it starts find its process ID in `AGENT`.
    func attempt(_ arguments: String, _ environment: [String: String] = [:]) async -> Run {
        let program: String = #""$(dirname "$(readlink /proc/$PPID/exe)")/holdfast-agent""#
        let extra: String = arguments.hasPrefix("test") || arguments.hasPrefix("restore") ? overrides : ""
        return await run(
            "export AGENT=$$; exec \(program) backup \(arguments)\(extra) main --config agent.yaml",
            environment
        )
    }

    @discardableResult
    func succeed(_ arguments: String, _ environment: [String: String] = [:]) async throws -> Run {
        let result: Run = await attempt(arguments, environment)
        try #require(result.end == .exited(0), "\(arguments): \(result.text)")
        return result
    }

    func fail(_ arguments: String, _ environment: [String: String] = [:], with message: String) async {
        let result: Run = await attempt(arguments, environment)
        #expect(result.end != .exited(0) && result.text.contains(message), "\(arguments): \(result.text)")
    }

    /// Kills the agent at its first `sync` in a state of the disk at which it has not been killed before. Drivers sync
    /// after every rename. Returns false if the command succeeds without reaching one.
    func crash(_ arguments: String) async throws -> Bool {
        try await sh("mkdir -p bin seen")
        let script: String = """
            cd \(scratch.path)
            mkdir "seen/$({ echo '\(arguments)'; ls -di data*; } | cksum)" 2>/dev/null || exec /bin/sync "$@"
            exec flock orphan sh -c 'kill -KILL "$AGENT"; sleep 120'
            """
        _ = try scratch.script("bin/sync", script)
        let result: Run = await attempt(arguments, ["PATH": "\(scratch.path)/bin:\(Self.path)"])
        try #require([.exited(0), .signalled(SIGKILL)].contains(result.end), "\(arguments): \(result.text)")
        // Its programs must die with it.
        try await sh("flock --timeout 60 orphan true")
        return result.end != .exited(0)
    }

    private func run(_ script: String, _ environment: [String: String]) async -> Run {
        let variables: [String: String] = environment.merging(["PATH": Self.path]) { own, _ in own }
        let command = Command(["sh", "-ec", "cd \(scratch.path); \(script)"], environment: variables)
        let limits = CommandLimits(timeout: .seconds(300), starting: .seconds(60))
        let output = OutputTail(size: 65_536)
        let end: CommandEnd = await CommandRun(command, limits: limits).run(output: { output.append($0) })
        return Run(end: end, text: output.written)
    }

    static let path: String = "/usr/sbin:/usr/bin:/sbin:/bin:\(TestedMongoDB.programs)"
}
