import Domain
import Foundation
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// The text edits and refusals of `change-address`, `rotate-secret` and `uninstall`. The suite `operations` runs them.
struct MaintenanceTests {
    @Test(arguments: [
        (
            "10.2.0.5", "10.2.0.50", "[10.2.0.5,10.2.0.5] 10.2.0.5/32 //10.2.0.5:80",
            "[10.2.0.50,10.2.0.50] 10.2.0.50/32 //10.2.0.50:80"
        ),
        ("10.2.0.5", "10.2.0.9", "110.2.0.5 10.2.0.55 10-2-0-5\n10.2.0.5", "110.2.0.5 10.2.0.55 10-2-0-5\n10.2.0.9"),
        (
            "10.2.0.5", "10.2.0.9", "a: 10.2.0.5\nid: 10.2.0.5\n\"agent\" : \"10.2.0.5\"",
            "a: 10.2.0.9\nid: 10.2.0.5\n\"agent\" : \"10.2.0.5\""
        ),
        ("fd00::5", "FD00:0::9", "[fd00::5]:80 fd00::5:1 fd00::5a", "[fd00::9]:80 fd00::5:1 fd00::5a"),
    ])
    func hostsAndBundlesGetTheSameAddressChange(old: String, new: String, text: String, expected: String) throws {
        let change = try AddressChange(from: old, to: new)
        #expect(change.applied(to: text) == expected)
        let host = try ScriptedHost(["a b.url": text])
        #expect(try host.maintain(change.script).status == 0)
        #expect(host["a b.url"] == expected)
    }

    private func bench() async throws -> Bench {
        let bench = try Bench(
            [FakeController { _ in OperatorAnswer(.failed, "a controller was asked") }],
            hosts: { _, _ in HostAnswer(hasSucceeded: false, lines: ["a host was asked"]) }
        )
        #expect(await InitTests().set(bench, InitTests.regions + ["--postgres", "15/main"]).code == 0)
        return bench
    }

    @Test(arguments: [
        ("change-address db1 10.2.0.9", "not an IP address"), ("change-address 10.2.0.5 fd00::9", "both IPv6"),
        ("change-address 10.2.0.5 10.2.0.5", "the same"), ("rotate-secret dns.key", "--from"),
        ("rotate-secret ../shadow --from x", "not the name of a file"),
        ("rotate-secret agent.key --from x", "holdfast pki"),
        ("rotate-secret database.dsn --from x", "rotate-secret postgres"), ("uninstall shop", "cluster acme, not shop"),
        ("uninstall acme --skip 10.9.9.9", "name one of 10.1.0.5"),
    ])
    func mistakesAreRefusedBeforeAnythingIsAsked(command: String, reason: String) async throws {
        let bench = try await bench()
        let options = [
            "--dir", bench.path("acme"), "--config", bench.path("acme/operator/config.yaml"), "--reason", "test",
        ]
        let run = await bench.run(command.split(separator: " ").map(String.init) + options)
        #expect(run.code == 2 && run.error.contains(reason), "\(run.error)")
    }

    @Test func rotationLeavesNoOldPasswordInTheDirectory() async throws {
        let bench = try await bench()
        let directory = ClusterDirectory(path: bench.path("acme"))
        func passwords() throws -> Set<Substring> {
            let texts = try InitTests().files(directory.path).values
            return Set(texts.joined().matches(of: /password=([0-9a-f]{32})/).map(\.1))
        }
        let before = try passwords()
        for rotation in try PasswordRotation.all(of: nil, in: directory) { try rotation.store(in: directory) }
        let after = try passwords()
        #expect(after.count == 2 && after.isDisjoint(with: before))
        withExtendedLifetime(bench) {}
    }
}
