import Testing

@testable import OperatorFixtures
@testable import Setup

@Suite struct InitCloudflareTests {
    private func plan(of name: String, token: String) async throws -> String {
        let bench = try Bench()
        try bench.write(token, to: "token")
        let dns = ["--dns", name, "--dns-server", "cloudflare", "--dns-key", bench.path("token")]
        let options = try InitOptions.parse(["acme"] + InitTests.regions + dns)
        return try FirstPlan(await options.outline(in: bench.commandEnvironment(FakeTime(), FakeTerminal())).first).text
    }

    @Test(arguments: ["shop.example.com", "example.com"])
    func theFirstPlanUsesCloudflareAndPassesLint(name: String) async throws {
        let text = try await plan(of: name, token: "api-token\r\n")
        #expect(text.contains("uses: cloudflare\n    with: {zone: example.com, token_file: /etc/holdfast/dns.key}"))
    }

    @Test(arguments: ["\n", "key \"holdfast\" { secret \"c2VjcmV0\"; };\n"])
    func aFileWithoutAnAPITokenIsRefused(content: String) async {
        let error = await #expect(throws: (any Error).self) { try await plan(of: "shop.example.com", token: content) }
        #expect(String(describing: error).contains("must hold only a Cloudflare API token"))
    }
}
