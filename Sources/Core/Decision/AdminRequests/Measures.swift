import Domain
import OperatorAPI
import Runbook

// The controller's metrics. A follower exports the same application metrics as the leader, so that an election leaves
// no gap. No label has high cardinality: none names an agent, an incident, an execution or an operator.
extension AdminRequests {
    var measures: Metrics {
        var metrics = Metrics(isConfirmed: isConfirmed, isLeader: isLeader)
        metrics.gauge(
            "controller_journal_position",
            "The number of this controller's latest journal record.",
            [:],
            Double(cluster.position.rawValue)
        )
        measureStore(in: &metrics)
        measureAgents(in: &metrics)
        measureMoves(in: &metrics)
        let overdue = Dictionary(grouping: recovery.drillViews(at: now).filter(\.isOverdue), by: \.application)
        for objectives in alerting.objectives(at: now.instant) {
            guard let state = cluster.applications[objectives.application] else { continue }
            measure(state, drillsOverdue: overdue[objectives.application]?.count ?? 0, in: &metrics)
            Self.measure(objectives, in: &metrics)
        }
        return metrics
    }

    /// Whether the store has confirmed within the last seconds that a controller leads.
    var isConfirmed: Bool { monitoring.knownLeader(at: now) != nil }

    private func measureStore(in metrics: inout Metrics) {
        let members = monitoring.storeMembers(at: now)
        for member in members.all {
            metrics.gauge(
                "store_member_healthy",
                "1 while the member of etcd is in the quorum, is connected to its peers, and has free space.",
                ["member": member.probed.name, "region": member.region?.rawValue ?? "unknown"],
                is: member.probed.state == .healthy && members.all.allSatisfy { members.areConnected(member, $0) }
            )
        }
    }

    private func measureAgents(in metrics: inout Metrics) {
        let silence = monitoring.minSilence
        for (region, agents) in Dictionary(grouping: monitoring.agents.values, by: \.region).sorted(by: {
            $0.key < $1.key
        }) {
            let expected = agents.filter { $0.isExpected(at: now.instant) }
            let heard = expected.count { $0.hasReported && !$0.isUnheard(for: silence, at: now.instant) }
            for (state, count) in [
                ("heard", heard), ("silent", expected.count - heard), ("drained", agents.count(where: \.isDrained)),
            ] {
                metrics.gauge(
                    "agents",
                    "Agents by state (heard, silent or drained), as this controller sees them.",
                    ["region": region.rawValue, "state": state],
                    Double(count)
                )
            }
            metrics.gauge(
                "agents_overloaded",
                "Agents whose timers keep running late.",
                ["region": region.rawValue],
                Double(expected.count(where: monitoring.isOverloaded))
            )
            let shortages = expected.reduce(0) { $0 + ($1.hello?.shortages.count ?? 0) }
            metrics.gauge(
                "shortages",
                "Disks, connections and replication slots that are running low on agent hosts.",
                ["region": region.rawValue],
                Double(shortages)
            )
        }
    }

    /// Every series exists from the start, so that the first move of a kind counts as an increase.
    private func measureMoves(in metrics: inout Metrics) {
        let moves = cluster.executions.values.filter(\.state.header.isMove)
        for kind in [ExecutionHeader.Kind.automatic, .manual] {
            for outcome in ExecutionOutcome.allCases {
                let count = moves.count { $0.state.header.kind == kind && $0.ending == outcome }
                metrics.counter(
                    "moves_total",
                    "Moves that have ended.",
                    ["kind": kind.rawValue, "outcome": outcome.rawValue],
                    count
                )
            }
        }
    }

