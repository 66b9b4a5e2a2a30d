import AgentCore
import Domain
import Ports

/// The orders for one application's fence and memory, in two queues, so that neither a renewal nor a closing waits for a disk.
///
/// An order that needs both passes through one queue and then the other: opening follows what it stores, and the stored lease is
/// removed after the fence has closed.
struct FenceLanes: Sendable {
    let fence = WorkQueue<AgentMachine.Effect>()
    let memory = WorkQueue<AgentMachine.Effect>()
    /// The epoch that was on disk when the fence was last opened or renewed by way of the memory's queue.
    var storedEpoch: Epoch?
    /// The newest renewal that waits. A slow fence skips those before it.
    var renewal: Instant?
}
