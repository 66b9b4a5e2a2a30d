import Dispatch
import Domain
import Ports
import Synchronization
import Testing

@Suite struct SnapshotFeedTests {
    /// Cancelling a task and waking it take the same lock of the runtime. Holding the feed's lock then would deadlock.
    @Test(.timeLimit(.minutes(2))) func watchersMayBeCancelledDuringDelivery() async {
        for _ in 0..<200 {
            let feed = SnapshotFeed(CoordinationSnapshot())
            let watchers = (0..<50).map { _ in Task { for await _ in feed.snapshots() {} } }
            let isOver = Atomic(false)
            async let reported: Void = withCheckedContinuation { done in
                DispatchQueue.global().async {
                    var position: JournalPosition = 0
                    while !isOver.load(ordering: .relaxed) {
                        position = position.next
                        feed.broadcast(CoordinationSnapshot(position: position))
                    }
                    done.resume()
                }
            }
            await Task.yield()
            for watcher in watchers { watcher.cancel() }
            for watcher in watchers { await watcher.value }
            isOver.store(true, ordering: .relaxed)
            await reported
        }
    }

    @Test func onlyTheNewestIsKeptForASlowReader() async {
        let feed = SnapshotFeed(CoordinationSnapshot())
        var snapshots = feed.snapshots().makeAsyncIterator()
        #expect(await snapshots.next() == CoordinationSnapshot())
        feed.broadcast(CoordinationSnapshot(position: 1))
        feed.broadcast(CoordinationSnapshot(position: 2))
        #expect(await snapshots.next() == CoordinationSnapshot(position: 2))
        feed.end()
        #expect(await snapshots.next() == nil)
    }
}
