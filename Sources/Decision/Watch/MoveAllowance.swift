import Domain

extension Picture {
    init(of state: ApplicationState, in cluster: ClusterState, agents: [AgentView], at now: Instant) {
        self.init(
            of: state.plan.application,
            planVersion: state.planVersion,
            activeRegion: state.assignment.region,
            hasOpenProposal: state.openProposal != nil || state.isHeld,
            detection: state.plan.detection,
            agents: agents,
            at: now
        )
    }
}

extension JudgedRegion {
    init(_ region: RegionID, of state: ApplicationState, controllerRegion: RegionID) {
        self.init(
            region: region,
            plan: state.plan,
            isActive: state.assignment.region == region,
            hasOpenProposal: state.openProposal != nil || state.isHeld,
            controllerRegion: controllerRegion
        )
    }
}
