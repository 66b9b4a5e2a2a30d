import Foundation
import TestSupport
import Testing

@testable import Client
@testable import Setup

/// A real shell, whose /etc and /var are in a temporary directory. Holdfast's programs and systemctl only record their
/// calls, and `--check` fails while any file in /etc/holdfast contains the word "wrong".
struct ScriptedHost {
    let root: Scratch

    init(_ files: [String: String]) throws {
        root = try Scratch()
        for folder in ["etc/holdfast", "tools"] {
            try FileManager.default.createDirectory(atPath: root.file(folder), withIntermediateDirectories: true)
        }
        for (name, text) in files { try root.write("etc/holdfast/\(name)", text) }
        let recorder = try root.script(
            "recorder",
            #"IFS='|'; echo "${0##*/}|$*" >>"$ROOT/calls"; [ "$3" != --check ] || ! grep -rh wrong "$ROOT/etc/holdfast""#
        )
        for tool in ["systemctl", "holdfast-agent", "holdfast-controller"] {
            try FileManager.default.createSymbolicLink(
                atPath: root.file("tools/\(tool)"),
                withDestinationPath: recorder
            )
        }
    }

    subscript(name: String) -> String? { root.text("etc/holdfast/\(name)") }

    /// With `|` between the words.
    var calls: [String] {
        (root.text("calls") ?? "").replacing(root.file("etc/holdfast/"), with: "").split(separator: "\n").map(
            String.init
        )
    }

    func run(_ script: String) throws -> Program {
        try root.write("script", script.replacing(#//(?:etc|var/lib)//#) { "\(root.path)\($0.output)" })
        return try Program("sh", "-c", #"cd "$0" && ROOT=$0 PATH=$0/tools:$PATH sh <script"#, root.path)
    }

    func maintain(_ script: String) throws -> Program {
        try run("set -e\n" + HostScript.maintenance.running(["cd /etc/holdfast", script]))
    }
}

/// The scripts that commands send over ssh. The suites `operations` and `applications` run them on real hosts.
struct HostScriptTests {
    private static let awkward = #"it's "$HOME" `id` \n *"#

    @Test func truncatedHistoryScriptInstallsNothing() throws {
        let host = try ScriptedHost([:])
        let command = HostScript.command(
            ["install_history", "/etc/holdfast/db"],
            reading: "YWJj\nZGVm\n",
            of: "journal"
        )
        let script = HostScript.history.running([command])
        let cut = try #require(script.firstRange(of: "ZGVm")).lowerBound
        #expect(try host.run(String(script[..<cut])).status != 0 && host["db"] == nil)
        #expect(try host.run(script).status == 0 && host["db"] == "abcdef")
        #expect(try host.run(script).output.contains("already has a journal"))
    }

    @Test(arguments: [(awkward + "\n", true), ("wrong\n", false)])
    func secretIsKeptOnlyIfTheControllerAcceptsIt(secret: String, isAccepted: Bool) throws {
        let host = try ScriptedHost(["dns.key": "old\n", "wiki.dns.key": "old\n", "controller.yaml": "a: dns.key\n"])
        func call(_ words: String...) throws -> Program {
            try host.maintain(HostScript.rotateSecret.running([HostScript.command(words, reading: secret, of: "key")]))
        }
        #expect(try (call("replace_controller_secret", "dns.key").status == 0) == isAccepted)
        #expect(host["dns.key"] == (isAccepted ? secret : "old\n"))
        let keys = try call("describe_secret", "dns.key").output.split(separator: "\n").map { $0.prefix { $0 != " " } }
        #expect(keys.joined(separator: " ") == (isAccepted ? "access restart" : "access restart digest copy"))
        let absent = try call("describe_secret", "other.key")
        #expect(absent.status == 0 && absent.output.isEmpty)
    }

    @Test func refusedSettingsRestartNothing() throws {
        let host = try ScriptedHost(["agent.yaml": "controllers: [a]\n", "controller.yaml": "id: c1\n"])
        let move = HostScript.command(["move_store", "# new"], reading: "wrong\n", of: "settings")
        let stage = try YAMLDocument("id: wrong", at: "test").staging()
        for script in [
            HostScript.addControllers.running([move]), HostScript.addControllers.calling("set_controllers", "wrong"),
            HostScript.addControllers.calling("check_agent_host"),
            HostScript.applications.running([stage, "activate reload"]),
        ] {
            let run = try host.run(script)
            #expect(run.status == 1 && run.output.contains("wrong"), "\(run.output)")
        }
        #expect(host["agent.yaml"] == "controllers: [a]\n" && host["controller.yaml"] == "id: c1\n")
        #expect(!host.calls.contains { $0.hasPrefix("systemctl") })
    }

    @Test func repeatedExpansionKeepsTheSingleControllersSettings() throws {
        let host = try ScriptedHost(["agent.yaml": "controllers: [a]\nid: x\n", "controller.yaml": "id: c1\n"])
        let line = #"controllers: ["a", "[fd00::5]"]"#
        let commands = [
            HostScript.command(["move_store", "# new"], reading: "# new\n", of: "settings"),
            HostScript.command(["set_controllers", line]),
        ]
        #expect(try host.run(HostScript.addControllers.running(commands + commands)).status == 0)
        #expect(host["controller.yaml"] == "# new\n" && host["controller.yaml.single"] == "id: c1\n")
        #expect(host["agent.yaml"] == "\(line)\nid: x\n")
    }

    @Test func interruptedRemovalUninstallsTheFenceExactlyOnce() throws {
        let host = try ScriptedHost(["agent.yaml.with-wiki": ""])
        let script = HostScript.applications.calling(
            "remove_application",
            "false",
            "wiki",
            "--owner-dsn-file",
            "it's $a *"
        )
        for _ in 1...2 { #expect(try host.run(script).status == 0) }
        let removal = "holdfast-agent|fence|uninstall|wiki|--owner-dsn-file|it's $a *|--previous|agent.yaml.with-wiki"
        #expect(host.calls == ["systemctl|restart|holdfast-agent", removal])
    }

    @Test func uninstallReleasesOnlyTheJobsThatAreActive() throws {
        let host = try ScriptedHost(["agent.yaml": "", "active": ""])
        for job in ["active", "standby"] {
            let folder = "etc/systemd/system/\(job).timer.d"
            try FileManager.default.createDirectory(atPath: host.root.file(folder), withIntermediateDirectories: true)
            try host.root.write("\(folder)/holdfast-jobs.conf", "ConditionPathExists=\(job)\n")
        }
        let script = HostScript.uninstall.running(["disable_agent", "remove_fence shop", "release_jobs"])
        #expect(try host.maintain(script).status == 0)
        let expected = [
            "holdfast-agent|fence|uninstall|shop|--previous|agent.yaml.uninstalled",
            "systemctl|add-wants|--quiet|multi-user.target|active.timer", "systemctl|daemon-reload",
        ]
        #expect(Array(host.calls.suffix(3)) == expected)
    }

    @Test func scriptsAndSwiftAgreeOnFileNames() {
        #expect(HostScript.postgres.text.contains("${prefix}\(PostgresSetUp.markName)\""))
        #expect(HostScript.addControllers.text.contains("'*\(PostgresSetUp.markName)'"))
        #expect(HostScript.addControllers.text.contains("'./\(CarriedFiles.folder)/*'"))
        #expect(HostScript.needJournal.text.contains("$root\(StandaloneHistory.database)\""))
    }
}
