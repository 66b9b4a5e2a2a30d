import Decision
import Domain
import OperatorAPI
import Testing

/// One table decides what a finding blocks (safety contract, 3.19).
@Suite struct FindingTests {
    private let carts = RecoveryFinding(.unloggedTable, "shop.public.carts", "carts is unlogged", remedy: "log it")

    private func switchOver(_ cluster: Cluster, accepting patterns: [FindingPattern] = [], dryRun: Bool = true) throws
        -> (answer: OperatorAnswer, view: MoveView)
    {
        let overrides = patterns.map(GateOverride.finding)
        let request = MoveRequest(
            kind: .switchover,
            application: "app",
            target: "b",
            reason: "patch",
            overrides: overrides,
            dryRun: dryRun
        )
        let answer = try #require(cluster.ask(.move(request)))
        let view: MoveView? = if case .move(let view)? = answer.body { view } else { nil }
        return (answer, try #require(view))
    }

    /// The expectations are written out, so that they do not come from the table.
    @Test func nothingIsGreenWhileAFindingPredictsHarm() throws {
        let cluster = Cluster.withPostgres()
        var random = SeededRandom(seed: 113)
        for round in 0..<40 {
            let codes = RecoveryFinding.Code.allCases.shuffled(using: &random).prefix(round % 4)
            let found = codes.map { RecoveryFinding($0, "object \(round)", "evidence", remedy: "remedy") }
            let accepted = found.filter { _ in Bool.random(using: &random) }
            cluster.findings = [Bool.random(using: &random) ? "a" : "b": found]
            cluster.run(for: .seconds(2))
            let harmful = found.filter {
                !accepted.contains($0) && ![.unverified, .protectionGap].contains($0.consequence)
            }
            let (answer, view) = try switchOver(cluster, accepting: accepted.map(\.id))
            #expect(view.denials.compactMap(\.override) == harmful.map { .finding($0.id) })
            #expect((answer.outcome == .done) == harmful.isEmpty)
            #expect(try cluster.readiness().isReady == found.isEmpty)
            #expect(try cluster.readiness().obstacles.compactMap(\.finding) == found)
            #expect(try cluster.failOver("holdfast failover app --dry-run").outcome == .done)
        }
    }

    @Test func thePlanAcceptsOnlyTheObjectsThatItNames() throws {
        var plan = Plan.postgres()
        plan.accepted = [try #require(FindingPattern(rawValue: "unlogged-table:shop.public.c*"))]
        let cluster = Cluster.withPostgres(plan)
        cluster.findings["b"] = [carts]
        cluster.run(for: .seconds(2))
        #expect(try cluster.readiness().isReady && cluster.readiness().notes.joined().contains("accepted \(carts.id)"))
        #expect(try switchOver(cluster).view.findings?.map(\.isAccepted) == [true])
        cluster.findings["b"]?.append(RecoveryFinding(.unloggedTable, "shop.public.orders", "", remedy: ""))
        cluster.run(for: .seconds(2))
        #expect(try switchOver(cluster).view.denials.count == 1 && !cluster.readiness().isReady)
    }

    @Test(arguments: ["a", "b"] as [RegionID])
    func aFailoverGoesAheadAndLeavesAnActionItem(foundIn region: RegionID) throws {
        let cluster = Cluster.withPostgres()
        cluster.findings[region] = [carts]
        cluster.run(for: .seconds(2))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.activeRegion == "b")
        #expect(cluster.controller.cluster.executions.values.map(\.state.header.findings) == [[carts]])
        let end = try #require(cluster.pages.last { $0.title.contains("runs in b") })
        #expect(end.details.contains("\(carts.text) (A-1)"))
    }

    @Test(arguments: ["shop.public.a b", "x'; rm -r ~ #", "a,b", "größe", "*", "100%", ""])
    func anySubjectIsSafeToTypeAndNamesOnlyItself(subject: String) throws {
        let finding = RecoveryFinding(.unloggedTable, subject, "", remedy: "")
        let typed = finding.id.rawValue
        #expect(ShellText.word(typed) == typed && !typed.contains(","))
        #expect(GateOverride(rawValue: typed) == .finding(finding.id))
        #expect(finding.id.matches(finding) && !finding.id.matches(carts))
    }

    @Test func findingsBeyondTheLimitStillBlock() {
        let all = (1...100).map { RecoveryFinding(.unloggedTable, "t\($0)", "", remedy: "") }
        let shown = all.bounded
        #expect(shown.count == [RecoveryFinding].maxPerCode && shown.bounded == shown)
        #expect(shown.accepting(all.map(\.id)).contains { $0.blocks(.plannedMove) })
        let wildcard = [FindingPattern(rawValue: "unlogged-table:t*")].compactMap(\.self)
        #expect(!shown.accepting(wildcard).contains { $0.blocks(.plannedMove) })
    }

    @Test(arguments: [
        ("postgresql://app:secret@db/shop", true), ("host=db password=secret", true),
        ("postgresql://app@db:5432/shop", false),
        ("https://example.com:8443/a@b", false), ("reset the password", false),
    ])
    func onlyASecretInputMayContainAPassword(value: String, isRefused: Bool) throws {
        var input = ScenarioInput(id: "database")
        #expect(((try? [input].requireNoPassword(in: ["database": value])) == nil) == isRefused)
        input.isSecret = true
        try [input].requireNoPassword(in: ["database": value])
    }
}
