import Decision
import Domain
import OperatorAPI
import Testing

/// Guardians learn of changes in the store without sending a report.
struct LeaseUpdateTests {
    private let cluster = Cluster.healthy()

    /// What the controller sends when it sees that snapshot, and nothing else has happened.
    private func answers(
        of controller: ControllerMachine,
        to snapshot: CoordinationSnapshot,
        after delay: Duration = .zero
    ) -> [AgentID: LeaseAnswer] {
        var controller = controller
        let moment = Moment(instant: cluster.now + delay, wall: cluster.wall + delay)
        var answers: [AgentID: LeaseAnswer] = [:]
        for case .send(.ack(let ack), let agent) in controller.handle(.snapshotChanged(snapshot), at: moment).immediate
        {
            answers[agent] = ack.leases.first
        }
        return answers
    }

    private var moved: CoordinationSnapshot {
        var snapshot = cluster.store.snapshot
        snapshot.applications["app"]?.assignment = Assignment(epoch: 2, region: "b", activatedEpoch: 1)
        return snapshot
    }

    @Test func anUnchangedSnapshotSendsNothing() {
        #expect(answers(of: cluster.controller, to: cluster.store.snapshot).isEmpty)
    }

    @Test func aProposalNeverComesWithAGrant() throws {
        let before = cluster.controller
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: "b", reason: "patch")))
        var snapshot = cluster.store.snapshot
        // A controller that does not agree would still grant to a report.
        snapshot.applications["app"]?.openProposal?.deadline = cluster.wall
        let answer = try #require(answers(of: before, to: snapshot)["a1"])
        #expect(answer.openProposal == 1 && answer.grant == nil)
    }

    @Test func aNewEpochIsGrantedToItsRegionOnly() {
        let answers = answers(of: cluster.controller, to: moved)
        #expect(answers.filter { $0.value.grant != nil }.keys.sorted() == ["b1", "b2"])
        #expect(answers["a1"]?.assignment.epoch == 2)
    }

    @Test func anOverdueReportGetsNoSecondGrant() throws {
        let answer = try #require(answers(of: cluster.controller, to: moved, after: .seconds(2))["b1"])
        #expect(answer.assignment.epoch == 2 && answer.grant == nil)
    }
}
