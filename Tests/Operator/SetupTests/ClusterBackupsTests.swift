import AgentFile
import Domain
import Foundation
import PlanFile
import Reports
import Runbook
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

/// `holdfast init CLUSTER --repository`. `deploy/dev/suite operations backups` runs its files on real hosts.
struct ClusterBackupsTests {
    private static let east: String = "s3:east.example.com/shop"
    private static let west: String = "s3:west.example.com/shop"
    private static let regional: [String] = ["--repository", "us-west-2=\(west)", "--repository", "us-east-1=\(east)"]
    private let bench: Bench

    init() throws { bench = try Bench(environment: ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "s3-secret"]) }

    private func initialize(_ options: [String]) async -> Bench.Run {
        let common: [String] = ["--postgres", "15/main", "--take-over", "/opt/up", "--alerts", "https://example.net/"]
        return await InitTests().set(bench, InitTests.regions + common + options)
    }

    private func bundle(_ host: String) throws -> HostModel { try bench.model(of: host) }

    /// As the host's own shell writes it for that method.
    private func backups(on host: String, method: String = "dumps") throws -> BackupDefinition {
        let text: String = try bundle(host).file("agent.yaml") ?? ""
        let commands: [String] = [
            "choose_method() { method=\(method); }", "setting() { :; }", "choose_backups",
            HostScript.command(["printf", "%s", text]) + #" | sed "$backup_filling""#,
        ]
        let run: Program = try ScriptedHost([:]).run(HostScript.clusterArchiving.running(commands))
        try bench.write(run.output.replacing("@POSTGRES_", with: "/"), to: "agent.yaml")
        let resources: AgentResources = try AgentResources.read(bench.path("agent.yaml"))
        let definition: BackupDefinition = try #require(resources.backups?.values.first)
        try definition.validate(at: "backups.main")
        return definition
    }

    @Test(arguments: [[String](), ["--job", "shop", "--needs-database"], ["--fencing", "confirmed"]])
    func thePlanPassesLintAndKeepsTheFailoverRPO(options: [String]) async throws {
        let run = await initialize(Self.regional + options)
        try #require(run.code == 0, "\(run.error)")
        let text: String = try TextFile.read(bench.path("acme/shop.yaml"))
        let plan: Plan = try #require(PlanFile.read(text: text, fileName: "shop.yaml").plan)
        let problems: [String] = Lint.findings(in: plan).filter { $0.severity != .note }.map { $0.message }
        #expect(problems == [])
        let limits: [String] = plan.scenarios.map { "\($0.id) \(plan.objectives(of: $0).rpo?.text ?? "")" }
        #expect(limits == ["region-failure 1m", "switchover 1m", "restore-test 15m", "restore 15m"])
        let check: CheckDefinition = try #require(plan.check("backups"))
        #expect(!check.isCritical && check.measures == nil)
    }

    @Test func eachRegionCopiesItsBackupsToTheOther() async throws {
        _ = await initialize(Self.regional + ["--rpo", "30m", "--database", "it's", "--job", "shop"])
        for (host, own, other) in [("10.1.0.5", Self.east, Self.west), ("10.2.0.5", Self.west, Self.east)] {
            let definition: BackupDefinition = try backups(on: host)
            #expect(definition.restic?.repository == own)
            #expect(definition.take?.copies?.first?.repository == other)
            #expect(definition.take?.due(after: Timestamp(milliseconds: 0)) == Timestamp(milliseconds: 1_200_000))
            #expect(definition.restore?.database == "it's")
            let check = try Program("shellcheck", bench.path("acme/hosts/\(host)"))
            #expect(check.status == 0, "\(check.output)")
        }
    }

    @Test func eachRegionArchivesIntoBothEncryptedRepositories() async throws {
        _ = await initialize(Self.regional)
        let password: String = try TextFile.read(bench.path("acme/backup-password.key"))
        for (host, own) in [("10.1.0.5", 1), ("10.2.0.5", 2)] {
            let definition: BackupDefinition = try backups(on: host, method: "archiving")
            #expect(definition.restic == nil && definition.restore?.database == nil)
            #expect(definition.pgbackrest?.repository == own && definition.pgbackrest?.copies == [3 - own])
            #expect(definition.pgbackrest?.config?.path.hasSuffix("/etc/holdfast-pgbackrest/acme-shop.conf") == true)
            let file: String = try #require(try bundle(host).file("pgbackrest.conf"))
            let lines: [String] = [
                "repo1-s3-endpoint=east.example.com\n", "repo2-s3-endpoint=west.example.com\n",
                "repo\(own)-cipher-pass=\(password)", "repo\(own)-s3-key-secret=s3-secret\n",
            ]
            #expect(lines.filter { !file.contains($0) } == [])
        }
    }

    @Test(arguments: [("sftp:a:/b --dumps", false), ("rclone:a:b", true), ("sftp:a:relative", true)])
    func dumpsNeedNothingOfPgBackRest(options: String, warns: Bool) async throws {
        let run = await initialize("--repository \(options)".split(separator: " ").map { String($0) })
        #expect(run.code == 0 && run.error.contains("without point-in-time recovery") == warns, "\(run.error)")
        #expect(try !bundle("10.1.0.5").bundle.contains("choose_backups"))
        #expect(try backups(on: "10.1.0.5").restic != nil)
    }

    @Test func aNewS3KeyReachesPgBackRestInBundlesAndOnHosts() async throws {
        _ = await initialize(Self.regional)
        var stored: HostModel = try bundle("10.1.0.5")
        let host = try ScriptedHost([:])
        let file: String = "etc/holdfast-pgbackrest/acme-shop.conf"
        try FileManager.default.createDirectory(
            atPath: host.root.file("etc/holdfast-pgbackrest"),
            withIntermediateDirectories: true
        )
        try host.root.write(file, try #require(stored.file("pgbackrest.conf")))
        let key: String = "[default]\naws_access_key_id = new\naws_secret_access_key = a/b&c=\n"
        ClusterArchiving.replace(ClusterArchiving.options(repeating: "backup-s3.key", key), in: &stored)
        #expect(try host.maintain(HostScript.rotateSecret.calling("replace_storage_key", "new", "a/b&c=")).status == 0)
        let text: String = try #require(host.root.text(file))
        #expect(text == stored.file("pgbackrest.conf"))
        #expect(
            text.contains("repo2-s3-key=new\n") && text.contains("repo1-s3-key-secret=a/b&c=\n")
                && !text.contains("s3-secret")
        )
    }

    @Test func anExistingSharedRepositoryKeepsItsPassword() async throws {
        try bench.write("old one\r\n", to: "password")
        _ = await initialize(["--repository", Self.east, "--password-file", bench.path("password")])
        #expect(try backups(on: "10.2.0.5").take?.copies == nil)
        #expect(try bundle("10.2.0.5").file(ClusterBackups.passwordFile) == "old one\n")
    }

    @Test func onlyDatabaseHostsHaveTheSecretsAfterAddHost() async throws {
        let run = await initialize(Self.regional)
        let file: String = bench.path("acme/backup-password.key")
        #expect(run.output.contains(file))
        #expect(try InitTests().mode(file) == 0o600)
        for words in [["us-east-1=10.1.0.7"], ["us-east-1=10.1.0.5", "--renew"]] {
            let added = await bench.run(["add-host", "--dir", bench.path("acme")] + words)
            #expect(added.code == 0, "\(added.error)")
        }
        let bundles: [String: String] = try InitTests().files(bench.path("acme/hosts"))
        for secret in [try TextFile.read(file), "s3-secret"] {
            let holders: [String] = bundles.filter { $0.value.contains(secret) }.keys.sorted()
            #expect(holders == ["10.1.0.5", "10.2.0.5"])
        }
    }

    @Test func removingTheApplicationKeepsOnlyTheSecrets() async throws {
        _ = await initialize(Self.regional + ["--job", "shop"])
        var edit = try DirectoryEdit(ClusterDirectory(path: bench.path("acme")))
        try edit.remove(ApplicationFootprint(application: "shop", prefix: ""), secrets: [])
        try edit.save()
        let stored: HostModel = try bundle("10.1.0.5")
        #expect(!stored.bundle.contains(Self.east) && !stored.bundle.contains("restore-stop"))
        #expect(stored.file("pgbackrest.conf") == nil && stored.file("agent.yaml")?.contains("pgbackrest") == false)
        #expect(stored.file(ClusterBackups.passwordFile) != nil)
        #expect(try Program("sh", "-n", bench.path("acme/hosts/10.1.0.5")).status == 0)
    }

    @Test(arguments: [
        ("us-east-1=sftp:a:b", "--repository us-west-2=LOCATION"),
        ("sftp:a:b --repository sftp:c:d", "one for each region"),
        ("/var/backups", "--allow-local"), ("https://example.com/b", "write a location"),
        ("rest:https://me:secret@example.com/", "could read its password"), ("sftp:a:b --rpo 1m", "from 5m"),
        ("sftp:a:b --watch-only", "with --watch-only"), ("sftp:a:b --mysql", "with --mysql"),
        ("sftp:a:b --dumps --restart", "need no restart"),
    ])
    func badOptionsAreRefusedBeforeAnyFileIsWritten(options: String, reason: String) async {
        let run = await initialize("--repository \(options)".split(separator: " ").map { String($0) })
        #expect(run.code == 2 && run.error.contains(reason), "\(run.error)")
        #expect(!TextFile.exists(bench.path("acme")))
    }

    @Test(arguments: [("exit 127", false), ("echo restic 0.12.1", false), ("echo restic 0.14.0", true)])
    func aMissingOrOldResticStopsTheBundle(restic: String, passes: Bool) throws {
        let commands: [String] = ["restic() { \(restic); }", "need_restic"]
        let run: Program = try ScriptedHost([:]).run(HostScript.bundle.text + HostScript.backups.running(commands))
        #expect((run.status == 0) == passes, "\(run.output)")
    }
}
