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
            guard obstacle.finding == nil else { return obstacle }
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
        let findings: [RecoveryFinding] = await scheduleFindings().accepting(plan.accepted ?? [])
        view.add(findings.filter { $0.blocks(.ready) }.map { ReadinessView.Obstacle($0) })
        view.notes =
            findings.filter { !$0.blocks(.ready) }.map(\.text) + view.notes + ownership.dnsWarnings
            + warnings.map { $0.path == .root ? $0.message : "\($0.path): \($0.message)" }
        view.notes += try await checkWarnings()
        let canPage: Bool = plan.communications.staffChannels.contains { $0.uses.kind != .log }
        if let silence = await session.engine.scheduleStatus(in: active).silence(canPage: canPage) {
            view.notes.append(silence)
        }
        return view
    }

    /// A cluster pages about these. Here, nothing else would show them.
    private func checkWarnings() async throws(CommandFailure) -> [String] {
        let agents: [AgentStateView] = try await session.cluster.ask(.agents)
        let reports: [CheckReport] = agents.flatMap(\.checks).filter { $0.subject == active && $0.latest.isWarning }
        let lines: [String] = reports.map { report in
            "check \(report.check) warns in \(active): \(report.latest.warningText ?? report.latest.summary)"
        }
        return lines.unique
    }

    private func scheduleFindings() async -> [RecoveryFinding] {
        let status: ScheduleStatus = await session.engine.scheduleStatus(in: active)
        guard let evidence = status.warning(at: session.environment.now), let host = session.environment.host else {
            return []
        }
        let timer: SystemdTimer = SystemdTimer(of: plan.application, session.paths, on: host)
        let remedy: String =
            timer.isInstalled
            ? "its timer should start it every minute: see systemctl status \(timer.name).timer"
            : "if this host serves production, run \(session.command("schedule", "install", session.file))"
        return [RecoveryFinding(.backupsNotScheduled, plan.application.rawValue, evidence, remedy: remedy)]
    }
}
