import Client
import Domain
import OperatorAPI

// The routes for fail-open fences.
extension Route {
    static let maintenance: [Route] = [
        post(
            "/applications/{application}/pause",
            "pause",
            "Begins maintenance. It is complete when failOpen.pending in its status is empty.",
            like: "pause {application}"
        ) {
            input throws(CommandFailure) in
            .pause(
                application: try input.take(.application),
                reason: try input.take(.reason),
                duration: try input.maybe(.duration("for", "How long alerts are muted; by default 4h.", example: "2h"))
            )
        },
        post(
            "/applications/{application}/resume",
            "resume",
            "Ends its pause. It is complete when its status has no failOpen.pending.",
            like: "resume {application}"
        ) {
            input throws(CommandFailure) in
            .resume(application: try input.take(.application), reason: try input.take(.reason))
        },
        post(
            "/agents/{agent}/confirm-stopped",
            "confirmAgentStopped",
            "States that its host, whose fence fails open, is stopped.",
            like: "agents confirm-stopped {agent}"
        ) {
            input throws(CommandFailure) in
            .confirmStopped(agent: try input.take(.agent), reason: try input.take(.reason))
        },
    ]
}
