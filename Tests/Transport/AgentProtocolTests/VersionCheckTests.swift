import AgentProtocol
import Domain
import Testing

/// Which agents a controller admits.
struct VersionCheckTests {
    private static let capabilities = [#""mostChecks":4096"#, #""acceptsRepeatedAcks":true"#, #""hidesSecrets":true"#]

    private func hello(_ version: String, _ capabilities: [String] = capabilities) -> [UInt8] {
        let fields = [#""process":"1""#, #""version":"\#(version)""#] + capabilities
        return Array(#"{"hello":{\#(fields.joined(separator: ","))}}"#.utf8)
    }

    private func expectUpgradeStep(for line: [UInt8]) {
        let fault = #expect(throws: FrameFault.self) { try FrameCodec().decode(line) }
        #expect(fault?.endsConnection == true)
        #expect(fault?.refusal.message.contains("install holdfast-agent \(Release.current)") == true)
    }

    @Test(arguments: ["0.1.0", "0.1.0 (a4c951c2f00d)", "0.2.0", "0.10.0", "python"])
    func agentOfThePreviousOrALaterReleaseIsAdmitted(version: String) throws {
        let expected = AgentHello(process: 1, version: version, hooks: [], fences: [])
        #expect(try FrameCodec().decode(hello(version)) == .agent(.hello(expected)))
    }

    @Test func agentOfAnEarlierReleaseGetsTheUpgradeStep() { expectUpgradeStep(for: hello("0.0.9")) }

    /// It could print a secret input, or claim to be fenced after a second answer has opened its fence.
    @Test(arguments: capabilities) func agentThatLacksACapabilityGetsTheUpgradeStep(missing: String) {
        expectUpgradeStep(for: hello("0.1.0", Self.capabilities.filter { $0 != missing }))
    }
}
