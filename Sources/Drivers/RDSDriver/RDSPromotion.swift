import PostgresDriver
import Driver
import AWS
import AgentFile
import Domain
import Host
import Ports
import PostgreSQL

/// Promotes a read replica of Amazon RDS, and waits until it accepts writes.
struct RDSPromotion: DatabaseWork {
    let definition: RDSDefinition
    let client: RDSClient
    let account: RDSAccount
    let request: PromotionRequest
    /// `nil` if agents cannot log in to it.
    let place: String?
    /// Overrides the instance's endpoint as the output.
    let address: String?
    /// The end of its source's WAL, which it must have first.
    let end: LogPosition?
    let context: StepContext

    /// - Throws: ``PortError/Code/rejected``, with the reason why the instance does not accept writes.
    func run() async throws(PortError) { try await naming(name, takeOver) }

    private func takeOver() async throws {
        let present: RDSInstance.State = try await context.retrying(client.state)
        guard present.source != nil || request.acceptsPrimary else {
            let cause = "\(name) is not a replica. If this move has promoted it, by another agent, skip the step"
            throw PortError(
                .rejected,
                "\(cause); otherwise it lacks what was written elsewhere since then, and has to rejoin first"
            )
        }
        async let old: RDSInstance.State? = oldPrimary(of: present)
        if present.source != nil { try await waitForWAL() }
        let days: Int =
            if let days = definition.backupDays { days } else { present.retentionAsPrimary(after: await old) }
        // An earlier try may have started other changes. With a login, the test write decides.
        let isPromoted: Bool =
            present.isPromoted || present.source == nil && present.status == "modifying" && place != nil
        let state: RDSInstance.State = isPromoted ? present : try await promote(keepingBackupsFor: days)
        try await waitForWrites()
        if let old = await old, state.isAvailable {
            await RDSHandover(account: account, inheritsRetention: definition.backupDays == nil, context: context)
                .protect(state, like: old, within: RDSHandover.duringOutage)
        }
        if definition.isMultiAZ == true, !state.isMultiAZ, !state.awaitsMultiAZ { await addZone() }
        report(state)
    }

    /// Its region may be lost, so this waits only briefly.
    private func oldPrimary(of replica: RDSInstance.State) async -> RDSInstance.State? {
        guard let peer = account.peer(of: replica) else { return nil }
        let deadline: Instant = SystemTime().instant + Self.maxWaitForOldPrimary
        do throws(AWSFailure) {
            return try await account.client(peer.name, in: peer.region, until: deadline).state()
        } catch {
            context.print(
                "the settings and backups of \(peer.name) are unknown (see holdfast ready later): \(error.message)"
            )
            return nil
        }
    }

    /// Whether it is done; `nil` if that is unknown.
    func isDone() async -> Bool? {
        await context.inspect(name) {
            let state = try await client.state()
            let isPromoted = state.isPromoted && request.acceptsPrimary
            if isPromoted { report(state) } else { context.print("not done: \(state.summary)") }
            return isPromoted
        }
    }

    private var name: String { client.instance.name }

    /// Waits until it has applied everything that its source wrote.
    private func waitForWAL() async throws(PostgresFailure) {
        guard let end, let place else { return }
        try await context.waitForServer { [request] limit throws(PostgresFailure) in
            let state = try ReplicationState(of: place, within: limit)
            guard case .standby(let standby) = state else {
                // An earlier try has waited, and RDS is promoting it.
                if request.wasMadeInEpoch { return nil }
                throw PostgresFailure(.unfit, "dsn_file does not lead to the replica: \(state.role)")
            }
            if let replayed = standby.replayed, replayed >= end { return nil }
            return "waiting until it has its source's WAL up to \(end)"
        }
        context.print("it has its source's WAL up to \(end)")
    }

    /// RDS changes nothing during the backup that follows a promotion. Customers wait for this step, so it does not wait long.
    private func addZone() async {
        do throws(AWSFailure) {
            try await context.retrying(within: Self.maxWaitForZone) { () async throws(AWSFailure) in
                try await client.change(client.instance.makingMultiAZ)
            }
            context.print("it gets a standby in another zone; writes are slower until that is synchronized")
        } catch {
            context.print("it gets no standby in another zone now, and its check will remind you: \(error.message)")
        }
    }

    /// Waits until it is an instance of its own. It asks again while RDS is busy, for example with a backup.
    private func promote(keepingBackupsFor days: Int) async throws(AWSFailure) -> RDSInstance.State {
        var (isMarked, isAccepted): (Bool, Bool) = (false, false)
        return try await context.poll(.steady) { () async throws(AWSFailure) -> Polled<RDSInstance.State> in
            let state: RDSInstance.State = try await client.state()
            if state.source == nil, state.isAvailable { return .done(state) }
            guard !state.hasFailed else { throw AWSFailure("it cannot be promoted: it is \(state.status)") }
            if state.source != nil, !isAccepted {
                do throws(PortError) { try request.note() } catch { throw AWSFailure(error.message) }
                if !isMarked { await mark(state) }
                isMarked = true
                try await client.change(client.instance.promoting(keepingBackupsFor: days))
                isAccepted = true
            }
            return .pending("waiting for the promotion: \(state.summary)")
        }
    }

    /// Leaves the time of the promotion, by which ``RDSRejoin`` knows the newer one of two instances. The promotion does not wait for
    /// that.
    private func mark(_ state: RDSInstance.State) async {
        var tags: [String: String] = [RDSInstance.State.promotionTag: "\(SystemTime().wall)"]
        tags[RDSNames.sourceTag] = state.source
        tags[RDSNames.retentionTag] = definition.backupDays?.description
        do throws(AWSFailure) {
            _ = try await client.ask(client.instance.tagging(state, tags), within: .seconds(5))
        } catch {
            context.print(
                "it gets no tag with the time of its promotion, which postgres.rejoin needs: \(error.message)"
            )
        }
    }

    /// Its address may lead elsewhere for a moment.
    private func waitForWrites() async throws(PostgresFailure) {
        guard let place else { return }
        try await context.waitForServer { limit throws(PostgresFailure) in
            try ServerState(of: place, writes: true, within: limit).writing == nil
                ? "waiting until it takes writes" : nil
        }
    }

    private func report(_ state: RDSInstance.State) {
        context.output("address", address ?? state.address)
        context.print("\(name) takes writes")
    }

    private static let maxWaitForZone = Duration.seconds(60)
    private static let maxWaitForOldPrimary: Duration = .seconds(6)
}

extension RDSInstance.State {
    /// An instance serves while RDS converts it to Multi-AZ.
    fileprivate var isPromoted: Bool { source == nil && (isAvailable || status == "modifying" && awaitsMultiAZ) }

    /// One phrase for operators.
    var summary: String { "\(source.map { "replica of \($0)" } ?? "standalone instance"), \(status)" }
}
