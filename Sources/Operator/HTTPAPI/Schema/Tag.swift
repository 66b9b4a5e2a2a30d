/// A group of operations. Generated clients name a module after each, so the names are public API.
struct Tag: Sendable {
    let name: String
    let summary: String
    /// The path segments that select it.
    private let segments: [Substring]

    private init(_ name: String, _ summary: String, _ segments: [Substring]) {
        (self.name, self.summary, self.segments) = (name, summary, segments)
    }

    static let all: [Tag] = [
        Tag(
            "applications",
            "Status, root causes, readiness and objectives.",
            ["status", "applications", "readiness", "objectives", "regions"]
        ),
        Tag(
            "recovery",
            "Moves, restores, drills, approvals and executions.",
            ["moves", "scenarios", "drills", "questions", "executions", "recovery-points", "declare"]
        ),
        Tag("maintenance", "Freezes and pauses.", ["freeze", "unfreeze", "pause", "resume"]),
        Tag("incidents", "Incidents, action items and notification channels.", ["incidents", "actions", "channels"]),
        Tag("plans", "Plans, their history, and the adoption of DNS records.", ["plans", "plan", "dns"]),
        Tag("cluster", "Agents and controllers.", ["agents", "census", "controllers"]),
        Tag("journal", "The journal, its backup and its event stream.", ["journal", "backup", "events"]),
        Tag("tokens", "API tokens.", ["tokens"]),
    ]

    /// The last segment that selects a tag decides.
    static func of(_ route: Route) -> Tag? {
        route.path.split(separator: "/").compactMap { segment in all.first { $0.segments.contains(segment) } }.last
    }
}
