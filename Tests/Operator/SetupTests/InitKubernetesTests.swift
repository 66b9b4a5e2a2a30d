import Foundation
import Testing

@testable import OperatorFixtures

/// `holdfast init --kubernetes` and `holdfast render-manifests`. deploy/kubernetes installs what they generate.
struct InitKubernetesTests {
    static let command =
        "init shop --kubernetes --images example.com:5000/holdfast:1 --active east=10.1.0.8,10.1.0.9 "
        + "--standby west=10.2.0.8,10.2.0.9 --witness third=10.3.0.9 --cnpg east=a --cnpg west=b --deployment web=3"

    let bench: Bench

    init() throws { bench = try Bench() }

    func read(_ name: String) throws -> String {
        try String(contentsOfFile: bench.path("acme/\(name)"), encoding: .utf8)
    }

    func run(_ command: String, in folder: String = "acme") async -> Bench.Run {
        await bench.run(command.split(separator: " ").map(String.init) + ["--dir", bench.path(folder)])
    }

    func manifests() throws -> Set<Substring> { Set(try read("kubernetes/east/manifests.yaml").split(separator: "\n")) }

    @Test(arguments: [
        ("holdfast:1", "holdfast", "--images: write NAME:TAG"), ("--cnpg west=b", "", "--cnpg west=NAME is missing"),
        ("--cnpg east=a --cnpg west=b", "", "or use --stateless"),
        ("west=b", "west=b --stateless", "without a database"),
        ("third=", "Third=", "not a valid name"), ("west=b", "west=b;c", "not a valid name"),
        ("--witness third=10.3.0.9", "", "needs three regions"),
        ("10.3.0.9", "10.3.0.9,10.3.0.7", "too many addresses"),
        ("web=3", "web=0", "NAME=REPLICAS"), ("web=3", "web=3 --deployment web=4", "twice"),
        ("web=3", "web=3 --postgres 15/main", "--postgres cannot be combined"),
        ("web=3", "web=3 --database a'b", "--database: write"), ("--kubernetes", "", "--images needs --kubernetes"),
    ])
    func badOptionsAreRefusedBeforeAnythingIsWritten(right: String, wrong: String, error: String) async throws {
        let run = await run(Self.command.replacing(right, with: wrong))
        #expect(run.code == 2 && run.error.contains(error), "\(run.error)")
        #expect(!FileManager.default.fileExists(atPath: bench.path("acme")))
    }

    @Test func statelessApplicationFailsOverWithoutDatabaseSteps() async throws {
        let run = await run(Self.command.replacing("--cnpg east=a --cnpg west=b", with: "--stateless"))
        #expect(run.code == 0 && !run.output.contains("psql"), "\(run.error)")
        let plan = try read("shop.yaml")
        #expect(plan.contains("mode: automatic") && !plan.contains("postgres"))
        #expect(try read("agents/west.yaml").contains("kind: stateless"))
    }

    @Test func renderingReplacesOnlyTheRevokedCertificate() async throws {
        let created = await run(Self.command)
        try #require(created.code == 0, "\(created.error)")
        let before = try manifests()
        _ = await run("pki revoke \(bench.path("acme/pki/issued/agent-east-holdfast-east-1.crt"))", in: "acme/pki")
        #expect(await run("render-manifests").code == 0)
        let changed = try manifests().subtracting(before).map { String($0.split(separator: "\"")[1]) }
        #expect(changed.sorted() == ["ca.crl", "holdfast-east-1.crt", "holdfast-east-1.key"])
    }

    @Test(arguments: ["holdfast-east-0.key", "ca.crt", "a b"])
    func fileThatCannotGoIntoTheSecretIsRefused(name: String) async throws {
        _ = await run(Self.command)
        try bench.write("text", to: "acme/files/east/\(name)")
        let run = await run("render-manifests")
        #expect(run.code == 1 && run.error.contains("files/east/\(name)") && run.error.contains("rename"))
    }
}
