import Domain
import JournalFormat
import Ports

// A single controller moves its store into an empty etcd (safety contract, 3.1 rule 8). Unlike a restore, this loses
// nothing: epochs, process numbers, lease terms and last grants arrive as they are, so no lease has to expire.
extension EtcdRestore {
    /// Writes the whole journal, so that new controllers can copy it, and then the state. After a crash it can be repeated.
    ///
    /// - Parameters:
    ///   - state: that of the store, whose controller does not run.
    ///   - end: the end of its journal.
    ///   - entries: reads the next entries after a position.
    /// - Throws: ``PortError/Code/rejected`` if etcd has another state of this cluster.
    package func moveIn(
        _ state: CoordinationState,
        endingAt end: JournalChain,
        entries: (JournalPosition) throws(PortError) -> [StoredEntry]
    ) async throws(PortError) {
        let start = ClusterStart(client: client, keys: keys)
        if try await start.read().present.isEmpty {
            var position = JournalPosition(0)
            while position < end.position {
                let page = try entries(position)
                guard let last = page.last else { throw PortError(.damaged, "the journal ends at record \(position)") }
                for batch in Self.batches(of: page) { _ = try await writeWithoutState(puts(of: batch)) }
                position = last.position
            }
            _ = try await writeWithoutState(try ClusterStart.puts(state, end, keys))
        }
        guard try await start.image(of: []).continues(state, endingAt: end) else {
            let advice = "name an empty etcd, or remove etcd: from controller.yaml to go on alone"
            throw PortError(.rejected, "etcd.endpoints: this etcd has other data below \(keys.prefix): \(advice)")
        }
    }
}

extension StateImage {
    /// Whether this is that state. Controllers without a vote may have registered since; one with a vote takes a new process number
    /// before it does anything, in either store.
    fileprivate func continues(_ single: CoordinationState, endingAt end: JournalChain) -> Bool {
        let set = single.snapshot.controllerSet
        return journalEnd == end && state.snapshot.controllerSet == set
            && set.members.allSatisfy { state.processes[$0] == single.processes[$0] }
    }
}
