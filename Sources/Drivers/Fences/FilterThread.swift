import Host
import NFTables
import Synchronization

/// The packet filter of one network namespace, used by one thread in the order of the calls.
///
/// A transaction may wait for that of another program, so this is not the thread that holds the leases.
final class FilterThread: Sendable {
    /// That of the agent's own namespace. It starts with the first nftables fence.
    static let host = FilterThread(PriorityThread(named: "hf-fence"))

    private let thread: PriorityThread
    /// Kept, because closing it waits for the kernel to free what earlier transactions have deleted.
    private let connection = Mutex<PacketFilter?>(nil)

    init(_ thread: PriorityThread) { self.thread = thread }

    /// Needs no thread of Swift's pool, which may be starved. Cancelling the task changes nothing.
    func pause(_ duration: Duration) async { await thread.pause(duration) }

    func run<Value: Sendable>(
        _ work: @escaping @Sendable (PacketFilter) throws(FilterFailure) -> Value
    ) async -> Result<Value, FilterFailure> {
        await thread.run {
            self.connection.withLock { kept in
                do throws(FilterFailure) {
                    if kept == nil { kept = try PacketFilter() }
                    guard let filter = kept else { return .failure(.noMemory) }
                    return .success(try work(filter))
                } catch {
                    return .failure(error)
                }
            }
        }
    }
}
