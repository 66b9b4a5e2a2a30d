import AgentFile
import Domain
import FoundationEssentials
import OperatorAPI
import Ports

/// The machine on which a standalone plan runs.
package protocol StandaloneHost: Sendable {
    /// The absolute path of `holdfast`.
    var program: String { get }
    var isRoot: Bool { get }

    func run(_ arguments: [String], input: String) async -> HostAnswer

    /// Validates the commands file, and writes the configuration that `holdfast agent` reads.
    func writeAgentFile(of region: RegionID, _ plan: Plan, _ paths: StandalonePaths) throws(CommandFailure)

    /// Moves the state of an earlier release to ``StandalonePaths/externalState``, unless it is in use.
    func moveStateOutOfCheckout(_ paths: StandalonePaths)

    /// Installs the database of a ``StoredJournal``. Returns whether it has.
    func adoptJournal(_ database: Data, _ paths: StandalonePaths) async -> Bool

    /// Takes the password out of a PostgreSQL connection string, so that the rest can be an argument.
    func splitPassword(from text: String) throws(CommandFailure) -> (connection: String, password: String?)

    /// The kinds of databases besides PostgreSQL that can be backed up, and whether a server of each is running.
    var engines: [String: Bool] { get }

    /// Completes the given keys of such a database from its running server.
    func findServer(of engine: String, settings: [String: String]) async throws(PortError) -> FoundServer

    /// Changes what those keys need on that server, and returns a sentence for each change. Enabling the log restarts it.
    func prepareServer(of engine: String, _ found: FoundServer, enablingLog: Bool) async throws(PortError) -> [String]

    /// What a backup of a Compose application would contain.
    func survey(_ definition: ComposeDefinition, named name: BackupName) async throws(PortError) -> ComposeSurvey

    /// The Compose projects that have a container on this host.
    func composeProjects() async throws(PortError) -> [ComposeDefinition]

    /// The standalone servers and the Compose applications whose backups a restic repository has.
    func applications(in repository: ResticDefinition) async throws(PortError) -> [StoredApplication]

    /// Applies retention to a restic repository by what its backups record. Returns the names of those that have expired.
    func prune(_ repository: ResticDefinition, isDryRun: Bool) async throws(PortError) -> [String]

    /// Makes a location in S3 what it was at that time. Returns how many objects have changed; `nil` for other storage.
    func rollBack(_ location: String, to time: Timestamp, variables: [String: String]) async throws(PortError) -> Int?

    /// Lets the next check of the backups reach that time, as far as that works within a minute. Only a time
    /// that `isChosen` by an operator justifies a new backup.
    func archiveLogs(upTo time: Timestamp, isChosen: Bool, of plan: Plan, _ paths: StandalonePaths, in region: RegionID)
        async

    /// The backups that the commands file defines for that region.
    func backups(of plan: Plan, _ paths: StandalonePaths, in region: RegionID) throws(CommandFailure)
        -> [LocalBackupSet]

    /// Does what is due, and returns when nothing runs any more. It returns at once if another process does that.
    func runSchedule(
        of plan: Plan,
        _ paths: StandalonePaths,
        in environment: CommandEnvironment,
        reading read: @escaping Agenda.Read
    ) async throws(CommandFailure)

    /// Stops a drill that the schedule runs, and blocks until it has released the journal. Returns whether there was one.
    func interruptScheduledDrill(_ paths: StandalonePaths) -> Bool
}

/// What a plan and its journal ask of the schedule at one moment.
package struct Agenda: Sendable {
    package typealias Read = @Sendable () async throws(CommandFailure) -> Agenda

    package let plan: Plan
    /// The region with the production data; `nil` during a move.
    package var active: RegionID?
    package var isRecovering: Bool = false
    /// The drills that may run unattended.
    package var drills: [DrillView] = []
    /// The arguments of `holdfast` that run the next of them, or abort one that was interrupted.
    package var drillCommand: [String]?
    /// Why no drill can run. Backups go on.
    package var defect: String?

    package init(of plan: Plan) { self.plan = plan }
}

extension CommandEnvironment {
    package func requireHost() throws(CommandFailure) -> any StandaloneHost {
        guard let host else { throw CommandFailure(.usage, "this works only on the command line") }
        return host
    }
}
