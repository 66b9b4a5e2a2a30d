import Domain
import JournalFormat
import Ports
import SQLite

/// Reads and writes all state that the rules depend on, except opinions, which are kept in memory.
enum SnapshotTables {
    /// Makes the row of a new store. Its controller set is the controller alone.
    static func create(for controller: ControllerID, as kind: StoreContents, in database: Database) throws {
        try database.execute(
            sql: """
                INSERT INTO store (id, controller, process, term, set_version, longest_ttl_ms, longest_fence_ms, position,
                    head, is_copy)
                VALUES (1, ?, 0, 0, 1, 0, 0, 0, ?, ?)
                """,
            arguments: [controller.rawValue, JournalChain.empty.hash, kind == .copy]
        )
    }

    /// A copy used as a store would lead without any votes, and a store used as a copy would lose its own.
    static func refuse(_ database: Database, unless kind: StoreContents, in directory: StoreDirectory) throws {
        guard let row = try database.rows(sql: "SELECT is_copy FROM store").first else { return }
        switch (try row.value("is_copy", as: Bool.self), kind) {
        case (true, .copy), (false, .store): return
        case (true, .store):
            throw PortError(
                .rejected,
                "the data directory \(directory) holds a copy of the journal in etcd: name etcd: in controller.yaml, or "
                    + "another data_dir"
            )
        case (false, .copy):
            throw PortError(
                .rejected,
                "the data directory \(directory) holds the store of a single controller: to move it into an empty etcd, name "
                    + "only this controller in etcd.initial_controllers; otherwise name another data_dir"
            )
        }
    }

    /// The controller of this store; `nil` for a new one.
    static func controller(in database: Database) throws -> ControllerID? {
        guard let row = try database.rows(sql: "SELECT controller FROM store").first else { return nil }
        return ControllerID(try row.value("controller", as: String.self))
    }

    static func load(_ database: Database) throws -> CoordinationState {
        guard let row = try database.rows(sql: "SELECT * FROM store").first else {
            throw PortError(.damaged, "the store has lost the row that names its controller")
        }
        let controller = ControllerID(try row.value("controller", as: String.self))
        let process: ProcessNumber = try row.counter("process")
        let leading: ProcessNumber? = try row.optionalCounter("leading_process")
        let set = ControllerSetDescription(version: try row.counter("set_version"), members: [controller])
        var state = CoordinationState(
            snapshot: CoordinationSnapshot(
                controllerSet: set,
                leader: leading.map { _ in controller },
                term: try row.counter("term"),
                position: try row.counter("position")
            ),
            leadingProcess: leading,
            processes: process > 0 ? [controller: process] : [:],
            longestTerms: LeaseTerms(
                ttl: .milliseconds(try row.value("longest_ttl_ms", as: Int64.self)),
                fenceTimeout: .milliseconds(try row.value("longest_fence_ms", as: Int64.self))
            )
        )
        if let left = try row.optionalValue("hand_over", as: [UInt8].self) {
            state.snapshot.handOvers[controller] = try JournalCodec.decode(
                HandOver.self,
                from: left,
                as: "what was left to guardians"
            )
        }
        state.snapshot.applications = try applications(of: controller, in: database)
        for row in try database.rows(sql: "SELECT * FROM plan") {
            state.planVersions[ApplicationID(try row.value("application", as: String.self))] = try row.counter(
                "version"
            )
        }
        for row in try database.rows(sql: "SELECT * FROM freeze") {
            let name = try row.value("application", as: String.self)
            let until = try row.optionalValue("until_ms", as: Int64.self).map { Timestamp(milliseconds: $0) }
            state.freezes[name.isEmpty ? nil : ApplicationID(name)] = CoordinationState.Freeze(until: until)
        }
        return state
    }

    private static func applications(
        of controller: ControllerID,
        in database: Database
    ) throws -> [ApplicationID: ApplicationSnapshot] {
        var applications: [ApplicationID: ApplicationSnapshot] = [:]
        for row in try database.rows(sql: "SELECT * FROM application") {
            let id = ApplicationID(try row.value("id", as: String.self))
            let open = try row.optionalValue("open_proposal", as: [UInt8].self)
            let assignment = Assignment(
                epoch: try row.counter("epoch"),
                region: RegionID(try row.value("region", as: String.self)),
                activatedEpoch: try row.counter("activated_epoch")
            )
            applications[id] = ApplicationSnapshot(
                assignment: assignment,
                openProposal: try open.map {
                    try JournalCodec.decode(Proposal.self, from: $0, as: "the open proposal of \(id)")
                },
                lastProposal: try row.counter("last_proposal"),
                sequences: [controller: try row.counter("sequence")]
            )
        }
        for row in try database.rows(sql: "SELECT * FROM vote") {
            let id = ApplicationID(try row.value("application", as: String.self))
            applications[id]?.votes[controller] = Vote(
                controller: controller,
                process: try row.counter("process"),
                sequence: try row.counter("sequence"),
                application: id,
                epoch: try row.counter("epoch"),
                proposal: try row.counter("proposal")
            )
        }
        return applications
    }
}

