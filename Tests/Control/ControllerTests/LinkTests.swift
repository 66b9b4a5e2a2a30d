import Domain
import Ports
import Testing
import TestSupport

@testable import Controller

/// Links in pages, and who opens them at a controller that does not lead.
struct LinkTests {
    @Test func aFollowerPassesAnAcknowledgementOnUntilTheJournalHasIt() async throws {
        let bench = ControllerBench(members: ["c1", "c2"])
        bench.memory.moveLeadership(to: "c2")
        let leader = try await bench.memory.register("c2", at: .somewhere).process
        let term = try #require(try await bench.memory.campaign(leader))
        @Sendable func journal(_ event: IncidentEvent) async throws {
            _ = try await bench.memory.append([.incident(event)], at: bench.time.now.wall, by: leader, term: term)
        }
        try await journal(.opened(id: "INC-1", subject: .store, title: "the store is full"))
        @Sendable func published() -> [LinkAcknowledgement]? {
            bench.memory.snapshot.publications["c1"]?.acknowledgements
        }
        @Sendable func shown() async -> LinkedIncident? { await bench.controller.linkedIncident("INC-1", on: "team") }
        try await bench.run {
            try await bench.wait(until: { await shown() != nil }, "c1 does not follow")
            await bench.controller.acknowledge("INC-1", on: "team", by: "Jane Smith")
            #expect(await shown()?.isPassedOn == true)
            try await bench.wait(until: { published()?.map(\.by) == ["Jane Smith"] }, "c1 keeps it for itself")
            try await journal(.acknowledged(id: "INC-1", by: "Jane Smith", channel: "team"))
            try await bench.wait(until: { published() == nil }, "c1 goes on")
            #expect(await shown()?.commander == "Jane Smith")
        }
    }
}
