import PlanImport
import Testing

/// What holds only in some cases must not look as if it always did.
struct ConditionTests {
    private let start: String = "## Ledger loss\n### Step 1: Restart\n1. Stop the tills.\n2. Start the ledger.\n"

    @Test(arguments: [
        "3. If that fails, run `rm -r /srv/ledger`.",
        "### Step 2: Wipe it (last resort)\n```sh\nrm -r /srv/ledger\n```",
        "### Step 2: Wipe it\nIf no tape is left:\n\n1. Call Ada.\n2. Run `rm -r /srv/ledger`.",
        "3. Check the ledger. If that fails, run `rm -r /srv/ledger`.",
    ])
    func destructiveFallbackIsOptionalAndHasNoHook(fallback: String) throws {
        let result = try draft(start + fallback)
        let last = try #require(result.plan.split(separator: "instructions:").last)
        #expect(last.contains(/\n +REVIEW: .*conditional or a fallback/))
        #expect(last.contains("Carry out only what applies."))
        #expect(result.commands == nil)
    }

    @Test func harmlessFallbackKeepsAGuardedHook() throws {
        let result = try draft(start + "3. If that fails, run `systemctl restart ledger`.")
        #expect(result.plan.ranges(of: "This step is optional").count == 1)
        #expect(result.commands?.contains("exit 1") == true)
    }

    @Test func harmlessItemWithItsOwnConditionNeedsNoNote() throws {
        #expect(try !draft(start + "3. If it is late, call Ada.").plan.contains("conditional or a fallback"))
    }

    @Test func conditionOfTheScenarioMakesNoStepOptional() throws {
        let result = try draft("## Ledger loss\nIf it is gone:\n\n1. Check if it runs.\n2. Run `rm -r /srv/ledger`.")
        #expect(!result.plan.contains("conditional or a fallback"))
    }

    @Test(arguments: [
        ("**Promise to shops:** 90 minutes", true), ("The tills must be back within 90 minutes.", true),
        ("Promise to shops: 6 hours", false), ("3. Wait 5 minutes.", false),
    ])
    func otherRecoveryTimePutsTheInheritedOneInDoubt(text: String, isDoubted: Bool) throws {
        let result = try draft("## Objectives\nRTO: 6 hours\n\n\(start)\n\(text)")
        #expect(result.summary.objectives.isEmpty == isDoubted)
    }

    @Test func escalationTimesAreNoPhoneNumbers() throws {
        let list = "- Tier 1 (5-20 min): Desk\n- Owner: 120 - 240 minutes\n- Tier 2 (20-40 min): Ada, 555-0100"
        let result = try draft("\(start)## Escalation\n\(list)")
        #expect(result.summary.contacts == 1)
        #expect(result.plan.contains(/phone: "?555-0100/))
    }
}
