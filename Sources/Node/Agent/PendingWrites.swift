import AgentCore
import Domain
import Ports

/// What must be on disk before the next step may happen. A write that fails is tried again.
struct PendingWrites: Sendable {
    private let memory: any LeaseStateStore
    private var seen: [ApplicationID: HighestSeen] = [:]
    private var pendingLeases: [ApplicationID: InheritedLease?] = [:]

    /// The reason for the last failed write.
    private(set) var failure = ""

    init(memory: any LeaseStateStore) { self.memory = memory }

    mutating func add(_ effect: AgentMachine.Effect) async {
        switch effect {
        case .remember(let newer): seen[newer.application] = newer
        case .saveLeaseForSuccessor(let lease, let application): pendingLeases[application] = .some(lease)
        case .run, .ask, .send, .close, .closeAgain, .open, .extend, .release, .sendAfterFence, .carryOut, .stopHook:
            return
        }
        _ = await areDone()
    }

    /// The lease is written only if a step needs it before another replaces it.
    mutating func postpone(_ lease: InheritedLease) { pendingLeases[lease.application] = lease }

    /// Performs the pending writes. Returns whether all succeeded.
    mutating func areDone() async -> Bool {
        guard await areEpochsRemembered() else { return false }
        return await areLeasesLeft()
    }

    /// Returns whether the highest epochs and terms are on disk.
    mutating func areEpochsRemembered() async -> Bool {
        await tryWriting { writes throws(PortError) in
            for application in writes.seen.keys.sorted() {
                if let newer = writes.seen[application] { try await writes.memory.remember(newer) }
                writes.seen[application] = nil
            }
        }
    }

    /// Returns whether a successor finds the leases that it may inherit, and no others.
    mutating func areLeasesLeft() async -> Bool {
        await tryWriting { writes throws(PortError) in
            for application in writes.pendingLeases.keys.sorted() {
                if let lease = writes.pendingLeases[application] {
                    try await writes.memory.saveLeaseForSuccessor(lease, of: application)
                }
                writes.pendingLeases[application] = nil
            }
        }
    }

    private mutating func tryWriting(_ write: (inout PendingWrites) async throws(PortError) -> Void) async -> Bool {
        do throws(PortError) { try await write(&self) } catch {
            failure = error.message
            return false
        }
        return true
    }
}
