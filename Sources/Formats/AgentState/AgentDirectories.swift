import Domain
import FoundationEssentials
import Host

/// Where an agent keeps its state.
package struct AgentDirectories: Hashable, Sendable {
    /// On a disk that keeps it over reboots (systemd's `StateDirectory=`).
    package var state: String
    /// On a file system that a reboot empties (systemd's `RuntimeDirectory=` with `RuntimeDirectoryPreserve=yes`).
    package var runtime: String

    /// The usual ones are those that the agent's unit makes.
    package init(state: String = "/var/lib/holdfast/agent", runtime: String = "/run/holdfast/agent") {
        self.state = state
        self.runtime = runtime
    }

    /// Whether an agent is using them. Unlike a starting agent, this takes no lock.
    package var areInUse: Bool {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: runtime)) ?? []
        return names.contains { $0.hasPrefix(Self.processPrefix) && ProcessLock.isHeldByAnother("\(runtime)/\($0)") }
    }

    /// The active fence definitions, for a process that closes the fences later. After an agent dies, no disk may delay
    /// that; at boot they must come from disk.
    package func fencesFile(atBoot isAtBoot: Bool) -> String { "\(isAtBoot ? state : runtime)/fences.json" }

    /// Process number, and highest epochs and terms.
    var seenFile: String { "\(state)/guardian.json" }
    /// Locked by the agent for its lifetime, so that only one runs at a time.
    var agentLock: String { "\(runtime)/agent.lock" }
    /// Locked by one agent process for its lifetime, so that readers of its leases know that it is alive.
    package func processLock(_ process: ProcessNumber) -> String { "\(runtime)/\(Self.processPrefix)\(process).lock" }
    /// The lease on an application.
    package func leaseFile(_ application: ApplicationID) -> String { "\(runtime)/\(application)\(Self.leaseSuffix)" }
    /// Exists while an operator waits for the running agent to open the fence.
    package func openRequest(_ application: ApplicationID) -> String { "\(runtime)/\(application).open" }

    /// Locked while the fence that a dead agent left is being closed, and while a successor takes it over.
    package func takeoverLock(_ application: ApplicationID) -> String { "\(runtime)/\(application).takeover" }

    static let leaseSuffix = ".lease"
    private static let processPrefix = "process-"
}
