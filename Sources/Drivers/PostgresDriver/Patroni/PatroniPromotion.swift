import Domain
import Driver
import Ports
import PostgreSQL

/// Turns a standby cluster into a primary cluster. Any member can do it, and the leader may change meanwhile.
struct PatroniPromotion: DatabaseWork {
    let member: PatroniMember
    /// The connection string of this host's server.
    let place: String
    let context: StepContext
    /// The end of the source's WAL, in a planned move.
    let end: LogPosition?
    let address: String?

    func run() async throws {
        var stall: (replayed: LogPosition?, since: ContinuousClock.Instant)?
        try await context.poll(.server) { () async throws(PortError) -> Polled<Void> in
            let configuration: PatroniConfiguration = try await member.api.configuration()
            try configuration.requireChangeable(by: context)
            let members: [PatroniAPI.Member] = try await member.api.members()
            guard let leader = members.leader else { return .pending("waiting for Patroni to elect a leader") }
            let place: String = try place(of: leader)
            let state: ReplicationState = try probe(place, of: leader)
            if configuration.isStandbyCluster {
                if case .standby(let standby) = state, let lack = try await shortfall(of: standby, leader) {
                    if stall == nil || stall?.replayed != standby.replayed { stall = (standby.replayed, .now) }
                    if end == nil, let stall, .now - stall.since > Self.maxStall { throw refusal(lack, leader) }
                    return .pending("waiting: \(lack)")
                }
                if let end, context.origin?.isRollback != true { await awaitSuccessors(among: members, upTo: end) }
                try await member.api.patch(configuration.promotion(of: member.definition, by: context), at: leader)
                context.print("asked Patroni to promote \(leader.name)")
            } else if case .primary = state, !acceptsPrimary(configuration) {
                throw PortError(
                    .rejected,
                    "\(leader.name) is not a standby, and may lack the source's writes: rejoin it first"
                )
            }
            // Clients are waiting, and the store need not be read for this.
            let primary: ReplicationState.Primary? = try? await context.poll(.urgent, within: .seconds(2)) {
                () async throws(PortError) -> Polled<ReplicationState.Primary> in
                writablePrimary(at: place).map { .done($0) } ?? .pending("")
            }
            // After a rollback, a primary may be one whose demotion is still under way.
            if case .primary = state, configuration.isStandbyCluster { return .pending("") }
            guard let primary else { return .pending("waiting for Patroni to promote \(leader.name)") }
            try requireComplete(primary, leader)
            return .done(report(primary, leader))
        }
    }

    func isDone() async -> Bool? {
        await context.inspect {
            let configuration: PatroniConfiguration = try await member.api.configuration()
            guard !configuration.isStandbyCluster, acceptsPrimary(configuration),
                let leader = try await member.api.members().leader,
                let primary = writablePrimary(at: try place(of: leader))
            else { return false }
            try requireComplete(primary, leader)
            report(primary, leader)
            return true
        }
    }

    /// The source of a planned move keeps nothing, so whoever would replace the leader gets the last WAL first. A replica
    /// that lags for longer holds no move.
    private func awaitSuccessors(among members: [PatroniAPI.Member], upTo end: LogPosition) async {
        let places: [String] = members.filter { !$0.isLeader && $0.mayLead && $0.isRunning }.compactMap {
            try? place(of: $0)
        }
        for await _ in StandbyWatch(places: places, limit: Self.maxReplicaLag).outcomes(of: { $0.hasReceived(end) }) {}
    }

    private func acceptsPrimary(_ configuration: PatroniConfiguration) -> Bool {
        context.origin.map { $0.isRollback || configuration.wasPromoted(in: $0.epoch) } ?? true
    }

    private func place(of leader: PatroniAPI.Member) throws(PortError) -> String {
        leader.name == member.name ? place : try member.login(to: leader).text
    }

    private func probe(_ place: String, of leader: PatroniAPI.Member) throws(PortError) -> ReplicationState {
        do throws(PostgresFailure) { return try ReplicationState(of: place, within: PatroniMember.timeLimit) } catch {
            throw PortError(error, of: leader.name)
        }
    }

    private func writablePrimary(at place: String) -> ReplicationState.Primary? {
        guard (try? ServerState(of: place, writes: true, within: PatroniMember.timeLimit))?.writing != nil,
            case .primary(let primary)? = try? ReplicationState(of: place, within: PatroniMember.timeLimit)
        else { return nil }
        return primary
    }

    /// The end of the source's WAL, or else what the gates have judged.
    private var needed: LogPosition? {
        end ?? context.settings[DatabaseMember.judgedPosition].flatMap { LogPosition($0) }
    }

    /// If the leader is lost just after the request, Patroni promotes its successor unasked.
    private func requireComplete(_ primary: ReplicationState.Primary, _ leader: PatroniAPI.Member) throws(PortError) {
        guard context.origin?.isRollback != true, let needed else { return }
        let own: LogPosition =
            if let received = primary.received { received } else { try timelineStart(of: primary, leader) }
        guard own < needed else { return }
        throw PortError(
            .rejected,
            "Patroni has promoted \(leader.name), which lacks \(own.gap(to: needed)) bytes of the WAL up to \(needed), so more "
                + "is lost than announced. Its former leader has them: save that data directory before its Patroni starts, and then skip this step"
        )
    }

    /// A restarted server no longer knows what it had received.
    private func timelineStart(of primary: ReplicationState.Primary, _ leader: PatroniAPI.Member) throws(PortError)
        -> LogPosition
    {
        let history: TimelineHistory?
        if leader.name == member.name {
            history = primary.timeline.flatMap { member.files(for: context).history(of: $0) }
        } else {
            history = try member.history(of: try member.primary(at: try member.login(to: leader), named: leader.name))
        }
        guard let start = history?.last else {
            throw PortError(.rejected, "\(leader.name) has no timeline history that shows how much WAL it had received")
        }
        return start
    }

    /// What the leader lacks of the needed WAL; `nil` if nothing.
    private func shortfall(of standby: ReplicationState.Standby, _ leader: PatroniAPI.Member) async throws(PortError)
        -> String?
    {
        if let timeline = context.settings[DatabaseMember.judgedTimeline].flatMap({ Int($0) }),
            end == nil, let reported = standby.timeline, reported < timeline
        {
            let own: Int = try await member.replayedTimeline(of: leader) ?? reported
            if own < timeline {
                return "\(leader.name) is on timeline \(own), and the move was judged on timeline \(timeline)"
            }
        }
        guard let needed else { return nil }
        let missing: UInt64 = (standby.received ?? LogPosition(bytes: 0)).gap(to: needed)
        return missing == 0 ? nil : "\(leader.name) lacks \(missing) bytes of the WAL up to \(needed)"
    }

    private func refusal(_ lack: String, _ leader: PatroniAPI.Member) -> PortError {
        PortError(
            .rejected,
            "the cluster is not promoted: \(lack), so more would be lost than announced. Bring back its former leader, or give "
                + "those writes up: run holdfast-agent database promote \(context.subject) on \(leader.host), and skip this step"
        )
    }

    private func report(_ primary: ReplicationState.Primary, _ leader: PatroniAPI.Member) {
        context.output("received", primary.fork)
        context.output("timeline", primary.timeline)
        context.output("lsn", primary.end)
        context.output("address", address)
        context.print(
            "\(leader.name) takes writes\(primary.timeline.map { " on timeline \($0)" } ?? ""), WAL at \(primary.end)"
        )
    }

    /// A new leader may still be reading WAL from its disk or an archive.
    private static let maxStall: Duration = .seconds(10)
    private static let maxReplicaLag: Duration = .seconds(3)
}
