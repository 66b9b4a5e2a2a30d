import Domain

// Agents learn from their assigned checks whether they may restart a server (safety contract, 3.11).
extension ClusterState {
    /// A freeze counts until its end is journalled, so that all controllers assign the same checks.
    func allowsRestarts(for state: ApplicationState) -> Bool {
        !state.plan.isWatchOnly
            && (freeze == nil && state.freeze == nil && state.failOpen.pause == nil || isPlanted(.freezesAllowRestarts))
    }

    /// Call this when a freeze or a pause begins or ends.
    mutating func reassignSupervisingChecks() {
        if applications.values.contains(where: { $0.plan.checks.contains(where: \.supervisesServer) }) {
            plansPosition = position
        }
    }
}
