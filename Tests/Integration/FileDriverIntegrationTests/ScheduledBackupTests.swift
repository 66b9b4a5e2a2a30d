import AgentState
import Domain
import Driver
import Host
import TestSupport
import Testing

@testable import AgentCommands
@testable import AgentFile

struct ScheduledBackupTests {
    @Test(arguments: [("unit", 0, "scope"), ("unit", 1, "agent"), ("", 0, "agent")])
    func backupLeavesTheAgentsUnitOnlyIfSystemdAllows(invocation: String, status: Int, place: String) async throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        _ = try scratch.script(
            "systemd-run",
            #"[ \#(status) = 0 ] || exit 1; while [ "${1%%-*}" = '' ]; do shift; done; exec env PLACE=scope "$@""#
        )
        let directories = AgentDirectories(state: scratch.path, runtime: scratch.path)
        let backup = ScheduledBackup(
            schedule: TakeSchedule("main", TakeDefinition(), in: directories),
            command: ["printenv", "PLACE"]
        )
        let variables: [String] = [
            "env", "INVOCATION_ID=\(invocation)", "PLACE=agent", "PATH=\(scratch.path):/usr/bin:/bin",
        ]
        let output: [UInt8] = try await BackupTool(Command(variables + backup.atOrdinaryPriority.command)).output(
            atMost: 100
        )
        #expect(String(decoding: output, as: UTF8.self) == "\(place)\n")
    }
}
