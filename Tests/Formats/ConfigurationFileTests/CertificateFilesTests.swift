import Cryptography
import Domain
import Foundation
import Ports
import Testing

@testable import ConfigurationFile

/// Which certificate a program uses, and who it is by that.
final class CertificateFilesTests {
    private let directory = NSTemporaryDirectory() + "holdfast-\(UUID().uuidString)"

    init() throws { try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    private var configuration: String { "\(directory)/program.yaml" }

    /// Puts a certificate of the cluster prod into the directory.
    private func issue(_ name: String, to identity: PeerIdentity) throws {
        let validity = Validity(notBefore: 1_700_000_000, notAfter: 4_000_000_000)
        let made = try CertificateAuthority.create(name: "test", validity: validity)
        let authority = try CertificateAuthority(certificatePEM: made.certificatePEM, keyPEM: made.keyPEM)
        let names = AlternativeNames(uris: [identity.uri(cluster: "prod")])
        let issued = try authority.issue(CertificateRequest(name: name, names: names, validity: validity))
        try issued.certificatePEM.write(toFile: "\(directory)/\(name).crt", atomically: true, encoding: .utf8)
    }

    private func agentFiles() throws -> CertificateFiles {
        try issue("agent", to: .agent(region: "us-east-1", id: "a1"))
        return CertificateFiles(nil, of: "agent", beside: configuration)
    }

    @Test func whatTheConfigurationLeavesOutTheCertificateSays() throws {
        let files = try agentFiles()
        let wanted = CertifiedAgent(cluster: "prod", region: "us-east-1", id: "a1")
        #expect(try files.agent(nil, of: nil, in: nil) == wanted)
        #expect(try files.agent("a1", of: "us-east-1", in: "prod") == wanted)
    }

    private static let others: [(AgentID?, RegionID?, String?, String)] = [
        ("a2", nil, nil, "spiffe://prod/agent/us-east-1/a2"),
        (nil, "us-west-2", nil, "spiffe://prod/agent/us-west-2/a1"),
        (nil, nil, "test", "spiffe://test/agent/us-east-1/a1"),
    ]

    @Test(arguments: others)
    func certificateOfAnotherHolderIsRefused(id: AgentID?, region: RegionID?, cluster: String?, wanted: String) throws {
        let files = try agentFiles()
        let error = #expect(throws: PortError.self) { try files.agent(id, of: region, in: cluster) }
        #expect(error?.message.contains("spiffe://prod/agent/us-east-1/a1") == true, "\(error?.message ?? "nothing")")
        #expect(error?.message.contains(wanted) == true, "\(error?.message ?? "nothing")")
    }

    @Test func aCertificateOfAnotherKindOfProgramIsRefused() throws {
        let files = try agentFiles()
        #expect(throws: PortError.self) { try files.controller(nil, in: nil) }
    }

    @Test func filesThatAreNotNamedStandBesideTheConfiguration() throws {
        let usual = CertificateFiles(nil, of: "agent", beside: configuration)
        #expect(usual.certificate.path == "\(directory)/agent.crt" && usual.key.path == "\(directory)/agent.key")
        #expect(usual.trust.path == "\(directory)/ca.crt" && usual.revocationList == nil)

        try "".write(toFile: "\(directory)/ca.crl", atomically: true, encoding: .utf8)
        #expect(CertificateFiles(nil, of: "agent", beside: configuration).revocationList?.path == "\(directory)/ca.crl")
        let section = CertificateSection(trust: ConfiguredPath("/other.crt"))
        let files = CertificateFiles(section, of: "controller", beside: configuration)
        #expect(files.certificate.path == "\(directory)/controller.crt" && files.trust.path == "/other.crt")
        #expect(files.revocationList == nil, "the list is of another authority")
    }

    /// A controller that is restored on a new host may have no certificate yet.
    @Test func aControllersFileNeedsItsCertificateOnlyForWhatItLeavesOut() throws {
        try "cluster: prod\nid: c1\nlisten: x\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        #expect(try ControllerFile.read(configuration).id == "c1")
        try "region: eu-west-1\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        #expect(throws: PortError.self) { try ControllerFile.read(configuration) }
        try issue("controller", to: .controller("c2"))
        let file = try ControllerFile.read(configuration)
        #expect(file.cluster == "prod" && file.id == "c2" && file.dataDirectory.path == "/var/lib/holdfast/controller")
    }
}
