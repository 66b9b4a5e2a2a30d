import Domain
import Ports
import Synchronization

/// The state of a guardian in files: what must survive a reboot in the state directory, live leases in the runtime
/// directory.
///
/// It also ensures that only one agent at a time uses the directories. With an application's first ``saveLeaseForSuccessor(_:of:)``
/// this process takes its fence over from the process that would close it at its deadline (``OrphanedFences``). Before
/// that, nothing may be opened.
package final class GuardianMemoryOnDisk: GuardianMemory {
    private let directories: AgentDirectories
    private let highest: HighestSeenFile
    private let leases = Mutex<[ApplicationID: LeaseFile]>([:])

    package init(_ directories: AgentDirectories) {
        self.directories = directories
        highest = HighestSeenFile(directories)
    }

    /// Reads the stored state and takes the next process number. Call it once, before everything else.
    ///
    /// - Returns: the stored state.
    /// - Throws: ``PortError/Code/damaged`` when the highest epochs of this host are unknown and the file must be
    ///   repaired by hand; ``PortError/Code/unavailable`` when a file cannot be read or written or another agent uses
    ///   the directories.
    package func recall() async throws(PortError) -> GuardianRecollection {
        try await OwnThread.run { [highest] () throws(PortError) in try highest.open() }
    }

    package func remember(_ seen: HighestSeen) async throws(PortError) {
        try await OwnThread.run { [highest] () throws(PortError) in try highest.raise(to: seen) }
    }

    /// - Throws: ``PortError/Code/unavailable`` when it could not be written, or when a fence that the previous agent
    ///   left open is still being closed after ten seconds.
    package func saveLeaseForSuccessor(_ lease: InheritedLease?, of application: ApplicationID) async throws(PortError)
    {
        guard application.isWellFormed else {
            throw PortError(.rejected, "the application's name \(application) cannot be used as the name of a file")
        }
        guard let process = highest.process else { throw .notRecalled }
        let file = leases.withLock { leases in
            let file = leases[application] ?? LeaseFile(application, in: directories)
            leases[application] = file
            return file
        }
        let call = file.nextCall()
        try await OwnThread.run { () throws(PortError) in try file.write(lease, of: process, call: call) }
    }
}
