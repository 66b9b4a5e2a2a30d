import Domain
import Foundation
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures
@testable import Setup

extension Bench {
    func model(of host: String) throws -> HostModel { try ClusterDirectory(path: path("acme")).model(of: host) }
}

/// The model of a host and its bundle stay the same, whichever an operator edits.
struct HostModelTests {
    private let bench: Bench
    private var directory: ClusterDirectory { ClusterDirectory(path: bench.path("acme")) }

    init() async throws {
        bench = try Bench(environment: ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "it's secret"])
        let options = ["--postgres", "15/main", "--files", "/srv/a b", "--repository", "s3:s3.example.com/b/shop"]
        let run = await InitTests().set(bench, InitTests.regions + options)
        try #require(run.code == 0, "\(run.error)")
    }

    private func edit(_ file: String, _ old: String, _ new: String) throws {
        let text = try TextFile.read(bench.path("acme/\(file)"))
        try #require(text.contains(old))
        try bench.write(text.replacing(old, with: new), to: "acme/\(file)")
    }

    private func render(_ options: String...) async -> Bench.Run {
        await bench.run(["render-bundles", "--dir", directory.path] + options)
    }

    private func read(_ text: String, host: String = "10.1.0.5") throws -> HostModel {
        try BundleReader(text, at: "bundle", host: host, application: "shop").model
    }

    @Test func aBundleSaysAllThatItsModelDoes() throws {
        for var model in try directory.hosts() {
            var added = ServerSetUp(kind: .patroni, variables: ["application": "wiki", "patroni_user": "a 'b"])
            added.variables["prefix"] = "wiki."
            model.servers.append(added)
            model.add([HostFile("/opt/a b", copying: Data([0, 255]), mode: "400", owner: "a:b")], for: .agent)
            let again = try read(model.bundle, host: model.host)
            #expect(again.commands == [] && again.servers == model.servers)
            #expect(Set(again.files) == Set(model.files))
        }
    }

    @Test func anEditedFileReachesTheBundle() async throws {
        try edit("hosts.d/10.1.0.5/files/agent.yaml", "fences:", "# mine\r\nfences:")
        #expect(await render("--postgres", "shop=16").output.contains("for 10.1.0.5, 10.2.0.5"))
        let bundle = try TextFile.read(directory.bundleFile("10.1.0.5"))
        #expect(bundle.contains("# mine\nfences:") && bundle.contains(" version=16"))
    }

    @Test func anEditedBundleKeepsItsEdits() async throws {
        let own =
            "        if true; then\n            cat <<EOF\nfi\nport=1\nEOF\n            put a root <<'end of a'\nb\nend of a\n        fi\n"
        try edit("hosts/10.1.0.5", "        try_agent\n", own + "        try_agent\n")
        try edit("hosts/10.1.0.5", "fences:", "# mine\nfences:")
        try edit("hosts/10.1.0.5", " version=15", " version=16")
        let edited = try TextFile.read(directory.bundleFile("10.1.0.5"))
        #expect(await render().code == 0)
        #expect(try TextFile.read(directory.bundleFile("10.1.0.5")).contains(own + "        try_agent\n"))
        #expect(try TextFile.read(bench.path("acme/hosts.d/10.1.0.5/files/agent.yaml")).contains("# mine\n"))
        #expect(try bench.model(of: "10.1.0.5").servers.map { $0.variables["version"] } == ["16"])
        #expect(try TextFile.read(bench.path("acme/hosts.d/10.1.0.5/imported-bundle")) == edited)
    }

    @Test func editsOfBothAreRefused() async throws {
        try edit("hosts/10.1.0.6", "fences:", "# here\nfences:")
        try edit("hosts.d/10.1.0.6/files/agent.yaml", "fences:", "# there\nfences:")
        let before = try InitTests().files(directory.path)
        #expect(await render().code == 3)
        #expect(try InitTests().files(directory.path) == before)
    }

    @Test func aTruncatedBundleChangesNothing() async throws {
        let text = try TextFile.read(directory.bundleFile("10.1.0.6"))
        try bench.write(String(text.dropLast(300)), to: "acme/hosts/10.1.0.6")
        #expect(await render().error.contains("restore it from your copy"))
    }

    /// Each has the commands of its release, and stand-ins for the contents of its files.
    @Test(arguments: [2, 3, 5]) func bundlesOfEarlierReleasesAreRead(format: Int) throws {
        let file = repositoryFile("Tests/Operator/SetupTests/Bundles/format-\(format).txt").path
        let model = try read(try TextFile.read(file))
        #expect(model.cluster == "acme" && model.hasAgent && model.hasController && model.commands == [])
        #expect(model.files.first { $0.name == "controller.key" }?.program == .controller)
        #expect(model.files.first { $0.name == "agent.key" }?.program == .agent)
        #expect(
            model.servers.map(\.application)
                == [[], ["shop"], ["shop", "wiki"]][[2, 3, 5].firstIndex(of: format) ?? 0]
        )
        #expect(model.file("controller.yaml") == "region: newest\n")
        try bench.write(model.bundle, to: "bundle")
        #expect(try Program("sh", "-n", bench.path("bundle")).status == 0)
    }
}
