import Decision
import Domain
import Ports

/// Counters since process start.
struct Tally: Sendable {
    var elections = 0
    var renewals: Int = 0
    var commits = Histogram(bounds: [5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000].map { .milliseconds($0) })
    var failedMessages: [ChannelID: Int] = [:]
}

extension Controller: MetricsSource {
    package var hasStarted: Bool { machine != nil }
    package var leadsForCertain: Bool { machine?.leadsForCertain ?? false }

    /// Computed on a copy, off the actor, which must stay responsive to agents.
    package nonisolated func metrics() async -> Metrics {
        let (machine, tally, utilization, isShed) = await beginScrape()
        var metrics: Metrics =
            (isShed ? machine?.roleMeasures : machine?.measures) ?? ControllerMachine.measuresBeforeStart
        await endScrape()
        let labels: Metrics.Labels = [
            "controller": settings.id.rawValue, "region": settings.region.rawValue, "version": ProgramVersion.text,
        ]
        metrics.gauge("controller_info", "Which controller this is.", labels, 1)
        metrics.counter("controller_elections_total", "The elections that this process has won.", [:], tally.elections)
        metrics.gauge(
            "controller_utilization_ratio",
            "The fraction of recent time in which the controller was busy, or had work waiting.",
            [:],
            utilization
        )
        metrics.counter(
            "controller_backlog_renewals_total",
            "Times that it renewed an agent's leases ahead of a backlog of reports.",
            [:],
            tally.renewals
        )
        metrics.histogram(
            "controller_commit_seconds",
            "How long the store took to commit records of this process.",
            tally.commits
        )
        // Initialise the counters: a series that first appears with a failure would show no increase.
        let plans = machine?.cluster.applications.values.map(\.plan.communications) ?? []
        for channel in Set(plans.flatMap(\.channels).map(\.id) + tally.failedMessages.keys).sorted() {
            let count = tally.failedMessages[channel, default: 0]
            metrics.counter(
                "messages_failed_total",
                "Failed notification attempts.",
                ["channel": channel.rawValue],
                count
            )
        }
        return metrics
    }

    /// Scrapes that time out must not pile up on a busy controller: while one runs, the others lack the applications.
    private func beginScrape() -> (ControllerMachine?, Tally, utilization: Double, isShed: Bool) {
        scrapes += 1
        return (machine, tally, meter.utilization, scrapes > 1 && meter.load != .normal)
    }

    private func endScrape() { scrapes -= 1 }
}
