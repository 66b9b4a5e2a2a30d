import AWS
import AgentFile
import ConfigurationFile
import Domain
import Driver
import HTTP
import Ports
import PostgresDriver

/// The driver for an instance of Amazon RDS for PostgreSQL.
///
/// Steps use the AWS API. Checks use SQL if agent.yaml has a connection string for the instance, and otherwise the API.
package struct RDSPostgres: SQLCheckedDriver {
    let rds: DatabaseDefinition.RDS
    let web: WebClient
    package let sql: PostgresChecks
    private let watch: RDSWatch

    package init(_ database: ConfiguredDatabase, on rds: DatabaseDefinition.RDS, over web: WebClient) {
        self.rds = rds
        self.web = web
        sql = PostgresChecks(database)
        watch = RDSWatch(rds, over: web)
    }

    // MARK: Checks

    package func observeServer(for check: AssignedCheck) async -> Observation {
        definition.hasPlace ? await sql.observeServer(for: check) : await observeInstance(for: check)
    }

    package func observeReplication(for check: AssignedCheck) async -> Observation {
        let seen = definition.hasPlace ? await sql.observeReplication(for: check) : await observeReplica(for: check)
        var observation: Observation = await watch.annotate(seen, of: check)
        if !definition.hasPlace { observation.notes = (observation.notes ?? []) + [loginAdvice] }
        return observation
    }

    package func diagnoseReplication() async {
        await sql.diagnoseReplication()
        await watch.refresh()
    }

    private var loginAdvice: String {
        """
        databases.\(name) has no dsn_file: an idle replica counts as up to 7 minutes behind, which may hold a failover, and \
        planned moves cannot wait for the last write; add it to agent.yaml in \(rds.shared.regionCode)
        """
    }

    // MARK: Preflight

    package func findings(hostHasFence: Bool) async -> [SetupFinding] {
        let found = await client.finding(at: "databases.\(name)")
        let source = [await rds.sourceClient?.finding(at: "databases.\(name).rds.source")].compactMap { $0 }
        guard found.verdict != .error else { return [found] + source }
        guard definition.hasPlace else { return [found, .warning(loginAdvice)] + source }
        return await source + database.connectionFindings(hostHasFence: hostHasFence)
    }

    package func defects() async -> [DatabaseAction: String] {
        await database.configurationDefects.merging(liveDefects()) { first, _ in first }
    }

    /// The defects that only RDS or the running server can show.
    private func liveDefects() async -> [DatabaseAction: String] {
        if let defect = await client.defect(named: name) { return database.failingAllActions(defect) }
        var defects: [DatabaseAction: String] = [:]
        if let state = try? await client.state(), state.source != nil, state.hasFailed || state.status == "stopped" {
            defects[.promote] = "replica \(state.name) is \(state.status): make it available in RDS"
        }
        defects[.rejoin] = await rds.sourceClient?.defect(named: name)
        if definition.hasPlace, let text = try? database.place() {
            defects[.fence] = await RDSFence.defect(at: text)
        }
        return defects
    }

    private var client: RDSClient { RDSClient(rds.own.instance, at: rds.shared, over: web) }

    // MARK: Steps

    package func work(_ operation: DatabaseOperation, for context: StepContext) throws(PortError)
        -> any DatabaseWork
    {
        switch operation {
        case .promote(_?) where !definition.hasPlace:
            let remedy: String = "add it, or remove at_least"
            throw PortError(.rejected, "databases.\(name) needs a dsn_file to wait for a WAL position: \(remedy)")
        case .promote(let end):
            RDSPromotion(
                definition: rds.own,
                client: client,
                account: RDSAccount(service: rds.shared, source: rds.own.source, web: web),
                request: PromotionRequest(name, context),
                place: definition.hasPlace ? try database.place() : nil,
                address: definition.address,
                end: end,
                context: context
            )
        case .promoteWithToken: throw .takesNoToken(name)
        case .fence: try RDSFence(of: name, at: database.place(), context)
        case .rejoin: try RDSRejoin(of: rds, named: name, context)
        case .unfence, .follow:
            throw PortError(.rejected, "database \(name) is on RDS, for which there are only promote, fence and rejoin")
        }
    }
}

extension RDSClient {
    fileprivate func finding(at key: String) async -> SetupFinding {
        do throws(AWSFailure) { return .ok("\(key): \(try await state().summary)") } catch {
            return .error("\(key): \(error.message)")
        }
    }

    /// Why RDS refuses to describe the instance.
    fileprivate func defect(named name: DatabaseName) async -> String? {
        await PortError.defect { () async throws(PortError) in
            do throws(AWSFailure) { _ = try await state() } catch { throw PortError(error, about: "\(name)") }
        }
    }
}
