import Domain
import PlanImport
import Testing

/// A draft asserts only what the document's structure shows. No keyword gives these cases away.
struct ProofTests {
    private let note: String = "may be a fallback or a separate procedure"

    private func ledger(_ heading: String, lead: String = "", from number: Int = 1) -> String {
        "## Ledger loss\n\(lead)\n### 1. Stop the tills\nRun `make halt`.\n"
            + "### 2. Load the tape\n1. Fetch it.\n2. Run `pg_restore tape`.\n"
            + "### 3. Verify the totals\nRun `make sums`.\n"
            + "### \(heading)\n\(number). Call Ada.\n\(number + 1). Wait for her.\n"
            + "\(number + 2). Run `rm -r /srv/ledger`."
    }

    @Test(arguments: ["4. Scorched earth", "4. Rebuild the ledger", "4. Viimeinen keino"])
    func partAfterTheCheckIsDoubtedWhereItHarms(heading: String) throws {
        let result = try draft(ledger(heading))
        let steps = try linted(result.plan).scenarios[0].runbook.suffix(3)
        #expect(steps.map { $0.action.with["instructions"]?.scalarText?.contains(note) } == [true, false, true])
        #expect(result.commands?.contains("rm -r") == false)
    }

    @Test func statedOrderOrAnAnswerProvesTheSequence() throws {
        let body = ledger("4. Scorched earth")
        let question = try #require(try draft(body).questions.first)
        for result in try [
            draft(body, answers: [question: 1]), draft(ledger("Step 4: Scorched earth")),
            draft(ledger("4. Scorched earth", from: 3)),
            draft(ledger("4. Scorched earth", lead: "Work in this order.")),
        ] {
            #expect(!result.plan.contains(note) && result.commands?.contains("rm -r") == true)
        }
    }

    @Test(arguments: ["Shops were promised 90 minutes.", "Lupaus: 90 min"])
    func unexplainedTimeLeavesOnlyItsScenarioWithoutAnObjective(remark: String) throws {
        let result = try draft("RTO: 6h\n## Disk loss\n\(remark)\n\n1. Swap\n## Site loss\n1. Wait 5 minutes")
        let plan = try linted(result.plan)
        #expect(plan.scenarios.map { plan.objectives(of: $0).rto } == [nil, .seconds(21600)])
        let shown = try #require(plan.scenarios[0].runbook[0].action.with["instructions"]?.scalarText)
        #expect(shown.contains(/REVIEW: .*Candidates: .*30m.*6h/))
    }

    @Test func unclearObjectiveOfThePlanIsNotedOnce() throws {
        let plan = try draft("RTO: 6h\n\nRTO: 2h\n## Disk loss\n1. Swap\n## Site loss\n1. Move").plan
        #expect(plan.ranges(of: "is unclear").count == 1 && plan.ranges(of: "No rto is set").count == 2)
    }

    @Test(arguments: [(2, true), (9, false)]) func estimateWithinTheObjectiveAgreesWithIt(hours: Int, isSet: Bool)
        throws
    {
        let summary = try draft("RTO: 6h\n## Disk loss\nEstimate: \(hours) hours\n\n1. Swap").summary
        #expect((summary.objectives["rto"] != nil) == isSet)
    }

    @Test func labelledWipeAfterARecoveryIsDoubtedInNestedSteps() throws {
        let list =
            "1. Restore the ledger\n2. Count the tills\n3. **Scorched earth**\n   1. Call Ada\n   2. Run `rm -r /srv`"
        let result = try draft("## Ledger loss\n" + list)
        #expect(result.plan.split(separator: "- id: ").last?.contains("may be an alternative") == true)
        #expect(result.commands == nil)
    }

    @Test func listingThatLosesACommandGetsNoHook() throws {
        let code = "make halt\n\n# Never script this prompt\nread answer\n\nmake raze"
        #expect(try draft("## Restore\n```sh\n\(code)\n```").commands == nil)
    }

    @Test(arguments: [("Run the build", false), ("Run if needed", true)])
    func onlyABareOrderLeavesItsHookUnguarded(comment: String, isGuarded: Bool) throws {
        let result = try draft("## Restore\n1. Run:\n   ```sh\n   # \(comment)\n   make all\n   ```")
        #expect(result.commands?.contains("its comments mark alternatives") == isGuarded)
    }

    @Test func commentInAnyWordsGuardsItsHook() throws {
        let result = try draft("## Restore\n1. Run:\n   ```sh\n   # leap years\n   make all\n   ```")
        #expect(result.commands?.contains("its comments mark alternatives") == true)
    }
}
