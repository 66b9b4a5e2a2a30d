import Domain

/// All that a judgement rests on, in short: while the picture is the same, only time can change the judgement.
package struct Picture: Hashable, Sendable {
    private var planVersion: PlanVersion
    private var activeRegion: RegionID
    private var hasOpenProposal: Bool
    private(set) var detection: Detection
    private var agents: [Glance]

    /// The changeable part of one agent's evidence.
    private struct Glance: Hashable {
        var significance: UInt64
        var isExpected: Bool
        var isMissing: Bool
        var isHeard: Bool
        var isObserver: Bool

        init(_ pulse: AgentPulse, significance: UInt64, silence: Duration, at now: Instant) {
            (self.significance, isObserver) = (significance, pulse.isObserver)
            (isExpected, isHeard) = (pulse.isExpected(at: now), pulse.isHeard(within: silence, at: now))
            isMissing = !isHeard && pulse.isMissing(after: silence, at: now)
        }
    }

    package init(
        of application: ApplicationID,
        planVersion: PlanVersion,
        activeRegion: RegionID,
        hasOpenProposal: Bool,
        detection: Detection,
        agents: [AgentView],
        at now: Instant
    ) {
        self.planVersion = planVersion
        self.activeRegion = activeRegion
        self.hasOpenProposal = hasOpenProposal
        self.detection = detection
        let silence = detection.silenceAfter
        self.agents = agents.indices.map {
            Glance(agents[$0].pulse, significance: agents[$0].significance(for: application), silence: silence, at: now)
        }
    }
}
