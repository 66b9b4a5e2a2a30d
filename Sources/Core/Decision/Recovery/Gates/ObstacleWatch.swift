import Domain
import OperatorAPI

/// What would stop the next failover of each application, as the leader has found it.
struct ObstacleWatch: Sendable {
    /// When the next application is looked at: one after the other, because each look visits all agents.
    fileprivate(set) var dueAt = Instant.boot
    /// Those that are left in this round.
    fileprivate var round: [ApplicationID] = []
    /// What only a person ends; nothing for an application that this leader has not looked at yet.
    fileprivate var found: [ApplicationID: [StandingObstacle]] = [:]

    /// What two looks have found: just after a move, agents have not seen everything yet. Whether a move is unfinished is known at any
    /// time: by now it may have ended.
    func obstacles(of application: ApplicationID) -> [ReadinessView.Obstacle] {
        found[application, default: []].filter { !$0.isNew && $0.found.kind != .unfinishedMove }.map(\.found.view)
    }
}

private struct StandingObstacle {
    var found: FoundObstacle
    /// When one of its kind was first found, in whatever words.
    var since: Instant
    /// The last look has found it in other words, or not at all.
    var isNew: Bool
}

/// One that has lasted long enough to page.
private struct NewObstacle {
    var application: ApplicationID
    var summary: String

    var fact: IncidentFact { .obstacle(application, summary: summary) }
    var text: String { "\(application): \(summary)" }
}

// People are paged when a failover would not succeed: an obstacle is to be found by day, not by the failover.
extension Recovery {
    /// Pages when healthy applications could not be failed over for a while.
    mutating func watchObstacles() {
        guard now.instant >= obstacleWatch.dueAt else { return }
        if obstacleWatch.round.isEmpty {
            pageAboutObstacles()
            obstacleWatch.round = Array(cluster.applications.keys)
        }
        obstacleWatch.dueAt = now.instant + Self.interval / max(cluster.applications.count, 1)
        if let next = obstacleWatch.round.popLast(), let state = cluster.applications[next] {
            look(at: state)
        }
    }

    private mutating func look(at state: ApplicationState) {
        let application = state.plan.application
        let before = obstacleWatch.found[application]
        // Of a region in trouble people know already, and a freeze is for maintenance. What is left afterwards is news then.
        guard monitoring.isWell(state), cluster.freeze(of: application, at: now.wall) == nil else {
            obstacleWatch.found[application] = before?.map {
                StandingObstacle(found: $0.found, since: now.instant, isNew: true)
            }
            return
        }
        let found = obstacles(toFailoverOf: state).found.filter { $0.kind.isLasting && !isKnown($0, application) }
        obstacleWatch.found[application] = found.map { obstacle in
            let older = before?.filter { $0.found.kind == obstacle.kind } ?? []
            return StandingObstacle(
                found: obstacle,
                since: older.map(\.since).min() ?? now.instant,
                isNew: !older.contains { $0.found.view == obstacle.view }
            )
        }
    }

    /// Whether it follows from the trouble of a region that people were paged about: of the one that a failover has left, above all.
    private func isKnown(_ obstacle: FoundObstacle, _ application: ApplicationID) -> Bool {
        obstacle.regions.contains { cluster.openIncident(about: .region($0, application)) != nil }
    }

    /// The earliest time at which it is known that something was in the way. The incident has that of earlier leaders.
    func obstructedSince(_ state: ApplicationState) -> Timestamp? {
        let application = state.plan.application
        let found = obstacleWatch.found[application]?.map(\.since).min().map { now.wall + ($0 - now.instant) }
        let told = cluster.openIncident(about: .obstacles)?.joinedAt[application]
        let freeze = cluster.freeze(of: application, at: now.wall)
        return [found, found == nil ? nil : told, state.lossSince, freeze?.since].compactMap(\.self).min()
    }

    private static var interval: Duration { .seconds(30) }
    /// By then a host that was restarted is back, and a person who applies a plan has gone on.
    private static var patience: Duration { .seconds(300) }

    /// One page for all applications: they often have the same obstacle.
    private mutating func pageAboutObstacles() {
        let found = obstacleWatch.found
        var news: [NewObstacle] = []
        for application in cluster.applicationsByPriority {
            let standing = found[application, default: []].filter {
                !$0.isNew && now.instant - $0.since >= Self.patience
            }
            news += standing.map { NewObstacle(application: application, summary: $0.found.view.summary) }
        }
        news.removeAll { cluster.hasReported($0.fact, about: .obstacles) }
        guard news.isEmpty else { return page(about: news) }
        // A new leader has to look at them first.
        guard let told = cluster.openIncident(about: .obstacles)?.applications,
            told.allSatisfy({ found[$0]?.isEmpty ?? (cluster.applications[$0] == nil) })
        else { return }
        settle(.obstacles, "nothing is known that would stop one")
    }

    private mutating func page(about news: [NewObstacle]) {
        let what = "a failover would not succeed now"
        let id = cluster.openIncident(about: .obstacles)?.id ?? cluster.nextIncident
        if cluster.incidents[id] == nil {
            record(.incident(.opened(id, about: .obstacles, what)))
        }
        let applications = cluster.applicationsByPriority.filter { name in news.contains { $0.application == name } }
        for application in applications { record(.incident(.joined(id: id, application: application))) }
        record(.incident(.noted(id, news.map(\.text), facts: news.map(\.fact))))
        for channel in alerting.channels(for: applications) {
            let own = applications.filter {
                alerting.pagers(of: $0).contains(channel)
            }
            let lines = news.filter { own.contains($0.application) }.map(\.text)
            let more = lines.count > Self.mostLines ? ["and \(lines.count - Self.mostLines) more: holdfast ready"] : []
            notify(.page, .obstacles, id, own.headline(what), lines.prefix(Self.mostLines) + more, to: [channel])
        }
    }

    private static var mostLines: Int { 20 }
}