    private func measure(_ state: ApplicationState, drillsOverdue: Int, in metrics: inout Metrics) {
        let application = state.plan.application
        let labels: Metrics.Labels = ["application": application.rawValue]
        let (availability, readiness) = (recovery.availability(of: state), recovery.readiness(of: state))
        let isReady = readiness.obstacles.isEmpty && readiness.doubt != nil ? nil : readiness.isReady
        let halts = cluster.openRecovery(of: application)?.halt == nil ? 0 : 1
        let questions = cluster.questions.values.count { $0.question.application == application } + halts
        metrics.gauge(
            "application_served",
            "1 while checks confirm that customers can use the application; missing while that is unknown.",
            labels,
            is: availability.claim.truth
        )
        metrics.gauge(
            "application_unchecked",
            "1 while no check shows whether customers can use it, and nothing suggests an outage.",
            labels,
            is: availability.condition == .notChecked
        )
        for drill in state.plan.drills {
            metrics.gauge(
                "drill_passed",
                "1 if its last run passed, and 0 if that failed; missing if it has not run, or verified nothing.",
                ["application": application.rawValue, "drill": drill.id.rawValue],
                is: state.drills[drill.id]?.lastJudged?.end?.verdict.truth
            )
        }
        metrics.gauge(
            "application_ready",
            "1 while a failover, or a single site's recovery, would succeed; missing while that is unknown, or the plan is watch-only.",
            labels,
            is: state.plan.isWatchOnly ? nil : isReady
        )
        metrics.gauge("application_watch_only", "1 while its plan is watch-only.", labels, is: state.plan.isWatchOnly)
        metrics.gauge(
            "application_frozen",
            "1 during a freeze or a pause.",
            labels,
            is: cluster.freeze(of: application, at: now.wall) != nil
        )
        metrics.gauge(
            "application_paused",
            "1 during a pause.",
            labels,
            is: cluster.applications[application]?.failOpen.pause != nil
        )
        metrics.gauge(
            "application_questions",
            "Questions and failed steps that wait for an operator.",
            labels,
            Double(questions)
        )
        metrics.counter(
            "application_fence_closings_total",
            "Times that a fence of its active region closed unplanned.",
            labels,
            state.fences.closings
        )
        metrics.gauge(
            "application_drills_overdue",
            "The number of overdue drills.",
            labels,
            Double(drillsOverdue)
        )
        for planned in state.plan.regions {
            let region: RegionID = planned.id
            let labels: Metrics.Labels = ["application": application.rawValue, "region": region.rawValue]
            let isHealthy = monitoring.presentVerdict(on: region, of: state).flatMap {
                $0 == .unknown || $0 == .healthy && monitoring.isUnchecked(planned, state) ? nil : $0 == .healthy
            }
            metrics.gauge(
                "region_healthy",
                "1 while the region is healthy; missing while that is unknown, or not checked.",
                labels,
                is: isHealthy
            )
            metrics.gauge(
                "application_active",
                "1 for the application's active region.",
                labels,
                is: state.assignment.region == region
            )
        }
    }

    private static func measure(_ view: ObjectivesView, in metrics: inout Metrics) {
        let labels: Metrics.Labels = ["application": view.application.rawValue]
        let loss = view.targets.compactMap { $0.loss?.loss }.min()
        metrics.gauge(
            "application_loss_seconds",
            "The writes that a failover to the most current standby would lose; missing while that is unknown.",
            labels,
            seconds: loss
        )
        metrics.gauge("application_loss_limit_seconds", "The plan's rpo.", labels, seconds: view.objectives.rpo)
        metrics.gauge(
            "application_recovery_seconds",
            "How long a failover is expected to take.",
            labels,
            seconds: view.recovery?.expected
        )
        metrics.gauge("application_recovery_limit_seconds", "The plan's rto.", labels, seconds: view.objectives.rto)
    }
}

extension Claim {
    fileprivate var truth: Bool? { status == .notChecked ? nil : isConfirmed }
}

extension Metrics {
    /// The metrics that a controller exports from startup.
    init(isConfirmed: Bool, isLeader: Bool) {
        self.init()
        gauge("controller_leader", "1 on the leader.", is: isLeader && isConfirmed)
        gauge("controller_quorum", "1 while the coordination store answers, and a controller leads.", is: isConfirmed)
    }
}