extension SnapshotTables {
    /// Writes what has changed. The position and the hash of the journal's end are written by the journal's trigger.
    static func save(_ new: CoordinationState, replacing old: CoordinationState, in database: Database) throws {
        guard let controller = old.snapshot.controllerSet.members.first,
            new.snapshot.controllerSet.members == [controller]
        else {
            throw PortError(.rejected, "the embedded store serves one controller: use etcd for a set of three or five")
        }
        if new.numbers != old.numbers { try saveNumbers(new, of: controller, in: database) }
        for (id, application) in new.snapshot.applications where application != old.snapshot.applications[id] {
            try save(application, id, of: controller, in: database)
            if let vote = application.votes[controller], vote != old.snapshot.applications[id]?.votes[controller] {
                try save(vote, in: database)
            }
        }
        for (id, version) in new.planVersions where version != old.planVersions[id] {
            try database.execute(
                sql: """
                    INSERT INTO plan (application, version) VALUES (?, ?)
                    ON CONFLICT DO UPDATE SET version = excluded.version
                    """,
                arguments: [id.rawValue, version.stored]
            )
        }
        try saveFreezes(new, replacing: old, in: database)
    }

    private static func saveNumbers(_ state: CoordinationState, of controller: ControllerID, in database: Database)
        throws
    {
        let left = try state.snapshot.handOvers[controller].map {
            try JournalCodec.encode($0, as: "what is left to guardians")
        }
        try database.execute(
            sql: """
                UPDATE store SET process = ?, term = ?, leading_process = ?, set_version = ?, longest_ttl_ms = ?,
                    longest_fence_ms = ?, hand_over = ?
                """,
            arguments: [
                (state.processes[controller] ?? 0).stored, state.snapshot.term.stored, state.leadingProcess?.stored,
                state.snapshot.controllerSet.version.stored, state.longestTerms.ttl.millisecondsRoundedUp,
                state.longestTerms.fenceTimeout.millisecondsRoundedUp, left,
            ]
        )
    }

    private static func save(
        _ application: ApplicationSnapshot,
        _ id: ApplicationID,
        of controller: ControllerID,
        in database: Database
    ) throws {
        guard let sequence = application.sequences[controller] else {
            throw PortError(.rejected, "\(id) has no vote sequence of \(controller): the controller has not registered")
        }
        let open = try application.openProposal.map { try JournalCodec.encode($0, as: "proposal \($0.number)") }
        try database.execute(
            sql: """
                INSERT INTO application
                    (id, epoch, region, activated_epoch, last_proposal, open_number, open_proposal, sequence)
                VALUES (?, ?, ?, ?, ?, ?, ?, ?)
                ON CONFLICT DO UPDATE SET epoch = excluded.epoch, region = excluded.region,
                    activated_epoch = excluded.activated_epoch, last_proposal = excluded.last_proposal,
                    open_number = excluded.open_number, open_proposal = excluded.open_proposal,
                    sequence = excluded.sequence
                """,
            arguments: [
                id.rawValue, application.assignment.epoch.stored, application.assignment.region.rawValue,
                application.assignment.activatedEpoch.stored, application.lastProposal.stored,
                application.openProposal?.number.stored, open, sequence.stored,
            ]
        )
    }

    /// A vote that no longer stands was deleted by the triggers.
    private static func save(_ vote: Vote, in database: Database) throws {
        try database.execute(
            sql: "INSERT INTO vote (application, process, sequence, epoch, proposal) VALUES (?, ?, ?, ?, ?)",
            arguments: [
                vote.application.rawValue, vote.process.stored, vote.sequence.stored, vote.epoch.stored,
                vote.proposal.stored,
            ]
        )
    }

    private static func saveFreezes(
        _ new: CoordinationState,
        replacing old: CoordinationState,
        in database: Database
    ) throws {
        for application in old.freezes.keys where new.freezes[application] == nil {
            try database.execute(
                sql: "DELETE FROM freeze WHERE application = ?",
                arguments: [application?.rawValue ?? ""]
            )
        }
        for (application, freeze) in new.freezes where freeze != old.freezes[application] {
            try database.execute(
                sql: """
                    INSERT INTO freeze (application, until_ms) VALUES (?, ?)
                    ON CONFLICT DO UPDATE SET until_ms = excluded.until_ms
                    """,
                arguments: [application?.rawValue ?? "", freeze.until?.milliseconds]
            )
        }
    }
}

extension CoordinationState {
    /// The numbers in the row of the store.
    fileprivate var numbers: [AnyHashable] {
        [snapshot.term, leadingProcess, processes, snapshot.controllerSet, longestTerms, snapshot.handOvers]
    }
}

extension Duration {
    /// Rounded up to whole milliseconds: a stored lease term may be longer than what was granted, never shorter.
    fileprivate var millisecondsRoundedUp: Int64 {
        let whole = wholeMilliseconds
        return .milliseconds(whole) < self ? whole + 1 : whole
    }
}
