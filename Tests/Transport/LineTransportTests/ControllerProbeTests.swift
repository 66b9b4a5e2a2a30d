import Domain
import Foundation
import LineTransport
import Ports
import TLS
import TestSupport
import Testing

@testable import TransportFixtures

/// A probe of a controller, which does not register as an agent.
struct ControllerProbeTests {
    let cluster: TestCluster

    init() throws { cluster = try TestCluster() }

    private func query(
        at port: Int,
        with configuration: TLSConfiguration,
        clockLag: Duration = .zero
    ) async throws(PortError) -> ControllerProbe.Response {
        let now = Timestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
        let tls: TLSContext
        do { tls = try TLSContext(configuration) } catch { throw PortError(.damaged, "\(error)") }
        let probe = ControllerProbe(cluster: TestCluster.name, tls: tls, clock: WallClock(now + (.zero - clockLag)))
        return try await probe.query(at: NetworkAddress(host: "127.0.0.1", port: port))
    }

    @Test func anAcceptedCertificateShowsTheControllerAndItsClock() async throws {
        try await TestServer.run(in: cluster) { test in
            let inspection = try await query(
                at: test.server.port,
                with: try cluster.issue(.agent),
                clockLag: .seconds(3600)
            )
            #expect(inspection.controller == "a")
            #expect(inspection.clockLead > .seconds(3598) && inspection.clockLead < .seconds(7200))
            #expect(test.events.all.isEmpty, "it counts as a connection of the agent")
        }
    }

    /// In TLS 1.3 a server says that only after the client's side of the handshake is done.
    @Test func certificateThatTheControllerRefusesIsReported() async throws {
        let agent = try cluster.issue(.agent)
        let withoutList = TLSConfiguration.mutual(identity: try #require(agent.identity), trustFile: cluster.trustFile)
        try cluster.revoke(agent)
        try await TestServer.run(in: cluster) { test in
            let error = await #expect(throws: PortError.self) {
                try await query(at: test.server.port, with: withoutList)
            }
            #expect(error?.code == .rejected && error?.message.contains("revoked") == true, "\(error?.message ?? "")")
        }
    }

    @Test func aPeerThatIsNoControllerIsReported() async throws {
        try await TestServer.run(in: cluster, as: .agent) { test in
            let agent = try cluster.issue(.agent)
            let error = await #expect(throws: PortError.self) { try await query(at: test.server.port, with: agent) }
            #expect(error?.message.contains("not a controller") == true, "\(error?.message ?? "")")
        }
    }

    @Test func anAddressIsFreeUntilAServerListensThere() async throws {
        var address = NetworkAddress(host: "127.0.0.3", port: 1)
        try await TestServer.run(in: cluster, host: "127.0.0.3") { test in
            address = NetworkAddress(host: "127.0.0.3", port: test.server.port)
            let error = #expect(throws: PortError.self) { try address.requireFree() }
            #expect(error?.code == .conditionFailed)
        }
        try address.requireFree()
        let error = #expect(throws: PortError.self) { try NetworkAddress(host: "192.0.2.1", port: 7420).requireFree() }
        #expect(error?.code == .rejected)
    }
}
