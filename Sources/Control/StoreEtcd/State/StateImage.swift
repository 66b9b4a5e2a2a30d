import Domain
import FoundationEssentials
import JournalFormat
import Ports

/// The known state of etcd, each part at the revision at which it was last changed.
///
/// Of two values of one part the one of the higher revision wins, so that answers, own writes and the watch may come in any
/// order.
struct StateImage: Sendable {
    private(set) var state: CoordinationState
    private(set) var journalEnd: JournalChain
    /// How far each controller's copy of the journal goes.
    private(set) var copies: [ControllerID: JournalPosition] = [:]
    /// The revision at which each part was last changed, or vanished.
    private(set) var revisions: [Part: Int64] = [:]
    /// The parts that exist.
    private(set) var present: Set<Part> = []
    /// The revision up to which every change is known.
    private(set) var complete: Int64 = 0

    /// Nothing is known yet.
    init() {
        state = CoordinationState(snapshot: CoordinationSnapshot())
        journalEnd = .empty
    }

    /// The revision that a part must still have for a decision based on it to be valid; 0 if it does not exist.
    func revision(of part: Part) -> Int64 { present.contains(part) ? revisions[part] ?? 0 : 0 }

    /// The highest known revision of any existing part.
    var newest: Int64 { present.map { revision(of: $0) }.max() ?? 0 }

    /// Applies a new value, or the removal of a part, unless a later one is known.
    ///
    /// - Throws: ``PortError`` `.damaged` if the value cannot be read, or if the part must not be removed.
    mutating func take(_ part: Part, _ value: Data?, at revision: Int64) throws(PortError) {
        guard revision > revisions[part] ?? 0 else { return }
        if let value {
            try read(value, as: part)
            present.insert(part)
        } else {
            guard part.mayVanish || !present.contains(part) else {
                throw PortError(
                    .damaged,
                    "the key \(part) in etcd was deleted: restore it (holdfast control-plane restore)"
                )
            }
            if case .opinion(let controller) = part { state.snapshot.publications[controller] = nil }
            present.remove(part)
        }
        revisions[part] = revision
    }

    /// Applies the whole state as of a revision: a part that is absent did not exist.
    mutating func take(_ values: [(Part, Data, Int64)], completeAt revision: Int64) throws(PortError) {
        for (part, value, changed) in values { try take(part, value, at: changed) }
        for part in present.subtracting(values.map(\.0)) { try take(part, nil, at: revision) }
        complete(to: revision)
    }

    /// Records that every change up to a revision has been applied.
    mutating func complete(to revision: Int64) { complete = max(complete, revision) }

    private mutating func read(_ value: Data, as part: Part) throws(PortError) {
        switch part {
        case .leadership: try readLeadership(try decode(StoredLeadership.self, value, part))
        case .beat: break
        case .journalEnd:
            guard let chain = try decode(StoredJournalEnd.self, value, part).chain else { throw unreadable(part) }
            guard chain.position >= journalEnd.position else { throw goneBack(part) }
            journalEnd = chain
            state.snapshot.position = chain.position
        case .controllers:
            let stored = try decode(StoredControllers.self, value, part)
            guard stored.set.version >= state.snapshot.controllerSet.version else { throw goneBack(part) }
            state.snapshot.controllerSet = stored.set
            state.snapshot.oldGrantsEnded = Set(stored.oldGrantsEnded ?? [])
            state.processes = stored.processes
            state.snapshot.places = stored.places
            state.longestTerms = stored.longestTerms
            state.snapshot.handOvers = stored.handOvers ?? [:]
        case .plans:
            let stored = try decode(StoredPlans.self, value, part)
            state.planVersions = stored.versions
            state.freezes = stored.freezesByScope
        case .application(let id):
            let stored = try decode(ApplicationSnapshot.self, value, part)
            if let known = state.snapshot.applications[id], stored.assignment.epoch < known.assignment.epoch {
                throw goneBack(part)
            }
            state.snapshot.applications[id] = stored
        case .opinion(let controller):
            // Publications are not binding, so an unreadable one from another version counts as missing.
            state.snapshot.publications[controller] = try? decode(Publication.self, value, part)
        case .copy(let controller): copies[controller] = try decode(StoredCopy.self, value, part).position
        }
    }

    private mutating func readLeadership(_ stored: StoredLeadership) throws(PortError) {
        guard stored.term >= state.snapshot.term else { throw goneBack(.leadership) }
        state.snapshot.term = stored.term
        state.snapshot.leader = stored.leader
        state.leadingProcess = stored.process
    }

    private func decode<Value: Decodable>(_ type: Value.Type, _ value: Data, _ part: Part) throws(PortError) -> Value {
        do { return try JSONDecoder().decode(type, from: value) } catch { throw unreadable(part) }
    }

    private func unreadable(_ part: Part) -> PortError {
        PortError(
            .damaged,
            "the key \(part) in etcd cannot be read: a newer version wrote it (use that one), or another program (holdfast control-plane restore)"
        )
    }

    private func goneBack(_ part: Part) -> PortError {
        PortError(
            .damaged,
            "the key \(part) in etcd went back to an older value: another program wrote it. Run holdfast control-plane restore"
        )
    }

    /// The changes that a decision makes to the state.
    ///
    /// - Parameters:
    ///   - new: the state after it.
    ///   - entries: the decision's journal entries, as they are stored.
    /// - Returns: the new value of every part that differs, `nil` for a part to remove.
    /// - Throws: ``PortError`` `.rejected` if a part cannot be written.
    func changes(to new: CoordinationState, adding entries: [StoredEntry]) throws(PortError) -> [Part: Data?] {
        var changes: [Part: Data?] = [:]
        let (old, snapshot) = (state, new.snapshot)
        if (old.snapshot.term, old.snapshot.leader, old.leadingProcess) != (
            snapshot.term, snapshot.leader, new.leadingProcess
        ) {
            let stored = StoredLeadership(term: snapshot.term, leader: snapshot.leader, process: new.leadingProcess)
            changes[.leadership] = try Self.encode(stored)
        }
        if let last = entries.last {
            let end = JournalChain(position: last.position, hash: last.hash)
            changes[.journalEnd] = try Self.encode(StoredJournalEnd(end))
        }
        let controllers = try Self.encode(StoredControllers(new))
        if try controllers != Self.encode(StoredControllers(old)) { changes[.controllers] = controllers }
        if (old.planVersions, old.freezes) != (new.planVersions, new.freezes) {
            changes[.plans] = try Self.encode(StoredPlans(new))
        }
        for (id, application) in snapshot.applications where application != old.snapshot.applications[id] {
            changes[.application(id)] = try Self.encode(application)
        }
        for (id, publication) in snapshot.publications where publication != old.snapshot.publications[id] {
            changes[.opinion(id)] = try Self.encode(publication)
        }
        for id in old.snapshot.publications.keys where snapshot.publications[id] == nil {
            changes.updateValue(nil, forKey: .opinion(id))
        }
        return changes
    }

    static func encode(_ value: some Encodable) throws(PortError) -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do { return try encoder.encode(value) } catch {
            throw PortError(.rejected, "a part of the state cannot be written as JSON: \(error)")
        }
    }
}
