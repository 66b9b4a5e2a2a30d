import AgentFile
import AgentState
import Cryptography
import Domain
import FileDriver
import Foundation
import Host
import Ports
import Synchronization
import TLS
import TestSupport
import Testing

/// A region's copy of a directory, served on loopback under a role that the test sets.
final class ReplicatingHost: Sendable {
    let scratch: Scratch
    let replica: Replica
    let identity: ReplicationIdentity
    private let role = Mutex(HostRole(.standby, in: 1))
    private let authority: IssuedCertificate

    init(_ region: RegionID, hosts: String, authority: IssuedCertificate) throws {
        let scratch = try Scratch()
        let names = AlternativeNames(
            uris: [PeerIdentity.agent(region: region, id: "web").uri(cluster: "acme")],
            dnsNames: [],
            addresses: []
        )
        let issued = try CertificateAuthority(certificatePEM: authority.certificatePEM, keyPEM: authority.keyPEM)
            .issue(CertificateRequest(name: "web", names: names, validity: authority.certificate.validity))
        try scratch.write("ca.crt", authority.certificatePEM)
        try scratch.write("agent.crt", issued.certificatePEM)
        try PEMFile.create(scratch.file("agent.key"), issued.keyPEM)
        let tls = TLSConfiguration.mutual(
            identity: .init(certificateFile: scratch.file("agent.crt"), keyFile: scratch.file("agent.key")),
            trustFile: scratch.file("ca.crt")
        )
        let path = scratch.file("the $uploads")
        let json = #"{"application": "shop", "path": "\#(path)", "hosts": {\#(hosts)}, "exclude": ["/queue"]}"#
        let definition = try JSONDecoder().decode(DirectoryDefinition.self, from: Data(json.utf8))
        (self.scratch, self.authority) = (scratch, authority)
        identity = ReplicationIdentity(cluster: "acme", region: region, tls: ReloadableTLS(try TLSContext(tls)))
        replica = Replica("uploads", definition, in: AgentDirectories(state: scratch.path, runtime: scratch.path))
    }

    /// East is active in epoch 1, and west has copied its file `a`.
    static func pair(_ body: (_ east: ReplicatingHost, _ west: ReplicatingHost) async throws -> Void) async throws {
        let now = SystemTime().wall
        let validity = Validity(notBefore: now + .seconds(-60), notAfter: now + .seconds(86_400))
        let authority = try CertificateAuthority.create(name: "test", validity: validity)
        let hosts = #""east": "127.0.0.1:\#(freePort())", "west": "127.0.0.1:\#(freePort())""#
        let east = try ReplicatingHost("east", hosts: hosts, authority: authority)
        let west = try ReplicatingHost("west", hosts: hosts, authority: authority)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for host in [east, west] {
                let started = OneShot<Void>()
                let address = try #require(host.replica.definition.address(in: host.identity.region))
                let server = ReplicationServer([host.replica], as: host.identity) { _ in host.role.withLock { $0 } }
                group.addTask { try await server.run(at: address) { started.fulfil(()) } }
                try #require(await eventually { started.isFulfilled })
            }
            _ = try Program("install", "-d", "-o", "nobody", east.path)
            try east.shell("echo one >a")
            try await east.activate(in: 1)
            try await west.pull()
            try await body(east, west)
        }
    }

    /// An agent of the same cluster whose file gives this host's address for that region.
    func client(in region: RegionID, expecting expected: RegionID) throws -> ReplicatingHost {
        let address = try #require(replica.definition.hosts[identity.region])
        return try ReplicatingHost(region, hosts: #""\#(expected)": "\#(address)""#, authority: authority)
    }

    var path: String { replica.definition.path.path }

    func become(_ phase: HostRole.Phase, in epoch: Epoch) { role.withLock { $0 = HostRole(phase, in: epoch) } }

    func activate(in epoch: Epoch, afterPassFrom source: RegionID? = nil) async throws {
        try await replica.promote(in: epoch, afterPassFrom: source.map { ($0, identity) })
        become(.active, in: epoch)
    }

    func pull() async throws { try await replica.pull(as: role.withLock { $0 }, identity) }

    /// Why a pass fails; empty if it does not.
    func refusal() async -> String {
        do { try await pull() } catch { return "\(error)" }
        return ""
    }

    /// As the application, in the directory.
    @discardableResult
    func shell(_ script: String) throws -> String {
        let user = try #require(Account(name: "nobody"))
        let run = try Program(user.setpriv + ["sh", "-ec", #"cd "$0"; "# + script, path])
        try #require(run.status == 0, "\(run.output)")
        return run.output.split(whereSeparator: \.isNewline).joined(separator: " ")
    }

    /// Each as `name:contents`.
    func files(in place: String = ".") throws -> String {
        try shell("cd \(place); grep -r --exclude-dir=.holdfast . | LC_ALL=C sort")
    }
}
