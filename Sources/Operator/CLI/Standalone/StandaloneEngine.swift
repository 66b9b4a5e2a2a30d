import Client
import Domain
import OperatorAPI
import Ports
import Runbook

/// A controller and its agents inside `holdfast`, for one plan (safety contract, 3.8). It takes an operator's requests
/// like any controller.
package protocol StandaloneEngine: OperatorLink {
    typealias Open = @Sendable (StandalonePaths, ApplicationID, JournalAccess) throws(PortError) -> any StandaloneEngine

    /// Whether another process had the journal when this engine copied it.
    var isUsedElsewhere: Bool { get }

    /// Whether that, or the journal, has changed since.
    var isOutdated: Bool { get }

    /// Runs until it is cancelled, and then stops the running hooks. All other calls need it.
    func run() async throws

    /// What the journal has once all decisions so far are committed; `nil` before the first plan.
    func state() async throws(PortError) -> StandaloneState?

    /// Reads the commands file, and introduces an agent for each region.
    func connectAgents(for plan: Plan) async throws(PortError)

    /// Lets the agents run checks and hooks.
    func startAgents() async

    /// Whether the agents of these regions have reported on these checks, and on their built-in steps.
    func hasResults(of checks: [CheckID], in regions: [RegionID]) async -> Bool

    func resume(_ execution: ExecutionID) async

    /// Gives the controller the secret inputs of a scenario that is resumed or undone.
    func hold(secrets: [String: String], of scenario: ScenarioID, _ application: ApplicationID) async

    func ownership(of group: DNSGroup) async -> DNSOwnership

    /// The state of that region's scheduled backups, once the agents are connected.
    func scheduleStatus(in region: RegionID) async -> ScheduleStatus

    /// Whether a cluster's agent fences the application on this host; `nil` if this user may not know.
    var isGuardedOnThisHost: Bool? { get }
}

/// How an engine opens the journal.
package enum JournalAccess: Sendable {
    /// It takes the lock, or throws `conditionFailed` if another process has it.
    case exclusive
    /// It works on a private copy, and can run checks, but no steps.
    case copy
}

/// The state of a standalone plan.
package struct StandaloneState: Sendable {
    let plan: Plan
    /// The text of that plan.
    let source: String
    let active: RegionID
    let lastExecution: Execution?
    let nextExecution: ExecutionID
    let isMoveProposed: Bool
    /// A move that has ended before it activated its target.
    let unfinishedMove: ExecutionHeader?
    /// The region to which a run with an earlier journal has moved the application, the file that says so, and this journal's directory.
    package var forgottenMove: ForgottenMove?
    package typealias ForgottenMove = (region: RegionID, note: String, state: String)
    /// Cold regions that may still hold production data.
    let vacated: Set<RegionID>

    package init(
        plan: Plan,
        source: String,
        active: RegionID,
        lastExecution: Execution?,
        nextExecution: ExecutionID,
        isMoveProposed: Bool,
        unfinishedMove: ExecutionHeader?,
        vacated: Set<RegionID>
    ) {
        (self.plan, self.source, self.active) = (plan, source, active)
        (self.lastExecution, self.nextExecution) = (lastExecution, nextExecution)
        (self.isMoveProposed, self.unfinishedMove, self.vacated) = (isMoveProposed, unfinishedMove, vacated)
    }

    var openExecution: Execution? { lastExecution.flatMap { $0.ending == nil ? $0 : nil } }
}
