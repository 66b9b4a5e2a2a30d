import Domain
import OperatorAPI

extension Cluster {
    /// Waits until the agents have confirmed a pause of the application, or its end. `nil` means all applications.
    package func awaitFences(of application: ApplicationID?, paused isPaused: Bool, in environment: CommandEnvironment)
        async throws(CommandFailure)
    {
        let deadline: Instant = environment.time.now.instant + .seconds(30)
        var tolerance = OutageTolerance(environment)
        var pending: [AgentID] = []
        while environment.time.now.instant < deadline {
            do throws(CommandFailure) {
                let views: [FailOpenView?] = try await ask(.status).applications.filter {
                    application == nil || $0.application == application
                }.map(\.failOpen)
                pending = views.compactMap(\.self).filter { isPaused || !$0.isWanted }.flatMap(\.pending).unique
                // The controller that answers may not have the command yet.
                if pending.isEmpty, views.allSatisfy({ ($0?.pause != nil) == isPaused }) { return }
                tolerance.reset()
            } catch {
                try tolerance.tolerate(error, isSilent: true)
            }
            try await environment.wait(.milliseconds(250))
        }
        guard !pending.isEmpty else {
            throw CommandFailure(.failed, "the controllers have not confirmed it: see holdfast status")
        }
        let problem: String =
            isPaused
            ? "paused, but do not stop Holdfast yet: no fail-open fence is confirmed by \(pending.names); start those agents or read their logs, and drain one that is gone"
            : "fences are not back on a lease on \(pending.names), so a move needs --source-stopped; start those agents or read their logs; for a host whose database is stopped for good, run holdfast agents confirm-stopped"
        throw CommandFailure(.failed, "\(problem), then repeat this command")
    }
}
