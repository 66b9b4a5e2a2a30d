import Domain
import Ports

/// The files of a host: some last until the next boot, the rest for ever.
final class HostDisk: @unchecked Sendable {
    private var random: SeededRandom
    private var process: ProcessNumber = 0
    private var seen: [ApplicationID: HighestSeen] = [:]
    private var inherited: [ApplicationID: InheritedLease] = [:]
    /// The state of every hook that was ever requested here.
    var hooks: [HookKey: HookStatus.State] = [:]
    private var losses = 0
    /// The ledger's ID; a replacement disk has a new one.
    var ledger: HookLedgerID { HookLedgerID("disk-\(losses + 1)") }
    /// Nothing can be written while this is positive.
    var fullDisks = 0
    /// The files cannot be read while this is positive.
    var damages = 0
    /// The process dies in the middle of its next write.
    var tearsNextRecord = false

    init(random: SeededRandom) { self.random = random }

    /// The state with which the next process of the agent begins; `nil` if the files cannot be read: then it must not begin.
    func loadSavedState(at time: Timestamp) -> SavedLeaseState? {
        guard damages == 0 else { return nil }
        // Higher than any process number used before the disk was lost.
        process = max(process.next, .first(at: time))
        return SavedLeaseState(
            process: process,
            seen: seen.values.sorted { $0.application < $1.application },
            inherited: inherited.values.sorted { $0.application < $1.application }
        )
    }

    /// Everything that was ever written is gone.
    func lose() {
        (process, seen, inherited, hooks) = (0, [:], [:], [:])
        losses += 1
        tearsNextRecord = false
    }

    func repair() { damages = max(0, damages - 1) }

    func heal() {
        (fullDisks, damages) = (0, 0)
        tearsNextRecord = false
    }

    /// The host restarts: files that last until the next boot are gone, and the end of a running hook is unknown.
    func boot() { inherited = [:] }

    /// The agent's process is gone, and what it ran may or may not have taken effect.
    func interruptHooks() {
        for (key, state) in hooks where state == .running { hooks[key] = .interrupted }
    }

    func remember(_ newer: HighestSeen) throws(PortError) {
        try requireSpace()
        seen[newer.application] = newer
    }

    func saveLeaseForSuccessor(_ lease: InheritedLease?, of application: ApplicationID) throws(PortError) {
        try requireSpace()
        inherited[application] = lease
    }

    /// Simulates a crash during a write: the record is replaced atomically (rename(2)), or not at all.
    func tear(_ write: () throws(PortError) -> Void) {
        tearsNextRecord = false
        if random.chance(0.5) { try? write() }
    }

    private func requireSpace() throws(PortError) {
        if fullDisks > 0 { throw PortError(.unavailable, "the disk is full") }
    }
}

/// The disk as an agent's process writes it.
struct SimulatedMemory: LeaseStateStore {
    let host: AgentHost
    let savedState: SavedLeaseState
    let process: SimulatedProcess

    func recall() async throws(PortError) -> SavedLeaseState { savedState }

    func remember(_ seen: HighestSeen) async throws(PortError) {
        try await write { disk throws(PortError) in try disk.remember(seen) }
    }

    func saveLeaseForSuccessor(_ lease: InheritedLease?, of application: ApplicationID) async throws(PortError) {
        try await write { disk throws(PortError) in try disk.saveLeaseForSuccessor(lease, of: application) }
    }

    private func write(_ body: (HostDisk) throws(PortError) -> Void) async throws(PortError) {
        if process.isAlive, host.disk.tearsNextRecord {
            host.disk.tear { () throws(PortError) in try body(host.disk) }
            // The writing process gets no answer.
            await process.wait(orWhenGone: ()) { _ in host.crashSoon() }
        }
        if !process.isAlive { throw PortError(.unavailable, "the process is gone") }
        try body(host.disk)
    }
}
