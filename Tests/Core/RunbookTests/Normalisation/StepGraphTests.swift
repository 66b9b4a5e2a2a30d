import Domain
import Testing

@testable import Runbook

@Suite struct StepGraphTests {
    private func graph(_ needs: KeyValuePairs<StepID, [StepID]>) -> StepGraph {
        StepGraph(needs.map { Step(id: $0.key, action: Action(uses: "hook"), needs: $0.value) })
    }

    @Test func upstreamHasAllStepsThatMustHaveEnded() {
        let graph = graph(["a": [], "b": ["a"], "c": ["b", "x"], "d": ["a"]])
        #expect(graph.upstream(of: "c") == ["a", "b", "x"])
        #expect(graph.upstream(of: "a").isEmpty)
        #expect(graph.last == ["c", "d"])
        #expect(graph.cycle == nil)
    }

    @Test func ancestryAgreesWithWalkingTheWholeGraph() {
        let ids = (0..<140).map { StepID("s\($0)") }
        let steps = ids.indices.map { index -> Step in
            let needs: [StepID] =
                index < 3 ? [] : index == 139 ? [ids[139], ids[70]] : [ids[index - 3], ids[index / 9]]
            return Step(id: ids[index], action: Action(uses: "hook"), needs: needs)
        }
        let graph = StepGraph(steps)
        let ancestry = StepAncestry(graph)
        for id in ids {
            let found = Set(ids.filter { ancestry.isUpstream($0, of: id) })
            #expect(found == graph.upstream(of: id))
        }
    }

    @Test func downstreamHasAllStepsThatWaitForOneOfThem() {
        let graph = graph(["a": [], "b": ["a"], "c": ["b", "x"], "d": ["a"], "e": []])
        #expect(graph.downstream(of: ["b", "x"]) == ["c"])
        #expect(graph.downstream(of: ["a", "e"]) == ["b", "c", "d"])
    }

    @Test func sortedStepsComeAfterTheirNeedsAndLeaveCyclesOut() {
        let graph = graph(["c": ["b", "b", "x"], "b": ["a"], "a": [], "y": ["z"], "z": ["y"], "w": ["z"]])
        #expect(graph.sorted == ["a", "b", "c"])
    }

    static let cycles: [(KeyValuePairs<StepID, [StepID]>, Set<StepID>)] = [
        (["a": ["a"]], ["a"]),
        (["a": ["b"], "b": ["a"]], ["a", "b"]),
        (["z": ["a"], "a": ["b"], "b": ["c"], "c": ["a", "y"], "y": []], ["a", "b", "c"]),
        (["a": ["d", "b"], "d": [], "b": ["c"], "c": ["b", "a"]], ["a", "b", "c"]),
    ]

    @Test(arguments: cycles)
    func aCycleIsFound(needs: KeyValuePairs<StepID, [StepID]>, around: Set<StepID>) throws {
        let cycle = try #require(graph(needs).cycle)
        // Each needs the next, and the last the first.
        for (step, next) in zip(cycle, cycle.dropFirst() + cycle.prefix(1)) {
            #expect(needs.first { $0.key == step }?.value.contains(next) == true)
        }
        #expect(!cycle.isEmpty && around.isSuperset(of: cycle))
    }
}
