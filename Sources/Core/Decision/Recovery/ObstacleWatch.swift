import Domain
import OperatorAPI

/// The obstacles to each application's next failover, as found by the leader.
struct ObstacleWatch: Sendable {
    /// When the next application is checked. Few are checked at a time, because each check visits all agents.
    fileprivate(set) var dueAt = Instant.boot
    /// Those that are left in this round.
    fileprivate var round: [ApplicationID] = []
    /// The obstacles that only an operator can clear; no entry for an application that this leader has not checked yet.
    fileprivate var found: [ApplicationID: [StandingObstacle]] = [:]

    /// The obstacles found by two consecutive checks: just after a move, agents have not seen everything yet. An
    /// unfinished move is left out, because its current state is always known and it may have ended since.
    func obstacles(of application: ApplicationID) -> [ReadinessView.Obstacle] {
        found[application, default: []].filter { !$0.isNew && $0.found.kind != .unfinishedMove }.map(\.found.view)
    }
}

private struct StandingObstacle {
    var found: FoundObstacle
    /// When an obstacle of this kind was first found, whatever its text.
    var since: Instant
    /// The previous check found it with different text, or not at all.
    var isNew: Bool
    var causes: [IncidentFact] = []
}

/// One that has lasted long enough to page.
private struct NewObstacle {
    var application: ApplicationID
    var summary: String
    var causes: [IncidentFact]

    var fact: IncidentFact { .obstacle(application, summary: summary) }
    var text: String { "\(application): \(summary)" }
}

// Pages when a failover would not succeed, so that an obstacle is found beforehand and not by the failover.
extension Recovery {
    /// Pages when healthy applications could not be failed over for a while.
    mutating func watchObstacles() {
        guard now.instant >= obstacleWatch.dueAt else { return }
        if obstacleWatch.round.isEmpty {
            pageAboutObstacles()
            obstacleWatch.round = Array(cluster.applications.keys)
        }
        let step: Duration = Self.interval / max(cluster.applications.count, 1)
        // A second's worth, unless more urgent work is waiting.
        let count: Int = batchesProbes && monitoring.health.load == .normal ? Int((.seconds(1) / step).rounded(.up)) : 1
        obstacleWatch.dueAt = now.instant + (batchesProbes ? .seconds(1) : step)
        for _ in 0..<count {
            guard let next = obstacleWatch.round.popLast(), let state = cluster.applications[next] else { continue }
            if monitoring.isKnownHealthy(state) { noteRepairedCauses(of: state) }
            checkObstacles(at: state)
        }
    }

    private mutating func checkObstacles(at state: ApplicationState) {
        let application = state.plan.application
        guard !state.plan.isWatchOnly else { return obstacleWatch.found[application] = [] }
        let before = obstacleWatch.found[application]
        // An unhealthy region is already paged, and a freeze means maintenance. Whatever remains afterwards counts as
        // new.
        guard monitoring.isKnownHealthy(state), cluster.freeze(of: application, at: now.wall) == nil else {
            obstacleWatch.found[application] = before?.map {
                StandingObstacle(found: $0.found, since: now.instant, isNew: true)
            }
            return
        }
        let lasting: [FoundObstacle] = gates.obstacles(toFailoverOf: state).found.filter(\.kind.isLasting)
        let graph: DependencyGraph = lasting.isEmpty ? DependencyGraph() : alerting.diagnosis.graph(of: state)
        obstacleWatch.found[application] = lasting.compactMap { obstacle in
            let causes: [Node] = graph.rootCauses(of: obstacle, from: state.assignment.region)
            guard !isKnown(obstacle, causes, application) else { return nil }
            let older = before?.filter { $0.found.kind == obstacle.kind } ?? []
            return StandingObstacle(
                found: obstacle,
                since: older.map(\.since).min() ?? now.instant,
                isNew: !older.contains { $0.found.view == obstacle.view },
                causes: causes.map { .cause($0, of: application) }
            )
        }
    }

    /// Whether another incident has reported its causes, or its region, typically the one that a failover has left.
    private func isKnown(_ obstacle: FoundObstacle, _ causes: [Node], _ application: ApplicationID) -> Bool {
        if obstacle.regions.contains(where: { cluster.openIncident(about: .region($0, application)) != nil }) {
            return true
        }
        return !causes.isEmpty
            && causes.allSatisfy { cause in
                alerting.incident(reporting: cause, of: application, to: alerting.channels(for: application)).map {
                    $0.subject != .obstacles
                } == true
            }
    }

    /// The earliest known time at which something blocked a failover. The incident has the times of earlier leaders.
    func obstructedSince(_ state: ApplicationState) -> Timestamp? {
        let application = state.plan.application
        let found = obstacleWatch.found[application]?.map(\.since).min().map { now.wall + ($0 - now.instant) }
        let paged = cluster.openIncident(about: .obstacles)?.joinedAt[application]
        let freeze = cluster.freeze(of: application, at: now.wall)
        return [found, found == nil ? nil : paged, state.lossSince, freeze?.since].compactMap(\.self).min()
    }

    private static var interval: Duration { .seconds(30) }
    /// By then a restarted host is back, and an operator who applied a plan has done the next steps.
    private static var gracePeriod: Duration { .seconds(300) }

    /// One page for all applications: they often have the same obstacle.
    private mutating func pageAboutObstacles() {
        obstacleWatch.found = obstacleWatch.found.filter { cluster.removed[$0.key] == nil }
        let found = obstacleWatch.found
        var unpaged: [NewObstacle] = []
        for application in cluster.applicationsByPriority {
            let standing = found[application, default: []].filter {
                !$0.isNew && now.instant - $0.since >= Self.gracePeriod
            }
            unpaged += standing.map {
                NewObstacle(application: application, summary: $0.found.view.summary, causes: $0.causes)
            }
        }
        unpaged.removeAll { cluster.hasReported($0.fact, about: .obstacles) }
        guard unpaged.isEmpty else { return page(about: unpaged) }
        // A new leader has to check them first.
        guard let paged = cluster.openIncident(about: .obstacles)?.applications,
            paged.allSatisfy({ found[$0]?.isEmpty ?? (cluster.applications[$0] == nil) })
        else { return }
        settle(.obstacles, "nothing is known that would stop one")
    }

    private mutating func page(about unpaged: [NewObstacle]) {
        let what = "a failover would not succeed now"
        let id = cluster.openIncident(about: .obstacles)?.id ?? cluster.nextIncident
        let causes: [IncidentFact] = unpaged.flatMap(\.causes).unique
        if cluster.incidents[id] == nil {
            record(
                .incident(
                    .opened(
                        id,
                        about: .obstacles,
                        what,
                        facts: causes,
                        map: alerting.mapToRecord(of: unpaged.first?.application)
                    )
                )
            )
        }
        let applications = cluster.applicationsByPriority.filter { name in unpaged.contains { $0.application == name } }
        for application in applications { record(.incident(.joined(id: id, application: application))) }
        record(.incident(.noted(id, unpaged.map(\.text), facts: unpaged.map(\.fact) + causes)))
        for channel in alerting.channels(for: applications) {
            let own = applications.filter {
                alerting.pagers(of: $0).contains(channel)
            }
            let lines = unpaged.filter { own.contains($0.application) }.map(\.text)
            let more = lines.count > Self.maxLines ? ["and \(lines.count - Self.maxLines) more: holdfast ready"] : []
            notify(.page, .obstacles, id, own.headline(what), lines.prefix(Self.maxLines) + more, to: [channel])
        }
    }

    private static var maxLines: Int { 20 }
}
