import Client
import Domain
import OperatorAPI
import Runbook

/// Runs the checks and probes of a plan file, and says whether a recovery would succeed.
struct StandaloneReadiness: Sendable {
    let session: StandaloneSession
    let ownership: Ownership
    private let plan: Plan

    /// Returns once every check has a result. They keep running until the session ends.
    init(_ session: StandaloneSession) async throws(CommandFailure) {
        let state: StandaloneState = try await session.applyPlan()
        try await session.startAgents(
            awaiting: state.plan.checks,
            in: state.plan.regions.map(\.id),
            probeTimeout: .seconds(60)
        )
        (self.session, plan) = (session, state.plan)
        ownership = await Ownership(state, session.engine)
    }

    func view() async throws(CommandFailure) -> ReadinessView {
        let isProbed: Bool = await session.engine.hasResults(of: [], in: plan.regions.map(\.id))
        var view: ReadinessView = try await session.cluster.ask(.ready).only(plan.application)[0]
        view.obstacles = view.obstacles.map { obstacle in
            let remedy: Remedy? = obstacle.fix.flatMap { session.commands.equivalent(of: $0) }
            return ReadinessView.Obstacle(
                obstacle.reason,
                code: obstacle.code,
                remedy: remedy,
                unadopted: obstacle.unadopted
            )
        }
        view.add(ownership.obstacles)
        if !isProbed {
            (view.isReady, view.doubt) = (false, "the probes of the steps have not finished")
        } else if session.access == .copy, !plan.dns.isEmpty {
            view.isReady = false
            view.doubt = "DNS changes were not tested; to test them: \(session.command("ready", session.file))"
        }
        let isUnmeasured: Bool = view.obstacles.contains { $0.code == .rpoUnmeasured }
        let warnings: [Finding] = session.lintWarnings.filter { $0.code != .lossNotMeasured || !isUnmeasured }
        view.notes =
            (view.notes ?? []) + ownership.dnsWarnings
            + warnings.map { $0.path == .root ? $0.message : "\($0.path): \($0.message)" }
        return view
    }
}
