import Domain
import PlanImport
import Testing

/// A draft may be incomplete, but it never says something else than its document.
struct MeaningTests {
    private static let structures: [(String, String)] = [
        (
            "## Host loss\n1. Stop\n### Option A: warm\n1. Promote\n### Option B: cold\n1. Load\n### Verify\n1. Test",
            "host-loss-warm: host-loss promote verify; host-loss-cold: host-loss load verify"
        ),
        ("## Host loss\n### Tapa A\n1. Yksi\n### Tapa B\n1. Kaksi", "host-loss: host-loss"),
        ("## Host loss\nIf warm:\n1. Promote\n\nOtherwise:\n1. Load", "host-loss: host-loss"),
        (
            "## Host loss\n1. Stop\n2. Do one of these:\n   1. Promote\n   2. Load\n3. Start",
            "host-loss: stop do-one-of-these start"
        ),
        ("## Host loss\n1. Promote\n2. Alternatively, load\n3. Start", "host-loss: promote start"),
        ("## Host loss\nKubernetes:\n```sh\na\n```\nsystemd:\n```sh\nb\n```", "host-loss: host-loss"),
        ("## Host loss\n1. Prepare\n   1. Stop\n   2. Copy\n2. Load", "host-loss: stop copy load"),
        ("## Host loss\n- Signs: none\n- Actions:\n  1. Stop\n  2. Load", "host-loss: stop load"),
        (
            "## Host loss\n1. Boot\n## Disk loss\n1. Swap\n## Before any recovery\n1. Stop\n## After every incident\n1. Test",
            "host-loss: stop boot test; disk-loss: stop swap test"
        ),
        (
            "## Preparation\n1. Stop\n## Mitigation\n1. Load\n## Verify\n1. Test\n## Rollback\n1. Revert",
            "shop-dr-plan: stop load test; rollback: revert"
        ),
        (
            "## Stop the shop\n1. Stop\n## Restore the data\n1. Load\n## Start the shop\n1. Start",
            "shop-dr-plan: stop load start"
        ),
        ("## Host loss\n### Restore\n1. Load\n### Before you start\n1. Stop", "host-loss: host-loss"),
        ("## Host loss\n### Promote it\n1. Promote\n### Restore it\n1. Load", "host-loss: host-loss"),
        ("## Host loss\n**From a backup**\n1. Load\n\n**PITR**\n1. Replay", "host-loss: host-loss"),
        ("## Host loss\n1. Boot\n   ```sh\n   a\n```\n## Disk loss\n1. Swap", "host-loss: boot; disk-loss: swap"),
        ("## Host loss\n1. Boot\n## Regular validation\nOn Mondays.", "host-loss: boot"),
        ("## Host loss\n1. Boot\n## Summary\n- Host gone: boot one\n- Disk gone: swap it", "host-loss: boot"),
        ("## Host loss\n### Steps\n1. Boot\n### What remains\nRead the log.", "host-loss: boot what-remains"),
        (
            "## Host loss\n1. Boot\n## Move to backup site\n```sh\n# 1. Pack\n# 2. Go\n```",
            "host-loss: boot; move-to-backup-site: pack go"
        ),
        (
            "## Mail restore\n### List copies\n1. List\n### Restore single box\n1. Copy\n### Restore all\n1. Load",
            "restore-single-box: list-copies copy; restore-all: list-copies load"
        ),
        (
            "## Mail restore\n### 1. Keys\n1. Get\n### 2. Stop it\n1. Stop\n### 3. Box restore\n1. Load\n### 4. Index restore\n1. Copy\n### 5. Start it\n1. Start",
            "mail-restore: get stop load copy start"
        ),
        (
            "## Host loss\n1. Boot\n## Post-recovery tasks\n### 1. Verification\n1. Test\n### 2. Orders\n1. Compare\n### 3. Mail\n1. Send",
            "host-loss: boot test compare send"
        ),
        ("## Host loss\n```sh\nmend\n```\nIt is going to:\n1. Stop\n2. Load", "host-loss: host-loss"),
        ("## Host loss\n```sh\nmend\n```\nThen finish the job:\n1. Stop\n2. Load", "host-loss: host-loss stop load"),
        ("## Host loss\n```sh\na\n```\nThe same by hand:\n```sh\nb\n```", "host-loss: host-loss"),
        ("## Host loss\n1. warm の場合は昇格\n2. cold の場合は復元", "host-loss: warm"),
        ("## Host loss\n1. Boot\n## Recovery duration\n| Step | Takes |\n|-|-|\n| Boot | 3 min |", "host-loss: boot"),
        ("## Host loss\n1. Boot\n## Recovery (failback)\n1. Return", "host-loss: boot; recovery: return"),
        ("## Host loss\n1. Boot\n## Validation (yearly)\nIn May.", "host-loss: boot"),
        ("## Host loss\n1. Boot\n## How it was verified\nOn paper.", "host-loss: boot"),
        ("## Host loss\n1. Boot\n## Checklist after recovery\n1. Test", "host-loss: boot test"),
        (
            "## Rollback\n### Rollback step 1\n1. Stop\n### Rollback step 2\n1. Load",
            "rollback: rollback-step-1 rollback-step-2"
        ),
        ("## Host loss\n1. Boot\n## Steps after recovery\n1. Test", "host-loss: boot test"),
        ("## Step 1: Users\n### Mail\n1. Add\n### Web\n1. Copy\n## Step 2: Start\nNow.", "shop-dr-plan: users start"),
        (
            "## Failover\n1. Wait\n## Direct cutover\n1. Switch\n## Verify\n1. Test",
            "manual-failover: wait verify; direct-cutover: switch verify"
        ),
        (
            "## Backups\n```sh\nDAY=mon\n```\n## Host loss\n1. Load $DAY\n## Disk loss\n1. Swap",
            "host-loss: load-day; disk-loss: swap"
        ),
        ("## Restore\n### 1. Alku\n1. Yksi\n### 2. Loppu\n1. Kaksi", "restore: restore"),
        (
            "## Host loss\n```sh\n# 1. Undo\nundo a\n# 2. Pick\nundo a --to b\n# 3. Test\ntest\n```",
            "host-loss: undo test"
        ),
        (
            "## Enable the banner\nBy hand.\n## Host loss\n1. Boot\n## Disable the banner\nBy hand.",
            "host-loss: enable-banner boot disable-banner"
        ),
        ("## Alku\n1. Yksi\n## Loppu\n2. Kaksi", "shop-dr-plan: yksi kaksi"),
        ("## Host loss\n1. For a VM, boot\n2. For metal, order\n3. Test", "host-loss: for-vm test"),
        ("## Host loss\n1. Boot\n## Document status\n- Edition: 2\n- Review: May\n- Owner: Ada", "host-loss: boot"),
        ("## Fire\n## Step 1: Run\n## Flood\n## Step 1: Swim", "fire: run; flood: swim"),
        ("## Host loss\n1. Load the dump\n## Audience\n1. The staff\n2. The board", "host-loss: load-dump"),
        ("## Host loss\n1. Boot\n### What not to do\n1. Delete it", "host-loss: boot"),
        ("## Failback\nOn Mondays. Clone the server.", "manual-failback: failback"),
        ("## Risks\n| Part | Problem | What to do |\n|-|-|-|\n| Web | Slow | Restart |", "slow: slow"),
        ("## Cases\n1. Host loss: boot one\n2. Disk loss: swap it", "host-loss: host-loss; disk-loss: disk-loss"),
        ("<div>\n<h2>Host loss</h2>\n<ol>\n<li>Stop</li>\n<li>Load</li>\n</ol>\n</div>", "host-loss: stop load"),
        ("## **Host loss** {#h.1}\n1\\. Stop\n\n2\\. Load", "host-loss: stop load"),
    ]

