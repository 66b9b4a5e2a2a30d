import PostgresDriver
import Driver
import AWS
import AgentFile
import AgentState
import Domain
import HTTP
import Host
import Ports
import PostgreSQL

/// Promotes a read replica of Amazon RDS, and waits until it accepts writes.
struct RDSPromotion: DatabaseWork {
    private let definition: RDSDefinition
    private let client: RDSClient
    private let account: RDSAccount
    private let request: PromotionRequest
    /// `nil` if agents cannot log in to it.
    private let place: String?
    private let address: String?
    private let end: LogPosition?
    private let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - database: the database.
    ///   - rds: its instance.
    ///   - name: its name in agent.yaml.
    ///   - end: the end of its source's WAL, which it must have first.
    ///   - origin: on whose behalf; `nil` if an operator runs it manually.
    ///   - directories: where the agent keeps its state.
    ///   - environment: the variables of the agent.
    ///   - print: prints a line.
    /// - Throws: ``PortError/Code/rejected`` for what RDS cannot do.
    init(
        of database: DatabaseDefinition,
        on rds: DatabaseDefinition.RDS,
        named name: DatabaseName,
        after end: LogPosition?,
        for origin: HookOrigin?,
        noting directories: AgentDirectories,
        environment: [String: String],
        print: @escaping @Sendable (String) -> Void
    ) throws(PortError) {
        guard end == nil || database.hasPlace else {
            throw PortError(
                .rejected,
                "databases.\(name) needs a dsn_file to wait for a WAL position: add it, or remove at_least"
            )
        }
        self.end = end
        definition = rds.own
        account = RDSAccount(service: rds.shared, source: rds.own.source, web: WebClient())
        client = RDSClient(rds.own.instance, at: rds.shared, over: account.web)
        request = PromotionRequest(name, for: origin, in: directories)
        place = database.hasPlace ? try database.place.connectionString(of: name, in: environment) : nil
        address = database.address
        self.print = print
    }

    /// - Throws: ``PortError/Code/rejected``, with the reason why the instance does not accept writes.
    func run() async throws(PortError) {
        let present = try await currentState()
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
            await RDSHandover(account: account, inheritsRetention: definition.backupDays == nil, print: print)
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
            print("the settings and backups of \(peer.name) are unknown (see holdfast ready later): \(error.message)")
            return nil
        }
    }

    /// Whether it is done; `nil` if that is unknown.
    func isDone() async -> Bool? {
        do throws(AWSFailure) {
            let state = try await client.state()
            let isPromoted = state.isPromoted && request.acceptsPrimary
            if isPromoted { report(state) } else { print("not done: \(state.summary)") }
            return isPromoted
        } catch {
            print("\(name): \(error.message)")
            return nil
        }
    }

    private var name: String { client.instance.name }

    private func currentState() async throws(PortError) -> RDSInstance.State {
        do throws(AWSFailure) { return try await retrying(print, client.state) } catch {
            throw PortError(error, about: name)
        }
    }

    /// Waits until it has applied everything that its source wrote.
    private func waitForWAL() async throws(PortError) {
        guard let end, let place else { return }
        var pace = Pace()
        while true {
            let response = await DedicatedThread.run { () -> Result<ReplicationState, PostgresFailure> in
                Result { () throws(PostgresFailure) in try ReplicationState(of: place, within: .seconds(10)) }
            }
            switch response {
            case .success(.standby(let standby)):
                if let replayed = standby.replayed, replayed >= end {
                    return print("it has its source's WAL up to \(end)")
                }
                if pace.isDue { print("waiting until it has its source's WAL up to \(end)") }
            case .success(let other):
                // An earlier try has waited, and RDS is promoting it.
                if request.wasMadeInEpoch { return }
                throw PortError(.rejected, "dsn_file does not lead to the replica \(name): \(other.role)")
            case .failure(let failure):
                guard failure.isTransient else { throw PortError(.rejected, "\(name): \(failure.message)") }
                if pace.isDue { print("waiting until it answers: \(failure.message)") }
            }
            await pace.pause()
        }
    }

    /// RDS changes nothing during the backup that follows a promotion. Customers wait for this step, so it does not wait long.
    private func addZone() async {
        let deadline = SystemTime().instant + Self.maxWaitForZone
        while true {
            do throws(AWSFailure) {
                _ = try await client.ask(client.instance.makingMultiAZ)
                return print("it gets a standby in another zone; writes are slower until that is synchronized")
            } catch {
                guard error.isTransient, SystemTime().instant < deadline else {
                    return print(
                        "it gets no standby in another zone now, and its check will remind you: \(error.message)"
                    )
                }
            }
        }
    }

    /// Waits until it is an instance of its own. It asks again while RDS is busy, for example with a backup.
    private func promote(keepingBackupsFor days: Int) async throws(PortError) -> RDSInstance.State {
        var (pace, isMarked, isAccepted) = (Pace(), false, false)
        while true {
            let state = try await currentState()
            if state.source == nil, state.isAvailable { return state }
            guard !state.hasFailed else {
                throw PortError(.rejected, "\(name) cannot be promoted: it is \(state.status)")
            }
            if state.source != nil, !isAccepted {
                // Another epoch may have begun while it waited.
                try request.note()
                if !isMarked { await mark(state) }
                isMarked = true
                do throws(AWSFailure) {
                    _ = try await client.ask(client.instance.promoting(keepingBackupsFor: days))
                    isAccepted = true
                } catch {
                    guard error.isTransient else { throw PortError(error, about: name) }
                    print(error.message)
                }
            }
            if pace.isDue { print("waiting for the promotion: \(state.summary)") }
            try? await Task.sleep(for: .seconds(2))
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
            print("it gets no tag with the time of its promotion, which postgres.rejoin needs: \(error.message)")
        }
    }

    /// Its address may lead elsewhere for a moment.
    private func waitForWrites() async throws(PortError) {
        guard let place else { return }
        var pace = Pace()
        while true {
            let response = await DedicatedThread.run { () -> Result<ServerState, PostgresFailure> in
                Result { () throws(PostgresFailure) in try ServerState(of: place, writes: true, within: .seconds(10)) }
            }
            switch response {
            case .success(let state) where state.writing != nil: return
            case .success: if pace.isDue { print("waiting until it takes writes") }
            case .failure(let failure):
                guard failure.isTransient else { throw PortError(.rejected, "\(name): \(failure.message)") }
                if pace.isDue { print("waiting until it takes writes: \(failure.message)") }
            }
            await pace.pause()
        }
    }

    private func report(_ state: RDSInstance.State) {
        if let address = address ?? state.address { print("::output address=\(address)") }
        print("\(name) takes writes")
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
