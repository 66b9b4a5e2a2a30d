import Domain
import Glibc
import Host
import Ports
import Synchronization

/// The state of a lease holder in files: what must survive a reboot in the state directory, live leases in the runtime
/// directory.
///
/// It also ensures that only one agent at a time uses the directories. With an application's first ``saveLeaseForSuccessor(_:of:)``
/// this process takes its fence over from the process that would close it at its deadline (``OrphanedFences``). Before
/// that, nothing may be opened.
package final class LeaseStateFiles: LeaseStateStore {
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
    package func recall() async throws(PortError) -> SavedLeaseState {
        try await DedicatedThread.run { [highest] () throws(PortError) in try highest.open() }
    }

    package func remember(_ seen: HighestSeen) async throws(PortError) {
        try await DedicatedThread.run { [highest] () throws(PortError) in try highest.raise(to: seen) }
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
        try await DedicatedThread.run { () throws(PortError) in try file.write(lease, of: process, call: call) }
    }
}

/// The state of a lease holder that survives reboots, and the locks that show that its agent is alive.
final class HighestSeenFile: Sendable {
    private struct Contents: Codable {
        var process: ProcessNumber
        var seen: [HighestSeen]

        mutating func raise(to other: HighestSeen) {
            guard let index = seen.firstIndex(where: { $0.application == other.application }) else {
                seen.append(other)
                seen.sort { $0.application < $1.application }
                return
            }
            seen[index].epoch = max(seen[index].epoch, other.epoch)
            seen[index].term = max(seen[index].term, other.term)
        }
    }

    private struct State {
        var contents = Contents(process: 0, seen: [])
        /// Held as long as the process lives; none before ``HighestSeenFile/open()``.
        var locks: (agent: FileLock, process: ProcessLock)?
    }

    private let directories: AgentDirectories
    /// Locked for as long as the disk takes.
    private let state = Mutex(State())
    /// What callers are waiting to have stored.
    private let waiting = Mutex<[HighestSeen]>([])
    private let ownNumber = Mutex<ProcessNumber?>(nil)

    init(_ directories: AgentDirectories) { self.directories = directories }

    /// The number of this process; `nil` before ``open()``. It never waits for the disk.
    var process: ProcessNumber? { ownNumber.withLock { $0 } }

    /// Locks the directories, reads the file and takes the next process number.
    func open() throws(PortError) -> SavedLeaseState {
        try DurableFile.createDirectory(directories.state)
        try DurableFile.createDirectory(directories.runtime)
        let agentLock = try lock(directories.agentLock)
        let records = LeaseRecord.readAll(in: directories.runtime)
        let predecessors = records.map(\.process)
        var contents = try read()
        // Never lower than any stored number, nor used before: the state directory may be lost, or restored from a
        // backup.
        contents.process = max(contents.process, predecessors.max() ?? 0).next
        contents.process = max(contents.process, .first(at: SystemTime().wall))
        try SealedFile.write(contents, to: directories.seenFile)
        for process in predecessors { unlink(directories.processLock(process)) }
        let processLock = try lockProcess(directories.processLock(contents.process))
        state.withLock {
            $0.contents = contents
            $0.locks = (agentLock, processLock)
        }
        ownNumber.withLock { $0 = contents.process }
        return SavedLeaseState(
            process: contents.process,
            seen: contents.seen,
            inherited: records.compactMap(\.lease)
        )
    }

    /// The highest epoch of an application that an agent of this host has seen, for programs that work on its behalf.
    static func epoch(of application: ApplicationID, in directories: AgentDirectories) throws(PortError) -> Epoch {
        let contents = try SealedFile.read(Contents.self, from: directories.seenFile)
        return contents?.seen.first { $0.application == application }?.epoch ?? 0
    }

    /// Stores it where it is higher than the stored one. Hundreds of applications may move together, so one write serves
    /// all callers that are waiting.
    func raise(to seen: HighestSeen) throws(PortError) {
        waiting.withLock { $0.append(seen) }
        defer { waiting.withLock { $0.removeAll { $0 == seen } } }
        let result: Result<Void, PortError> = state.withLock { state in
            guard state.locks != nil else { return .failure(.notRecalled) }
            var raised = state.contents
            raised.raise(to: seen)
            guard raised.seen != state.contents.seen else { return .success(()) }
            for other in waiting.withLock({ $0 }) { raised.raise(to: other) }
            do throws(PortError) {
                try SealedFile.write(raised, to: directories.seenFile)
            } catch {
                return .failure(error)
            }
            state.contents = raised
            return .success(())
        }
        try result.get()
    }

    private func read() throws(PortError) -> Contents {
        do throws(PortError) {
            return try SealedFile.read(Contents.self, from: directories.seenFile) ?? Contents(process: 0, seen: [])
        } catch  where error.code == .damaged {
            throw PortError(
                .damaged,
                "\(error.message): this host no longer knows its highest epochs; restore the file from a backup, or remove it"
                    + " once its applications are active elsewhere"
            )
        }
    }

    private func lock(_ path: String) throws(PortError) -> FileLock {
        guard let lock = try FileLock.take(path, .exclusive, within: Self.predecessorExitTimeout) else {
            throw PortError(.unavailable, "another agent uses \(directories.runtime): stop it first")
        }
        return lock
    }

    private func lockProcess(_ path: String) throws(PortError) -> ProcessLock {
        guard let lock = try ProcessLock.take(path) else {
            throw PortError(.unavailable, "\(path) is held by another process: an agent's number is taken twice")
        }
        return lock
    }

    /// A killed predecessor may need a moment to exit.
    private static let predecessorExitTimeout = Duration.seconds(1)
}

extension PortError {
    static let notRecalled = PortError(.rejected, "state must be loaded before it is saved")
}
