import PostgresDriver
import Driver
import AgentFile
import AgentState
import Domain
import Host
import Ports
import PostgreSQL

/// `postgres.fence` of an instance of Amazon RDS, which no agent can stop. The fence in its tables has ended its writes
/// before the epoch moved (rule S1). This verifies that, and prints where its WAL ends, so that the replica can wait
/// for all of it.
struct RDSFence: DatabaseWork, Sendable {
    private let place: String
    private let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - database: the database.
    ///   - name: its name in agent.yaml.
    ///   - origin: on whose behalf; `nil` if an operator runs it manually.
    ///   - environment: the variables of the agent.
    ///   - print: prints a line.
    /// - Throws: ``PortError/Code/rejected`` for a runbook that moves nothing: its region holds the lease, and would permit writes again.
    init(
        of database: DatabaseDefinition,
        named name: DatabaseName,
        for origin: HookOrigin?,
        environment: [String: String],
        print: @escaping @Sendable (String) -> Void
    ) throws(PortError) {
        guard origin?.isInPlace != true else {
            throw PortError(
                .rejected,
                "database \(name) is on RDS, where only a move ends its writes: holdfast switchover"
            )
        }
        place = try database.place.connectionString(of: name, in: environment)
        self.print = print
        if origin == nil { print("this only checks: writes begin again if its region gets a lease") }
    }

    /// - Throws: why it may still accept writes.
    func run() async throws(PortError) {
        var pace = Pace()
        while true {
            switch await Self.endOfWrites(at: place) {
            case .success(let end?):
                print("::output lsn=\(end)")
                return print("no longer takes writes")
            case .success(nil):
                throw PortError(
                    .rejected,
                    "its tables still take writes: give the agents there a fence of kind: postgres"
                )
            case .failure(let failure):
                guard failure.isTransient else { throw PortError(.rejected, Self.reason(of: failure)) }
                if pace.isDue { print("waiting until it answers: \(failure.message)") }
                await pace.pause()
            }
        }
    }

    /// It changes nothing, so running it again is as good as inspecting it.
    func isDone() -> Bool? { false }

    /// Why it would fail in a move; `nil` also where that is unknown.
    static func defect(at place: String) async -> String? {
        guard case .failure(let failure) = await endOfWrites(at: place), failure.missesFence else { return nil }
        return reason(of: failure)
    }

    private static func endOfWrites(at place: String) async -> Result<LogPosition?, PostgresFailure> {
        await DedicatedThread.run { () -> Result<LogPosition?, PostgresFailure> in
            Result { () throws(PostgresFailure) in try TableFence.endOfWrites(at: place, within: .seconds(10)) }
        }
    }

    private static func reason(of failure: PostgresFailure) -> String {
        guard failure.missesFence else { return failure.message }
        return
            "dsn_file leads to a database without Holdfast's fence: correct its dbname, or run holdfast-agent fence install"
    }
}
