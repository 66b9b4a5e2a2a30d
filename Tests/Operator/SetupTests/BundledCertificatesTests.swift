import Cryptography
import Domain
import Foundation
import Host
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

struct BundledCertificatesTests {
    private let bench: Bench
    private let root: Scratch
    private let directory: ClusterDirectory
    private let later = SystemTime().wall + .seconds(3600)

    init() async throws {
        (bench, root) = (try Bench(), try Scratch())
        directory = ClusterDirectory(path: bench.path("acme"))
        let run = await bench.run(["init", "acme", "--dir", directory.path] + InitTests.regions, time: SystemTime())
        try #require(run.code == 0, "\(run.error)")
        for folder in ["etc", "usr/bin"] {
            try FileManager.default.createDirectory(atPath: root.file(folder), withIntermediateDirectories: true)
        }
        try root.write("etc/passwd", "holdfast:x:4711:4711::/:/usr/sbin/nologin\n")
        for program in ["agent", "controller"] { _ = try root.script("usr/bin/holdfast-\(program)", "exit 0") }
    }

    private func changesHost(_ bundle: String) throws -> Bool {
        let run = try Program("env", "DESTDIR=\(root.path)", "sh", bundle)
        try #require(run.status == 0, "\(run.output)")
        return !run.output.contains("nothing changed")
    }

    @Test func anOldBundleUndoesNeitherARenewalNorARevocation() throws {
        let (bundle, old) = (directory.bundleFile("10.3.0.5"), bench.path("old"))
        try FileManager.default.copyItem(atPath: bundle, toPath: old)
        #expect(try changesHost(old))
        for pki in [directory.pki, directory.etcdAuthority] {
            _ = try pki.revoke("\(pki.path)/issued/controller-c1.crt", all: false, now: later)
        }
        try directory.renew(HostAddress("10.3.0.5"), now: later)
        #expect(try changesHost(bundle))
        #expect(try root.text("etc/holdfast/renewed/etcd.crt") == directory.model(of: "10.3.0.5").file("etcd.crt"))
        #expect(try !changesHost(old))
    }

    @Test(arguments: [["pki", "list"], ["pki", "issue", "operator", "grace", "--renew"]])
    func expiringBundlesAreReportedUntilTheAdviceIsFollowed(command: [String]) async throws {
        let time = FakeTime()
        func advice(onDay day: Int) async throws -> [[String]] {
            try await time.sleep(until: time.now.instant + (later + CertificateLifetime.day * day - time.now.wall))
            let run = await bench.run(command + ["--dir", directory.pki.path], time: time)
            try #require(run.code == 0, "\(run.error)")
            return run.error.matches(of: /add-host.*/).map { $0.0.split { " '".contains($0) }.map(String.init) }
        }
        #expect(try await advice(onDay: 330).isEmpty)
        let renewals = try await advice(onDay: 340)
        #expect(renewals.count == 3)
        for renewal in renewals { #expect(await bench.run(renewal, time: time).code == 0) }
        #expect(try await advice(onDay: 370).isEmpty)
    }

    @Test func revokingAnEtcdMemberRevokesAllItsIssuers() throws {
        var issuers: Set<CertificateSerial> = []
        for _ in 1...2 {
            let pem = try #require(try directory.model(of: "10.3.0.5").file("etcd-issuer.crt"))
            issuers.insert(try Certificate(pem: pem).serial)
            try directory.renew(HostAddress("10.3.0.5"), now: later)
        }
        let pki = directory.etcdAuthority
        _ = try pki.revoke("\(pki.path)/issued/controller-c1.crt", all: true, now: later)
        let revoked = try #require(try RevocationList.all(pem: PEMFile.read(pki.listFile)).first).revokedSerials
        #expect(issuers.count == 2 && revoked.isSuperset(of: issuers) && revoked.count == 6)
    }
}
