import Ports
import UnixSignals

/// Does work that ends by itself. SIGTERM or SIGINT cancels it, and it is waited for: it may have to clean up.
///
/// - Parameter work: what is done.
/// - Throws: what the work throws, or ``PortError/Code/rejected`` when it was cancelled.
package func unlessStopped(_ work: @escaping @Sendable () async throws -> Void) async throws {
    let signals = await UnixSignalsSequence(trapping: [.sigterm, .sigint])
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask(operation: work)
        group.addTask {
            for await _ in signals { throw PortError(.rejected, "it was stopped by a signal") }
        }
        try await group.next()
        group.cancelAll()
    }
}
