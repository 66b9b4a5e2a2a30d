import Domain
import JournalFormat
import Ports

/// The coordination store of a single controller: one SQLite file in its data directory, no server to run.
///
/// The rules are those of ``CoordinationState``; each write loads it, changes it and stores it with its records in one
/// transaction. The schema guards the same invariants once more.
package actor SQLiteCoordinationStore: CoordinationStore {
    private enum Connection {
        case open(StoreConnection)
        /// A commit failed midway. The next operation reopens the file to learn its actual contents.
        case inDoubt
        /// All further writes are refused.
        case damaged(PortError)
        case closed
    }

    private let directory: StoreDirectory
    let controller: ControllerID
    private let executor: StoreExecutor
    private let feed: SnapshotFeed
    private let reserve: StoreSpace
    private var lock: DirectoryLock?
    private var connection: Connection
    /// The state that ends with the process.
    private var publications: [ControllerID: Publication] = [:]
    private var places: [ControllerID: ControllerPlace] = [:]

    package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Opens the store of a controller, or creates it. Blocks while the whole journal is checked.
    ///
    /// - Throws: ``PortError/Code/unavailable`` while another process uses the directory or the disk fails, `.rejected` for
    ///   a directory of another controller or a newer version, `.damaged` with the first bad position.
    package init(_ directory: StoreDirectory, controller: ControllerID) throws(PortError) {
        try directory.create()
        let lock = try DirectoryLock(directory)
        let reserve = StoreSpace(in: directory)
        let connection = try Self.open(directory, of: controller, with: reserve)
        self.directory = directory
        self.controller = controller
        self.lock = lock
        self.connection = .open(connection)
        self.reserve = reserve
        executor = StoreExecutor()
        feed = SnapshotFeed(try connection.read { try SnapshotTables.load($0).snapshot })
    }

    /// After a crash on a full disk, opening it needs free space too.
    private static func open(
        _ directory: StoreDirectory,
        of controller: ControllerID,
        with reserve: StoreSpace
    ) throws(PortError) -> StoreConnection {
        do throws(PortError) { return try StoreConnection(directory, controller: controller) } catch {
            guard error.code == .unavailable, reserve.use() else { throw error }
            return try StoreConnection(directory, controller: controller)
        }
    }

    /// Closes the file and releases the directory lock. Every later operation is refused.
    package func close() throws(PortError) {
        defer {
            connection = .closed
            lock = nil
            feed.end()
        }
        if case .open(let open) = connection { try open.close() }
    }

    // MARK: - CoordinationStore

    package func register(
        _ controller: ControllerID,
        at place: ControllerPlace
    ) async throws(PortError) -> Registration {
        guard controller == self.controller else {
            throw PortError(.rejected, "the store in \(directory) serves the controller \(self.controller) only")
        }
        return try change { state throws(StoreRefusal) in
            let process = state.register(controller, at: place)
            let registration = Registration(
                process: process,
                snapshot: state.snapshot,
                longestTerms: state.longestTerms
            )
            return (registration, [])
        }
    }

    /// A full disk must be detected beforehand, not when a failover is being recorded.
    package nonisolated var upkeep: StoreUpkeep? { StoreUpkeep(failure: reserve.shortage) }

    package func campaign(_ process: ControllerProcess) async throws(PortError) -> Term? {
        reserve.keep()
        return try change { state throws(StoreRefusal) in (try state.campaign(process), []) }
    }

    package func resign(_ process: ControllerProcess, term: Term) async throws(PortError) {
        try change { state throws(StoreRefusal) in (state.resign(process, term: term), []) }
    }

    package func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) async throws(PortError) -> [JournalRecord] {
        try change { state throws(StoreRefusal) in
            let records = try state.append(events, by: process, term: term)
            return (records, records)
        }
    }

    package func cast(_ vote: Vote) async throws(PortError) {
        try change { state throws(StoreRefusal) in (try state.cast(vote), []) }
    }

    package func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) async throws(PortError) -> VoteSequence {
        try change { state throws(StoreRefusal) in
            (try state.withdraw(process, application: application, epoch: epoch), [])
        }
    }

    package func raiseLeaseTerms(to terms: LeaseTerms) async throws(PortError) {
        try change { state throws(StoreRefusal) in (state.raiseLeaseTerms(to: terms), []) }
    }

    package func leave(_ handOver: HandOver, by process: ControllerProcess) async throws(PortError) {
        try change { state throws(StoreRefusal) in (try state.leave(handOver, by: process), []) }
    }

    package func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess)
        async throws(PortError)
    {
        try change { state throws(StoreRefusal) in (try state.forget(handOver, of: owner, by: process), []) }
    }

    package func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) async throws(PortError) {
        try change { state throws(StoreRefusal) in
            (try state.recordOldGrantsEnded(by: process, before: version), [])
        }
    }

    package func publish(_ publication: Publication, by process: ControllerProcess) async throws(PortError) {
        try change { state throws(StoreRefusal) in (try state.publish(publication, by: process), []) }
    }

    package nonisolated func snapshots() -> AsyncStream<CoordinationSnapshot> { feed.snapshots() }

    package func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord] {
        try attempt { connection throws(PortError) in
            try connection.read { try JournalTable.records(after: position, limit: limit, in: $0) }
        }
    }

    // MARK: - Transactions

    /// One write: the rules decide inside the transaction, on what is stored, and what they decide is stored in it.
    private func change<Answer>(
        _ decide: (inout CoordinationState) throws(StoreRefusal) -> (Answer, [JournalRecord])
    ) throws(PortError) -> Answer {
        let (publications, places) = (self.publications, self.places)
        let (answer, snapshot) = try attempt { connection throws(PortError) in
            try connection.transact(freeingSpace: reserve.use) { database in
                var state = try SnapshotTables.load(database)
                state.snapshot.publications = publications
                state.snapshot.places = places
                let old = state
                let (answer, records) = try decide(&state)
                try JournalTable.append(records, to: database)
                try SnapshotTables.save(state, replacing: old, in: database)
                return (answer, state.snapshot)
            }
        }
        self.publications = snapshot.publications
        self.places = snapshot.places
        feed.broadcast(snapshot)
        return answer
    }

    /// Runs one operation on the open file, and records a failure that affects all later ones.
    private func attempt<Answer>(
        _ operation: (StoreConnection) throws(PortError) -> Answer
    ) throws(PortError) -> Answer {
        do throws(PortError) {
            return try operation(try open())
        } catch {
            switch error.code {
            case .outcomeUnknown: markInDoubt()
            case .damaged: connection = .damaged(error)
            case .unavailable, .rejected, .conditionFailed: break
            }
            throw error
        }
    }

    private func open() throws(PortError) -> StoreConnection {
        switch connection {
        case .open(let open): return open
        case .damaged(let error): throw error
        case .closed: throw PortError(.unavailable, "the store in \(directory) is closed: its controller is stopping")
        case .inDoubt:
            let opened = try StoreConnection(directory, controller: controller)
            connection = .open(opened)
            var snapshot = try opened.read { try SnapshotTables.load($0).snapshot }
            snapshot.publications = publications
            snapshot.places = places
            feed.broadcast(snapshot)
            return opened
        }
    }

    /// Drops the connection, because SQLite's cached view of the file can no longer be trusted. It closes with the last
    /// reference, so a failure to close needs no handling here.
    private func markInDoubt() {
        guard case .open(let open) = connection else { return }
        connection = .inDoubt
        try? open.close()
    }
}

extension SQLiteCoordinationStore: BackupSource {
    /// A single read transaction, so the head and the records are consistent.
    package func backup(after position: JournalPosition, at time: Timestamp) async throws(PortError) -> BackupPage {
        let (controller, places) = (self.controller, self.places)
        return try attempt { connection throws(PortError) in
            try connection.read { database in
                var state = try SnapshotTables.load(database)
                state.snapshot.places = places
                let head = BackupHead(state, try JournalTable.end(of: database), of: controller, at: time)
                let entries = try JournalTable.entries(after: position, limit: BackupPage.maxRecords, in: database)
                return BackupPage(head, entries)
            }
        }
    }
}
