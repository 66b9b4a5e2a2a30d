import Domain

extension Monitoring {
    /// Since when a database has failed, according to the agents that still reported at `time`. Its region counts as
    /// healthy meanwhile, unless a critical check fails too.
    func databaseFailure(of state: ApplicationState, reportedAt time: Instant) -> Timestamp? {
        let plan: Plan = state.plan
        let own: [AgentView] = agents.all(in: state.assignment.region) {
            !$0.isDrained && $0.isHeard(within: plan.detection.silenceAfter, at: time)
        }
        let symptoms: [Instant] = own.flatMap { agent in
            watchedDatabases(of: plan, on: agent).compactMap { agent.failures.databases[$0.name] }
        }
        let probes: [Instant] = plan.checks.filter { $0.database != nil && $0.measures == nil }.compactMap {
            failingSince($0.id, of: plan.application, seenBy: own)
        }
        return ((symptoms + probes).map(timestamp) + [writtenDatabases.stop(of: state)].compactMap(\.self)).min()
    }

    /// `nil` if the check keeps passing for one of the agents.
    private func failingSince(_ check: CheckID, of application: ApplicationID, seenBy agents: [AgentView]) -> Instant? {
        let starts: [Instant?] = agents.map { $0.failures.start(of: check, for: application) }
        let passes: Bool = zip(agents, starts).contains { agent, start in
            start == nil
                && agent.reports(on: application, subject: agent.region).contains {
                    $0.check == check && $0.latest.outcome == .passed
                }
        }
        return passes ? nil : starts.compactMap(\.self).min()
    }
}
