import AgentFile
import ConfigurationFile
import Domain
import Driver
import HTTP
import Host
import Ports
import PostgreSQL

/// The driver for a member of a Patroni cluster. Patroni chooses the server, and Holdfast chooses the region (safety
/// contract, 3.21).
///
/// Steps change the cluster's dynamic configuration, and Patroni does the work. Rule S1 rests on the agents' fences, not
/// on Patroni.
package struct PatroniPostgres: SQLCheckedDriver {
    package let sql: PostgresChecks
    private let patroni: PatroniDefinition
    private let web: WebClient
    private let sampler: PatroniSampler

    package init(_ database: ConfiguredDatabase, on patroni: PatroniDefinition, over web: WebClient) {
        (sql, self.patroni, self.web) = (PostgresChecks(database), patroni, web)
        sampler = PatroniSampler(patroni, over: web)
    }

    // MARK: Checks

    /// With `supervise`, Patroni does the restarting, and the agent reports when that has failed.
    package func observeServer(for check: AssignedCheck) async -> Observation {
        var observation: Observation = await sql.observeServer(for: check)
        guard check.with[CheckKind.superviseParameter] == .flag(true) else { return observation }
        observation.isSupervised = true
        // This member alone may have lost the store. Only the leader's test write shows that.
        guard sampler.hasFailedToElect, check.with["writes"] != .flag(false), observation.outcome != .notRun,
            observation.figures["writable"] != 1
        else {
            return observation
        }
        (observation.outcome, observation.serverFault) = (.failed, .lost)
        observation.summary = "Patroni finds no member that can lead: see patronictl list, and its log"
        return observation
    }

    package func observeReplication(for check: AssignedCheck) async -> Observation {
        var observation: Observation = await sql.observeReplication(for: check)
        await sampler.sampleOnce()
        let found: [RecoveryFinding] = sampler.findings(about: name).map { finding in
            var own: RecoveryFinding = finding
            own.evidence = "database \(name) in \(check.subject) \(finding.evidence)"
            return own
        }
        if !found.isEmpty { observation.findings = found + (observation.findings ?? []) }
        return observation
    }

    package func diagnoseReplication() async {
        await sql.diagnoseReplication()
        await endSessionsInReplacedDatabases()
        await sampler.tryLogins()
    }

    /// A restore renames the old database, and ends only the leader's sessions in it. Those that a pooler keeps on a
    /// replica would write to it after an election. The restore's own are a superuser's. A failure is repeated by the next call.
    private func endSessionsInReplacedDatabases() async {
        guard let place = try? database.place() else { return }
        let sessions: String = """
            FROM pg_stat_activity JOIN pg_database d ON d.oid = datid
            WHERE NOT datallowconn AND d.datname ~ \(DatabaseLoad.Names.pattern.sqlLiteral) AND backend_type = 'client backend'
                AND (pg_is_in_recovery() OR usesysid NOT IN (SELECT oid FROM pg_roles WHERE rolsuper))
            """
        let member: PatroniMember? = await DedicatedThread.run { [patroni, web] in
            let found: String? = try? ServerState.answer(
                to: "SELECT count(*) > 0 \(sessions)",
                by: place,
                within: PatroniMember.timeLimit
            )
            return found == "t" ? try? PatroniMember(patroni, over: web) : nil
        }
        _ = try? await member?.administer("SELECT pg_terminate_backend(pid) \(sessions)")
    }

    package func describe(for application: ApplicationID?) async -> DatabaseDescription {
        async let sampled: Void = sampler.sample()
        var description: DatabaseDescription = await sql.describe(for: application)
        await sampled
        description.member = sampler.member(isUp: description.member?.isUp == true)
        sampler.isStandingBy = description.member?.role != .leader && description.takesWrites != true
        return description
    }

    package var isStandingBy: Bool { sampler.isStandingBy }

    // MARK: Preflight

    package func findings(hostHasFence: Bool) async -> [SetupFinding] {
        let (key, connection): (String, [SetupFinding]) = (
            "databases.\(name).patroni", await database.connectionFindings(hostHasFence: hostHasFence)
        )
        do throws(PortError) {
            let member = try PatroniMember(patroni, over: web)
            let configuration: PatroniConfiguration = try await member.api.configuration()
            let members: [PatroniAPI.Member] = try await member.api.members()
            // This proves that the API accepts changes from this host.
            try await member.api.patch(["holdfast_wake": .null])
            let refusals: [String] = member.refusedLogins(at: members.filter { $0.name != member.name })
            let kind: String = configuration.isStandbyCluster ? "standby" : "primary"
            return connection + refusals.map { .warning("\(key): this member could not follow \($0)") }
                + [.ok("\(key): \(member.name), one of \(members.count) members of a \(kind) cluster")]
        } catch {
            return connection + [
                error.code == .rejected ? .error("\(key): \(error.message)") : .warning("\(key): \(error.message)")
            ]
        }
    }

    /// What passes by itself is a finding of the replication check.
    package func defects() async -> [DatabaseAction: String] {
        let defect: String? = await PortError.defect { () async throws(PortError) in
            try await PatroniMember(patroni, over: web).api.patch(["holdfast_wake": .null])
        }
        return defect.map(database.failingAllActions) ?? database.configurationDefects
    }

    // MARK: Steps

    package func work(_ operation: DatabaseOperation, for context: StepContext) throws(PortError) -> any DatabaseWork {
        let (member, place): (PatroniMember, String) = (try PatroniMember(patroni, over: web), try database.place())
        switch operation {
        case .promote where context.origin?.isInPlace == true, .fence where context.origin?.isInPlace == true:
            throw PortError(
                .rejected,
                "Patroni fails database \(name) over within a region: use this step only in a move"
            )
        case .promote(let end):
            return PatroniPromotion(
                member: member,
                place: place,
                context: context,
                end: end,
                address: definition.address
            )
        case .promoteWithToken: throw .takesNoToken(name)
        case .fence: return PatroniDemotion(member: member, place: place, context: context)
        case .rejoin(let answer): return PatroniRejoin(member: member, place: place, context: context, answer: answer)
        case .unfence, .follow:
            throw PortError(.rejected, "database \(name) is under Patroni, which has only promote, fence and rejoin")
        }
    }
}
