import Domain
import Foundation
import Host
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Reports
@testable import Setup

/// What a bundle and the program `holdfast-etcd` give to etcd, whose versions differ in what they accept.
struct EtcdMemberTests {
    private static let host = "10.3.0.5"
    private static let starter = repositoryFile("deploy/package.d/holdfast-controller/holdfast-etcd").path

    private let bench: Bench
    private let root: Scratch

    init() async throws {
        (bench, root) = (try Bench(), try Scratch())
        let run = await bench.run(
            ["init", "acme", "--dir", bench.path("acme")] + InitTests.regions,
            time: SystemTime()
        )
        try #require(run.code == 0, "\(run.error)")
        for folder in ["etc", "usr/bin"] {
            try FileManager.default.createDirectory(atPath: root.file(folder), withIntermediateDirectories: true)
        }
        try root.write("etc/passwd", "holdfast:x:4711:4711::/:/usr/sbin/nologin\n")
        _ = try root.script("usr/bin/holdfast-controller", "exit 0")
    }

    private var bundle: String { bench.path("acme/hosts/\(Self.host)") }
    private var list: String { root.file("etc/holdfast/etcd-ca.crl") }

    @discardableResult
    private func runBundle() throws -> String {
        let run = try Program("env", "DESTDIR=\(root.path)", "sh", bundle, "controller")
        try #require(run.status == 0, "\(run.output)")
        return run.output
    }

    /// Makes the bundle one of the releases that wrote the list as PEM.
    private func downgradeBundle() throws {
        let text = try TextFile.read(bundle).replacing("put_der etcd-ca.crl <<", with: "put etcd-ca.crl root <<")
        try TextFile.replace(bundle, with: text.replacing("put_der()", with: "unused()"), .ownerOnly)
    }

    /// Whether the file is the authority's present list, in DER.
    private func isPresentList(_ file: String) throws -> Bool {
        let script = #"openssl crl -in "$0" -outform DER | cmp - "$1""#
        return try Program("sh", "-c", script, bench.path("acme/pki/etcd/ca.crl"), file).status == 0
    }

    /// The settings that reach an etcd of this version.
    private func settings(ofEtcd version: String) throws -> [String: String] {
        _ = try root.script(
            "usr/bin/etcd",
            #"if [ "${1-}" = --version ]; then echo 'etcd Version: \#(version)'; else env; fi"#
        )
        let script = #"""
            set -a
            eval "$(sed "s|=/|=$1/|" "$1/etc/holdfast/etcd.env")"
            PATH=$1/usr/bin:$PATH exec "$0" 2>/dev/null
            """#
        let lines = try Program("sh", "-c", script, Self.starter, root.path).output.fields(separatedBy: "\n")
        let pairs = lines.filter { $0.hasPrefix("ETCD_") }.map { $0.fields(separatedBy: "=", maxSplits: 1) }
        return Dictionary(pairs.map { ($0[0], $0[1]) }) { $1 }
    }

    @Test func theRevocationListIsWrittenAsDEROnce() throws {
        try runBundle()
        #expect(try isPresentList(list))
        #expect(try runBundle().contains("nothing changed"))
    }

    @Test(arguments: [false, true])
    func aRenewedBundleWritesTheNewListAsDER(isOfEarlierRelease: Bool) async throws {
        if isOfEarlierRelease { try downgradeBundle() }
        try runBundle()
        for _ in 1...2 {
            let renewal = await bench.run(["pki", "crl", "--dir", bench.path("acme/pki/etcd")], time: SystemTime())
            #expect(try renewal.code == 0 && !isPresentList(list), "\(renewal.error)")
            try ClusterDirectory(path: bench.path("acme")).renew(try HostAddress(Self.host), now: SystemTime().wall)
            try runBundle()
            #expect(try isPresentList(list))
        }
    }

    @Test(arguments: [("3.4.23", "EXPERIMENTAL_"), ("3.5.33", "EXPERIMENTAL_"), ("3.6.0", ""), ("3.7.1", "")])
    func eachVersionGetsOnlyItsOwnNameOfAnOption(version: String, prefix: String) throws {
        try runBundle()
        let settings = try settings(ofEtcd: version)
        let option = "PEER_SKIP_CLIENT_SAN_VERIFICATION"
        #expect(settings.filter { $0.key.hasSuffix(option) } == ["ETCD_\(prefix)\(option)": "true"])
        #expect(settings["ETCD_CLIENT_CRL_FILE"] == list && settings["ETCD_PEER_CRL_FILE"] == list)
    }

    /// With the etcd of this machine, as a cluster of one on loopback.
    @Test func etcdStartsWithTheBundlesSettingsAndRefusesARevokedCertificate() async throws {
        let authority = bench.path("acme/pki/etcd")
        let issued = try FileManager.default.contentsOfDirectory(atPath: "\(authority)/issued").sorted()
        let revoked = "\(authority)/issued/\(try #require(issued.last { $0.hasSuffix(".crt") }).dropLast(4))"
        let revocation = await bench.run(["pki", "revoke", "\(revoked).crt", "--dir", authority], time: SystemTime())
        #expect(revocation.code == 0 && revocation.output.contains("setup script"))
        try ClusterDirectory(path: bench.path("acme")).renew(try HostAddress(Self.host), now: SystemTime().wall)
        try runBundle()
        let script = #"""
            client=https://127.0.0.1:\#(freePort()) peer=https://127.0.0.1:\#(freePort())
            (
                set -a
                eval "$(sed "s|=/|=$1/|; s|https://.*:7424|$client|; s|https://.*:7425|$peer|" "$1/etc/holdfast/etcd.env")"
                ETCD_INITIAL_CLUSTER=$ETCD_NAME=$peer exec timeout 120 "$0" >"$1/log" 2>&1
            ) &
            ask() { etcdctl --insecure-skip-tls-verify --cert "$1.crt" --key "$1.key" --endpoints $client get x "${@:2}"; }
            until ask "$1/etc/holdfast/etcd" 2>/dev/null; do kill -0 $! && sleep 0.2 || { cat "$1/log"; exit 1; }; done
            ! ask "$2" --command-timeout 1s
            status=$?
            pkill -KILL -P $!
            wait
            exit $status
            """#
        let run = try Program("bash", "-c", script, Self.starter, root.path, revoked)
        #expect(run.status == 0 && root.text("log")?.contains(/serial \w+ revoked/) == true, "\(run.output)")
    }

    @Test func aHostWithAListInPEMSurvivesAnUpgradeOfEtcd() throws {
        try downgradeBundle()
        try runBundle()
        #expect(try !isPresentList(list))
        let settings = try settings(ofEtcd: "3.6.0")
        for name in ["ETCD_CLIENT_CRL_FILE", "ETCD_PEER_CRL_FILE"] {
            #expect(try isPresentList(try #require(settings[name])), "\(name)")
        }
    }
}
