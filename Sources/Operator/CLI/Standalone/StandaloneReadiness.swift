import Client
import Domain
import OperatorAPI
import Runbook

/// Runs the checks and probes of a plan file, and says whether a recovery would succeed.
struct StandaloneReadiness: Sendable {
    let session: StandaloneSession
    let ownership: Ownership
    private let plan: Plan
    private let active: RegionID

    /// Returns once every check has a result. They keep running until the session ends.
    init(_ session: StandaloneSession) async throws(CommandFailure) {
        let state: StandaloneState = try await session.applyPlan()
        try await session.startAgents(
            awaiting: state.plan.checks,
            in: state.plan.regions.map(\.id),
            probeTimeout: .seconds(60)
        )
        (self.session, plan, active) = (session, state.plan, state.active)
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
        let scheduleWarnings: [String] = await scheduleWarning().map { [$0] } ?? []
        view.notes =
            scheduleWarnings + view.notes + ownership.dnsWarnings
            + warnings.map { $0.path == .root ? $0.message : "\($0.path): \($0.message)" }
        return view
    }

    /// It is no obstacle: a recovery works until the RPO is exceeded, and the timer may run on another host.
    private func scheduleWarning() async -> String? {
        let status: ScheduleStatus = await session.engine.scheduleStatus(in: active)
        guard let warning = status.warning(at: session.environment.now), let host = session.environment.host else {
            return nil
        }
        let timer: SystemdTimer = SystemdTimer(of: plan.application, session.paths, on: host)
        let install: String = session.command("schedule", "install", session.file)
        return timer.isInstalled
            ? "\(warning); its timer should start it every minute: systemctl status \(timer.name).timer"
            : "\(warning); if this host serves production, run: \(install)"
    }
}
