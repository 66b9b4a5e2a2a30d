import ConfigurationFile
import Domain
import Ports

/// Returns the evidence that this host's clients of a port are failing now, and were not before their writes stopped.
package typealias ClientProbe = @Sendable (_ port: UInt16, _ stoppedAt: Instant) async -> [String]

/// One database of agent.yaml, as checks, preflight and runbook steps see it. `DriverFactory` chooses the implementation.
///
/// A driver may keep samples between checks, so the check runner holds one instance for each database.
/// `DatabaseDriverContractTests` tests what every driver promises.
package protocol DatabaseDriver: Sendable {
    /// Whether the server responds and accepts writes, and how close it is to its limits.
    func observeServer(for check: AssignedCheck) async -> Observation

    /// How far a standby lags, or whether a primary's standbys follow it.
    func observeReplication(for check: AssignedCheck) async -> Observation

    /// Finds out why replication has stopped, for the next ``observeReplication(for:)``. Called every few seconds, outside
    /// of checks, because it may take longer than a check's timeout.
    func diagnoseReplication() async

    /// What is wrong with the work of the database's clients, the worst first (safety contract, 3.13). Called every few seconds.
    ///
    /// - Parameters:
    ///   - checkIsFailing: whether a check of this host fails, so that anything unusual is worth reporting as context.
    ///   - quotesLogs: whether the evidence may contain redacted log lines and statements.
    ///   - clients: asked only after steady writes have stopped.
    /// - Returns: the same for up to 30 s, unless a symptom begins or ends.
    func symptoms(checkIsFailing: Bool, quotesLogs: Bool, clients: ClientProbe) async -> [Symptom]

    /// Whether the database accepts writes now, as shown by a test write.
    func describe(for application: ApplicationID?) async -> DatabaseDescription

    /// Whether, by the last description, a cluster manager has chosen another server than this one to take writes.
    var isStandingBy: Bool { get }

    /// What `holdfast-agent --check` reports about the database. Changes nothing.
    ///
    /// - Parameter hostHasFence: whether this host has a fence, which may be what refuses a connection.
    /// - Returns: the findings, in the order in which they are printed.
    func findings(hostHasFence: Bool) async -> [SetupFinding]

    /// Why each action would fail if it ran now. Changes nothing, and omits what cannot be determined now.
    func defects() async -> [DatabaseAction: String]

    /// What `holdfast ready` notes about each action, although it may succeed. Changes nothing.
    func warnings() async -> [DatabaseAction: String]

    /// Prepares an operation without starting it.
    ///
    /// - Throws: ``PortError/Code/rejected`` if the driver does not support it, or agent.yaml lacks a setting that it needs.
    func work(_ operation: DatabaseOperation, for context: StepContext) throws(PortError) -> any DatabaseWork
}

extension DatabaseDriver {
    package var isStandingBy: Bool { false }
    package func warnings() async -> [DatabaseAction: String] { [:] }
}

/// A `DatabaseAction` with its options.
package enum DatabaseOperation: Sendable {
    /// With a position, the standby first waits until it has its source's WAL up to there.
    case promote(after: LogPosition?)
    /// Promotes without data loss, with the token that fencing its source has output.
    case promoteWithToken(String)
    /// With `stops`, the server stays stopped.
    case fence(stops: Bool)
    /// With `isAlone`, the operator confirms that no other server accepts writes.
    case unfence(isAlone: Bool)
    /// `keeping` is the ``RejoinRefusal/answer`` of an earlier refusal.
    case rejoin(keeping: String?)
    case follow
}

/// An operation on a database, ready to run.
package protocol DatabaseWork {
    /// Runs the operation. Repeating it for the same execution is safe.
    ///
    /// - Throws: a `PortError` that says why it is not done, or a ``RejoinRefusal``.
    func run() async throws

    /// Whether it is done; `nil` if that is unknown. Changes nothing (rule S4).
    func isDone() async -> Bool?
}

/// A rejoin has changed nothing, because it would replace diverged transactions without an operator's confirmation.
package struct RejoinRefusal: Error, Hashable, Sendable {
    /// One line for the operator.
    package let reason: String
    /// The value of `--keep` that lets the rejoin proceed.
    package let answer: String

    package init(reason: String, answer: String) {
        self.reason = reason
        self.answer = answer
    }
}

extension PortError {
    /// The refusal of ``DatabaseOperation/promoteWithToken(_:)`` by a driver that has no tokens.
    package static func takesNoToken(_ name: DatabaseName) -> PortError {
        PortError(.rejected, "database \(name) is not on CloudNativePG: replace promotion_token with at_least")
    }

    /// Why a read-only probe would fail again; `nil` if it succeeds, or if its failure may be transient.
    package static func defect(in probe: () async throws(PortError) -> Void) async -> String? {
        do throws(PortError) { try await probe() } catch { return error.code == .rejected ? error.message : nil }
        return nil
    }

    /// Why the work fails; `nil` if it succeeds.
    package static func reason(from work: () throws -> Void) -> String? {
        do { try work() } catch { return "\(error)" }
        return nil
    }
}

extension Observation {
    /// A check that could not even start.
    package static func notRun(_ reason: String) -> Observation {
        Observation(outcome: .notRun, summary: reason, took: .zero)
    }
}
