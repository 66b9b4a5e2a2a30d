import Domain
import Host
import LineTransport
import Logging
import NIOPosix
import Ports
import TLS
import Testing

@testable import TransportFixtures

/// Requests for promises between two agents, over real TLS.
struct PromiseTests {
    let cluster: TestCluster

    init() throws { cluster = try TestCluster() }

    /// The server is `west-1`, and promises what `east-1` asks for.
    private func ask(_ agent: AgentID, as identity: PeerIdentity, of name: String = TestCluster.name) async throws
        -> PromiseAnswer?
    {
        let server = try await PromiseServer(
            at: NetworkAddress(host: "127.0.0.1", port: 0),
            cluster: TestCluster.name,
            tls: ReloadableTLS(try TLSContext(cluster.issue(.agent(region: "us-west-2", id: "west-1")))),
            log: Logger(label: "test")
        )
        let serving = Task {
            await server.run {
                PromiseAnswer(process: 7, promised: $1 == "east-1" ? $0.epochs.filter { $0.value == 3 }.map(\.key) : [])
            }
        }
        defer { serving.cancel() }
        let client = PromiseClient(
            cluster: TestCluster.name,
            tls: ReloadableTLS(try TLSContext(cluster.issue(identity, cluster: name))),
            clock: SystemTime(),
            on: MultiThreadedEventLoopGroup.singleton
        )
        let guarantor = Guarantor(agent: agent, process: 7, address: server.address.description)
        return try? await client.ask(guarantor, PromiseRequest(epochs: ["shop": 3, "blog": 2]))
    }

    @Test func theGuardianIsKnownByItsCertificate() async throws {
        #expect(try await ask("west-1", as: .agent) == PromiseAnswer(process: 7, promised: ["shop"]))
        #expect(try await ask("west-1", as: .agent(region: "us-east-1", id: "east-2"))?.promised == [])
    }

    @Test func anotherAgentAtTheAddressDoesNotCount() async throws {
        #expect(try await ask("west-2", as: .agent) == nil)
    }

    @Test func onlyAgentsOfTheClusterGetAnAnswer() async throws {
        #expect(try await ask("west-1", as: .operator) == nil)
        #expect(try await ask("west-1", as: .agent, of: "other") == nil)
    }
}
