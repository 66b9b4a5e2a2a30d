import Cryptography
import Domain
import Foundation
import Ports
import TLS
import TestSupport
import Testing

@testable import TransportFixtures

/// Rejected peers must be reported to operators: only the server knows who they were.
struct ShownCertificateTests {
    private func shown(
        _ test: TestServer,
        _ fault: CertificateFault,
        _ peer: PeerIdentity = .agent
    ) async throws {
        _ = try await test.events.first("\(fault)") { $0 == .certificateShown(peer, fault) }
    }

    @Test func refusedAgentsAreNamedWithTheReason() async throws {
        let (cluster, others) = (try TestCluster(), try TestCluster())
        let day = Duration.seconds(86_400)
        let now = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970) * 1000)
        let uris = [PeerIdentity.agent.uri(cluster: TestCluster.name)]
        try await TestServer.run(in: cluster) { test in
            let old = Validity(notBefore: now + (.zero - day), notAfter: now + .seconds(-60))
            _ = try await test.connect(cluster.issue(uris: uris, valid: old))
            try await shown(test, .expired(old.notAfter))
            let early = Validity(notBefore: now + .seconds(3600), notAfter: now + day)
            _ = try await test.connect(cluster.issue(uris: uris, valid: early))
            try await shown(test, .notValidBefore(early.notBefore))
            // It trusts this cluster, and has the files of another one.
            let foreign = TLSConfiguration.mutual(
                identity: try #require(try others.issue(.agent).identity),
                trustFile: cluster.trustFile,
                revocationListFile: cluster.revocationListFile
            )
            _ = try await test.connect(foreign)
            try await shown(test, .foreign)
            let revoked = try cluster.issue(.agent)
            try cluster.revoke(revoked)
            try test.server.reloadTLS()
            _ = try await test.connect(revoked)
            try await shown(test, .revoked)
            #expect(!test.events.all.contains { if case .connected = $0 { true } else { false } })
        }
    }

    @Test func expiringCertificateIsReportedAfterItsAgentConnects() async throws {
        let cluster = try TestCluster()
        let configuration = try cluster.issue(.agent)
        let end = try #require(try TLSContext(configuration).certificate?.notAfter)
        try await TestServer.run(in: cluster, clock: WallClock(end + .seconds(-3600))) { test in
            let agent = try await test.connect(configuration)
            agent.send(Line.hello)
            try await shown(test, .endsSoon(end))
            guard case .connected = test.events.all.first else {
                Issue.record("\(test.events.all)")
                return
            }
            _ = try await test.connect(cluster.issue(.operator))
            try await shown(test, .endsSoon(end), .operator)
        }
    }
}
