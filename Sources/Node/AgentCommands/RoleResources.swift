import AgentFile
import AgentState
import ConfigurationFile
import Domain
import FileDriver
import Host
import Ports
import ServiceDriver

/// What agent.yaml makes depend on whether this region is active: `directories`, `jobs` and Compose projects.
package struct RoleResources: Hashable, Sendable {
    private(set) var replicas: [Replica] = []
    private(set) var jobs: [Jobs] = []
    let projects: [FencedProject]
    let directories: AgentDirectories

    /// - Throws: ``PortError/Code/rejected`` naming the key to correct.
    package init(_ file: AgentConfiguration, projects: [FencedProject] = []) throws(PortError) {
        (directories, self.projects) = (file.fencing.directories, projects)
        func requireFence(of application: ApplicationID, at key: String) throws(PortError) {
            guard file.fencing.fences?[application] == nil else { return }
            throw PortError(
                .rejected,
                "\(key): \(application) has no fence, which shows where it is active; add one under fences"
            )
        }
        var taken: [(key: String, path: String)] = [("state_dir", directories.state)]
        for (name, database) in try file.databaseDefinitions.sorted(by: { $0.key < $1.key }) {
            if let data = database.server?.data { taken.append(("databases.\(name).server.data", data.path)) }
        }
        for (name, definition) in (file.own.directories ?? [:]).sorted(by: { $0.key < $1.key }) {
            let (key, path): (String, String) = ("directories.\(name)", definition.path.path)
            guard name.isWellFormed, name.promoteHook.isWellFormed else {
                throw PortError(
                    .rejected,
                    "\(key): is not a valid name; use at most 40 letters, digits, '-', '_' or '.'"
                )
            }
            try definition.validate(at: key)
            try requireFence(of: definition.application, at: "\(key).application")
            try file.refuseStatelessFence(of: definition.application, storedIn: key)
            if let other = taken.first(where: { zip($0.path.pathSegments, path.pathSegments).allSatisfy { $0 == $1 } })
            {
                throw PortError(
                    .rejected,
                    "\(key).path: \(path) overlaps \(other.key), \(other.path); name a directory outside it"
                )
            }
            taken.append((key, path))
            replicas.append(Replica(name, definition, in: directories))
        }
        let stopTimeout: Duration = file.own.jobsStopTimeout?.value ?? .seconds(10)
        guard (Duration.seconds(1)...Duration.seconds(3600)).contains(stopTimeout) else {
            throw PortError(.rejected, "jobs_stop_timeout: write a duration from 1s to 1h")
        }
        for (application, units) in (file.own.jobs ?? [:]).sorted(by: { $0.key < $1.key }) {
            try requireFence(of: application, at: "jobs.\(application)")
            if let unit = units.first(where: jobs.flatMap(\.units).contains) {
                throw PortError(
                    .rejected,
                    "jobs.\(application): \(unit) belongs to another application too; list it once"
                )
            }
            jobs.append(try Jobs(of: application, units: units, stopTimeout: stopTimeout, in: directories))
        }
    }

    /// For `holdfast-agent --check`.
    package func findings(in environment: [String: String]) async -> [SetupFinding] {
        var findings: [SetupFinding] = []
        for replica in replicas {
            let (key, seen): (String, Observation) = ("directories.\(replica.name)", await replica.observe())
            let warning: String? = seen.outcome == .failed ? seen.summary : seen.warningText
            let found: SetupFinding = warning.map { .warning("\(key): \($0)") } ?? .ok("\(key): \(seen.summary)")
            findings.append(Self.rsyncDefect(in: environment).map { .error("\(key): \($0)") } ?? found)
        }
        for job in jobs {
            findings.append(
                await job.defect().map(SetupFinding.error) ?? .ok("jobs.\(job.application): no unit is missing")
            )
        }
        return findings
    }

    /// Why the application would not run here after each promotion.
    func defects(in environment: [String: String]) async -> [HookName: String] {
        var defects: [HookName: String] = [:]
        for replica in replicas {
            let missing: String? = await jobs.first { $0.application == replica.definition.application }?.defect()
            defects[replica.name.promoteHook] = Self.rsyncDefect(in: environment) ?? missing
        }
        return defects
    }

    private static func rsyncDefect(in environment: [String: String]) -> String? {
        Command(["rsync"]).defect(in: environment).map { "\($0); install rsync 3.2.4 or later" }
    }
}
