import BackupStorage
import Domain
import Driver
import Ports

/// A database on this host: production, and the private server on one copy.
package protocol DumpedServer: Sendable {
    var site: ServerSite { get }
    var copy: PrivateServer { get }
    /// As ``DatabaseKind/address``.
    var address: String { get }
    /// The keys, or the remedies, that messages name.
    static var advice: ServerAdvice { get }

    // MARK: Production

    /// A program that a dump or a load needs, and that is not installed.
    func missingProgram() async throws(PortError) -> String?

    /// - Throws: ``PortError/Code/rejected`` if the address and the data directory belong to different servers.
    func state() async throws(PortError) -> ServerState

    /// Why Holdfast cannot check the server that is running on the data directory; `nil` if no reason is known.
    func accessDefect() async -> String?

    func isReplica() async throws(PortError) -> Bool

    /// As ``DumpEngine/dump(_:)``.
    func dump(_ save: DumpSaver) async throws(PortError) -> DumpRecord

    // MARK: The copy

    /// Creates the copy, and leaves its server running.
    ///
    /// - Returns: details that later steps need.
    func load(_ dump: BackupStream) async throws(PortError) -> [String: String]

    /// - Throws: ``PortError/Code/rejected`` if the copy fails this query of a plan.
    func verify(_ query: String) async throws(PortError)

    /// What the dump has not brought back exactly. Fingerprints are not compared for what the request ignores.
    func findings(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> [RecoveryFinding]

    /// Evidence that the load has lost data.
    func lostValues() async throws(PortError) -> [String]

    /// A command with which an operator connects to the copy.
    var connection: [String] { get }

    // MARK: Both

    func profile(of side: ServerSide) async throws(PortError) -> DataProfile
    func databases(of side: ServerSide) async throws(PortError) -> [String]
    /// Each account, with a digest of its password.
    func accounts(of side: ServerSide) async throws(PortError) -> [String: String]

    // MARK: The switch

    /// Why the server would not work on the copy's directory, with the remedy; `nil` if no reason is known.
    func exchangeObstacle() async throws(PortError) -> String?

    /// Makes production serve, once it has started on another data directory.
    func resume(_ context: StepContext) async throws(PortError)

    /// Set if the copy has only a part of the server, so that its directory must not be exchanged.
    var partialSwitch: (any ServerSwitch)? { get }
}

package enum ServerSide: Sendable {
    case production, copy
}

package enum ServerState: Equatable, Sendable {
    case up, down
    case refusesLogin(String)
}

/// The parts of shared messages that differ between kinds.
package struct ServerAdvice: Sendable {
    /// The keys for the address and for the login.
    let address: String
    let login: String
    /// How to make a replica independent.
    let replica: String

    package init(address: String, login: String, replica: String) {
        (self.address, self.login, self.replica) = (address, login, replica)
    }
}

extension DumpedServer {
    package var partialSwitch: (any ServerSwitch)? { nil }
    package func lostValues() async throws(PortError) -> [String] { [] }
    package func resume(_: StepContext) async throws(PortError) {}

    /// Fails unless the right server is running, and accepts the login.
    package func requireProduction() async throws(PortError) {
        switch try await state() {
        case .up: return
        case .down:
            throw site.place.refusal(
                "no server answers at \(address); start it, or set \(site.setting).\(Self.advice.address)"
            )
        case .refusesLogin(let reason):
            let remedy: String = "put an administrator's login into \(site.setting).\(Self.advice.login)"
            throw site.place.refusal("cannot log in at \(address): \(reason); \(remedy)")
        }
    }

    /// A server that is down passes.
    package func requireNoReplica() async throws(PortError) {
        guard try await state() != .down, try await isReplica() else { return }
        throw PortError(.rejected, "the server at \(address) is a replica; \(Self.advice.replica)")
    }

    /// For ``state()``, if another server answers at the address.
    package var mismatch: PortError {
        let keys: String = "\(Self.advice.address), data or \(Self.advice.login)"
        return PortError(
            .rejected,
            "the server at \(address) does not use \(site.places.production); correct \(keys) in \(site.setting)"
        )
    }
}
