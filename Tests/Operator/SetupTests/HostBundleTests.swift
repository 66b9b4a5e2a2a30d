import Domain
import Foundation
import Host
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// The bundles of `holdfast init`, run by a real shell in a directory that stands for the host's root.
struct HostBundleTests {
    private let bench: Bench
    private let root: Scratch

    /// The host has both programs, and a user for the controller.
    init() async throws {
        bench = try Bench()
        root = try Scratch()
        try bench.write("key \"holdfast\" { secret \"c2VjcmV0\"; };\n", to: "dns.key")
        let dns = ["--dns", "shop.example.com", "--dns-server", "ns1.example.net", "--dns-key", bench.path("dns.key")]
        // Bundles use the real clock.
        let options = ["--dir", bench.path("acme"), "--postgres", "15/main"] + InitTests.regions + dns
        let run = await bench.run(["init", "acme"] + options, time: SystemTime())
        #expect(run.code == 0, "\(run.error)")
        for folder in ["etc", "usr/bin"] {
            try FileManager.default.createDirectory(atPath: root.file(folder), withIntermediateDirectories: true)
        }
        try root.write("etc/passwd", "root:x:0:0:root:/root:/bin/sh\nholdfast:x:4711:4711::/:/usr/sbin/nologin\n")
        for program in ["holdfast-agent", "holdfast-controller"] { _ = try root.script("usr/bin/\(program)", "exit 0") }
    }

    private func bundle(_ host: String) -> String { bench.path("acme/hosts/\(host)") }

    /// Runs a bundle as `ssh HOST sh < BUNDLE` does.
    private func setUp(_ host: String, _ part: String = "") throws -> Program {
        try Program("sh", "-c", "DESTDIR=\(root.path) PATH=\(root.path)/tools:$PATH sh -s \(part) < \(bundle(host))")
    }

    private func attributes(_ name: String) throws -> [FileAttributeKey: Any] {
        try FileManager.default.attributesOfItem(atPath: root.file("etc/holdfast/\(name)"))
    }

    @Test(arguments: ["10.1.0.5", "10.1.0.6", "10.2.0.5", "10.3.0.5", "10.3.0.6"])
    func shellcheckFindsNothing(host: String) throws {
        let check = try Program("shellcheck", bundle(host))
        #expect(check.status == 0, "\(check.output)")
    }

    /// AWS takes 16 KiB of user data, and cloud-init unpacks it.
    @Test(arguments: ["10.1.0.5", "10.1.0.6"])
    func aPackedBundleFitsIntoUserData(host: String) throws {
        let size = try Program("sh", "-c", "gzip -c \(bundle(host)) | wc -c").output.split(separator: "\n").first
        #expect(try #require(size.flatMap { Int($0) }) < 16_384)
    }

    @Test func aContainerGetsOnlyItsOwnPart() throws {
        try root.remove("usr/bin/holdfast-controller")
        #expect(try setUp("10.3.0.5", "agents").output.contains("there is no part agents"))
        #expect(try setUp("10.3.0.5", "agent").status == 0)
        let names = try FileManager.default.contentsOfDirectory(atPath: root.file("etc/holdfast")).sorted()
        #expect(names == ["agent.crt", "agent.key", "agent.yaml", "ca.crl", "ca.crt", "host"])
    }

    @Test func anExpiredBundleReplacesNoCertificate() throws {
        let run = try Program("sh", "-c", "DESTDIR=\(root.path) faketime +366days sh < \(bundle("10.3.0.5"))")
        #expect(run.status == 1 && run.output.contains("add-host --renew"), "\(run.output)")
        #expect(!root.exists("etc/holdfast"))
    }

    @Test func aLaterControllerTakesThePlaceOfTheOneInTheBundle() throws {
        let directory = ClusterDirectory(path: bench.path("acme"))
        var later = try directory.emptyModel(of: HostAddress("10.3.0.5"))
        later.add([HostFile("controller.yaml", "region: second")], for: .controller)
        try directory.save(controller: later)
        #expect(try setUp("10.3.0.5").status == 0)
        #expect(root.exists("etc/holdfast/agent.key") && root.exists("etc/holdfast/dns.key"))
        #expect(root.text("etc/holdfast/controller.yaml") == "region: second\n")
    }

    @Test func aHostDoesNotTakeTheBundleOfAnother() throws {
        #expect(try setUp("10.1.0.6").status == 0)
        let own = root.text("etc/holdfast/agent.crt")
        #expect(try setUp("10.2.0.6").output.contains("is set up as 10.1.0.6, not 10.2.0.6"))
        #expect(root.text("etc/holdfast/agent.crt") == own)
    }

