import ConfigurationFile
import Domain
import Host
import Logging
import Ports
import PostgreSQL
import Synchronization

/// A fence inside the database, for servers on whose host no agent runs, such as those of Amazon RDS.
///
/// Its write permission expires by the server's own clock, even if every agent is dead and the region cut off (safety
/// contract, 3.1 rule 2). The deadline is passed on in the server's time, so that a delayed request cannot extend the
/// permission.
package actor PostgresFence: Fence {
    private struct ClockReading {
        var server: Int64
        /// No earlier than the moment the server read its clock, so that deadlines converted to server time are never
        /// late.
        var at: Instant
        var source: Int64
    }

    private let application: ApplicationID
    private let place: @Sendable () throws(PostgresFailure) -> String
    private let tables: TableFence
    /// When layered with a port fence, how much earlier its permission expires, so that both keep the same bound.
    private let lead: Duration?
    private let limit: Duration
    private let bound: FenceBound
    private let clock = SystemTime()
    private let log: Logger
    /// Why the fence in the database cannot be used.
    private nonisolated let defect = Mutex<String?>(nil)
    /// Identifies the permissions issued since the fence was last closed. A closed holder permits nothing more, however
    /// late its requests arrive.
    private var holder = PostgresFence.newHolder
    private var lastClosed = PostgresFence.newHolder
    /// The holder of the permission without a deadline, so that it can be closed while a lease goes on.
    private var failOpenHolder: Int64 = PostgresFence.newHolder
    /// The database has confirmed that no such permission remains, and none was requested since.
    private var hasEndedFailOpen: Bool = false
    package private(set) var isFailOpenPending: Bool = true
    /// Why a primary that was deposed within the region may accept writes, with the fix.
    private var failOpenGap: String?
    private var reading: ClockReading?
    /// When every permission that may have been issued since the last close has expired; `nil` if there was none.
    private var lastDeadline: Instant?
    private var outstanding = OutstandingPermissions()
    /// When the permission that the database has confirmed expires.
    private var deliveredUntil = Instant.boot
    /// The server that has permitted it; `nil` for a standby.
    private var deliveredTo: Int64?
    private nonisolated let isFailing: Atomic<Bool> = Atomic(false)
    private var addressCheckedAt = Instant.boot
    /// The writes that it does not cover, and when that result expires.
    private var uncovered: (writes: [String], until: Instant)?
    private var nextRepair: Instant = .boot

    /// - Parameters:
    ///   - definition: a fence of that kind.
    ///   - application: the application whose writes it stops.
    ///   - region: the agent's; `nil` in a process that releases no permits.
    ///   - log: the log.
    init(_ definition: FenceDefinition, for application: ApplicationID, in region: RegionID?, log: Logger) {
        let place: @Sendable () throws(PostgresFailure) -> String = { () throws(PostgresFailure) in
            do throws(PortError) { return try definition.connectionString(for: application) ?? "" } catch {
                throw PostgresFailure(.unusable, error.message)
            }
        }
        self.init(
            application,
            in: region,
            at: place,
            definition.limit?.value,
            within: definition.fenceTimeout.value,
            lead: nil,
            log
        )
    }

    /// A fence that supplements a port fence (``LayeredFence``). Where it is missing from the database, it blocks
    /// nothing: the clients that it was to cover are reported as a gap.
    init(
        beside ports: FenceDescription,
        at place: @escaping @Sendable () throws(PostgresFailure) -> String,
        log: Logger
    ) {
        let own = FenceBound(selfExpiring: Self.parts, limit: ports.bound).total
        self.init(ports.application, in: nil, at: place, nil, within: own, lead: max(.zero, own - ports.bound), log)
    }

    private init(
        _ application: ApplicationID,
        in region: RegionID?,
        at place: @escaping @Sendable () throws(PostgresFailure) -> String,
        _ limit: Duration?,
        within fenceTimeout: Duration,
        lead: Duration?,
        _ log: Logger
    ) {
        (self.application, self.place, self.lead, self.log) = (application, place, lead, log)
        self.limit = limit ?? .seconds(1)
        tables = TableFence(in: region, at: place)
        bound = FenceBound(selfExpiring: Self.parts, limit: fenceTimeout)
    }

    private static let parts = [
        FenceBound.Part("commits under way", .milliseconds(500)),
        FenceBound.Part("clock of the server", .milliseconds(500)),
    ]

    package nonisolated var description: FenceDescription {
        FenceDescription(
            application: application,
            kind: FenceDefinition.Kind.postgres.rawValue,
            bound: bound.total,
            defect: defect.withLock { $0 } ?? bound.defect
        )
    }

    /// On an unresponsive server the permission expires by itself.
    package nonisolated var closesByDeadline: Bool { true }

    package nonisolated var isReachable: Bool { !isFailing.load(ordering: .relaxed) }

    package func close() async {
        lastClosed = holder
        holder = Self.newHolder
        while await !isClosed() { await DedicatedThread.pause(Self.pauseBetweenTries) }
        (lastDeadline, outstanding, deliveredTo) = (nil, OutstandingPermissions(), nil)
    }

    /// Tries to close the fence, and returns whether writes are now impossible.
    private func isClosed() async -> Bool {
        let answer = await requestClose()
        guard let deadline = lastDeadline else { return true }
        let hasEnded = clock.instant >= deadline
        switch answer {
        case .success(let answer): return hasEnded || outstanding.areOnly(on: answer.server)
        // If the fence is missing from the database, writes continue. If closing is blocked, a commit that began in
        // time is still running.
        case .failure(let failure): return hasEnded && (lead != nil || !failure.missesFence) && !failure.isHeldUp
        }
    }

    private func requestClose() async -> Result<TableFence.Answer, PostgresFailure> {
        let closed = lastClosed
        let answer: Result<TableFence.Answer, PostgresFailure> = await request {
            (tables, limit) throws(PostgresFailure) in try tables.close(closed, within: limit)
        }
        noteGap(in: answer)
        return answer
    }

    package func open(until deadline: Instant) async -> Bool { await permit(until: deadline) != .failed }

    package func extend(until deadline: Instant) async -> Renewal {
        let requester = holder
        let renewal = await permit(until: deadline)
        guard renewal != .failed, await hasFollowedAddress(closing: deadline == .never ? failOpenHolder : holder) else {
            return renewal
        }
        return holder == requester ? await permit(until: deadline) : .failed
    }

    /// Whether the address now points to another primary, as after a failover within the region. This agent's permission
    /// on the old one then ends; the region's other agents renew theirs until their own checks.
    private func hasFollowedAddress(closing holder: Int64) async -> Bool {
        guard lead == nil, let server = reading?.source, clock.instant - addressCheckedAt >= Self.addressCheckEvery
        else {
            return false
        }
        addressCheckedAt = clock.instant
        let (tables, limit) = (tables, limit)
        guard
            let move = await DedicatedThread.run({ tables.followAddress(from: server, closing: holder, within: limit) })
        else {
            return false
        }
        log.notice("The database's address leads to another primary now", metadata: ["application": "\(application)"])
        if move == .closedOldServer { outstanding.revoke(on: server) }
        reading = nil
        return true
    }

    package nonisolated var closesAgainEvery: Duration { .seconds(10) }

    /// A server that was unreachable earlier may still have the permission from the installation. Permissions of the
    /// region's other agents are kept.
    package func closeAgain() async -> ClosedAgain {
        _ = await requestClose()
        // Otherwise the next lease would open a primary that was deposed while the fence was closed.
        if isReachable, await hasFollowedAddress(closing: lastClosed) { _ = await requestClose() }
        // The first renewal must check again: a promotion may have come in between.
        addressCheckedAt = .boot
        return .wasClosed
    }

    /// Finds out whether the fence can be used, so that its description says so.
    func inspect() async {
        _ = await request { (tables, limit) throws(PostgresFailure) in try tables.inspect(within: limit) }
    }

    // MARK: Failing open

    /// It never fails: the next renewal tries again, and closing would only refuse more writes.
    private func permitWithoutDeadline() async -> Renewal {
        (hasEndedFailOpen, deliveredTo) = (false, nil)
        for _ in 1...2 {
            let requester: Int64 = failOpenHolder
            let answer: Result<TableFence.Answer, PostgresFailure> = await request {
                (tables, limit) throws(PostgresFailure) in
                try tables.permit(requester, until: TableFence.never, within: limit)
            }
            noteGap(in: answer, failsOpen: true)
            switch answer {
            case .success(let answer): isFailOpenPending = answer.result == .refused
            case .failure(let failure): if lead != nil, failure.missesFence { isFailOpenPending = false }
            }
            guard (try? answer.get())?.result == .refused else { break }
            // This agent or another one has ended that holder's permission.
            failOpenHolder = Self.newHolder
        }
        return .inTime
    }

    package func endFailOpen() async -> Bool { await endFailOpen(arePortsOpen: false) }

    /// A server of this host that refuses connections is down, unless the fence of its ports is what refuses them.
    func endFailOpen(arePortsOpen: Bool) async -> Bool {
        guard !hasEndedFailOpen else { return true }
        isFailOpenPending = true
        // A delivered lease has replaced all earlier permissions. Later ones are for other agents to end.
        let (own, isOnLease): (Int64, Bool) = (failOpenHolder, deliveredTo != nil)
        let answer: Result<TableFence.Answer, PostgresFailure> = await request {
            (tables, limit) throws(PostgresFailure) in
            let closed: TableFence.Answer = try tables.close(own, within: limit)
            guard !isOnLease else { return closed }
            let last: TableFence.Answer = try tables.closeUnlimited(within: limit)
            guard last.server == closed.server else { throw PostgresFailure(.late, "the server changed meanwhile") }
            return closed
        }
        noteGap(in: answer)
        switch answer {
        case .success(let answer): hasEndedFailOpen = !answer.isOpenElsewhere
        case .failure(let failure):
            let isReachable: Bool = arePortsOpen || (try? ConnectionString(try place()))?.usesSocket == true
            hasEndedFailOpen = lead != nil && (failure.missesFence || failure.kind == .unreachable && isReachable)
        }
        return hasEndedFailOpen
    }

    // MARK: Coverage

    /// Takes the response to a permit or a close, so that operators are paged before a move needs the release.
    private func noteGap(in response: Result<TableFence.Answer, PostgresFailure>, failsOpen: Bool = false) {
        guard lead == nil, case .success(let answer) = response, answer.result != .refused else { return }
        if answer.result == .isReadOnly {
            // A standby may only be lagging, and cannot record a confirmation.
            if !answer.isOpenElsewhere { failOpenGap = nil }
        } else if answer.isOpenElsewhere {
            failOpenGap =
                "a former primary in this region may still accept writes: make sure that it has stopped or restarted, "
                + "then run holdfast-agent fence confirm-stopped \(application)"
        } else if failsOpen, !answer.recordsFailOpen {
            failOpenGap =
                "the installed fence cannot detect a failover within the region: run holdfast-agent fence install \(application)"
        } else {
            failOpenGap = nil
        }
    }

    /// Writes that it does not block, each with its fix; the last known ones if the database does not respond.
    func uncoveredWrites() async -> [String] {
        let writes: [String] = await uncoveredTables()
        guard let failOpenGap else { return writes }
        return [failOpenGap] + writes
    }

    private func uncoveredTables() async -> [String] {
        if let uncovered, clock.instant < uncovered.until { return uncovered.writes }
        let place = place
        let inspection = await DedicatedThread.run { () -> TableFenceSetup.Inspection? in
            try? TableFenceSetup(at: try place()).inspect()
        }
        let remedy: String = "run holdfast-agent fence install \(application)"
        let missing = lead == nil ? [] : ["the fence is not installed: \(remedy)"]
        var writes = inspection.map { $0.isInstalled ? $0.uncoveredWrites : missing } ?? uncovered?.writes ?? missing
        if inspection?.followsFile == true {
            writes = ["its triggers are those of a managed server's nftables fence: \(remedy)"]
        } else if inspection?.uncoveredWrites.isEmpty == false {
            await repair()
        }
        uncovered = (writes, clock.instant + .seconds(writes.isEmpty ? 30 : 2))
        return writes
    }

    /// Upgrades and completes the triggers, if the agent holds the lease and its role owns them.
    private func repair() async {
        guard deliveredTo != nil, clock.instant < deliveredUntil, clock.instant >= nextRepair else { return }
        nextRepair = clock.instant + .seconds(30)
        let (application, place) = (application, place)
        let failure: PostgresFailure? = await PostgresFailure.of {
            let setup = TableFenceSetup(at: try place())
            guard try setup.standing().isOwner else { return }
            let role: String = try TableFenceSetup.login(of: try place()).role
            try setup.install(for: application, operatedBy: role, isUnattended: true) { _ in }
        }
        guard let failure else { return }
        log.warning(
            "the fence's triggers were not updated",
            metadata: ["application": "\(application)", "reason": "\(failure.message)"]
        )
    }

    // MARK: Requests

    /// - Returns: whether this fence lets writes through. An unresponsive server or a standby accepts none, but they
    ///   may at any moment, under this lease.
    private func permit(until leaseEnd: Instant) async -> Renewal {
        guard leaseEnd != .never else { return await permitWithoutDeadline() }
        isFailOpenPending = true
        let (requester, deadline) = (holder, leaseEnd - (lead ?? .zero))
        if reading.map({ clock.instant - $0.at > Self.maximumReadingAge }) ?? false { reading = nil }
        if reading == nil { await inspect() }
        while let sample = reading {
            lastDeadline = max(lastDeadline ?? deadline, deadline)
            let end = sample.server + sample.at.duration(to: deadline).wholeMilliseconds
            let answer = await request { (tables, limit) throws(PostgresFailure) in
                try tables.permit(requester, until: end, within: limit)
            }
            noteGap(in: answer)
            outstanding.record(on: (try? answer.get())?.server, until: deadline + bound.total, now: clock.instant)
            guard holder == requester, clock.instant < leaseEnd else { return .failed }
            guard case .success(let answer) = answer else { break }
            // Another server has another clock.
            guard answer.server == sample.source else { continue }
            let hasLapsed = deliveredTo == answer.server && !answer.wasPermitted
            (deliveredUntil, deliveredTo) = (deadline, answer.result == .done ? answer.server : nil)
            return answer.result == .refused ? .failed : hasLapsed ? .afterLapse : .inTime
        }
        return isOpenWithoutAnswer ? .inTime : .failed
    }

    private var isOpenWithoutAnswer: Bool { clock.instant < deliveredUntil || defect.withLock { $0 } == nil }

    private func request(
        _ work: @escaping @Sendable (TableFence, Duration) throws(PostgresFailure) -> TableFence.Answer
    ) async -> Result<TableFence.Answer, PostgresFailure> {
        let (tables, limit) = (tables, limit)
        do throws(PostgresFailure) {
            let answer = try await DedicatedThread.run { () throws(PostgresFailure) in try work(tables, limit) }
            reading = ClockReading(server: answer.clock, at: clock.instant, source: answer.server)
            note(nil)
            return .success(answer)
        } catch {
            note(error)
            return .failure(error)
        }
    }

    /// Logs the first of consecutive failures, and the recovery.
    private func note(_ failure: PostgresFailure?) {
        switch failure {
        case nil: defect.withLock { $0 = nil }
        case .some(let failure) where failure.missesFence:
            defect.withLock {
                $0 =
                    lead == nil
                    ? "no table of its database has the fence: run holdfast-agent fence install \(application)" : nil
            }
        case .some(let failure) where failure.isOurs: defect.withLock { $0 = failure.message }
        case .some: if lead != nil { defect.withLock { $0 = nil } }
        }
        guard isFailing.exchange(failure != nil, ordering: .relaxed) != (failure != nil) else { return }
        if let failure {
            log.error(
                "The database does not accept the commands of its fence; its last permission stands",
                metadata: ["application": "\(application)", "reason": "\(failure.message)"]
            )
        } else {
            log.notice(
                "The database accepts the commands of its fence again",
                metadata: ["application": "\(application)"]
            )
        }
    }

    /// Smaller values are reserved.
    private static var newHolder: Int64 { .random(in: 1_000...Int64.max) }
    /// Within this time, two clocks drift apart by less than the bound allows for.
    private static let maximumReadingAge = Duration.seconds(20)
    private static let addressCheckEvery = Duration.seconds(5)
    private static let pauseBetweenTries = Duration.milliseconds(250)
}
