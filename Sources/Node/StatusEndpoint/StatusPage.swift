import Domain
import FoundationEssentials
import HTTP
import Ports

/// The responses of the agent's local HTTP port (handbook, 4.4), computed from the last status.
struct StatusPage {
    typealias Answer = WebServer.Reply

    var status: AgentStatus?
    /// When the status was set; `nil` before the first time.
    var shownAt: Instant?
    var resources: [HostResource] = []
    var certificateEnd: Timestamp?

    func answer(to target: String, at now: Instant) -> Answer {
        let (path, query) = Self.split(target)
        switch path.first {
        case "active" where path.count <= 2: return active(path.dropFirst().first ?? query["application"], at: now)
        case "lease" where path.count == 1: return lease(at: now)
        case "healthz" where path.count == 1: return health(at: now)
        case "ready" where path.count == 1: return readiness(at: now)
        case "metrics" where path.count == 1: return metrics(at: now)
        case .some, .none:
            return Answer(
                status: 404,
                body: "there are /active, /active/APPLICATION, /lease, /healthz, /ready, /metrics\n"
            )
        }
    }

    /// 200 only while the region is active and holds the lease. The clock is read for each request, so that an agent
    /// that hangs does not keep reporting active.
    private func active(_ name: String?, at now: Instant) -> Answer {
        let leaseHolders = status?.leaseHolders ?? []
        guard
            let holder = name == nil
                ? leaseHolders.first : leaseHolders.first(where: { $0.application.rawValue == name })
        else { return Answer(status: 503, body: "no application of that name is guarded here\n") }
        guard name != nil || leaseHolders.count == 1 else {
            return Answer(status: 503, body: "several applications are guarded here: ask /active/APPLICATION\n")
        }
        return holder.isActive(at: now)
            ? Answer(status: 200, body: "active\n") : Answer(status: 503, body: "not active\n")
    }

    private func lease(at now: Instant) -> Answer {
        guard let status else { return Answer(status: 503, body: "the agent is starting\n") }
        let details = LeaseDetails(status, at: now)
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let json = try? encoder.encode(details) else { return Answer(status: 500, body: "no JSON\n") }
        return Answer(status: 200, contentType: "application/json", body: String(decoding: json, as: UTF8.self) + "\n")
    }

    private func health(at now: Instant) -> Answer {
        guard let shownAt, now - shownAt < Self.oldestHealthy else {
            return Answer(status: 503, body: "the agent's loop does not run\n")
        }
        return Answer(status: 200, body: "ok\n")
    }

    private func readiness(at now: Instant) -> Answer {
        status?.readinessObstacle.map { Answer(status: 503, body: $0 + "\n") } ?? health(at: now)
    }

    private func metrics(at now: Instant) -> Answer {
        var metrics = Metrics()
        for holder in status?.leaseHolders ?? [] { holder.measure(in: &metrics, at: now) }
        metrics.gauge(
            "agent_status_age_seconds",
            "How long ago the agent's loop ran.",
            seconds: shownAt.map { now - $0 }
        )
        metrics.add(resources)
        metrics.add(certificate: "agent", endingAt: certificateEnd)
        return Answer(status: 200, contentType: Metrics.contentType, body: metrics.text)
    }

    private static func split(_ target: String) -> (path: [String], query: [String: String]) {
        let parts = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        let path = (parts.first ?? "").split(separator: "/").map(String.init)
        var query: [String: String] = [:]
        for field in parts.dropFirst().first?.split(separator: "&") ?? [] {
            let pair = field.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            query[String(pair[0])] = pair.count == 2 ? String(pair[1]) : ""
        }
        return (path, query)
    }

    /// The agent's loop runs four times a second.
    private static let oldestHealthy = Duration.seconds(5)
}

extension LeaseHolderStatus {
    func isActive(at now: Instant) -> Bool { activeUntil.map { now < $0 } ?? false }

    /// `nil` without a live lease.
    func leaseRemaining(at now: Instant) -> Duration? { leaseEnd.flatMap { now < $0 ? $0 - now : nil } }

    fileprivate func measure(in metrics: inout Metrics, at now: Instant) {
        let labels: Metrics.Labels = ["application": application.rawValue]
        metrics.gauge(
            "agent_active",
            "1 while the application is active here, and has a lease or needs none.",
            labels,
            is: isActive(at: now)
        )
        metrics.gauge("agent_fails_open", "1 while the fence stays open without a lease.", labels, is: failsOpen)
        metrics.gauge("agent_fenced", "1 while the application's fence on this host is closed.", labels, is: isFenced)
        metrics.gauge(
            "agent_lease_remaining_seconds",
            "The time left on the write lease.",
            labels,
            seconds: leaseRemaining(at: now) ?? .zero
        )
        metrics.gauge(
            "agent_lease_margin",
            "How many controllers the lease can afford to lose; negative without a majority.",
            labels,
            Double(margin)
        )
        metrics.gauge(
            "agent_fence_found_open",
            "Times that the agent found its fence open when it should have been closed.",
            labels,
            Double(timesFoundOpen)
        )
        metrics.counter(
            "agent_fence_closings_total",
            "Times that its fence closed unplanned in this process.",
            labels,
            unplannedClosings
        )
        metrics.gauge("agent_epoch", "The highest epoch ever seen.", labels, Double(epoch.rawValue))
    }
}

/// The response to `/lease`, in the form of its JSON.
struct LeaseDetails: Encodable {
    struct Application: Encodable {
        let application: ApplicationID
        let epoch: UInt64
        let active: Bool
        let fenced: Bool
        /// `null` without a lease.
        let leaseRemainingMilliseconds: Int64?
        let margin: Int
        let timesFoundOpen: Int
        let unplannedClosings: Int

        private enum CodingKeys: String, CodingKey {
            case application, epoch, active, fenced, margin
            case timesFoundOpen = "times_found_open"
            case unplannedClosings = "unplanned_closings"
            case leaseRemainingMilliseconds = "lease_remaining_ms"
        }

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: CodingKeys.self)
            try container.encode(application, forKey: .application)
            try container.encode(epoch, forKey: .epoch)
            try container.encode(active, forKey: .active)
            try container.encode(fenced, forKey: .fenced)
            try container.encode(leaseRemainingMilliseconds, forKey: .leaseRemainingMilliseconds)
            try container.encode(margin, forKey: .margin)
            try container.encode(timesFoundOpen, forKey: .timesFoundOpen)
            try container.encode(unplannedClosings, forKey: .unplannedClosings)
        }
    }

    let agent: AgentID
    let region: RegionID
    let applications: [Application]

    init(_ status: AgentStatus, at now: Instant) {
        agent = status.agent
        region = status.region
        applications = status.leaseHolders.map { holder in
            Application(
                application: holder.application,
                epoch: holder.epoch.rawValue,
                active: holder.isActive(at: now),
                fenced: holder.isFenced,
                leaseRemainingMilliseconds: holder.leaseRemaining(at: now)?.wholeMilliseconds,
                margin: holder.margin,
                timesFoundOpen: holder.timesFoundOpen,
                unplannedClosings: holder.unplannedClosings
            )
        }
    }
}
