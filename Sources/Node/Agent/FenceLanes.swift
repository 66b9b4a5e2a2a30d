import AgentCore
import Domain
import Ports

/// The effects for one application's fence and persisted state, in two queues, so that neither renewing nor closing
/// waits for a disk.
///
/// An effect that needs both passes through one queue and then the other: opening follows what it stores, and the
/// stored lease is removed after the fence has closed.
struct FenceLanes: Sendable {
    let fence = WorkQueue<AgentMachine.Effect>()
    let memory = WorkQueue<AgentMachine.Effect>()
    /// The epoch that was on disk when the fence was last opened or renewed through the persistence queue.
    var storedEpoch: Epoch?
    /// The newest pending renewal. A slow fence skips earlier ones.
    var renewal: Instant?
    /// How many leases wait to be stored. A slow disk skips all but the newest.
    var unstoredLeases: Int = 0
}
