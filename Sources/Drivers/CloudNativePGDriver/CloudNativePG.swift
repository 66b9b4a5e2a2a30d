import AgentFile
import ConfigurationFile
import Domain
import Driver
import Kubernetes
import Ports
import PostgreSQL
import PostgresDriver

/// The driver for one region's Cluster of a CloudNativePG distributed topology.
///
/// Steps patch the Cluster, and its operator does the work, so agents need no superuser. Checks use only SQL, and rule S1
/// rests on the fence inside the database: neither depends on the API server.
package struct CloudNativePG: SQLCheckedDriver {
    private let cnpg: DatabaseDefinition.CNPG
    package let sql: PostgresChecks

    package init(_ database: ConfiguredDatabase, on cnpg: DatabaseDefinition.CNPG) {
        self.cnpg = cnpg
        sql = PostgresChecks(database)
    }

    private func makeClient() throws(PortError) -> ClusterClient {
        ClusterClient(
            api: cnpg.shared.makeClient(),
            resource: cnpg.own.resource,
            mark: StepMark(environment: database.environment),
            place: try database.place()
        )
    }

    // MARK: Preflight

    package func findings(hostHasFence: Bool) async -> [SetupFinding] {
        // No fence of this host closes the port of a Cluster.
        let connection: [SetupFinding] = await database.connectionFindings(hostHasFence: false)
        guard let client = try? makeClient() else { return connection }
        let key: String = "databases.\(name).cnpg"
        // The Role omits a Cluster that the plan only checks.
        do throws(PortError) { _ = try await client.api.find(client.resource) } catch {
            return connection + [.warning("\(key): its steps would fail: \(error.message)")]
        }
        do throws(PortError) {
            let cluster: ClusterObject = try await rehearse(with: client)
            let role: String = cluster.isDeclaredPrimary ? "a primary" : "a replica of \(cluster.source)"
            let notes: [String] = [cluster.demotionObstacle].compactMap(\.self) + cluster.warnings
            let warnings: [SetupFinding] = notes.unique.map { .warning("\(key): \($0)") }
            return connection + [.ok("\(key): \(client.resource) is \(role)")] + warnings
        } catch {
            return connection + [.error("\(key): \(error.message)")]
        }
    }

    package func defects() async -> [DatabaseAction: String] {
        guard let client = try? makeClient() else { return database.configurationDefects }
        // An unreachable API server counts: a planned move would stop writes, and then be unable to go on.
        do throws(PortError) {
            let cluster: ClusterObject = try await rehearse(with: client)
            return cluster.demotionObstacle.flatMap { cluster.isDeclaredPrimary ? [.fence: $0] : nil } ?? [:]
        } catch {
            return [.promote: error.message, .fence: error.message]
        }
    }

    /// An action has room for one warning, and every plan that moves the Cluster promotes it.
    package func warnings() async -> [DatabaseAction: String] {
        let warnings: [String] = (try? await makeClient().read())?.warnings ?? []
        return Dictionary(uniqueKeysWithValues: zip([DatabaseAction.promote, .fence, .rejoin], warnings))
    }

    /// Tries the Cluster's next change of role as a dry run, which passes through RBAC and the operator's webhook.
    ///
    /// - Returns: the unchanged Cluster.
    private func rehearse(with client: ClusterClient) async throws(PortError) -> ClusterObject {
        let hosts: [String] = (try? ConnectionString(client.place))?.servers.compactMap(\.host) ?? []
        let readers: [String] = ["ro", "r"].map { "\(cnpg.own.cluster)-\($0)" }
        if let host = hosts.first(where: { readers.contains($0.prefix { $0 != "." }.lowercased()) }) {
            throw PortError(.rejected, "dsn_file names \(host), which leads to replicas: \(client.serviceAdvice)")
        }
        try await client.change(dryRun: true) { (cluster: ClusterObject) async throws(PortError) in
            if let suspension = cluster.suspension { throw PortError(.rejected, suspension) }
            guard !cluster.isBeingDemoted else { return nil }
            return cluster.patch(for: cluster.isDeclaredPrimary ? .demotion : .promotion, by: client.mark)
        }
        return try await client.read()
    }

    // MARK: Steps

    package func work(_ operation: DatabaseOperation, for context: StepContext) throws(PortError)
        -> any DatabaseWork
    {
        let client: ClusterClient = try makeClient()
        func promotion(_ token: DemotionToken?, _ end: LogPosition?) -> ClusterPromotion {
            ClusterPromotion(client: client, context: context, token: token, end: end, address: definition.address)
        }
        switch operation {
        case .promote(let end): return promotion(nil, end)
        case .promoteWithToken(let text):
            if let token = DemotionToken(text) { return promotion(token, nil) }
            if let end = LogPosition(text) { return promotion(nil, end) }
            throw PortError(
                .rejected,
                "the promotion token is malformed: pass the whole output token of the fence step"
            )
        case .fence where context.origin?.isInPlace == true:
            let reason: String = "database \(name) is on CloudNativePG, whose operator fails over within a region"
            throw PortError(.rejected, "\(reason): use this step only in a move")
        case .fence: return ClusterDemotion(client: client, context: context)
        case .rejoin: return ClusterRejoin(client: client, context: context)
        case .unfence, .follow:
            throw PortError(.rejected, "database \(name) is on CloudNativePG, which has only promote, fence and rejoin")
        }
    }
}
