import Domain
import Host
import Ports
import PostgreSQL

/// A server behind an nftables fence in which the agent has no superuser, as in a container without a `server` section.
/// Only the triggers that an operator installs stop clients that bypass the ports.
actor UnmanagedServer {
    private let name: DatabaseName
    private let fence: LayeredFence
    private let probe: ActivityProbe
    private let clock = SystemTime()
    /// Whether each database needs triggers, and when that result expires.
    private var known: [ServerSurvey.Database: (needsTriggers: Bool, until: Instant)] = [:]

    init(named name: DatabaseName, behind fence: LayeredFence, asking probe: ActivityProbe) {
        (self.name, self.fence, self.probe) = (name, fence, probe)
    }

    /// - Parameter marks: see ``ServerActivity/tableFences``.
    /// - Returns: how clients can go on writing while the fence is closed, each with its fix; `nil` without an answer.
    func gaps(marks: [String: ApplicationID]) async -> [String]? {
        guard let survey = await DedicatedThread.run({ [probe] in try? probe.survey(within: .seconds(5)) }) else {
            return nil
        }
        known = known.filter { $0.value.until > clock.instant }
        var gaps: [String] = []
        for database in survey.databases {
            if let tables = fence.tables(in: LayeredFence.Database(server: name, name: database.name)) {
                gaps += await tables.uncoveredWrites().map { "the database \(database.name): \($0)" }
            } else if marks[database.name] == nil, await needsTriggers(database) {
                gaps.append(
                    """
                    clients on the Unix socket bypass the fence in the database \(database.name): add databases.\(name).server to \
                    agent.yaml, or on the primary's host run holdfast-agent fence install \(fence.description.application)
                    """
                )
            }
        }
        return gaps
    }

    /// One that the agent may not enter counts as having tables.
    private func needsTriggers(_ database: ServerSurvey.Database) async -> Bool {
        if let entry = known[database] { return entry.needsTriggers }
        let answer: Bool? = await DedicatedThread.run { [probe] () -> Bool? in
            do throws(PostgresFailure) {
                let found: TableFenceSetup.Inspection = try TableFenceSetup(at: try probe.place(of: database.name))
                    .inspect()
                return found.tableCount > 0 && (!found.isInstalled || found.followsFile)
            } catch {
                return error.isOurs && !error.hasNoConnectionLeft ? true : nil
            }
        }
        if let answer { known[database] = (answer, clock.instant + .seconds(30)) }
        return answer ?? false
    }
}