    @Test func everyFileHasItsOwnerAndMode() throws {
        let set = try setUp("10.1.0.6")
        #expect(set.status == 0, "\(set.output)")
        let names = Set(try FileManager.default.contentsOfDirectory(atPath: root.file("etc/holdfast")))
        let controllers: Set = ["controller.key", "dns.key", "etcd.key", "issuer.key", "etcd-issuer.key"]
        let keys = controllers.union(["agent.key", "database.dsn"])
        let others: Set = [
            "agent.crt", "agent.yaml", "ca.crl", "ca.crt", "controller.crt", "controller.yaml", "host", "etcd.env",
            "etcd-ca.crt", "etcd-ca.crl", "issuer.crt", "etcd-issuer.crt",
        ]
        #expect(names == keys.union(others).union(["etcd.crt", "renewed"]))
        for name in keys.union(others).union(["renewed/etcd.crt"]) {
            let attributes = try attributes(name)
            #expect(attributes[.posixPermissions] as? Int == (keys.contains(name) ? 0o600 : 0o644), "\(name)")
            // Only root can give files away.
            guard geteuid() == 0 else { continue }
            let isControllers = controllers.contains(name)
            #expect(attributes[.ownerAccountID] as? Int == (isControllers ? 4711 : 0), "\(name)")
        }
        let key = try Program("openssl", "pkey", "-noout", "-in", root.file("etc/holdfast/agent.key"))
        #expect(key.status == 0, "\(key.output)")
    }

    @Test func aSecondRunChangesNothingAndKeepsWhatDiffered() throws {
        #expect(try setUp("10.3.0.6").status == 0)
        let count = try FileManager.default.contentsOfDirectory(atPath: root.file("etc/holdfast")).count
        #expect(try setUp("10.3.0.6").status == 0)
        #expect(try FileManager.default.contentsOfDirectory(atPath: root.file("etc/holdfast")).count == count)

        try root.write("etc/holdfast/agent.yaml", "mine: true\n")
        let third = try setUp("10.3.0.6")
        let names = try FileManager.default.contentsOfDirectory(atPath: root.file("etc/holdfast"))
        let kept = try #require(names.first { $0.hasPrefix("agent.yaml.") })
        #expect(names.count == count + 1)
        #expect(root.text("etc/holdfast/\(kept)") == "mine: true\n")
        #expect(third.output.contains(kept))
        #expect(root.text("etc/holdfast/agent.yaml")?.hasPrefix("controllers: [\"10.3.0.5\", ") == true)
    }

    /// Two hosts with one certificate throw each other out.
    @Test func aBundleOnAnotherHostSaysSo() throws {
        let script = #"eval "$(sed '/^main() {/,$d' "$0")"; own 127.0.0.1; own 203.0.113.9"#
        let output = try Program("sh", "-c", script, bundle("10.1.0.5"))
        #expect(output.output.contains("does not have the address 203.0.113.9"))
        #expect(output.status == 0 && !output.output.contains("127.0.0.1"))
    }

    @Test func aMissingProgramIsNamedBeforeAnythingIsWritten() throws {
        try root.remove("usr/bin/holdfast-controller")
        let refused = try setUp("10.3.0.5")
        #expect(refused.status == 1)
        #expect(refused.output.contains("install the package holdfast-controller"))
        #expect(!root.exists("etc/holdfast"))
    }

    /// The host's systemd is a script that records its commands.
    @Test func unitsAreStartedAndRestartedOnlyForOtherFiles() throws {
        for folder in ["run/systemd/system", "tools"] {
            try FileManager.default.createDirectory(atPath: root.file(folder), withIntermediateDirectories: true)
        }
        let script =
            #"case $1 in is-active) [ -e "$0.runs" ] ;; enable) echo "$@" >>"$0.enabled" ;; *) echo "$@" >>"$0.orders" ;; esac"#
        _ = try root.script("tools/systemctl", script)
        func commands() throws -> [String] {
            defer { try? root.remove("tools/systemctl.orders") }
            #expect(try setUp("10.3.0.5").status == 0)
            return (root.text("tools/systemctl.orders") ?? "").split(separator: "\n").map(String.init)
        }
        #expect(
            try commands() == [
                "restart holdfast-etcd", "restart holdfast-controller --no-block", "restart holdfast-agent",
            ]
        )
        let enabled = ["holdfast-etcd", "holdfast-controller", "holdfast-agent holdfast-boot-fence"]
        #expect(root.text("tools/systemctl.enabled") == enabled.map { "enable --quiet \($0)\n" }.joined())
        try root.write("tools/systemctl.runs", "")
        #expect(try commands() == ["start holdfast-etcd", "start holdfast-controller", "start holdfast-agent"])
    }
}