    @Test(arguments: structures) func scenariosKeepTheStructureAndOrder(body: String, expected: String) throws {
        #expect(try outline(of: draft(body)) == expected)
    }

    @Test func guessIsNotedInPlaceUntilItIsAnswered() throws {
        let body = "## Alku\n1. Yksi\n## Loppu\n1. Kaksi"
        let guessed = try draft(body)
        #expect(
            try linted(guessed.plan).scenarios[1].runbook[0].action.with["instructions"]?.scalarText?.hasPrefix(
                "REVIEW"
            ) == true
        )
        let question = try #require(guessed.questions.first { $0.options.count == 3 })
        let answered = try draft(body, answers: [question: 1])
        #expect(try outline(of: answered) == "shop-dr-plan: yksi kaksi")
        #expect(!answered.plan.contains("REVIEW"))
    }

    @Test(arguments: [
        "Staging RTO: 2 days", "An RPO of 1 hour loses little.", "## Staging\nRTO: 2 days",
        "RTO: 1 hour\n\nRTO: 2 hours", "RTO (was 4h): 1h",
        "RPO: 1,440 minutes",
        "RTO: 4 business hours", "The RTO is reviewed every 2 weeks.", "RTO: 1h if the standby is up", "RTO: > 4h",
        "| Part | RTO |\n|-|-|\n| Web | 1h |\n| Database | 2h |", "## Last drill\nRTO: 12 min",
    ])
    func ambiguousObjectiveIsOnlyACandidate(body: String) throws {
        let summary = try draft(body).summary
        #expect(summary.objectives.isEmpty && !summary.candidates.isEmpty && !summary.doubts.isEmpty)
    }

    @Test(arguments: [
        "Never run `rm -r data`.", "`rm -r data` must not be used.", "Niemals `rm -r data` ausführen.",
        "Do not run:\n   - `rm -r data`", "\n```sh\n# WRONG:\nrm -r data\n```", "\n\n**Wrong**\n```sh\nrm -r data\n```",
        "Do not run this:\n```sh\nrm -r data\n```", "\n   > `rm -r data` is fatal.",
        "\n```sh\n# never:\nrm -r data\n```", "\n\n<aside>\n`rm -r data` is fatal.\n</aside>",
    ])
    func noHookComesFromAWarning(warning: String) throws {
        let draft = try draft("## Restore\n1. Run `make all`. \(warning)")
        #expect(draft.plan.contains("rm -r data") && draft.commands?.contains("rm -r") == false)
    }

    @Test(arguments: [
        "`psql -h new-db-endpoint`", "`scp a root@SERVER_IP:`", "`cp shop-2024-01-15.dump a`", "`cp a your-bucket`",
        "`rm -r $DATA/a`",
        "`make a` if it is down", "`make a` after `make b`", "`make a`. Älä aja `make b`",
        "`rm –r a`",
        "`restic restore 9f3c77e1`", "`sudo wipefs /dev/vdc`", "`cp /snapshots/7/a a`", "`make zone=Q123`",
        "`kubectl rollout undo a --to-revision=4`", "`kubectl get jobs -w`", "`sudo chroot /mnt`",
        "`make wipe` to simulate it",
        "\n```sh\nSELECT 1;\n```", #"`psql -c "SELECT a > 'LAST_GOOD'"`"#,
        "`aws lambda update-function-configuration --environment Variables={A=1}`",
    ])
    func doubtfulHookFailsUntilItIsEdited(command: String) throws {
        let commands = try #require(try draft("## Restore\n1. Run \(command)").commands)
        #expect(commands.contains("exit 1") && !commands.contains("against the document"))
    }

    @Test(arguments: [
        "1. Run `make fill disk=db-3`", "1. Run `make fill disk=db-N`", "1. Run `curl http://balancer/warm`",
        "```sh\nmake fill\n```", "1. Run:\n   ```sh\n   make a\n   make b\n   ```",
        "1. Run:\n   ```sh\n   make fill\n   # fill it again\n   ```",
        "```sh\n# 1. Enter\nenter standby\n# 2. Promote\npromote\n```",
        "### Alku\n1. Run `make a`\n### Loppu\n1. Wait", "1. Run `make deploy` for the other side",
        "Use the spare box.\n1. Run `make all`",
    ])
    func hookFailsUnlessStructureShowsItIsLiteral(body: String) throws {
        let commands = try #require(try draft("## Data loss\n\(body)").commands)
        #expect(commands.ranges(of: "exit 1").count == commands.ranges(of: "timeout:").count)
    }

    @Test(arguments: [
        "RTO: 2-4 hours", "RTO: 30 min to 4h", "RTO/RPO: 2-4h / 1h", "| Part | RTO |\n|-|-|\n| Web | 2–4h |",
    ])
    func upperEndOfARangeIsNoted(body: String) throws {
        let summary = try draft(body).summary
        #expect(summary.objectives["rto"] == "4h" && summary.doubts.count { $0.text.contains("range") } == 1)
    }

    @Test(arguments: [
        ("Use the staging copy.\n## Restore\n1. Run `make all`", "where it must run (see line 3 "),
        ("## Restore\n1. Log in to the spare\n2. Run `make all`", "where it must run (see line 4 "),
        ("## Restore\n1. On the spare, run: `make all`", "where it must run (see line 4 "),
        ("## Restore\n1. Run `terraform apply`", "cannot be undone"),
    ])
    func hookNeverPresumesItsHostOrTarget(body: String, remedy: String) throws {
        #expect(try draft(body).commands?.contains(remedy) == true)
    }

    @Test func scenarioNeverInheritsAnotherObjectiveSilently() throws {
        let table = "| Case | RTO |\n|-|-|\n| Queue failure | 2h |\n| Mail relay failure | 5m |"
        let draft = try draft("## Goals\n\(table)\n## Queue recovery\n1. Load\n## Mail failover\n1. Swap")
        #expect(try linted(draft.plan).scenarios.map(\.objectives?.rto) == [.seconds(7200), nil])
        #expect(draft.plan.contains("Candidates: 5m") && draft.plan.contains("No rto is set"))
    }

    @Test func twoRowsForOneIncidentSetNoObjective() throws {
        let table = "| Case | RPO |\n|-|-|\n| Disk loss (one) | 0 min |\n| Disk loss (all) | 1h |"
        let plan = try linted(draft("## Goals\n\(table)\n## Disk loss\n1. Swap").plan)
        #expect(plan.objectives(of: plan.scenarios[0]).rpo == nil)
    }

    @Test func sharedSectionIsOfferedUntilItsUseIsAnswered() throws {
        let body = "## Host loss\n1. Boot\n## Disk loss\n1. Swap\n## Verify\n1. Test"
        let guessed = try draft(body)
        #expect(guessed.plan.contains("Skip it where it does not apply"))
        let question = try #require(guessed.questions.first)
        #expect(try outline(of: draft(body, answers: [question: 2])) == "host-loss: boot test; disk-loss: swap test")
        #expect(try outline(of: draft(body, answers: [question: 3])) == "host-loss: boot; disk-loss: swap")
    }

    private static let gaps: [(String, String)] = [
        ("## Backups\n```sh\nmake unlock\n```\n## Host loss\n1. Boot", "\"Backups\" (line 3)"),
        ("## Before upgrades\n1. Stop\n## Procedure\n1. Load", "Skip it where it does not apply"),
        ("## Preparation\n1. Stop\n## Host loss\n1. Boot\n## Rollback\n1. Revert", "> 1. Stop"),
        ("## Host loss\n1. Boot\n## Risks\n| Problem | Action |\n|-|-|\n| Fire | Move |", "\"Host loss\" (line 3)"),
        ("## Backups\n```sh\nDAY=mon\n```\n## Host loss\n1. Load $DAY", "DAY=mon"),
        ("## Host loss\n1. Boot\n2. Load\n\nNever boot both.", "> Never boot both."),
        ("## Host loss\n1. Yksi\n2. Kaksi\n\nMuista:\n- ensin avain", "> - ensin avain"),
        ("## Host loss\n```sh\n# 1. Boot\na\n# 2. Load\nb\n```\nAll of it needs root.", "> All of it needs root."),
        ("## Host loss\n1. Boot\n2. Load\n### Notes\nBoth need root.", "> Both need root."),
        ("Ask Ada first.\n## Host loss\n1. Boot", "> Ask Ada first."),
        ("## Scenario 1: Fire\n1. Leave\n## Scenario 2: Flood\n1. As in scenario 1", "> 1. Leave"),
        ("## Host loss\n1. Boot\n## Disk loss\n1. See [above](#host-loss)", "> 1. Boot"),
    ]

    @Test(arguments: gaps) func firstStepNamesWhatMayBeMissingOrMisplaced(body: String, note: String) throws {
        let first = try linted(draft(body).plan).scenarios.last?.runbook.first
        #expect(first?.action.with["instructions"]?.scalarText?.contains(note) == true)
    }

    private static let exports: [(String, String)] = [
        (#"1. Run pg\_restore \-d a \*"#, "Run pg_restore -d a *"), (#"1. Set API\_KEY=hunter2"#, "API_KEY=<redacted>"),
        ("1. Run `make\u{A0}a\u{200B}ll`", "uses: hook"), ("``` syntaxhighlighter-pre\nmake all\n```", "uses: hook"),
        ("1. See ![](data:image/png;base64,\(String(repeating: "A", count: 200)))", "(data:omitted)"),
        ("1. Run <span>a &amp; b</span> on <host>", "Run a & b on <host>"),
        (
            "## Goals\n<table>\n<tr><th>Goal</th><th>Target</th></tr>\n<tr><td>RTO</td><td>2h</td></tr>\n</table>",
            "\n  rto: 2h"
        ),
    ]

    @Test(arguments: exports) func exportReadsLikePlainMarkdown(body: String, expected: String) throws {
        #expect(try draft("## Restore\n\(body)").plan.contains(expected))
    }

    @Test func contactIsWholeAndLeavesRoomForAChannel() throws {
        let text = try draft("## Contacts\n- On-call: l'équipe@example.com").plan
        let plan = try linted(
            text.replacing("# channels", with: "channels").replacing("#   on-call", with: "  on-call")
        )
        #expect(plan.communications.contacts.map(\.email) == ["l'équipe@example.com"])
        #expect(plan.communications.channels.count == 1)
    }

    @Test func summarySaysWhereEachSectionWent() throws {
        let sections = try draft("RTO: 1h\n## Scope\nAll.\n## Host loss\n1. Boot").summary.sections
        let places = sections.map { "\($0.firstLine) \($0.scenarios) \($0.objectives) \($0.comments)" }
        #expect(places == ["1 [] true false", "4 [] false true", #"6 ["host-loss"] false false"#])
    }
}
