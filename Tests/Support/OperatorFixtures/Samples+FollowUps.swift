import Domain
import OperatorAPI

extension Samples {
    static let followUps = FollowUpsView(
        actions: [
            action("A-1", "raise the pool of connections", due: ago(3600)),
            action("A-2", "watch the replica's disk", due: ago(86_400), doneBy: "ann"),
        ],
        reviews: [
            FollowUpsView.Review(
                application: "printapp",
                version: 3,
                reviewedVersion: 2,
                reviewedBy: "ann",
                reviewedAt: ago(86_400 * 80),
                due: now + .seconds(86_400 * 10),
                changes: ["region eu-west-1 is new", "database main in us-east-1 is gone"]
            )
        ]
    )

    private static func action(
        _ id: ActionID,
        _ text: String,
        due: Timestamp,
        doneBy person: OperatorName? = nil
    ) -> PromisedAction {
        var action = PromisedAction(
            id: id,
            text: text,
            owner: "jane",
            due: due,
            application: "printapp",
            incident: "inc-12"
        )
        action.doneBy = person
        return action
    }

    static let planWithContacts = PlanView(
        version: 3,
        source: "",
        plan: Plan(
            application: "printapp",
            regions: [],
            communications: Communications(contacts: [
                Contact(id: "jane", name: "Jane \"J\" Smith", email: "jane@example.com"),
                Contact(id: "bob", phone: "1"), Contact(id: "cy", email: "cy@example.com"),
            ])
        )
    )
}
