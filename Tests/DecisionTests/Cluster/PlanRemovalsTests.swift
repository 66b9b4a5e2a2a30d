import Decision
import Domain
import Testing

@Suite struct PlanRemovalsTests {
    @Test func whoAppliesAnOlderCopyHearsWhatIsGoneAndWhoseItWas() throws {
        let cluster = Cluster.healthy(.measured())
        var older = Plan.example()
        older.objectives.rpo = nil
        let step = older.scenarios[0].runbook.removeLast()
        cluster.apply(older)
        let gone = "the rpo, check lag, step \(step.id) of \(older.scenarios[0].id)"
        let message = try #require(cluster.answers.last?.message)
        #expect(message.hasSuffix("it removes from version 1, which ada applied: \(gone)"), "\(message)")
    }

    @Test func planThatOnlyAddsIsAppliedWithoutSuchWords() {
        let cluster = Cluster.healthy()
        cluster.apply(.measured())
        #expect(cluster.answers.last?.message.contains("removes") == false)
    }
}
