import Foundation
import TestSupport
import Testing

@testable import Fences
@testable import HostFixtures

/// The units that are delivered. Needs systemd-analyze.
struct ServiceUnitTests {
    private let directory = repositoryFile("deploy/systemd").path

    @Test func systemdFindsNothingWrong() async throws {
        let scratch = try Scratch()
        let names = try FileManager.default.contentsOfDirectory(atPath: directory).filter { $0.hasSuffix(".service") }
        #expect(Set(names).isSuperset(of: ["holdfast-agent.service", "holdfast-controller.service"]))
        for name in names {
            // The programs need not be installed where this is tested.
            let text = try String(contentsOfFile: "\(directory)/\(name)", encoding: .utf8)
            try text.replacing(/\/usr\/bin\/holdfast-[a-z]+/, with: "/bin/true")
                .write(toFile: scratch.file(name), atomically: true, encoding: .utf8)
        }
        let output = await sh(["systemd-analyze", "verify", "--man=no"] + names.map(scratch.file))
        #expect(output.isEmpty, "\(output)")
    }

    @Test func agentsUnitHasTheSettingsThatFencesNeed() throws {
        let text = try String(contentsOfFile: "\(directory)/holdfast-agent.service", encoding: .utf8)
        let unit = ServiceUnit(texts: [text])
        #expect(try Supervision.promised(by: unit).get() == Supervision(watchdog: .seconds(3)))
        #expect(unit.value(of: "RuntimeDirectoryPreserve") == "yes")
        #expect(unit.value(of: "Restart") == "always")
        #expect(unit.value(of: "TimeoutStartFailureMode") == "kill")
    }

    /// `systemctl edit` changes a unit without touching its file.
    @Test func dropInsOverrideTheUnit() async throws {
        let scratch = try Scratch()
        for directory in ["a-b.service.d", "a-.service.d"] {
            try FileManager.default.createDirectory(atPath: scratch.file(directory), withIntermediateDirectories: true)
        }
        try scratch.write("a-b.service", "[Service]\nWatchdogSec=3s\nWatchdogSignal=SIGKILL")
        try scratch.write("a-b.service.d/override.conf", "[Service]\nWatchdogSec=60s")
        try scratch.write("a-.service.d/10-all.conf", "[Service]\nWatchdogSec=9s\nRestart=always")
        try scratch.write("a-.service.d/override.conf", "[Service]\nWatchdogSignal=SIGABRT")
        let unit = try #require(await ServiceUnit.inForce(scratch.file("a-b.service")))
        #expect(unit.duration(of: "WatchdogSec") == .seconds(60))
        #expect(unit.value(of: "Restart") == "always", "a drop-in for all units with this beginning")
        #expect(unit.value(of: "WatchdogSignal") == "SIGKILL", "of two with one name the closer counts")
        #expect(await ServiceUnit.inForce(scratch.file("c.service")) == nil)
    }

    @Test func outputOfSystemctlShowIsParsed() throws {
        let shown = [
            "WatchdogUSec=1min 2s", "WatchdogSignal=9", "LoadState=loaded",
            "ExecStopPost={ path=/bin/sh ; argv[]=/bin/sh -c exec holdfast-agent --fence-expired ; ignore_errors=no }",
        ]
        let unit = try #require(ServiceUnit(shown: shown))
        #expect(try Supervision.promised(by: unit).get() == Supervision(watchdog: .seconds(62)))
        #expect(try Supervision.promised(by: unit, watchdog: .seconds(4)).get() == Supervision(watchdog: .seconds(4)))
        #expect(ServiceUnit(shown: shown.map { $0.replacing("=loaded", with: "=not-found") }) == nil)
    }

    /// What a fence unmounts in a sandbox stays mounted on the host, and hooks cannot do there what they do by hand.
    @Test(arguments: ["holdfast-agent", "holdfast-boot-fence"]) func hooksAndFencesHaveNoSandbox(name: String) throws {
        let text = try String(contentsOfFile: "\(directory)/\(name).service", encoding: .utf8)
        let setting =
            #/(?m)^(Private|Protect|Restrict|ReadOnly|Inaccessible|SystemCall|Lock|Capability|NoNew|Root|Bind)\w*=.*$/#
        #expect(text.matches(of: setting).map { String($0.output.0) } == [])
    }
}
