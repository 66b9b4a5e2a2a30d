import Domain
import Testing

@testable import Decision

/// Decisions rest on the keys of incident records, and on their text only where a release wrote no keys.
@Suite struct IncidentFactTests {
    private static func cluster(_ events: IncidentEvent...) -> ClusterState {
        var cluster = ClusterState()
        for event in [.opened("INC-1", about: .obstacles, "any title")] + events {
            cluster.apply(.incident(event), at: Timestamp(milliseconds: 0))
        }
        return cluster
    }

    private static func unkeyed(_ text: String, by name: OperatorName? = nil) -> IncidentEvent {
        .noted(id: "INC-1", text: text, by: name)
    }

    private static let shop = IncidentFact.obstacle("shop", summary: "b is down")

    @Test func keyedRecordCountsWhateverItsTextSays() {
        #expect(
            Self.cluster(.noted("INC-1", ["reworded"], facts: [Self.shop])).hasReported(Self.shop, about: .obstacles)
        )
        #expect(!Self.cluster(.noted("INC-1", ["shop: b is down"])).hasReported(Self.shop, about: .obstacles))
    }

    @Test func operatorWhoQuotesAPageChangesNothing() {
        #expect(!Self.cluster(Self.unkeyed("shop: b is down", by: "ann")).hasReported(Self.shop, about: .obstacles))
    }

    @Test(arguments: [
        ("shop: b is down", true), ("mail: b is down; shop: b is down", true), ("printshop: b is down", false),
        ("print-shop: b is down", false),
    ])
    func recordOfAnEarlierReleaseIsRecognisedByWholeNames(text: String, isReported: Bool) {
        #expect(Self.cluster(Self.unkeyed(text)).hasReported(Self.shop, about: .obstacles) == isReported)
    }

    @Test func keyedRecordComesAfterAnUnkeyedOne() throws {
        let cluster = Self.cluster(Self.unkeyed("agent a1 is silent"), .noted("INC-1", [], facts: [.agentBack("a1")]))
        let facts = try #require(cluster.incidents["INC-1"]).facts
        #expect(facts.position(of: .agentSilent("a1")) == 1)
        #expect(facts.position(of: .agentBack("a1")) == 2)
    }

    @Test func lossOfAMoveIsReadFromBothKindsOfRecord() throws {
        let cluster = Self.cluster(
            Self.unkeyed("printshop moves to b, and loses at most 3s"),
            .noted("INC-1", [], facts: [.loss("shop", target: "b", clause: "loses at most 1s")])
        )
        let facts = try #require(cluster.incidents["INC-1"]).facts
        #expect(facts.loss(ofMoving: "printshop", to: "b") == "loses at most 3s")
        #expect(facts.loss(ofMoving: "shop", to: "b") == "loses at most 1s")
        #expect(facts.loss(ofMoving: "shop", to: "c") == nil)
    }
}
