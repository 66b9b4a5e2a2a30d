import Decision
import Domain
import TestSupport
import Testing

/// What a controller exports to monitoring systems.
@Suite struct MeasuresTests {
    private static func samples(_ machine: ControllerMachine) -> [Substring] {
        machine.measures.text.split(separator: "\n").filter { !$0.hasPrefix("#") }
    }

    @Test func figuresAfterAFailoverAreThoseThatWereReviewed() throws {
        let cluster = Cluster.healthy(.measured())
        cluster.gauges = ["a": 0, "b": 0]
        cluster.run(for: .seconds(5))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        try Golden().check(cluster.controller.measures.text, against: "metrics.txt")
    }

    @Test func whatIsUnknownIsMissingAndNotZero() {
        let cluster = Cluster.healthy(.measured())
        for region in ["a", "b"] as [RegionID] { cluster.deafen(to: region) }
        cluster.run(for: .seconds(30))
        let names = Self.samples(cluster.controller).map { $0.prefix { $0 != "{" } }
        #expect(names.contains("holdfast_application_frozen"))
        #expect(!names.contains("holdfast_application_served") && !names.contains("holdfast_application_loss_seconds"))
    }

    @Test func controllerThatHasStoppedLeadingReportsTheSameAboutApplications() {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.freeze(application: nil, reason: "audit", duration: nil))
        var follower = cluster.controller
        _ = follower.handle(.leadershipLost(follower.cluster), at: cluster.moment)
        let (own, leaders) = (Self.samples(follower), Self.samples(cluster.controller))
        #expect(leaders.contains(#"holdfast_application_ready{application="app"} 0.0"#))
        #expect(
            Set(own).symmetricDifference(leaders).sorted() == [
                "holdfast_controller_leader 0.0", "holdfast_controller_leader 1.0",
            ]
        )
    }
}
