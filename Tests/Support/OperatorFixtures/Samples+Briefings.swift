import Domain
import OperatorAPI

@testable import Reports

extension Samples {
    static let well = Briefing(
        .served,
        .nothing,
        headline: "Customers can use blog: all is well",
        next: .init("to look", "holdfast ready blog")
    )

    static var held: Briefing {
        let next = Briefing.Next("to end the freeze", "holdfast unfreeze --reason INC-1")
        var briefing = Briefing(
            .notServed,
            .action,
            headline: "Customers cannot use printapp: its failover is held",
            next: next
        )
        briefing.since = ago(95)
        briefing.wrong = ["us-east-1 has failed", "held: freeze: frozen by bob: \u{1B}[2J audit"]
        briefing.did = [.init(at: ago(7200), "bob has frozen it: audit")]
        briefing.waitsFor = "the hold to end, or your decision"
        briefing.choices = [.init("wait for us-east-1"), .init("go on in us-west-2", command: next.command)]
        return briefing
    }

    /// With one application for each.
    static func briefed(_ briefings: [Briefing]) -> StatusView {
        var status = calm
        status.applications = briefings.flatMap { briefing in
            calm.applications.prefix(1).map { sample in
                var application = sample
                application.briefing = briefing
                if briefing == well { application.application = "blog" }
                if briefing != well { application.heldBy = [Denial(.freeze, "frozen by bob: \u{1B}[2J audit")] }
                return application
            }
        }
        return status
    }
}
