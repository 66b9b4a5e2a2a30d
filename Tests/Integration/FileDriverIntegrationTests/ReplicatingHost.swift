import AgentCommands
import AgentFile
import AgentState
import ConfigurationFile
import Cryptography
import Domain
import FileDriver
import Foundation
import Host
import Logging
import Ports
import Synchronization
import TLS
import TestSupport
import Testing

/// A region's copy of a directory, served on loopback under a role that the test sets.
final class ReplicatingHost: Sendable {
    let scratch: Scratch
    let replica: Replica
    /// Other directories of this host: `media` of the same application, and `blog` of another.
    private let neighbours: [Replica]
    let identity: ReplicationIdentity
    private let role = Mutex(HostRole(.standby, in: 1))
    private let tls: ReloadableTLS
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
        func json(_ folder: String, of application: String = "shop") -> String {
            """
            {"application": "\(application)", "path": "\(scratch.file(folder))", "hosts": {\(hosts)}, \
            "exclude": ["/queue"], "external": ["/usr"]}
            """
        }
        func make(_ name: DirectoryName, _ json: String) throws -> Replica {
            let definition = try JSONDecoder().decode(DirectoryDefinition.self, from: Data(json.utf8))
            return Replica(
                name,
                definition,
                in: AgentDirectories(state: scratch.file("state"), runtime: scratch.file("state"))
            )
        }
        _ = try Program("mkdir", scratch.file("state"))
        try scratch.write(
            "agent.yaml",
            """
            controllers: [127.0.0.1]
            state_dir: state
            runtime_dir: state
            fences: {shop: {ports: [5432]}}
            directories: {uploads: \(json("the $uploads"))}
            jobs: {shop: []}
            """
        )
        (self.scratch, self.authority) = (scratch, authority)
        self.tls = ReloadableTLS(try TLSContext(tls))
        identity = ReplicationIdentity(cluster: "acme", region: region, tls: self.tls)
        replica = try make("uploads", json("the $uploads"))
        neighbours = try [make("media", json("media")), make("blog", json("blog", of: "blog"))]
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
                let server = ReplicationServer([host.replica] + host.neighbours, as: host.identity) { _ in
                    host.role.withLock { $0 }
                }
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

    /// Keeps the directory and the jobs in step with the role, as an agent does. The pair's server keeps the port.
    func followRole() async throws {
        let path = scratch.file("agent.yaml")
        let (agent, resources) = try AgentConfiguration.read(path) { file throws(PortError) in
            (try file.certificates(beside: path).agent(nil, of: nil, in: nil), try RoleResources(file))
        }
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        await RoleFollower(agent, tls, logger) { application in
            let role = self.role.withLock { $0 }
            let isOpen = [.open, .active].contains(role.phase)
            var status = LeaseHolderStatus(
                application: application,
                epoch: role.epoch,
                isFenced: !isOpen,
                leaseEnd: nil,
                activeUntil: role.phase == .active ? .never : nil,
                margin: 0
            )
            (status.isOpen, status.isDeposed) = (isOpen, role.phase == .standby)
            status.fencedSince = [.standby, .fenced].contains(role.phase) ? 1 : nil
            return status
        }.run { resources }
    }

    var runsJobs: Bool { FileManager.default.fileExists(atPath: scratch.file("active/shop")) }

    /// As an administrator, in the directory.
    func rootShell(_ script: String) throws {
        let run = try Program("sh", "-ec", #"umask 022; cd "$0"; "# + script, path)
        try #require(run.status == 0, "\(run.output)")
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
