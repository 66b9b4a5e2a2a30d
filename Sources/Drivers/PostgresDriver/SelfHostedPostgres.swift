import AgentFile
import ConfigurationFile
import Domain
import Driver
import Ports
import PostgreSQL

/// The driver for a PostgreSQL server that its owners run themselves, usually on the agent's host.
package struct SelfHostedPostgres: SQLCheckedDriver {
    package let sql: PostgresChecks

    package init(_ database: ConfiguredDatabase) {
        sql = PostgresChecks(database)
    }

    // MARK: Preflight

    package func findings(hostHasFence: Bool) async -> [SetupFinding] {
        await database.connectionFindings(hostHasFence: hostHasFence)
    }

    package func defects() async -> [DatabaseAction: String] {
        let configured = database.configurationDefects
        var live = await serverDefects()
        if await lacksRightToPromote() { live[.promote] = ReplicationState.Standby.missingRight }
        return configured.merging(live) { first, _ in first }
    }

    /// The defects of the actions that work on the server itself.
    private func serverDefects() async -> [DatabaseAction: String] {
        guard let server = definition.server, let text = try? database.place() else { return [:] }
        let mistake = await DedicatedThread.run { server.mistakenData(of: text, named: name) }
        let fault = mistake == nil ? await database.sourceFault(at: text) : nil
        guard let (defect, concerned) = mistake.map({ ($0, [.fence, .unfence, .rejoin, .follow]) }) ?? fault?.defect
        else { return [:] }
        return database.failingAllActions(defect).filter { concerned.contains($0.key) }
    }

    private func lacksRightToPromote() async -> Bool {
        guard definition.hasPlace, let text = try? database.place() else { return false }
        let state = await DedicatedThread.run { () -> ReplicationState? in
            try? ReplicationState(of: text, within: .seconds(10))
        }
        guard case .standby(let standby)? = state else { return false }
        return !standby.mayBePromoted
    }

    // MARK: Steps

    package func work(_ operation: DatabaseOperation, for context: StepContext) throws(PortError) -> any DatabaseWork {
        switch operation {
        case .promote(let end): try DatabasePromotion(of: database, after: end, context: context)
        case .promoteWithToken: throw .takesNoToken(name)
        case .fence(let stops): DatabaseFence(try serverOperation(for: context), stops: stops)
        case .unfence(let isAlone): DatabaseUnfence(try serverOperation(for: context), isAlone: isAlone)
        case .rejoin(let answer):
            RejoinWork(rejoin: try DatabaseRejoin(try serverOperation(for: context), keeping: answer))
        case .follow: try DatabaseFollow(try serverOperation(for: context))
        }
    }

    private func serverOperation(for context: StepContext) throws(PortError) -> ServerOperation {
        let operation = try ServerOperation(on: database, context: context)
        try operation.requireOwnData()
        return operation
    }
}

/// Throws the refusal that a rejoin returns.
private struct RejoinWork: DatabaseWork {
    let rejoin: DatabaseRejoin

    func run() async throws {
        if let refusal = try await rejoin.run() { throw refusal }
    }

    func isDone() async -> Bool? { await rejoin.isDone() }
}
