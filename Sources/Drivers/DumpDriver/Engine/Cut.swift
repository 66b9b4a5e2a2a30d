import Ports
import Synchronization

/// How one database joins the backup of a whole application, all of whose data is fixed in the same instant.
///
/// The database and the backup take turns through the stages, each in its own task. A wait throws if that is cancelled.
package final class Cut: Sendable {
    package enum Stage: Int, CaseIterable, Sendable {
        /// The database's files may be copied.
        case prepared
        /// The backup has copied all files, while they were changing.
        case copied
        /// The database can fix its state at once.
        case ready
        /// The application waits.
        case held
        /// The application need no longer wait for the database.
        case fixed
        /// The backup has copied the last changed files.
        case caughtUp
        /// The database has nothing more to do.
        case saved
    }

    private let latches: [(stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation)] =
        Stage.allCases.map { _ in AsyncStream<Void>.makeStream() }
    private let isOver: Atomic<Bool> = Atomic(false)

    package init() {}

    package func reach(_ stage: Stage) {
        if stage == .fixed { isOver.store(true, ordering: .relaxed) }
        latches[stage.rawValue].continuation.finish()
    }

    package func wait(until stage: Stage) async throws(PortError) {
        for await _ in latches[stage.rawValue].stream {}
        if Task.isCancelled { throw PortError(.unavailable, "the backup was stopped") }
    }

    /// For the database: returns once all files have been copied.
    package func awaitFiles() async throws(PortError) {
        reach(.prepared)
        try await wait(until: .copied)
    }

    /// For the database: returns once the application waits. It must then reach ``Stage/fixed`` quickly.
    package func awaitHold() async throws(PortError) {
        guard !isOver.load(ordering: .relaxed) else {
            throw PortError(.unavailable, "a dump had to start again after the cut; take the backup again")
        }
        reach(.ready)
        try await wait(until: .held)
    }
}
