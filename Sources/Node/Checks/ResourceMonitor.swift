import AgentFile
import AgentState
import Domain
import Driver
import DriverFactory
import FoundationEssentials
import Host
import Ports
import Synchronization

/// Finds resources of an agent's host that are running low, before they are needed.
package final class ResourceMonitor: Sendable {
    private let directories: AgentDirectories
    private let databases: [DatabaseName: DatabaseDefinition]
    private let environment: [String: String]
    /// A server stops when its disk is full, and responds to no one when its connections are exhausted: then the last
    /// sample counts.
    private let known = Mutex<[DatabaseName: ServerResources]>([:])

    package init(
        of directories: AgentDirectories,
        databases: [DatabaseName: DatabaseDefinition],
        environment: [String: String]
    ) {
        self.directories = directories
        self.databases = databases
        self.environment = environment
    }

    /// Samples all of them.
    package func sample() async -> [HostResource] {
        await withTaskGroup(of: Void.self) { group in
            // One that hangs must not hold up the others.
            for (name, database) in databases {
                group.addTask { await DedicatedThread.run { self.sample(at: name, database) } }
            }
        }
        let servers = known.withLock { known in known.sorted { $0.key < $1.key }.map(\.value) }
        let own = [
            (directories.state, "this host can take over no application"),
            (directories.runtime, "a restart of this agent can end the writes of its applications"),
        ]
        let disks = HostResource.disks(of: servers.flatMap(\.directories) + own)
        return disks + servers.flatMap { [$0.connections].compactMap(\.self) + $0.slots }
    }

    private func sample(at name: DatabaseName, _ database: DatabaseDefinition) {
        let last: ServerResources = known.withLock { $0[name] } ?? ServerResources()
        let server: ServerResources = database.resources(named: name, environment: environment, after: last)
        known.withLock { $0[name] = server }
    }
}
