import AgentFile
import AgentState
import ConfigurationFile
import Domain
import Driver
import DriverFactory
import Foundation
import HTTP
import MockAWS
import ParameterDriver
import Ports
import TestSupport
import Testing

@testable import DriverFixtures

/// Rule S3 for backups and parameters, and for the commands that run all steps.
struct StepContractTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private var directories: AgentDirectories { AgentDirectories(state: scratch.file("state"), runtime: scratch.path) }

    private func read<Definition: Codable>(_ type: Definition.Type, _ text: String) throws -> Definition {
        try scratch.write("definition.yaml", text)
        return try ConfigurationFile.read(type, from: scratch.file("definition.yaml"))
    }

    @Test func backupStepsChangeNothingAfterTheirEpoch() async throws {
        let script = """
            cd \(scratch.path)
            [ "$1 $HOLDFAST_COPY" = "discard _test" ] || echo $1 >> calls
            case $1 in
                list) echo ::backup name=one time=2020-01-01T00:00:00Z;;
                restore) : > "$HOLDFAST_COPY"; echo ::output connection=here;;
                discard) rm -f "$HOLDFAST_COPY";;
            esac
            """
        _ = try scratch.script("store", script)
        let driver = try read(BackupDefinition.self, "{command: {run: [./store]}}").makeDriver(named: "main")
        let calls: @Sendable () -> String? = { scratch.text("calls") }
        func run(_ operation: RestoreOperation, _ step: StepContext) async throws {
            var context = step
            (context.copy, context.directories) = ("a", directories)
            try await RestoreWorkflow(of: "main", driver: driver, context: context).run(operation)
        }
        try await StepContract.verify("backup.test", state: calls) { context in
            defer { #expect(!scratch.exists("_test")) }
            try await RestoreTest(of: driver, context: context).run()
        }
        try await StepContract.verify("backup.restore", state: calls) { try await run(.restore(RestoreOptions()), $0) }
        try await StepContract.verify("backup.switch", state: calls) { try await run(.switchOver, $0) }
        try await StepContract.verify("backup.undo", state: calls) { try await run(.undo, $0) }
        try await StepContract.verify("backup.discard", state: calls) {
            try await run(.discard(deletesKeptData: true), $0)
        }
    }

    @Test func noBackupIsWrittenAfterTheEpoch() async throws {
        // It lists its last snapshot, because a backup reads that back.
        let script = #"""
            [ $1 = backup ] || exec echo "[$(cat $0.last 2>/dev/null)]"
            tags=$(printf '%s\n' "$@" | sed -n 's/^--tag=\(.*\)/"\1"/p' | paste -sd ,)
            echo '{"id":"1","tree":"1","paths":["/"],"tags":['"$tags"']}' >$0.last
            cat; echo '{"message_type":"summary"}'
            """#
        _ = try scratch.script("restic", "echo $1 >> \(scratch.file("calls")); \(script)")
        let restic = "{repository: /none, password_file: none, environment: {PATH: '\(scratch.path):/usr/bin:/bin'}}"
        let driver = try read(BackupDefinition.self, "{files: {path: ., restic: \(restic)}, take: {}}").makeDriver(
            named: "main"
        )
        try await StepContract.verify("backup.take", state: { scratch.text("calls") }) {
            try await TakeWorkflow(of: driver, context: $0).run()
        }
    }

    @Test func parameterFileIsNotSetAfterTheEpoch() async throws {
        try scratch.write("host", "old\n")
        let parameter = try read(ParameterDefinition.self, "{file: host}")
        try await StepContract.verify("parameter.set", state: { scratch.text("host") }) { _ in
            try await parameter.set(to: "new")
        }
    }

    @Test func noHTTPRequestIsSentAfterTheEpoch() async throws {
        let request = WebClient.Request(url: try TestedDriver.aws.get().endpoint, maxBodySize: 0)
        let failure = await #expect(throws: WebFailure.self) {
            try await EpochGuard { "ended" }.apply { try await WebClient().ask(request, within: .seconds(60)) }
        }
        #expect(failure?.message == "ended" && failure?.mayHaveArrived == false)
    }

    @Test func everyFamilyOfCommandsRunsUnderTheGuard() async throws {
        let configuration = """
            controllers: []
            state_dir: state
            runtime_dir: \(scratch.path)
            databases: {main: {dsn_file: dsn}}
            backups: {main: {command: {run: [./systemctl]}}}
            parameters: {main: {file: dsn}}
            services: {main: {unit: app.service}}
            directories: {main: {application: app, path: uploads, hosts: {east: 127.0.0.1, west: 127.0.0.2}}}
            fences: {app: {kind: nftables, ports: [5432]}}
            """
        try scratch.write("agent.yaml", configuration)
        try scratch.write("dsn", "host=\(scratch.path)")
        _ = try scratch.script("systemctl", "exit 0")
        let memory = LeaseStateFiles(directories)
        _ = try await memory.recall()
        try await memory.remember(HighestSeen(application: "app", epoch: 3))
        let agent = Bundle.main.bundleURL.appendingPathComponent("holdfast-agent").path
        let step = ["HOLDFAST_EXECUTION=app-7", "HOLDFAST_APPLICATION=app", "HOLDFAST_EPOCH=2", "PATH=\(scratch.path)"]
        for words in Set(AgentStep.allCases.compactMap(command)) {
            let run = try Program(["env"] + step + [agent] + words + ["--config", scratch.file("agent.yaml")])
            #expect(run.status == 1 && run.output.contains("epoch 3 has begun"), "\(words): \(run.output)")
        }
    }

    /// One of the commands that share the step's entry point.
    private func command(for step: AgentStep) -> [String]? {
        switch step {
        case .hook: nil
        case .database: ["database", "promote", "main"]
        case .backup(let action): ["backup", action == .test ? "test" : "restore", "main"]
        case .backupTake: ["backup", "take", "main"]
        case .parameterSet: ["parameter", "set", "main", "new"]
        case .service: ["service", "restart", "main"]
        case .filesPromote: ["files", "promote", "main"]
        }
    }
}
